// The stable error codes, what each means to people, and the value that carries a failure.
#pragma once

#include <cstdint>
#include <iosfwd>
#include <new>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

namespace waybill {

/// The same numbers as `ErrorCode` in net/waybill.capnp; a number keeps its meaning for ever.
enum class ec : std::uint8_t {
  none = 0,
  not_leader = 1,        ///< look the leader up and repeat
  overloaded = 2,        ///< a queue is full; repeat later
  storage_failed = 3,    ///< what is on the disk is unknown; the node lets go and stops
  stopping = 4,          ///< the node is stopping cleanly
  timed_out = 5,         ///< no answer, in time or at all; the outcome is unknown
  disk_full = 6,         ///< free space is below `storage.disk-free-min`
  partition_offline = 7, ///< no replica can serve it
  unknown_topic = 8,
  topic_exists = 9,
  unknown_group = 10,
  unknown_partition = 11,
  bad_name = 12,
  bad_argument = 13,
  message_too_large = 14,
  batch_too_large = 15,
  malformed_batch = 16,
  limit_reached = 17,    ///< the detail names the limit and its key
  fenced = 18,           ///< another opening has replaced this producer's
  number_reused = 19,    ///< the same batch number with other bytes
  out_of_order = 20,     ///< the batch before it is missing: resend in order
  too_old_to_know = 21,  ///< older than what is remembered: never taken as new
  unknown_producer = 22, ///< not open here (any more): open it again
  lease_lost = 23,       ///< another consumer holds the message by now
  not_allowed = 24,
  damaged = 25,        ///< a checksum or the chain does not match, or an entry is missing
  directory_held = 26, ///< another process uses the data directory
  not_found = 27,
  version_unsupported = 28,
  unreachable = 29,        ///< the client found no server that answers
  internal = 30,           ///< a defect of ours
  rejected = 31,           ///< an interceptor refused the batch for good; the detail has its reason
  extension_failed = 32,   ///< an interceptor did not judge the batch; repeat later
  under_way = 33,          ///< the dead letter is on its way to another partition
  in_doubt = 34,           ///< likewise, and nobody knows whether it arrived: a person decides
  already_decided = 35,    ///< the transaction has the opposite outcome
  queue_full = 36,         ///< a group has reached its length limit; repeat later
  partitions_changed = 37, ///< the topic has grown: look it up, and route the request anew
};

/// `not_leader`, `disk_full`, …: as in the schema and in `--json`.
[[nodiscard]] std::string_view to_string(ec code) noexcept;
std::ostream& operator<<(std::ostream& to, ec code); ///< likewise

/// What a failed request has done. An earlier attempt at the same request may have done more.
enum class request_effect : std::uint8_t {
  unknown,    ///< it may have taken effect, in whole or in part, or may still do so
  not_applied ///< it has changed nothing, and never will
};

/// What the sender of a failed request should do next.
enum class failure_remedy : std::uint8_t {
  give_up,     ///< the same request would fail again
  retry,       ///< after a pause, a limited number of times
  wait,        ///< others have to make room: retry for as long as the request is of use
  find_leader, ///< look the partition's leader up, and retry there
  reconnect,   ///< retry at another node
  reopen,      ///< open the producer again, and continue after the last batch that it reports
  split        ///< send fewer messages at a time
};

/// `not_applied`, `find_leader`, …: as in JSON.
[[nodiscard]] std::string_view to_string(request_effect effect) noexcept;
[[nodiscard]] std::string_view to_string(failure_remedy remedy) noexcept;

struct failure_defaults {
  request_effect effect;
  failure_remedy remedy;
};

#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Wswitch"
/// What a failure says unless its origin knows better. A code without a row does not compile.
[[nodiscard]] constexpr failure_defaults defaults_of(ec code) noexcept {
  using enum request_effect;
  using enum failure_remedy;
  // clang-format off
  switch (code) {
  case ec::not_leader:
  case ec::stopping:            return {unknown, find_leader};
  case ec::partitions_changed:
  case ec::partition_offline:   return {not_applied, find_leader};
  case ec::unreachable:         return {unknown, reconnect};
  case ec::storage_failed:
  case ec::timed_out:           return {unknown, retry};
  case ec::overloaded:
  case ec::disk_full:
  case ec::extension_failed:    return {not_applied, retry};
  case ec::queue_full:          return {not_applied, wait};
  case ec::out_of_order:
  case ec::unknown_producer:    return {not_applied, reopen};
  case ec::batch_too_large:     return {not_applied, split};
  case ec::unknown_topic:
  case ec::unknown_partition:
  case ec::bad_argument:
  case ec::message_too_large:
  case ec::malformed_batch:
  case ec::fenced:
  case ec::number_reused:
  case ec::rejected:            return {not_applied, give_up};
  case ec::none:
  case ec::topic_exists:
  case ec::unknown_group:
  case ec::bad_name:
  case ec::limit_reached:
  case ec::too_old_to_know:
  case ec::lease_lost:
  case ec::not_allowed:
  case ec::damaged:
  case ec::directory_held:
  case ec::not_found:
  case ec::version_unsupported:
  case ec::internal:
  case ec::under_way:
  case ec::in_doubt:
  case ec::already_decided:     break;
  }
  // clang-format on
  return {unknown, give_up}; // also for the code of a newer peer
}
#pragma GCC diagnostic pop

/// Whether the same request, sent again later, may succeed.
[[nodiscard]] bool retry_can_help(ec code) noexcept;
/// Whether the code's default is `not_applied`. Prefer `failure::effect`, which can be more exact.
[[nodiscard]] bool is_surely_not_taken(ec code) noexcept;

/// Programs read `code`, `effect` and `remedy`. People read `detail`: one sentence of what is
/// wrong, where, what to do.
struct failure { // NOLINT(clang-analyzer-core.uninitialized.Assign): it misreads a union
  ec code = ec::internal;
  std::string detail;
  request_effect effect = defaults_of(code).effect;
  failure_remedy remedy = defaults_of(code).remedy;
};

/// `auto [code, detail] = why` has these two parts, however many members a failure gets.
template <std::size_t Index, class Failure>
requires std::is_same_v<std::remove_cvref_t<Failure>, failure>
constexpr auto&& get(Failure&& why) noexcept {
  if constexpr (Index == 0)
    return std::forward<Failure>(why).code;
  else
    return std::forward<Failure>(why).detail;
}

/// For a caller that knows that nothing was done.
[[nodiscard]] failure not_applied(failure why);
/// For a caller that has done a part of the request, or has tried it before.
[[nodiscard]] failure perhaps_applied(failure why);

/// For `result`. Not inlined, so that each access stays small.
[[noreturn, gnu::noinline]] inline void throw_absent_part() { throw std::bad_variant_access{}; }

/// A value, or why there is none. Asking for the part that is absent throws
/// `std::bad_variant_access`.
///
/// A union, because hundreds of `std::variant`s take long to compile.
template <class T>
class [[nodiscard]] result {
public:
  result(T value) : value_(std::move(value)), has_value_{true} {}
  result(failure why) : why_(std::move(why)), has_value_{false} {}
  result(const result& other) requires std::is_copy_constructible_v<T>
      : has_value_{other.has_value_} {
    if (has_value_)
      ::new (&value_) T(other.value_);
    else
      ::new (&why_) failure(other.why_);
  }
  result(result&& other) noexcept(std::is_nothrow_move_constructible_v<T>)
      : has_value_{other.has_value_} {
    if (has_value_)
      ::new (&value_) T(std::move(other.value_));
    else
      ::new (&why_) failure(std::move(other.why_));
  }
  result& operator=(const result& other) requires std::is_copy_constructible_v<T> {
    if (this != &other)
      *this = result(other);
    return *this;
  }
  result& operator=(result&& other) noexcept(
      std::is_nothrow_move_constructible_v<T>&& std::is_nothrow_move_assignable_v<T>) {
    if (has_value_ && other.has_value_) {
      value_ = std::move(other.value_);
    } else if (other.has_value_) {
      become_value(std::move(other.value_));
    } else {
      failure why = std::move(other.why_);
      destroy();
      ::new (&why_) failure(std::move(why));
      has_value_ = false;
    }
    return *this;
  }
  ~result() noexcept { destroy(); }

