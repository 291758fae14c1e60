// `waybill copy`: its options, the two connections, and its report.
#include "apps/waybill/command.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/copy/copy_run.hpp"
#include "net/admin/groups.hpp"
#include "net/admin/topics.hpp"
#include "storage/amqp/names.hpp"
#include "storage/model/compaction.hpp"

#include <algorithm>
#include <cstdlib>

namespace waybill::cli {

namespace {

constexpr const char* copy_explanation =
    R"(Example:
  waybill topic create orders-8 --partitions 8
  waybill copy orders orders-8
Continuously, to another cluster:
  waybill copy orders orders --follow --to-server site-b:7411 \
    --to-secret-file site-b.token --to-ca site-b.crt

TO must exist. Keys, headers, bodies, delivery and expiry times, and the order per key are
preserved. If both topics have the same number of partitions and the same partitioner, each message
keeps its partition; otherwise its key selects one. The messages get new ids and publish times.

The copy consumes FROM as a group. Like any new group, it gets the messages that some group has not
yet settled, and those that the topic retains (--keep). To copy the topic's history too, create the
group first: `waybill group set FROM GROUP --from oldest`. A message is acknowledged only after the
target has confirmed it. FROM retains messages for that group, so delete the group when you no
longer need the copy. The group claims nothing: FROM also keeps what only the copy has read, until
another group settles it or --retain-age or --retain-bytes deletes it.

Of prepared messages, only committed ones are copied, as plain messages. A partition waits at an
undecided message until it is decided. The group must have no filter.

After a crash of either cluster or of this command, run the same command again: it resumes without
duplicates, unless its producers were released at the target with `topic release-producer`.
The target skips messages that it already got from this group, even after a seek. To copy them
again, use another --group. Where it cannot be proved what the target has, as after a restore of the
source or a seek back over skipped messages, the command acknowledges nothing more and fails.

Without --follow, the command exits once the messages that existed at its start are copied, or after
--timeout without progress. With --follow, once started, it retries through every outage until
Ctrl-C.

--server, --user, --secret-file and --ca apply to the source, and also to the target if no --to-
option is given. With --to-server or WAYBILL_TO_URL (a URL as printed by `waybill user add --url`),
the source's credentials are never used for the target. The required grants are `consume FROM/GROUP`
and `publish TO`.

Exit status: 0 everything was copied, or --follow was stopped; 3 the group has dead letters, or
retention deleted messages before they were copied; 1 failure.)";

/// Calls are repeated, and a shorter timeout lets a signal end the command sooner.
constexpr milliseconds copy_call_timeout{10'000};
constexpr std::size_t target_name_shown = 90; ///< in the group's name, which has 128 at most

struct copy_settings {
  std::string from, to, group, to_servers;
  access to_access;
  bool follow = false;
};

/// Two targets must never share a group, or each would get a part of the messages.
std::string default_group(const topic_info& to) {
  return "copy-" + to.name.substr(0, target_name_shown) + "-" + std::to_string(to.id);
}

topic_info describe_side(client& depot, const std::string& topic, const char* side) {
  try {
    return depot.describe_topic(topic);
  } catch (const client_error& e) {
    auto text = std::string{side} + ": " + e.what();
    if (text.starts_with("Target") && e.code() == ec::not_allowed)
      text = sentence(text) + " The target's options begin with --to-, as --to-ca does.";
    throw client_error{{e.code(), std::move(text)}};
  }
}

/// A restored topic has the id of its original, and two addresses may lead to one cluster. One
/// log's commit never goes back within an epoch, so a reading at the source lies between two at the
/// target.
bool has_other_log(const copying::job& j) {
  constexpr int rounds = 3; // two busy logs may be that close by chance
  for (int round = 0; round < rounds; ++round) {
    const auto before = j.target.describe_topic(j.to.name).partitions;
    const auto source = j.source.describe_topic(j.from.name).partitions;
    const auto after = j.target.describe_topic(j.to.name).partitions;
    for (std::size_t i = 0; i < std::min({before.size(), source.size(), after.size()}); ++i) {
      const auto &first = before[i], &own = source[i], &last = after[i];
      if (first.state != "leading" || own.state != "leading" || last.state != "leading" ||
          first.epoch != last.epoch)
        continue;
      if (own.epoch != first.epoch || own.leader != first.leader ||
          own.commit.index < first.commit.index || own.commit.index > last.commit.index ||
          (own.commit.index == first.commit.index && own.commit.hash != first.commit.hash))
        return true;
    }
  }
  return false;
}

class copy_command {
public:
  copy_command(context& c, copy_settings s) : c_{c}, s_{std::move(s)} {}

  status run() {
    settle_sides();
    client source = c_.as.open(c_.servers, options_for("Source"));
    client target = s_.to_access.open(s_.to_servers, options_for("Target"));
    copying::job j{.source = source,
                   .target = target,
                   .from = describe_side(source, s_.from, "Source"),
                   .to = describe_side(target, s_.to, "Target"),
                   .group = s_.group,
                   .delivery_timeout = stall_timeout(),
                   .stop = {}};
    if (j.from.id == j.to.id && (s_.to_servers == c_.servers || !has_other_log(j)))
      throw usage_error{
          "FROM and TO are the same topic; use --to-server to copy to another cluster."};
    if (j.group.empty())
      j.group = default_group(j.to);
    check_order(j);
    begin(j);
    if (j.from.kafka.partitioner != j.to.kafka.partitioner)
      c_.err.note(
          "Warning: " + j.from.name + " and " + j.to.name +
          " have different partitioners. A producer that hashes keys itself, as Kafka's do, will "
          "not find a key's partition: create the target with `waybill topic create --like`.");
    copying::copy_counts counts;
    auto trouble = copy_once(j, counts);
    while (trouble && trouble->code == ec::unknown_topic && has_grown(j)) {
      check_order(j);
      trouble = copy_once(j, counts);
    }
    return report(j, counts, trouble);
  }

  /// After a growth to another count than a multiple, a key may have come from any partition.
  void check_order(const copying::job& j) const {
    auto counts = j.from.earlier_counts;
    counts.push_back(static_cast<std::uint32_t>(j.from.partitions.size()));
    if (std::ranges::adjacent_find(counts, [](auto from, auto to) { return to % from != 0; }) ==
        counts.end())
      return;
    const auto why = j.from.name + " has grown to a count that is no multiple of the earlier one, "
                                   "so the copy cannot keep each key's order";
    if (is_compacted(j.to.kafka))
      throw client_error{{ec::rejected, "Topic " + why +
                                            ", and the compacted target could keep an old value: "
                                            "use `waybill export` and `waybill import`."}};
    c_.err.note("Warning: " + why + ".");
  }

  /// Takes the source's new partitions into the job.
  static bool has_grown(copying::job& j) {
    try {
      auto now = j.source.describe_topic(j.from.name);
      if (now.id != j.from.id || now.partitions.size() <= j.from.partitions.size())
        return false;
      j.from = std::move(now);
      return true;
    } catch (const client_error&) {
      return false; // the copy's own failure is reported
    }
  }

  std::optional<failure> copy_once(copying::job& j, copying::copy_counts& counts) {
    const std::stop_source stop;
    j.stop = stop.get_token();
    copying::copy_run copy{j,
                           stop,
                           {.follow = s_.follow,
                            .stall_timeout = stall_timeout(),
                            .is_interrupted = stop_signal::requested,
                            .note = [this](const std::string& text) { c_.err.note(text); }}};
    const progress shown{c_.err, [this, &copy] { return progress_line(copy.progress()); }};
    auto trouble = copy.run();
    counts += copy.progress().counts;
    return trouble;
  }

private:
  [[nodiscard]] milliseconds stall_timeout() const {
    return c_.timeout.value_or(client_options{}.call_timeout);
  }

  void settle_sides() {
    // The options have these values by now. The library would read them again, for the target too.
    for (const auto* name : {"WAYBILL_SECRET_FILE", "WAYBILL_USER", "WAYBILL_CA"})
      ::unsetenv(name);
    const bool has_url = s_.to_access.read_url("WAYBILL_TO_URL");
    c_.as.settle(c_.servers);
    if (has_url || !s_.to_servers.empty())
      return s_.to_access.settle(s_.to_servers);
    s_.to_servers = c_.servers;
    s_.to_access = c_.as.with(s_.to_access.given);
  }

  [[nodiscard]] client_options options_for(const char* side) const {
    return {.name = "waybill-copy",
            .call_timeout = c_.timeout.value_or(copy_call_timeout),
            .log = [this, side](const std::string& text) { c_.err.note(side + (": " + text)); }};
  }

  /// The copy reads the log, which does not show in advance what a group's filter will let through.
  static void expect_no_filter(const copying::job& j) {
    for (const auto& each : j.source.list_groups(j.from.name))
      if (each.name == j.group && !each.policy.filter.value_or("").empty())
        throw client_error{{ec::bad_argument, "Group " + j.group +
                                                  " has a filter, which a copy cannot apply: use "
                                                  "another --group, or run `waybill group set " +
                                                  j.from.name + " " + j.group + " --no-filter`."}};
  }

  /// Before cluster version 12 no group can claim nothing. A copy as a queue's group empties it.
  static void claim_nothing(const copying::job& j) {
    if (j.group == amqp::queue_group)
      return;
    policy_change policy{};
    policy.further["claims_nothing"] = "true";
    try {
      j.source.set_group(j.from.name, j.group, policy);
    } catch (const client_error& e) {
      // A change needs every partition's leader, but a copy that resumes does not.
      if (e.code() != ec::version_unsupported &&
          (is_new_group(j.source, j.from.name, j.group) ||
           find_group(j.source, j.from.name, j.group).policy.further["claims_nothing"] != "true"))
        throw;
    }
  }

  /// The messages of a copy never fail, so a crash should neither delay nor dead-letter them.
  void begin(const copying::job& j) {
    if (!is_new_group(j.source, j.from.name, j.group)) {
      expect_no_filter(j);
      return claim_nothing(j);
    }
    policy_change policy;
    policy.delay = milliseconds{100};
    policy.factor = 1;
    policy.attempts_max = 1'000;
    try {
      j.source.set_group(j.from.name, j.group, policy);
    } catch (const client_error& e) {
      // Then the group is made with the node's defaults.
      if (e.code() != ec::not_allowed && e.code() != ec::bad_argument)
        throw;
    }
    claim_nothing(j);
    if (c_.json_wanted)
      return;
    auto missed = missed_by_new_group(j.source, j.from.name, j.group);
    if (const auto count = history_of_topic(j.from).messages; count > 0)
      missed += " The topic's history has " + counted(count, "message") +
                ", which only a group that was created with `--from oldest` gets.";
    c_.err.note("Group " + j.group + " of topic " + j.from.name +
                " is new, and retains the messages until they are copied." +
                (missed.empty() ? "" : " Some older messages will not be copied:" + missed));
  }

  [[nodiscard]] double seconds() const {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - start_).count();
  }

  [[nodiscard]] std::string progress_line(const copying::run_progress& now) const {
    return progress_text({now.counts.copied + now.counts.earlier, "message", seconds(),
                          s_.follow ? -1 : now.fraction});
  }

  /// What the group has lost without the copy's doing; zeros if the source does not answer.
  [[nodiscard]] static group_partition_info left_behind(const copying::job& j) {
    group_partition_info sum;
    try {
      for (const auto& p : find_group(j.source, j.from.name, j.group).partitions) {
        sum.dead += p.dead;
        sum.dropped_unread += p.dropped_unread - std::min(p.dropped_unread, p.dropped_seen);
      }
    } catch (const client_error&) {
      // The next run tells.
    }
    return sum;
  }

  status report(const copying::job& j, const copying::copy_counts& counts,
                const std::optional<failure>& trouble) {
    const auto left = trouble ? group_partition_info{} : left_behind(j);
    const bool may_pass = trouble && copying::is_passing(trouble->code);
    if (trouble)
      report_error(c_, to_string(trouble->code),
                   sentence(trouble->detail) +
                       (may_pass ? " Run the same command again to resume." : ""),
                   may_pass);
    if (left.dead > 0)
      c_.err.note("Group " + j.group + " has " + counted(left.dead, "dead letter") +
                  ", which may not have been copied: `waybill dlq list " + j.from.name +
                  " --group " + j.group + "` shows why, and a redrive copies them.");
    if (left.dropped_unread > 0)
      c_.err.note("The retention of topic " + j.from.name + " deleted " +
                  counted(left.dropped_unread, "message") + " that may not have been copied.");
    if (c_.json_wanted)
      print(json_line({{"from", j.from.name},
                       {"to", j.to.name},
                       {"group", j.group},
                       {"copied", counts.copied},
                       {"copied_earlier", counts.earlier},
                       {"delayed", counts.delayed},
                       {"dead_letters", left.dead},
                       {"dropped_unread", left.dropped_unread},
                       {"seconds", seconds()},
                       {"trouble", trouble ? json(trouble->detail) : json()}}));
    else
      tell_counts(counts);
    if (trouble)
      return status::failed;
    return left.dead + left.dropped_unread > 0 ? status::given_up : status::done;
  }

  void tell_counts(const copying::copy_counts& counts) {
    if (counts.delayed > 0 && !s_.follow)
      c_.err.note(
          counted(counts.delayed, "delayed message") +
          " copied: the source keeps each one until a later run acknowledges it after it is due.");
    c_.err.note(counted(counts.copied, "message") + " copied" +
                (counts.earlier > 0 ? ", " + grouped(counts.earlier) + " already copied" : "") +
                "; " + fixed(seconds(), 1) + " s.");
  }

  context& c_;
  copy_settings s_;
  const std::chrono::steady_clock::time_point start_ = std::chrono::steady_clock::now();
};

void add_target_options(command_spec& command, copy_settings& s) {
  auto& to = s.to_access.given;
  command.add_option("--to-server", s.to_servers, "The target's nodes, as for --server")
      ->type_name("HOST");
  command.add_option("--to-user", to.user, "User name at the target")->type_name("NAME");
  command
      .add_option("--to-secret-file", to.secret_file,
                  "File that contains your token or password for the target")
      ->type_name("FILE");
  command.add_option("--to-ca", to.ca_file, "CA certificate for verifying the target's nodes")
      ->type_name("FILE");
  auto* own = command
                  .add_option("--to-tls-certificate", to.certificate_file,
                              "Log in to the target with this client certificate")
                  ->type_name("FILE");
  command
      .add_option("--to-tls-key", to.key_file,
                  "The certificate's private key, if it is in a separate file")
      ->type_name("FILE")
      ->needs(own);
  auto* always = command.add_flag_callback(
      "--to-tls", [&to] { to.tls = tls_use::always; }, "Use TLS even for a target on this machine");
  command
      .add_flag_callback(
          "--to-plain", [&to] { to.tls = tls_use::never; }, "Do not use TLS for the target")
      ->excludes(always);
}

} // namespace

void add_copy_command(command_spec& app, context& c) {
  auto* command =
      app.add_subcommand("copy", "Copy messages to another topic or cluster, without duplicates");
  auto s = std::make_shared<copy_settings>();
  command->add_option("FROM", s->from, "The source topic")->required()->check(name_of_something());
  command->add_option("TO", s->to, "The target topic")->required()->check(name_of_something());
  command->add_flag("-f,--follow", s->follow, "Keep copying new messages until Ctrl-C");
  command->add_option("-g,--group", s->group, "The consumer group to use in FROM (copy-TO-ID)")
      ->type_name("NAME")
      ->check(name_of_something());
  add_target_options(*command, *s);
  command->footer(copy_explanation);
  command->callback([s, &c] { c.run = [s, &c] { return copy_command{c, *s}.run(); }; });
}

} // namespace waybill::cli
