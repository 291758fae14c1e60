// The table of a group's settings, which merging, options, definitions and texts walk.
//
// `policy_change` and `policy_update` have a member for each setting of release 0.3.0. They carry
// later ones as texts in `further`, so those need a member only in `group_policy`.
#pragma once

#include "storage/model/records.hpp"
#include "storage/model/settings.hpp"

#include <tuple>

namespace waybill {

struct group_setting_terms {
  std::int64_t low = 0, high = INT64_MAX;
  bool is_basic = false;          ///< `setGroup` has it, and so does every exported definition
  std::string_view placeholder{}; ///< for the option's value; empty: as its type suggests
  std::string_view phrase{};      ///< in a description, before a value that is not the default
};

template <class Member>
struct group_setting {
  template <class Holder>
  static constexpr bool is_member_of = std::is_invocable_v<Member, Holder&>;
  using value = typename decltype(std::optional{
      std::declval<Member>()(std::declval<group_policy&>())})::value_type;

  constexpr group_setting(std::string_view name, setting_type type, Member of,
                          std::string_view sentence, group_setting_terms more = {})
      : row{.key = name,
            .type = type,
            .low = more.low,
            .high = more.high,
            .name = name,
            .sentence = sentence},
        terms{more}, member{of} {}

  /// None: a change does not name it, or a policy has no such limit.
  template <class Holder>
  [[nodiscard]] std::optional<value> in(const Holder& holder) const {
    if constexpr (is_member_of<Holder>) {
      return member(holder);
    } else {
      const auto found = holder.further.find(std::string{row.key});
      if (found == holder.further.end())
        return std::nullopt;
      if constexpr (std::is_same_v<value, bool>)
        return found->second == "true";
      else
        return static_cast<value>(setting_integer(found->second).value_or(0));
    }
  }

  template <class Holder>
  void set(Holder& holder, const value& to) const {
    if constexpr (is_member_of<Holder>)
      member(holder) = to;
    else if constexpr (std::is_same_v<value, bool>)
      holder.further[std::string{row.key}] = to ? "true" : "false";
    else if constexpr (std::is_same_v<value, milliseconds>)
      holder.further[std::string{row.key}] = std::to_string(to.count());
    else
      holder.further[std::string{row.key}] = std::to_string(to);
  }

  template <class Change>
  void unset(Change& change) const {
    if constexpr (is_member_of<Change>)
      member(change).reset();
    else
      change.further.erase(std::string{row.key});
  }

  [[nodiscard]] value usual() const {
    if constexpr (std::is_same_v<value, std::uint64_t>)
      return in(group_policy{}).value_or(no_length_limit);
    else
      return in(group_policy{}).value_or(value{});
  }

  template <class Holder>
  [[nodiscard]] bool is_unusual_in(const Holder& holder) const {
    return in(holder).value_or(usual()) != usual();
  }

