// `waybill trash`: list, restore, empty.
#include "apps/waybill/trash/trash.hpp"

#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/queue_names.hpp"
#include "apps/waybill/common/table.hpp"
#include "config/wrap.hpp"
#include "net/admin/amqp_queues.hpp"
#include "net/admin/requests.hpp"
#include "net/admin/upgrading.hpp"
#include "net/client/ask.hpp"
#include "net/model/calls.hpp"
#include "storage/amqp/names.hpp"
#include "storage/model/trash.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <unistd.h>

namespace waybill::cli {

namespace {

constexpr std::size_t shown_name_max = 255;

struct trash_options : restore_request {
  bool yes = false;
};

std::string contents_text(const restored_item& what) {
  return counted(what.messages, "message") +
         (what.dead_letters > 0 ? " and " + counted(what.dead_letters, "dead letter") : "");
}

std::string subject_of(const trash_item_info& item) {
  const auto group = item.group.empty() ? "" : ", group " + item.group;
  if (!item.queue.empty() && (item.partition || item.kind == "queue"))
    return "queue " + admin::queue_label(item.queue, item.vhost) +
           (item.group == amqp::queue_group ? "" : group);
  return item.partition ? partition_text(item.topic, *item.partition) + group
                        : "topic " + item.topic;
}

/// The node's advice names no option, because the console shows it too.
std::string with_target_option(std::string advice) {
  if (advice.ends_with("another name") || advice.ends_with("another topic"))
    advice += " with --to";
  return advice;
}

restore_report restore_or_advise(client& cluster, const restore_request& request) {
  try {
    return restore_from_trash(cluster, request);
  } catch (const client_error& e) {
    auto why = e.as_failure();
    why.detail = with_target_option(std::move(why.detail));
    throw client_error{why};
  }
}

/// Explains each cause once.
std::string causes_text(const std::vector<trash_item_info>& items) {
  std::set<std::string> causes;
  for (const auto& each : items)
    causes.insert(each.cause);
  std::string text;
  for (const auto& each : causes)
    if (const auto sentence = explain_trash_cause(each); !sentence.empty())
      text += wrapped(each + ": " + std::string{sentence}, 0, 2) + "\n";
  return text.empty() ? text : "\n" + text;
}

/// A removed group has an item in each partition. Those without messages share a line.
class empty_items {
public:
  void add(const trash_item_info& item) {
    if (is_empty(item))
      ++counts_[key_of(item)];
  }
  /// What the item's line is about. Empty: an earlier line has covered it.
  [[nodiscard]] std::string take_subject(const trash_item_info& item) {
    if (!shares_line(item))
      return subject_of(item);
    if (!told_.insert(key_of(item)).second)
      return {};
    return counted(counts_.at(key_of(item)), "partition") + " of " + item.topic + ", group " +
           item.group;
  }
  [[nodiscard]] bool shares_line(const trash_item_info& item) const {
    return is_empty(item) && counts_.contains(key_of(item)) && counts_.at(key_of(item)) > 1;
  }

private:
  static bool is_empty(const trash_item_info& item) {
    return !item.group.empty() && item.messages + item.dead_letters == 0;
  }
  static std::string key_of(const trash_item_info& item) {
    return item.topic + " " + item.group + " " + item.cause;
  }

