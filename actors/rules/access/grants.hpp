// What a user may do: grants, and no denials. Pure. The table of calls is in docs/users.md.
#pragma once

#include "storage/model/error.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace waybill {

enum class verb : std::uint8_t { publish, consume, look, manage, administer, backup };

/// In a pattern `*` stands for any letters. A topic that begins with `waybill.` is the broker's
/// own, and matches only a pattern with the same beginning. But `look *` also covers the topics of
/// virtual hosts, so that monitoring sees every queue.
struct grant {
  verb what = verb::administer;
  std::string topic{}; ///< a pattern; empty for `administer` and `backup`
  std::string group{}; ///< a pattern; only for `consume`
  friend bool operator==(const grant&, const grant&) = default;
};
inline constexpr std::string_view own_topics = "waybill.";

/// `publish orders*`, `consume invoices/billing`, `look *`, `manage shop.*`, `administer`,
/// `backup`.
/// @errors `bad_argument`, with what to write
[[nodiscard]] result<grant> parse_grant(std::string_view text);
[[nodiscard]] std::string to_string(const grant& what);

/// The permission that a call needs.
struct need {
  enum class kind : std::uint8_t {
    know,      ///< that the topic exists, and where: any grant on the topic
    publish,   ///< to the topic
    consume,   ///< as the group
    read,      ///< bodies, without a group: `consume` with any group
    see_group, ///< the group's state: `look`, or `consume` as that group
    look,      ///< at the topic, without bodies: `look` or `manage`
    manage,    ///< the topic and its groups
    oversee,   ///< nodes and alarms: `look *` or `manage *`
    administer,
    backup, ///< every log and the catalog, with password hashes
    enter   ///< a virtual host, whose prefix is `topic`: any grant on a topic that begins so
  };
  kind what = kind::administer;
  std::string topic{}, group{};
  friend bool operator==(const need&, const need&) = default;
};

[[nodiscard]] bool allows(std::span<const grant> grants, const need& what);
/// The smallest grant that meets the need.
[[nodiscard]] grant least_grant(const need& what);
/// `shop may not publish to returns; an administrator can change that: waybill user set …`.
[[nodiscard]] failure not_granted(const std::string& user, const need& what);

} // namespace waybill