  setting_row row;
  group_setting_terms terms;
  Member member;
};

#define WAYBILL_GROUP_SETTING(name, type, of, ...)                                                 \
  group_setting {                                                                                  \
    name, setting_type::type, [](auto& p) -> decltype((p.of)) { return p.of; }, __VA_ARGS__        \
  }

inline constexpr std::tuple group_setting_rows{
    WAYBILL_GROUP_SETTING("lease", duration, lease,
                          "Time within which a consumer must acknowledge a message",
                          {.is_basic = true}),
    WAYBILL_GROUP_SETTING("attempts", int32, attempts_max,
                          "Delivery attempts before a message becomes a dead letter",
                          {.low = 1, .high = 1'000'000, .is_basic = true}),
    WAYBILL_GROUP_SETTING("delay", duration, delay, "Delay before the first retry",
                          {.is_basic = true}),
    WAYBILL_GROUP_SETTING("factor", fraction, factor,
                          "Factor by which the delay grows with each retry",
                          {.low = 1, .high = 100, .is_basic = true}),
    WAYBILL_GROUP_SETTING("max_delay", duration, delay_max, "Maximum delay between retries",
                          {.is_basic = true}),
    WAYBILL_GROUP_SETTING("jitter", fraction, jitter, "Random fraction of the delay",
                          {.high = 1, .is_basic = true}),
    WAYBILL_GROUP_SETTING("ordered", flag, ordered,
                          "Deliver each key's messages in order, one at a time, to one consumer",
                          {.is_basic = true, .phrase = "ordered by key"}),
    WAYBILL_GROUP_SETTING(
        "filter", text, filter,
        "Deliver only messages that match this SQL92 expression over headers, KEY and TAGS",
        {.placeholder = "EXPRESSION"}),
    WAYBILL_GROUP_SETTING("expires", duration, expires,
                          "Delete the group, with its unread messages and dead letters, after this "
                          "long without a consumer; 0 is never"),
    WAYBILL_GROUP_SETTING(
        "fail_for", duration, fail_for,
        "After its attempts, retry a message until it has failed for this long; 0 is off",
        {.phrase = "retried until it has failed for "}),
    WAYBILL_GROUP_SETTING("max_length", int64, max_length,
                          "Most messages that may wait in each partition, or none",
                          {.placeholder = "N"}),
    WAYBILL_GROUP_SETTING("max_bytes", size, max_bytes,
                          "Most bytes of bodies that may wait in each partition, or none",
                          {.placeholder = "SIZE"}),
    WAYBILL_GROUP_SETTING("overflow", text, overflow,
                          "At a limit: refuse new messages, dead-letter the oldest, or "
                          "refuse-and-dead-letter the new ones",
                          {.placeholder = "MODE"}),
    WAYBILL_GROUP_SETTING("priorities", int32, priorities,
                          "Deliver higher priorities first, up to this one; 0 is off",
                          {.high = priority_max, .phrase = "priorities up to "}),
    WAYBILL_GROUP_SETTING("single_active", flag, single_active,
                          "Deliver each partition's messages to one consumer at a time",
                          {.phrase = "single active consumer"}),
    WAYBILL_GROUP_SETTING("kind", text, kind,
                          "Who may consume: offsets (Kafka's clients, which set this themselves) "
                          "or leases (all others)",
                          {.placeholder = "KIND"}),
    WAYBILL_GROUP_SETTING("claims_nothing", flag, claims_nothing,
                          "Keep what this group settles for a later group, as if it had not read",
                          {.phrase = "claims nothing"}),
};

#undef WAYBILL_GROUP_SETTING

template <class Visit>
void for_each_group_setting(const Visit& visit) {
  std::apply([&visit](const auto&... each) { (visit(each), ...); }, group_setting_rows);
}

/// `to`, with every setting that `from` has. Each is a policy or a change of one.
template <class To, class From>
[[nodiscard]] To with_group_settings(To to, const From& from) {
  for_each_group_setting([&](const auto& setting) {
    if (const auto value = setting.in(from))
      setting.set(to, *value);
  });
  return to;
}

/// The name of a setting that release 0.3.0 lacks, and that is not the default. Empty: none.
template <class Change>
[[nodiscard]] std::string newer_group_setting(const Change& change) {
  std::string name;
  for_each_group_setting([&](const auto& setting) {
    if (change.further.contains(std::string{setting.row.key}) && setting.is_unusual_in(change))
      name = setting.row.name;
  });
  return name;
}

/// Why `further` has an unknown name, or a value that is not written as `set` writes it.
template <class Change>
[[nodiscard]] std::optional<failure> bad_further_setting(const Change& change) {
  auto valid = with_group_settings(Change{}, change).further;
  for_each_group_setting([&valid](const auto& setting) {
    const auto found = valid.find(std::string{setting.row.key});
    if (found != valid.end() && !checked_setting({&setting.row, 1}, found->first, found->second))
      valid.erase(found);
  });
  for (const auto& [name, text] : change.further)
    if (const auto found = valid.find(name); found == valid.end() || found->second != text)
      return failure{ec::bad_argument, "a group has no further setting \"" + name.substr(0, 64) +
                                           "\" with that value: see `waybill group set --help`"};
  return std::nullopt;
}

} // namespace waybill
