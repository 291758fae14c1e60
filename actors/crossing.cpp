// Writes and reads structs member by member. Adds what CAF 0.17 lacks: optional values, checked
// enumerators, and shared values.
#include "actors/figures/summary.hpp"
#include "actors/links/bytes_source.hpp"
#include "actors/links/link_version.hpp"
#include "actors/messages.hpp"
#include "actors/rules/cluster_version.hpp"
#include "actors/tie_members.hpp"
#include "storage/model/peer_failure.hpp"

#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

namespace waybill {

#define WAYBILL_DECLARE(type, ...)                                                                 \
  caf::error inspect(caf::serializer& to, type& x);                                                \
  caf::error inspect(caf::deserializer& from, type& x);
WAYBILL_CROSSING_FIGURES(WAYBILL_DECLARE)
WAYBILL_DECLARE(report_ptr)
#undef WAYBILL_DECLARE

namespace {

template <class T>
constexpr bool is_local = caf::allowed_unsafe_message_type<std::remove_const_t<T>>::value;

template <long... Ids>
constexpr bool none_is_local(caf::detail::int_list<Ids...>) {
  return !(is_local<typename caf::type_by_id<Ids>::type> || ...);
}
using crossing_ids =
    caf::detail::il_range<caf::id_block::waybill::begin, caf::id_block::waybill::end>::type;
static_assert(none_is_local(crossing_ids{}), "CAF would send a message without its contents");

/// The valid numbers of each enumeration.
constexpr bool is_known(replica_answer::kind x) { return x <= replica_answer::kind::refused; }
constexpr bool is_known(install_piece::kind x) { return x <= install_piece::kind::finish; }
constexpr bool is_known(close_verdict x) { return x <= close_verdict::in_use; }
constexpr bool is_known(settle_kind x) { return x <= settle_kind::hold; }
constexpr bool is_known(transaction_state x) { return x <= transaction_state::unknown; }
constexpr bool is_known(transaction_request::kind x) {
  return x <= transaction_request::kind::force_part;
}
constexpr bool is_known(seek_target::kind x) { return x <= seek_target::kind::time; }
constexpr bool is_known(verify_finding x) { return x <= verify_finding::lost; }
constexpr bool is_known(standing::place x) {
  return x >= standing::place::ready && x <= standing::place::undecided;
}
constexpr bool is_known(story_step::kind x) {
  return x >= story_step::kind::received && x <= story_step::kind::joined;
}
constexpr bool is_known(finding::cause x) {
  return x >= finding::cause::nothing && x <= finding::cause::waits_for_transaction;
}
constexpr bool is_known(browse_wish::start x) { return x <= browse_wish::start::before; }
constexpr bool is_known(message_outcome x) { return x <= message_outcome::unknown; }
constexpr bool is_known(compaction_fate x) { return x <= compaction_fate::superseded; }
constexpr bool is_known(alarm_level x) { return x <= alarm_level::critical; }
constexpr bool is_known(group_wish::kind x) { return x <= group_wish::kind::reasons; }
constexpr bool is_known(group_wish::subject x) { return x <= group_wish::subject::consumers; }
constexpr bool is_known(connection_detail x) { return x <= connection_detail::amqp_totals; }
constexpr bool is_known(failed_because x) {
  return x >= failed_because::nack && x <= failed_because::overflow;
}
constexpr bool is_known(discard_cause x) { return x <= discard_cause::rejected; }
constexpr bool is_known(trash_exit x) { return x <= trash_exit::replaced; }
constexpr bool is_known(trash_request::kind x) { return x <= trash_request::kind::cut_history; }
constexpr bool is_known(group_kind x) { return x <= group_kind::offsets; }
constexpr bool is_known(offset_request::kind x) { return x <= offset_request::kind::ensure; }
constexpr bool is_known(overflow_mode x) { return x <= overflow_mode::refuse_and_dead_letter; }

template <class T>
struct optional_member {
  std::optional<T>& value;
};
template <class T>
struct enum_member {
  T& value;
};

struct bytes_member {
  shared_bytes& value;
};

/// A member as CAF is to see it.
template <class T>
decltype(auto) as_crossing(T& x) {
  static_assert(!is_local<T>, "CAF would leave this member out without a word");
  if constexpr (std::is_enum_v<T>)
    return enum_member<T>{x};
  else
    return (x);
}
template <class T>
optional_member<T> as_crossing(std::optional<T>& x) {
  return {x};
}
bytes_member as_crossing(shared_bytes& x) { return {x}; }

caf::error inspect(caf::serializer& to, bytes_member& x) { return to(x.value); }
caf::error inspect(caf::deserializer& from, bytes_member& x) {
  auto* const source = dynamic_cast<bytes_source*>(&from);
  return source ? source->read(x.value) : from(x.value);
}

template <class T>
caf::error inspect(caf::serializer& to, enum_member<T>& x) {
  auto number = static_cast<std::underlying_type_t<T>>(x.value);
  return to(number);
}
template <class T>
caf::error inspect(caf::deserializer& from, enum_member<T>& x) {
  std::underlying_type_t<T> number{};
  if (auto why = from(number))
    return why;
  if (!is_known(static_cast<T>(number)))
    return caf::sec::invalid_argument;
  x.value = static_cast<T>(number);
  return caf::none;
}

template <class T>
caf::error inspect(caf::serializer& to, optional_member<T>& x) {
  const bool there = x.value.has_value();
  return there ? to(there, as_crossing(*x.value)) : to(there);
}
template <class T>
caf::error inspect(caf::deserializer& from, optional_member<T>& x) {
  bool there = false;
  x.value.reset();
  if (auto why = from(there); why || !there)
    return why;
  return from(as_crossing(x.value.emplace()));
}

template <class T>
caf::error write_shared(caf::serializer& to, const std::shared_ptr<const T>& x) {
  const bool there = x != nullptr;
  return there ? to(there, *x) : to(there);
}
template <class T>
caf::error read_shared(caf::deserializer& from, std::shared_ptr<const T>& x) {
  bool there = false;
  x.reset();
  if (auto why = from(there); why || !there)
    return why;
  const auto fresh = std::make_shared<T>();
  auto why = from(*fresh);
  x = fresh;
  return why;
}

template <class Inspector>
std::uint32_t version_of(const Inspector& f) {
  const auto* link = dynamic_cast<const versioned_stream*>(&f);
  return link != nullptr ? link->link_version : newest_cluster_version;
}

/// Writes or reads members until it has had `left` of them, or an error. It is compiled once for
/// each type of member, and not for each struct.
template <class Inspector>
struct member_cursor {
  Inspector& f;
  std::size_t left;
  caf::error why{};

