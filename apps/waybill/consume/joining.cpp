// Names a consumer's group, and tells when it had to be created.
#include "apps/waybill/consume/joining.hpp"

#include "net/admin/groups.hpp"
#include "net/admin/requests.hpp"

#include <charconv>

namespace waybill::cli {

namespace {

constexpr std::size_t gap_partitions_named = 8;

std::string created_text(const std::string& group, const std::vector<std::uint32_t>& partitions) {
  std::vector<std::string> numbers;
  numbers.reserve(partitions.size());
  for (const auto each : partitions)
    numbers.push_back(std::to_string(each));
  const auto where =
      numbers.size() > gap_partitions_named
          ? counted(numbers.size(), "partition")
          : (numbers.size() == 1 ? "partition " : "partitions ") + admin::joined(numbers, ", ");
  return "Group " + group + " is new in " + where +
         ", and starts at the end. If this instance has run before, its group has expired or was "
         "deleted, and it has a gap: it does not get the messages since then.";
}

} // namespace

void add_joining_options(command_spec& command, consume_settings& s) {
  add_arguments(command, filter_arguments(s.given_filter));
  auto* broadcast = command
                        .add_flag("--broadcast", s.broadcast,
                                  "Get every message, in this instance's own group GROUP.INSTANCE")
                        ->excludes("--from");
  command.add_option("--instance", s.instance, "This instance's name (the host name)")
      ->type_name("NAME")
      ->check(name_of_something())
      ->needs(broadcast);
  add_duration(command, "--expires", s.expires,
               "A new group is deleted, with its unread messages and dead letters, after this long "
               "without a consumer; 0 is never (never; with --broadcast, 1h)");
  const auto set_priority = [&s](const std::string& text) {
    const auto* const end = text.data() + text.size();
    if (const auto read = std::from_chars(text.data(), end, s.priority);
        read.ec != std::errc{} || read.ptr != end)
      throw option_error{"--priority", "give a whole number, such as 10 or -1"};
  };
  command
      .add_option_function(
          "--priority", set_priority,
          "Get messages only while all consumers of a higher priority are busy (0)")
      ->type_name("N");
}

void settle_group(consume_settings& s) {
  s.filter = checked_filter(s.given_filter).value_or("");
  s.group = s.broadcast ? broadcast_group(s.named_group, s.instance) : s.named_group;
  if (s.broadcast && !is_valid_name(s.group))
    throw usage_error{"`" + printable(s.group, 300) +
                      "` is not a valid group name: GROUP.INSTANCE must have at most 128 of a-z "
                      "A-Z 0-9 . _ -. Change --group or --instance."};
}

void group_joining::begin(context& c, client& depot, const consume_settings& s,
                          consume_options& options) {
  options.filter = s.filter;
  options.broadcast = s.broadcast;
  options.instance = s.instance;
  options.expires = s.expires;
  options.priority = s.priority;
  if (s.broadcast) {
    options.group_created = [&c, group = s.group,
                             is_new = is_new_](const std::vector<std::uint32_t>& partitions) {
      *is_new = true;
      c.err.note(created_text(group, partitions));
    };
    return;
  }
  policy_change policy{};
  policy.expires = s.expires;
  if (!s.filter.empty())
    policy.filter = s.filter;
  *is_new_ = begin_group(c, depot, {.topic = s.topic, .group = s.group, .target = s.from}, policy);
}

void group_joining::count_filtered(client& cluster, const consume_settings& s) {
  if (s.filter.empty())
    return;
  try {
    for (const auto& each : admin::find_group(cluster, s.topic, s.group).partitions)
      filtered_ += each.filtered;
  } catch (const client_error&) { // the work is done, and the summary does without
  }
}

std::string group_joining::filtered_text(const consume_settings& s) const {
  return filtered_ == 0 ? ""
                        : " The group's filter has excluded " + counted(filtered_, "message") +
                              " so far: see `waybill trash list " + s.topic + "`.";
}

} // namespace waybill::cli
