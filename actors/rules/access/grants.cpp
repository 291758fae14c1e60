// Parses grants, checks calls against them, and words the refusals.
#include "actors/rules/access/grants.hpp"

#include "config/placement.hpp"
#include "storage/model/namesakes.hpp"
#include "storage/model/transaction_records.hpp"
#include "storage/model/trash.hpp"
#include "storage/model/types.hpp"

#include <algorithm>
#include <array>

namespace waybill {

namespace {

constexpr std::array<std::string_view, 6> verb_names{"publish", "consume",    "look",
                                                     "manage",  "administer", "backup"};

bool is_name_pattern(std::string text) {
  std::ranges::replace(text, '*', 'x');
  return is_valid_name(text);
}

bool is_over(const grant& given, std::string_view topic) {
  // No wildcard stands for a suffix, or `orders.*` would cover a second topic of `orders`.
  const bool names_suffix = requested_name_of(given.topic) != given.topic;
  // A deleted topic is reached by the name that it had, so that the grants for that name apply.
  return matches(given.topic, names_suffix ? topic : requested_name_of(topic)) &&
         !is_trash_topic_name(topic) &&
         (!topic.starts_with(own_topics) || given.topic.starts_with(own_topics));
}

bool covers(const grant& given, const need& what) {
  using enum need::kind;
  if (given.what == verb::administer)
    return true;
  if (given.what == verb::backup) // it lists the topics to find the partitions that have moved
    return what.what == backup || what.what == know;
  const bool looks = given.what == verb::look || given.what == verb::manage;
  if (what.what == oversee)
    return looks && given.topic == "*";
  if (what.what == enter && what.topic.empty())
    return !given.topic.starts_with(vhost_topics);
  if (what.what == enter)
    return given.topic.starts_with(what.topic) || is_over(given, what.topic + "*");
  if (looks && given.topic == "*" &&
      (what.topic.starts_with(vhost_topics) || what.topic == transactions_topic))
    return what.what == know || what.what == see_group || what.what == look;
  if (!is_over(given, what.topic))
    return false;
  const bool is_in_group = given.what == verb::consume && matches(given.group, what.group);
  switch (what.what) {
  case know:
    return true;
  case publish:
    return given.what == verb::publish;
  case consume:
    return is_in_group;
  case read:
    return given.what == verb::consume;
  case see_group:
    return looks || is_in_group;
  case look:
    return looks;
  case manage:
    return given.what == verb::manage;
  case oversee:
  case administer:
  case backup:
  case enter:
    break;
  }
  return false;
}

/// A client chooses these names, and they end up in a log and in a suggested command.
std::string name_or(const std::string& name, const char* otherwise) {
  return is_valid_name(name) ? name : otherwise;
}

std::string deed_of(const need& what) {
  using enum need::kind;
  const auto topic = name_or(what.topic, "that topic"), group = name_or(what.group, "that group");
  switch (what.what) {
  case publish:
    return "publish to " + topic;
  case consume:
    return "consume " + topic + " as group " + group;
  case read:
    return "read the messages of " + topic;
  case see_group:
    return "monitor group " + group + " of " + topic;
  case know:
  case look:
    return "monitor " + topic;
  case manage:
    return "manage " + topic;
  case oversee:
    return "monitor nodes and alarms";
  case backup:
    return "back up the cluster";
  case enter:
    return "use this virtual host";
  case administer:
    break;
  }
  return "administer the cluster";
}

} // namespace

result<grant> parse_grant(std::string_view text) {
  const auto space = std::min(text.find(' '), text.size());
  const auto word = text.substr(0, space);
  // It is stored and listed as `look`, which scripts rely on.
  const auto* const known =
      std::ranges::find(verb_names, word == "monitor" ? std::string_view{"look"} : word);
  if (known == verb_names.end())
    return failure{
        ec::bad_argument,
        "a grant must begin with publish, consume, monitor, manage, backup or administer"};
  grant made{static_cast<verb>(known - verb_names.begin())};
  const auto rest = text.substr(std::min(space + 1, text.size()));
  if (made.what == verb::administer || made.what == verb::backup)
    return rest.empty()
               ? result<grant>{made}
               : failure{ec::bad_argument,
                         std::string{word} + " applies to the whole cluster, and takes no topic"};
  const auto slash = made.what == verb::consume ? rest.find('/') : std::string_view::npos;
  made.topic = rest.substr(0, slash);
  if (slash != std::string_view::npos)
    made.group = rest.substr(slash + 1);
  if (made.what == verb::consume && !(is_name_pattern(made.topic) && is_name_pattern(made.group)))
    return failure{ec::bad_argument, "consume needs TOPIC/GROUP, such as invoices/billing or "
                                     "invoices/*, where * matches any characters"};
  if (!is_name_pattern(made.topic))
    return failure{
        ec::bad_argument,
        std::string{word} +
            " needs one topic, such as orders or orders*, where * matches any characters"};
  return made;
}

std::string to_string(const grant& what) {
  return std::string{verb_names[static_cast<std::size_t>(what.what)]} +
         (what.topic.empty() ? "" : " " + what.topic) +
         (what.group.empty() ? "" : "/" + what.group);
}

bool allows(std::span<const grant> grants, const need& what) {
  return std::ranges::any_of(grants, [&what](const grant& each) { return covers(each, what); });
}

grant least_grant(const need& what) {
  using enum need::kind;
  const auto topic = name_or(what.topic, "TOPIC");
  switch (what.what) {
  case publish:
    return {verb::publish, topic};
  case consume:
  case read:
    return {verb::consume, topic, name_or(what.group, "GROUP")};
  case know:
  case see_group:
  case look:
    return {verb::look, topic};
  case manage:
    return {verb::manage, topic};
  case oversee:
    return {verb::look, "'*'"};
  case backup:
    return {verb::backup};
  case enter:
    return {verb::manage, "'" + what.topic + "*'"};
  case administer:
    break;
  }
  return {};
}

failure not_granted(const std::string& user, const need& what) {
  auto least = least_grant(what);
  if (what.what != need::kind::enter && what.topic.ends_with('*') && is_name_pattern(what.topic))
    least.topic = "'" + what.topic + "'";
  const auto option = least.what == verb::look ? "monitor " + least.topic : to_string(least);
  // A producer or a consumer is refused here first, when it looks for the topic.
  const auto others = what.what != need::kind::know
                          ? ""
                          : " (a producer needs --publish " + least.topic +
                                ", and a consumer --consume " + least.topic + "/GROUP)";
  return {ec::not_allowed, user + " may not " + deed_of(what) + others +
                               "; an administrator can change that: waybill user set " + user +
                               " --" + option};
}

} // namespace waybill
