// Writes and reads the messages between nodes in CAF's own format. Large values are not copied, and
// every handle, length and type is checked.
#pragma once

#include "actors/links/bytes_source.hpp"
#include "actors/links/far_actors.hpp"
#include "actors/links/link_version.hpp"

#include <caf/all.hpp>

#include <array>

namespace waybill {

/// CAF writes a node's name as this mark and then `node_name_bytes`. A handle is an actor's number
/// and its node's name.
inline constexpr auto node_mark = static_cast<std::uint64_t>(caf::node_id::default_data::class_id);
inline constexpr std::size_t node_name_bytes = 4 + caf::node_id::default_data::host_id_size;

#define WAYBILL_PASS_ON(type)                                                                      \
  caf::error apply_impl(type& x) override { return inner_.apply(x); }
#define WAYBILL_PASS_ON_NUMBERS                                                                    \
  WAYBILL_PASS_ON(std::int8_t)                                                                     \
  WAYBILL_PASS_ON(std::uint8_t)                                                                    \
  WAYBILL_PASS_ON(std::int16_t)                                                                    \
  WAYBILL_PASS_ON(std::uint16_t)                                                                   \
  WAYBILL_PASS_ON(std::int32_t)                                                                    \
  WAYBILL_PASS_ON(std::uint32_t)                                                                   \
  WAYBILL_PASS_ON(std::int64_t)                                                                    \
  WAYBILL_PASS_ON(float)                                                                           \
  WAYBILL_PASS_ON(double)                                                                          \
  WAYBILL_PASS_ON(long double)                                                                     \
  WAYBILL_PASS_ON(std::u16string)                                                                  \
  WAYBILL_PASS_ON(std::u32string)

/// Writes into a message for the line. Large values are referred to, so the sender keeps them
/// alive. None of them may be a temporary made for the writing.
class far_writer final : public caf::serializer, public versioned_stream {
public:
  far_writer(caf::execution_unit* context, link_message& to, std::uint32_t version)
      : serializer{context}, versioned_stream{version}, to_{to}, inner_{context, to.bytes} {}
  /// The places in `to.bytes` that may hold a handle; each is the place of the actor's number.
  [[nodiscard]] const std::vector<std::size_t>& handles() const { return handles_; }

  caf::error begin_object(std::uint16_t& number, std::string& types) override {
    return inner_.begin_object(number, types);
  }
  caf::error end_object() override { return inner_.end_object(); }
  caf::error begin_sequence(std::size_t& size) override { return inner_.begin_sequence(size); }
  caf::error end_sequence() override { return inner_.end_sequence(); }
  caf::error apply_raw(std::size_t size, void* bytes) override {
    if (size < large_bytes)
      return inner_.apply_raw(size, bytes);
    to_.refer({static_cast<const char*>(bytes), size});
    return caf::none;
  }

protected:
  WAYBILL_PASS_ON_NUMBERS
  caf::error apply_impl(std::string& x) override {
    auto size = x.size();
    if (size < large_bytes)
      return inner_.apply(x);
    if (auto why = inner_.begin_sequence(size))
      return why;
    to_.refer(x);
    return inner_.end_sequence();
  }
  caf::error apply_impl(std::uint64_t& x) override {
    if (x == node_mark && to_.bytes.size() >= sizeof x)
      handles_.push_back(to_.bytes.size() - sizeof x);
    return inner_.apply(x);
  }

private:
  static constexpr std::size_t large_bytes = 4'096;
  link_message& to_;
  caf::binary_serializer inner_;
  std::vector<std::size_t> handles_;
};

/// Reads a message from the line. Errors: a type that does not cross, a length beyond the bytes, or
/// a local actor whose handle the other node was not given.
class far_reader final : public caf::deserializer, public bytes_source, public versioned_stream {
public:
  /// @param owner holds `bytes`; empty: they are valid only while this reads
  far_reader(caf::execution_unit* context, far_actors& from, std::string_view bytes,
             shared_bytes owner = {})
      : deserializer{context}, versioned_stream{from.version()}, from_{from},
        owner_{std::move(owner)}, inner_{context, bytes.data(), bytes.size()} {}

  /// A value shares the message only if it is nearly all of it, since it keeps the whole alive.
  caf::error read(shared_bytes& x) override {
    std::size_t size = 0;
    if (auto why = begin_sequence(size))
      return why;
    const std::string_view value{reinterpret_cast<const char*>(inner_.remainder().data()), size};
    const bool is_shared = owner_.size() > 0 && size >= owner_.size() / 8 * 7;
    x = is_shared ? owner_.slice(value) : shared_bytes{std::string{value}};
    inner_.skip(size);
    return end_sequence();
  }

  caf::error begin_object(std::uint16_t& number, std::string& types) override {
    if (auto why = inner_.begin_object(number, types))
      return why;
    return from_.types().allow(types) ? caf::error{} : caf::make_error(caf::sec::unknown_type);
  }
  caf::error end_object() override { return inner_.end_object(); }
  caf::error begin_sequence(std::size_t& size) override {
    if (auto why = inner_.begin_sequence(size))
      return why;
    return size > inner_.remaining() ? caf::make_error(caf::sec::end_of_stream) : caf::error{};
  }
  caf::error end_sequence() override { return inner_.end_sequence(); }
  caf::error apply_raw(std::size_t size, void* bytes) override {
    return inner_.apply_raw(size, bytes);
  }

protected:
  WAYBILL_PASS_ON_NUMBERS
  WAYBILL_PASS_ON(std::string)
  caf::error apply_impl(std::uint64_t& x) override {
    if (auto why = inner_.apply(x))
      return why;
    const auto rest = inner_.remainder();
    const auto& own = from_.own_name();
    const bool is_own =
        x == node_mark && rest.size() >= own.size() &&
        std::equal(own.begin(), own.end(), reinterpret_cast<const char*>(rest.data()));
    if (is_own && !from_.was_given(last_))
      return caf::make_error(caf::sec::no_actor_published_at_port);
    last_ = x;
    return caf::none;
  }

private:
  far_actors& from_;
  const shared_bytes owner_;
  caf::binary_deserializer inner_;
  std::uint64_t last_ = 0;
};

#undef WAYBILL_PASS_ON_NUMBERS
#undef WAYBILL_PASS_ON

} // namespace waybill