  template <class T>
  [[gnu::noinline]] void next(T& x) {
    if (left == 0)
      return;
    why = f(as_crossing(x));
    left = why ? 0 : left - 1;
  }
};

template <std::size_t Count, std::size_t Version11Count = Count, class Inspector, class T>
caf::error each_member(Inspector& f, T& x) {
  static_assert(Version11Count <= Count);
  member_cursor<Inspector> cursor{f, Count};
  if constexpr (Version11Count < Count) {
    if (version_of(f) < cluster_version_0_4)
      cursor.left = Version11Count;
  }
  with_members<Count>(x, [&cursor](auto&... all) { (cursor.next(all), ...); });
  return std::move(cursor.why);
}

} // namespace

// Nearly every failure that crosses is `none`, inside a request or an outcome. So that one has no
// effect and no remedy. An unknown code comes from a newer node, and is handed on.

caf::error inspect(caf::serializer& to, failure& x) {
  auto code = static_cast<std::uint8_t>(x.code), effect = static_cast<std::uint8_t>(x.effect),
       remedy = static_cast<std::uint8_t>(x.remedy);
  if (auto why = to(code, x.detail); why || x.code == ec::none)
    return why;
  return to(effect, remedy);
}

caf::error inspect(caf::deserializer& from, failure& x) {
  std::uint8_t code = 0, effect = 0, remedy = 0;
  std::string detail;
  if (auto why = from(code, detail))
    return why;
  if (ec{code} == ec::none) {
    x = failure{ec::none, std::move(detail)};
    return caf::none;
  }
  auto why = from(effect, remedy);
  x = from_peer(ec{code}, std::move(detail), {effect, remedy});
  return why;
}

#define WAYBILL_DEFINE(type, ...)                                                                  \
  caf::error inspect(caf::serializer& to, type& x) { return each_member<__VA_ARGS__>(to, x); }     \
  caf::error inspect(caf::deserializer& from, type& x) { return each_member<__VA_ARGS__>(from, x); }
WAYBILL_CROSSING_STRUCTS(WAYBILL_DEFINE)
WAYBILL_CROSSING_FIGURES(WAYBILL_DEFINE)
#undef WAYBILL_DEFINE

#define WAYBILL_DEFINE(type)                                                                       \
  caf::error inspect(caf::serializer& to, type& x) { return write_shared(to, x); }                 \
  caf::error inspect(caf::deserializer& from, type& x) { return read_shared(from, x); }
WAYBILL_CROSSING_POINTERS(WAYBILL_DEFINE)
WAYBILL_DEFINE(report_ptr)
#undef WAYBILL_DEFINE

} // namespace waybill