  explicit operator bool() const noexcept { return has_value_; }
  T& operator*() & { return *operator->(); }
  const T& operator*() const& { return *operator->(); }
  T&& operator*() && { return std::move(*operator->()); }
  T* operator->() {
    if (!has_value_)
      throw_absent_part();
    return &value_;
  }
  const T* operator->() const {
    if (!has_value_)
      throw_absent_part();
    return &value_;
  }
  [[nodiscard]] const failure& error() const {
    if (has_value_)
      throw_absent_part();
    return why_;
  }

private:
  void destroy() noexcept {
    if (has_value_)
      value_.~T();
    else
      why_.~failure();
  }
  /// @pre !has_value_
  void become_value(T&& value) {
    why_.~failure();
    try {
      ::new (&value_) T(std::move(value));
    } catch (...) {
      ::new (&why_) failure{};
      throw;
    }
    has_value_ = true;
  }

  union {
    T value_;
    failure why_;
  };
  bool has_value_;
};

/// Success, or why not.
template <>
class [[nodiscard]] result<void> {
public:
  result() = default;
  result(failure why) : why_{std::move(why)} {}
  explicit operator bool() const noexcept { return !why_; }
  [[nodiscard]] const failure& error() const { return *why_; }

private:
  std::optional<failure> why_;
};

} // namespace waybill

template <>
struct std::tuple_size<waybill::failure> : std::integral_constant<std::size_t, 2> {};
template <std::size_t Index>
struct std::tuple_element<Index, waybill::failure>
    : std::conditional<Index == 0, waybill::ec, std::string> {};
