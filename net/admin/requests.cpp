// The tables of the requests: names, types, bounds, and one sentence for each argument.
#include "net/admin/requests.hpp"

#include "config/amounts.hpp"
#include "net/admin/setting_arguments.hpp"
#include "net/admin/users.hpp"
#include "storage/model/group_settings.hpp"

#include <algorithm>

namespace waybill::admin {

namespace {

constexpr number_range replica_counts{1, 100};
/// In one HTTP request.
constexpr std::size_t letter_ids_max = 1'000, letter_patterns_max = 1'000, receipts_max = 1'000;

/// A number or a size, as `parse` reads it, or `none`.
value_parser length_limit_parser(std::optional<std::uint64_t>& limit,
                                 written_size (*parse)(std::string_view)) {
  return [&limit, parse](const std::string& text) {
    const auto read = parse(text);
    if (text != "none" && (read.how != amount_is::fine || read.value >= no_length_limit))
      return false;
    limit = text == "none" ? no_length_limit : read.value;
    return true;
  };
}

/// @param names by the numbers of `Enum`
template <class Enum>
value_parser choice_parser(std::optional<Enum>& choice, std::span<const std::string_view> names) {
  return [&choice, names](const std::string& name) {
    const auto found = std::ranges::find(names, name);
    if (found != names.end())
      choice = static_cast<Enum>(found - names.begin());
    return found != names.end();
  };
}

/// For a setting that has a member in `policy_change`.
template <class Value>
argument member_argument(const setting_row& row, std::optional<Value>& to) {
  using enum value_type;
  if constexpr (std::is_same_v<Value, milliseconds>) {
    return {row.name, duration, row.sentence, &to};
  } else if constexpr (std::is_same_v<Value, bool>) {
    return {row.name, flag, row.sentence, &to};
  } else if constexpr (std::is_same_v<Value, std::string>) {
    return {row.name, text, row.sentence, &to};
  } else if constexpr (std::is_same_v<Value, overflow_mode>) {
    return argument{row.name, text, row.sentence}.parsed_by(
        choice_parser(to, overflow_mode_names), "refuse, dead-letter or refuse-and-dead-letter");
  } else if constexpr (std::is_same_v<Value, group_kind>) {
    return argument{row.name, text, row.sentence}.parsed_by(choice_parser(to, group_kind_names),
                                                            "leases or offsets");
  } else if constexpr (std::is_same_v<Value, std::uint64_t>) {
    const bool is_size = row.type == setting_type::size;
    return argument{row.name, position, row.sentence}.parsed_by(
        length_limit_parser(to, is_size ? parse_size : parse_count),
        is_size ? "a size such as 500000 or 2GiB, or none" : "a whole number, or none");
  } else {
    return argument{row.name, std::is_integral_v<Value> ? count : real, row.sentence, &to}.within(
        {static_cast<std::uint64_t>(row.low), static_cast<std::uint64_t>(row.high)});
  }
}

argument replicas_argument(std::uint32_t& replicas, std::string_view description) {
  return argument{"replicas", value_type::count, description, &replicas}.within(replica_counts);
}

argument dry_run_argument(bool& dry_run, std::string_view description) {
  return {"dry_run", value_type::flag, description, &dry_run};
}

argument tags_argument(std::vector<std::string>& tags) {
  return argument{"tag", value_type::text, "Only messages with one of these tags", &tags}
      .not_empty()
      .as_option("--tag", "TAG,...");
}

argument within_argument(std::optional<milliseconds>& within) {
  return {"within", value_type::duration,
          "Maximum time to wait for the moves, which continue afterwards (default: no limit)",
          &within};
}

argument_list common_topic_arguments(topic_change& r) {
  using enum value_type;
  const auto add_config = [&r](const std::string& pair) {
    const auto equals = pair.find('=');
    if (equals == std::string::npos || !is_valid_name(pair.substr(0, equals)))
      return false;
    r.settings[pair.substr(0, equals)] = pair.substr(equals + 1);
    return true;
  };
  return argument_list{{"allow_single_replica", flag,
                        "Allow a single replica in a cluster; its data is lost with its node",
                        &r.kept.allow_single_replica}} +
         setting_arguments(topic_setting_rows(), r.settings) +
         argument_list{argument{
             "kafka_configs", pairs,
             "Set a config by Kafka's name, such as delete.retention.ms. An empty value removes it"}
                           .parsed_by(add_config, "NAME=VALUE, with a name of a-z A-Z 0-9 . _ -")
                           .as_option("--kafka-config", "NAME=VALUE")};
}

argument_list common_token_arguments(token_wish& r) {
  using enum value_type;
  return {
      argument{"expires", duration, "The token expires after this long (never)", &r.lasts}.within(
          {1, UINT64_MAX}),
      argument{"from", text, "Accept the token only from this network, such as 10.0.0.0/8", &r.from}
          .as_option("--from", "NETWORK")};
}

} // namespace

argument_list create_topic_arguments(topic_request& r) {
  using enum value_type;
  return argument_list{
             argument{
                 "partitions", count,
                 "Number of partitions, the units of ordering and parallelism; can only grow later",
                 &r.partitions}
                 .within(partition_counts)
                 .by_default(std::to_string(r.partitions))
                 .as_option("-p,--partitions"),
             replicas_argument(r.kept.replicas,
                               "Replicas per partition; by default 3, or 1 on a single node"),
             argument{"min_in_sync", count,
                      "Minimum in-sync replicas needed to confirm a message; by default 2",
                      &r.kept.min_in_sync}
                 .within(replica_counts),
             argument{"durability", text,
                      "When a message is confirmed: replicated (on the disk of every in-sync "
                      "replica) or local (on the leader's disk; a failover can lose the latest "
                      "messages)",
                      &r.kept.local}
                 .one_of({"replicated", "local"})
                 .by_default("replicated"),
             argument{"partitioner", text,
                      "Keys are hashed by murmur2, as in Kafka's Java client. fnv1a is only for a "
                      "topic that replaces an older one with that hash"}
                 .parsed_by(choice_parser(r.partitioner, partitioner_names), "fnv1a or murmur2")
                 .as_option("--partitioner", "HASH")} +
         common_topic_arguments(r);
}

argument_list set_topic_arguments(topic_change& r) {
  return argument_list{
             replicas_argument(r.kept.replicas,
                               "Replicas per partition. New replicas catch up and join, and extra "
                               "ones are removed. "
                               "Cannot be less than the topic's minimum of in-sync replicas"),
             argument{"partitions", value_type::count,
                      "A higher number of partitions; with an ordered group, a multiple of the "
                      "present one",
                      &r.growth.partitions}
                 .within(partition_counts)
                 .as_option("-p,--partitions"),
             argument{"break_order", value_type::flag,
                      "Allow any higher number, although ordered groups may then get a key's "
                      "messages out of order",
                      &r.growth.break_order},
             argument{"grace", value_type::duration,
                      "How long ordered groups wait in new partitions, if Kafka's or AMQP's "
                      "producers have to change over",
                      &r.growth.grace}
                 .by_default("30s"),
             dry_run_argument(r.dry_run, "Show what would change, and what would be deleted")} +
         common_topic_arguments(r);
}

argument_list purge_arguments(purge_wish& r) {
  return {
      argument{"group", value_type::name, "Purge only this group's messages", &r.group}.as_option(
          "-g,--group", "GROUP"),
      dry_run_argument(r.dry_run, "Show what would be purged, without changing anything"),
      permanent_argument(r.how)};
}

argument from_argument(std::string& from) {
  return argument{"from", value_type::text,
                  "Where a new group starts: earliest, oldest (with the topic's history), latest, "
                  "a time, or a duration ago (earliest)",
                  &from}
      .not_empty()
      .as_option("--from", "POSITION");
}

argument_list set_group_arguments(group_request& request) {
  argument_list all;
  for_each_group_setting([&]<class Setting>(const Setting& setting) {
    if (setting.row.name == "ordered")
      all.push_back(from_argument(request.from));
    if constexpr (!Setting::template is_member_of<policy_change>) {
      all.push_back(setting_arguments({&setting.row, 1}, request.policy.further).front());
    } else if constexpr (std::is_same_v<typename Setting::value, std::string>) { // the filter
      all.push_back(tags_argument(request.filter.tags));
      all.push_back(member_argument(setting.row, request.filter.expression));
    } else {
      all.push_back(member_argument(setting.row, setting.member(request.policy)));
    }
    if (!setting.terms.placeholder.empty())
      all.back().placeholder = setting.terms.placeholder;
  });
  return all;
}

policy_change policy_of(const group_request& request) {
  auto policy = request.policy;
  if (auto filter = filter_of(request.filter))
    policy.filter = std::move(filter);
  return policy;
}

argument_list filter_arguments(filter_request& r) {
  return {tags_argument(r.tags),
          argument{"filter", value_type::text,
                   "Only messages that match this SQL92 expression over headers, KEY and TAGS",
                   &r.expression}
              .not_empty()
              .as_option("--filter", "EXPRESSION")};
}

argument tag_argument(std::string& tag) {
  const auto set_tag = [&tag](const std::string& text) {
    tag = text;
    return is_valid_tag(text);
  };
  return argument{"tag", value_type::text, "The tag by which groups filter; sets the header `tag`"}
      .parsed_by(set_tag, tag_syntax)
      .as_option("--tag", "TAG");
}

argument prepare_argument(std::optional<transaction_name>& name) {
  const auto set_name = [&name](const std::string& text) {
    name = parse_transaction_name(text);
    return name.has_value();
  };
  return argument{"prepare", value_type::text,
                  "Prepare a transaction of this producer group and id: the message is delivered "
                  "only after its receipt is committed"}
      .parsed_by(set_name, transaction_name_syntax)
      .as_option("--prepare", "GROUP/ID");
}

argument_list list_transactions_arguments(transactions_request& r) {
  using enum value_type;
  return {argument{"group", text, "Only this producer group", &r.group}.not_empty().as_option(
              "-g,--group", "GROUP"),
          {"older", duration, "Only those prepared at least this long ago", &r.older},
          argument{"partition", count, "Only this partition", &r.partition}.as_option(
              "-p,--partition")};
}

argument_list decide_arguments(std::vector<std::string>& receipts) {
  return {argument{"receipts", value_type::text, "The receipts of prepared messages", &receipts}
              .list(receipts_max)
              .required()
              .not_empty()
              .no_option()};
}

argument_list seek_arguments(seek_wish& r) {
  using enum value_type;
  return {
      argument{"to", position, "earliest (or oldest), latest, an offset, a time, or a duration ago",
               &r.target}
          .required()
          .as_option("POSITION"),
      argument{"partition", count, "Only this partition", &r.partition}.as_option("-p,--partition"),
      dry_run_argument(r.dry_run,
                       "Show what would be skipped and replayed, without changing anything"),
      argument{"permanent", flag,
               "Skip permanently, including messages skipped there earlier, so that they can be "
               "deleted from disk immediately",
               &r.for_good}
          .formerly("for_good")
          .as_option("--permanent,--for-good")};
}

argument_list letter_filter_arguments(letter_choice& r) {
  using type = value_type;
  const auto parse_filter = [&r](const std::string& text) {
    r.filter = parse_letter_filter(text); // its error names the column, which "must be …" could not
    return true;
  };
  return {
      argument{"why", type::text, "Only dead letters with this cause", &r.why}
          .one_of(std::vector<std::string>(letter_whys.begin(), letter_whys.end()))
          .as_option("--why", "WHY"),
      argument{"reason", type::text, "Only those whose reason contains this text", &r.reason}
          .not_empty(),
      argument{"pattern", type::text,
               "Only those whose reason matches this pattern, with ‹id› for each number or id",
               &r.shapes}
          .list(letter_patterns_max)
          .not_empty()
          .formerly("shape")
          .as_option("--pattern,--shape", "PATTERN"),
      {"since", type::when, "Only those dead-lettered since this time, or within this duration",
       &r.since},
      argument{"key", type::text, "Only those with this message key", &r.key}.not_empty().as_option(
          "-k,--key"),
      argument{"filter", type::text, "Only those whose key and headers match this SQL condition"}
          .not_empty()
          .parsed_by(parse_filter, "a filter")
          .as_option("--filter", "EXPRESSION")};
}

argument_list list_letters_arguments(letter_wish& r) {
  return argument_list{
             argument{"ids", value_type::text, "TOPIC/PARTITION/OFFSET or PARTITION/OFFSET", &r.ids}
                 .list(letter_ids_max)
                 .not_empty()
                 .as_option("ID"),
             argument{"except", value_type::text, "Leave out the dead letter with this id",
                      &r.except}
                 .list(letter_ids_max)
                 .not_empty()
                 .as_option("--except", "ID")} +
         letter_filter_arguments(r.choice);
}

argument_list select_letters_arguments(letter_wish& r) {
  return list_letters_arguments(r) +
         argument_list{
             argument{"all", value_type::flag, "All current dead letters", &r.all}.not_empty()};
}

argument_list move_letters_arguments(letter_wish& r) {
  return select_letters_arguments(r) +
         argument_list{dry_run_argument(
             r.dry_run, "List the selected dead letters without changing anything")};
}

argument_list redrive_arguments(letter_wish& r) {
  using enum value_type;
  const auto set_target = [&r](const std::string& target) {
    r.to = parse_redrive_target(target);
    return r.to.has_value();
  };
  return move_letters_arguments(r) +
         argument_list{
             argument{"to", text,
                      "Send to this topic instead, for all its groups; without a partition, the "
                      "key selects one"}
                 .parsed_by(set_target, "TOPIC or TOPIC/PARTITION")
                 .as_option("--to", "TOPIC[/PARTITION]"),
             argument{"rate", count, "Maximum messages per second", &r.rate}.within({1, 1'000'000}),
             {"again", flag, "Resend those that are in doubt, at the risk of duplicates",
              &r.again}};
}

argument_list user_settings_arguments(user_update& r) {
  using enum value_type;
  const auto add_limit = [&r](const std::string& pair) {
    const auto equals = pair.find('=');
    return equals != std::string::npos &&
           set_limit(r, pair.substr(0, equals), pair.substr(equals + 1));
  };
  return {argument{"grant", text,
                   "Such as `publish orders*`, `consume invoices/billing`, `monitor *`, "
                   "`administer`. Responses list `monitor` under its older name, `look`.",
                   &r.grant}
              .no_option(),
          argument{"password", text, "At least 15 characters; empty for no password", &r.password}
              .no_option(),
          {"local", flag, "Let the system user of the same name log in on a node's machine",
           &r.is_local},
          argument{"certificate", text,
                   "Accept a client certificate with this DNS name, e-mail address or URI",
                   &r.certify}
              .formerly("certify")
              .as_option("--certificate", "NAME"),
          argument{"limits", pairs,
                   "Set a quota: connections, partitions, or publish-bytes or deliver-bytes per "
                   "second. 0 is unlimited; default uses each node's setting"}
              .parsed_by(add_limit,
                         "connections=N, partitions=N, publish-bytes=SIZE or deliver-bytes=SIZE")
              .as_option("--limit", "WHAT=N")};
}

argument_list add_user_arguments(user_request& r) {
  return user_settings_arguments(r.update) +
         argument_list{argument{"token", value_type::flag,
                                "Create a token to log in with, and show it", &r.wants_token}} +
         common_token_arguments(r.token);
}

argument end_connections_argument(user_update& r) {
  return {"end_connections", value_type::flag,
          "Close all the user's connections, for example after a secret was stolen",
          &r.end_connections};
}

argument_list set_user_arguments(user_update& r) {
  using enum value_type;
  return user_settings_arguments(r) +
         argument_list{
             argument{"withdraw", text, "Revoke these grants", &r.withdraw}.no_option(),
             argument{"no_certificate", text, "Stop accepting this certificate", &r.uncertify}
                 .formerly("uncertify")
                 .as_option("--no-certificate", "NAME"),
             end_connections_argument(r)};
}

argument_list token_arguments(token_wish& r) {
  return argument_list{argument{"name", value_type::name,
                                "A name for listing and revoking the token", &r.name}
                           .as_option("--name", "NAME")} +
         common_token_arguments(r);
}

argument_list move_arguments(move_request& r) {
  return {argument{"to", value_type::text, "The nodes, the preferred leader first", &r.nodes}
              .required()
              .not_empty()
              .as_option("--to", "NODE,..."),
          within_argument(r.within)};
}

argument_list drain_arguments(drain_wish& r) {
  return {{"fewer_replicas", value_type::flag,
           "If every other node already has a replica, run with one fewer until a rebalance can "
           "place it",
           &r.fewer},
          within_argument(r.within)};
}

argument_list rebalance_arguments(rebalance_request& r) {
  return {dry_run_argument(r.dry_run, "Show the moves without making them"),
          within_argument(r.within)};
}

argument_list adopt_arguments(adoption_wish& r) {
  using enum value_type;
  const auto add_name = [&r](const std::string& pair) {
    const auto equals = pair.find('=');
    if (equals == 0 || equals == std::string::npos || equals + 1 == pair.size())
      return false;
    r.names.emplace_back(pair.substr(0, equals), pair.substr(equals + 1));
    return true;
  };
  return {argument{"topics", text, "Only these topics, by name or id (default: all)", &r.topics}
              .not_empty()
              .as_option("TOPIC"),
          dry_run_argument(r.dry_run, "Show the plan without changing anything"),
          argument{"as", text, "Rename a topic whose name is already in use"}
              .list()
              .parsed_by(add_name, "TOPIC=NAME")
              .as_option("--as", "TOPIC=NAME"),
          replicas_argument(r.replicas, "Replicas per partition; by default as before")};
}

argument_list finalize_arguments(finalize_options& r) {
  return {dry_run_argument(r.dry_run, "Run the checks and the audit; change nothing"),
          argument{"allow_deletions", value_type::flag,
                   "Go on also if queues can delete more messages", &r.allow_deletions}
              .as_option("--yes")};
}

} // namespace waybill::admin