  std::map<std::string, std::size_t> counts_;
  std::set<std::string> told_;
};

/// To the minute, so that the table fits a terminal.
std::string minute_text(wall_time at) { return iso_time(at).substr(0, 16) + "Z"; }

status list_trash(context& c, const trash_options& s) {
  const auto found = c.connect().list_trash(trash_topic_meant(c, s.topic));
  table t{{{"ITEM", align::left, overlong::stays_whole},
           {"OF"},
           {"MESSAGES", align::right},
           {"DEAD", align::right, overlong::goes_on, true},
           {"WHY"},
           {"UNTIL", align::left, overlong::stays_whole}}};
  std::string lines;
  empty_items folded;
  for (const auto& each : found.items)
    folded.add(each);
  for (const auto& each : found.items) {
    lines += json_line(json_of(each));
    const auto subject = folded.take_subject(each);
    if (subject.empty())
      continue;
    t.add({folded.shares_line(each) ? "-" : model::item_id(each), subject, grouped(each.messages),
           grouped(each.dead_letters),
           each.cause + (each.by.empty() ? "" : " by " + printable(each.by, shown_name_max)),
           minute_text(each.kept_until)});
  }
  print(c.json_wanted           ? lines
        : !t.empty()            ? t.text() + causes_text(found.items)
        : found.missing.empty() ? "The trash is empty.\n"
                                : "");
  if (found.is_cut)
    c.err.note("Only the newest " + grouped(found.items.size()) + " items are listed.");
  for (const auto& each : found.missing)
    c.err.note("The trash of " + partition_text(each.topic, each.partition) +
               " is not listed: " + sentence(printable(each.detail, 1'000)));
  return found.missing.empty() ? status::done : status::failed;
}

std::string outcome_text(const restore_outcome& outcome, const restore_request& request,
                         empty_items& folded) {
  const auto& [item, restored, refusal] = outcome;
  if (refusal)
    return paragraph("Item " + model::item_id(item) + " stays in the trash: " +
                     sentence(with_target_option(printable(refusal->detail, 1'000))));
  const std::string verb = request.how.dry_run ? "Would restore " : "Restored ";
  const auto& to = request.how.to;
  if (!item.partition)
    return paragraph(verb + subject_of(item) + (to.empty() ? "" : " as " + to) + ", with " +
                     contents_text(restored) + ".");
  const auto subject = folded.take_subject(item);
  if (subject.empty())
    return {};
  if (to.empty() && !item.group.empty() && item.messages + item.dead_letters == 0)
    return paragraph(verb + subject + ", which had no backlog there (" + item.cause + ").");
  return paragraph(verb + contents_text(restored) + " of " + subject +
                   (to.empty() ? "" : " to topic " + to) + " (" + item.cause + ").");
}

status restore_trash(context& c, restore_request request) {
  request.topic = trash_topic_meant(c, request.topic);
  request.to_topic = trash_topic_meant(c, request.how.to);
  client cluster = c.connect();
  auto trial = request;
  trial.how.dry_run = true;
  auto report = restore_or_advise(cluster, trial);
  for (const auto& each : restore_warnings(report))
    c.err.note(each);
  if (!request.how.dry_run)
    report = restore_or_advise(cluster, request);
  std::string text;
  empty_items folded;
  for (const auto& each : report.items)
    if (!each.refusal)
      folded.add(each.item);
  for (const auto& each : report.items)
    text += outcome_text(each, request, folded);
  for (const auto& each : report.missing)
    text += paragraph(printable(each, 2'000));
  answer(c, json_of(report), text + (report.dry_run ? "Nothing was changed.\n" : ""));
  return report.refused == 0 && report.missing.empty() ? status::done : status::failed;
}

status empty_trash(context& c, const trash_options& s) {
  const auto topic = trash_topic_meant(c, s.topic);
  client cluster = c.connect();
  if (!s.yes && ::isatty(STDIN_FILENO) != 0) {
    const auto count = cluster.list_trash(topic).items.size();
    if (count > 0 && !confirmed_by_user(counted(count, "item") + " in the trash of " + topic +
                                        " will be permanently deleted."))
      throw client_error{{ec::not_allowed, "The trash was not emptied."}};
  }
  const auto gone = cluster.empty_trash(topic);
  answer(c, json_of(gone),
         paragraph("The trash of " + topic + " is empty: " + counted(gone.items, "item") +
                   " with " + counted(gone.messages, "message") + " permanently deleted."));
  return status::done;
}

option_spec* add_trash_topic(command_spec& command, context& c, trash_options& s) {
  add_queue_vhost_option(command, c);
  return command.add_option("TOPIC", s.topic, "The topic or AMQP queue, which may be deleted");
}

} // namespace

void expect_trash(client& cluster) {
  if (auto why = admin::why_too_old(ask(cluster, model::find_nodes_request{})))
    throw client_error{*std::move(why)};
}

std::string forecast_text(const disposal_report& report) {
  return report.says + (report.undo_says.empty() ? "" : " " + report.undo_says);
}

std::string undo_text(const disposal_report& report) {
  return (report.undo_says.empty() ? "" : paragraph(report.undo_says)) +
         (report.command.empty()
              ? ""
              : "To undo this until " + minute_text(report.until) + ": " + report.command + "\n");
}

void print_deletion(const context& c, const deletion_result& done) {
  answer(c, done.answer,
         paragraph(done.report.says) + undo_text(done.report) +
             (done.answer.value("deleted", true) ? "" : "Nothing was changed.\n"));
}

void add_trash_commands(command_spec& app, context& c) {
  auto* trash =
      app.add_subcommand("trash", "List and restore what was purged, deleted or has expired");
  trash->require_subcommand(1);
  trash->footer(
      "The trash keeps what is discarded for a day (trash.keep, or a topic's --trash), as "
      "far as the disk allows.\n"
      "Example: waybill trash restore orders");
  auto s = std::make_shared<trash_options>();

  auto* all = trash->add_subcommand("list", "Show what can be restored, why it went, and by whom");
  add_trash_topic(*all, c, *s);
  all->footer("Examples: waybill trash list\n"
              "          waybill trash list orders --json");
  all->callback([s, &c] { c.run = [s, &c] { return list_trash(c, *s); }; });

  auto* back = trash->add_subcommand("restore", "Bring back messages, a group, a topic or a queue");
  add_trash_topic(*back, c, *s)->required();
  add_arguments(*back, restore_arguments(*s));
  back->footer("Without --group and --item, it restores all that the topic's groups have lost. If "
               "there is nothing of that kind, it restores the topic of that name that was deleted "
               "last. What people have deleted comes first, the next call restores what Kafka's "
               "consumers have passed over, and a further one what was filtered or has expired. "
               "The exit status is 1 if anything has not come back, such as a queue's binding, or "
               "messages that the topic took and released while the group was deleted.\n"
               "Examples: waybill trash restore orders --dry-run\n"
               "          waybill trash restore orders --group billing\n"
               "          waybill trash restore orders --item 0-17 --to late-orders");
  back->callback([s, &c] { c.run = [s, &c] { return restore_trash(c, *s); }; });

  auto* gone = trash->add_subcommand("empty", "Permanently delete a topic's trash");
  add_trash_topic(*gone, c, *s)->required();
  gone->add_flag("-y,--yes", s->yes, "Do not ask for confirmation on a terminal");
  gone->footer("Deleted topics and queues that had this name go too.\n"
               "Example: waybill trash empty orders --yes");
  gone->callback([s, &c] { c.run = [s, &c] { return empty_trash(c, *s); }; });
}

} // namespace waybill::cli
