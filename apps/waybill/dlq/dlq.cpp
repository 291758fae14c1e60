// `waybill dlq`: the dead letters of a group: list, show, redrive, purge.
#include "apps/waybill/dlq/letter_moves.hpp"

#include "apps/waybill/command.hpp"
#include "apps/waybill/common/group_names.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/queue_names.hpp"
#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "apps/waybill/group/backlog.hpp"
#include "apps/waybill/trash/trash.hpp"
#include "config/wrap.hpp"
#include "net/admin/groups.hpp"
#include "net/admin/requests.hpp"

#include <limits>

namespace waybill::cli {

namespace {

struct settings : letter_wish {
  bool yes = false;
  std::uint64_t limit = std::numeric_limits<std::uint64_t>::max();
};

/// A missing group would just show no dead letters, so a mistyped name is made an error.
void must_exist(client& depot, const settings& s) {
  [[maybe_unused]] const auto group = find_group(depot, s.topic, s.group);
}

/// Says that the dead letter is in a transfer, and where to.
std::string transfer_text(const dead_letter_info& d) {
  if (d.transfer.empty())
    return "";
  return (d.transfer == "in-doubt" ? "in doubt: " : "to ") + printable(d.transfer_to, 160);
}

/// A long list would not fit into memory with the bodies.
dead_letter_info without_body(dead_letter_info d) {
  d.body = {};
  d.headers = {};
  return d;
}

/// Shows how the time of `--since` was understood.
void tell_since(context& c, const letter_choice& choice) {
  if (choice.since)
    c.err.note("Dead letters from " + told_time(choice.since_time(this_moment())) + " on.");
}

/// Calls `each` for every chosen dead letter that exists now, by partition. `each` returns false to
/// stop.
void for_each_letter(client& depot, const settings& s, bool with_bodies,
                     const std::function<bool(const dead_letter_info&)>& each) {
  const auto began = this_moment();
  const auto excepted = excepted_ids(s);
  bool goes_on = true;
  for (const auto& p : depot.describe_topic(s.topic).partitions) {
    if (!goes_on)
      return;
    depot.list_dead_letters(s.topic, s.group, p.number, message_offset{0},
                            with_bodies || s.choice.wants_bodies(), [&](const dead_letter_info& d) {
                              return goes_on = !s.choice.matches(d, began) ||
                                               excepted.contains({d.partition, d.offset}) ||
                                               each(d);
                            });
  }
}

std::string letters_table(const settings& s, const std::vector<dead_letter_info>& letters) {
  constexpr std::size_t key_most = 16;
  table t{{{"ID", align::left, overlong::stays_whole},
           {"KEY"},
           {"CAUSE"},
           {"ATTEMPTS", align::right},
           {"AGE", align::right},
           {"REASON", align::left, overlong::is_cut}}};
  for (const auto& each : letters)
    t.add({message_id(s.topic, each.partition, each.offset), printable(each.key, key_most),
           each.why, grouped(each.attempts), age_text(each.died),
           printable(each.transfer.empty() ? each.reason : transfer_text(each), terminal_columns)});
  return t.text();
}

status list(context& c, const settings& s) {
  client depot = c.connect();
  tell_since(c, s.choice);
  std::vector<dead_letter_info> letters; // for people: a table wants them all
  std::uint64_t count = 0;
  bool more = false;
  for_each_letter(depot, s, false, [&](const dead_letter_info& d) {
    if (count == s.limit) {
      more = true;
      return false;
    }
    ++count;
    if (c.json_wanted)
      print(json_line(letter_json(s.topic, d)));
    else
      letters.push_back(without_body(d));
    return !stop_signal::requested();
  });
  if (count == 0 && s.limit > 0)
    must_exist(depot, s);
  if (!c.json_wanted)
    print(count == 0 ? "No dead letters.\n" : letters_table(s, letters));
  if (more)
    c.err.note("There are more; the list is limited by --max " + std::to_string(s.limit) + ".");
  return stop_signal::requested() ? status::failed : status::done;
}

std::string letter_text(const settings& s, const std::string& queue, const dead_letter_info& d) {
  const header_rows rows{d.key, d.headers, d.body};
  const std::size_t column = rows.exchange ? 12 : 10;
  std::string text;
  const auto add_row = [&](std::string title, const std::string& value) {
    text += admin::titled_row(std::move(title), value, column);
  };
  add_row("Message", message_id(s.topic, d.partition, d.offset));
  if (!queue.empty())
    add_row("Queue", queue);
  add_row("Cause", d.why + ", after " + counted(d.attempts, "attempt"));
  add_row("Reason", printable(d.reason, 10'000));
  add_row("Consumer", printable(d.consumer, 200));
  add_row("Published", iso_time(d.published));
  add_row("First", iso_time(d.first_delivered));
  add_row("Dead at", iso_time(d.died));
  add_row("Key", printable(d.key, 1'000));
  if (!d.transfer.empty())
    add_row("Transfer",
            transfer_text(d) +
                (d.transfer_why.empty() ? "" : ": " + printable(d.transfer_why, 1'000)));
  text += rows.text(column);
  add_row("Bytes", grouped(d.body.size()));
  return text + "\n" + printable(d.body, 100'000) + "\n";
}

void show_one(const context& c, const settings& s, const std::string& queue,
              const dead_letter_info& d) {
  answer(c, whole_letter_json(s.topic, d), letter_text(s, queue, d));
}

status show_chosen(context& c, client& depot, const settings& s) {
  const auto queue = queue_text(depot, s.topic);
  std::uint64_t count = 0;
  for_each_letter(depot, s, true, [&](const dead_letter_info& d) {
    if (count++ > 0 && !c.json_wanted)
      print("\n");
    show_one(c, s, queue, d);
    return !stop_signal::requested();
  });
  if (count == 0) {
    must_exist(depot, s);
    if (!c.json_wanted)
      print("No dead letters.\n");
  }
  return stop_signal::requested() ? status::failed : status::done;
}

void check_choice(const settings& s) {
  if (!s.chooses_once())
    throw usage_error{
        "Give the ids of the dead letters, filter them with --why, --reason, --since, "
        "--key or --filter, or use --all."};
}

status show(context& c, const settings& s) {
  check_choice(s);
  client depot = c.connect();
  tell_since(c, s.choice);
  if (s.ids.empty())
    return show_chosen(c, depot, s);
  const auto queue = queue_text(depot, s.topic);
  std::size_t missing = 0;
  const auto chosen = chosen_ids(s);
  for (const auto& id : chosen) {
    if (const auto found = find_letter(depot, s, id, with_bodies::yes)) {
      show_one(c, s, queue, *found);
      continue;
    }
    if (missing++ == 0)
      must_exist(depot, s);
    report_error(c, "not_found", no_letter_text(s, id), false);
  }
  return missing == 0 ? status::done : status::failed;
}

status redrive(context& c, const settings& s) {
  check_choice(s);
  if (s.give_up && (s.to || s.again))
    throw usage_error{"--give-up sends nothing: omit --to and --again."};
  client depot = c.connect();
  tell_since(c, s.choice);
  must_exist(depot, s);
  return move_letters(
      c, depot, s, s.give_up ? letter_action::release : letter_action::redrive,
      s.give_up ? "given up"
                : "sent " + (s.to ? "to topic " + s.to->topic : std::string{"back to the group"}));
}

status purge(context& c, const settings& s) {
  check_choice(s);
  client depot = c.connect();
  tell_since(c, s.choice);
  must_exist(depot, s);
  const auto what = s.all && s.except.empty() ? "All dead letters"
                    : s.ids.empty()           ? "The selected dead letters (--dry-run lists them)"
                                              : counted(chosen_ids(s).size(), "dead letter");
  expect_trash(depot);
  if (!s.yes && !s.dry_run) {
    const disposal_watch watch{depot,
                               {disposal_subject::kind::dead_letters, s.topic, s.group, s.how}};
    if (!confirmed_by_user(forecast_text(watch.forecast(
            what + " of group " + s.group + " of topic " + s.topic + " will be deleted."))))
      throw client_error{{ec::not_allowed, "Nothing was purged."}};
  }
  return move_letters(c, depot, s, letter_action::purge, "purged");
}

void add_moving(command_spec& command, settings& s, const argument_list& table) {
  add_arguments(command, table);
  add_argument(command,
               argument{"id", value_type::text, "The same as ID", &s.ids}.as_option("--id", "ID"));
}

command_spec* add(command_spec& dlq, context& c, const std::string& name, const std::string& about,
                  settings& s) {
  auto* command = dlq.add_subcommand(name, about);
  add_topic_argument(*command, c, s.topic, "The topic")->required();
  add_group_argument(*command, c, "-g,--group", s.group,
                     "The group that the dead letters belong to")
      ->type_name("GROUP")
      ->required();
  return command;
}

} // namespace

void add_dlq_commands(command_spec& app, context& c) {
  auto* dlq = app.add_subcommand("dlq", "List, inspect, redrive and delete dead letters");
  dlq->require_subcommand(1);
  dlq->footer("Example: waybill dlq list orders --group billing");
  auto s = std::make_shared<settings>();

  auto* all = add(*dlq, c, "list", "List the dead letters of a group, without their bodies", *s);
  all->add_option("-n,--max,--limit", s->limit, "List at most N")
      ->type_name("N")
      ->check(whole_number(0, std::numeric_limits<std::uint64_t>::max()));
  add_arguments(*all, letter_filter_arguments(s->choice));
  all->footer(
      "ATTEMPTS is the number of failed deliveries, and AGE the time since the message became a "
      "dead letter. `waybill dlq show` prints the full reason, and --json prints all fields.\n"
      "Examples: waybill dlq list orders --group billing --json\n"
      "          waybill dlq list orders --group billing --why expired --since 1h");
  all->callback([s, &c] { c.run = [s, &c] { return list(c, *s); }; });

  auto* one = add(*dlq, c, "show", "Show dead letters in full", *s);
  add_arguments(*one, select_letters_arguments(*s));
  one->footer("Examples: waybill dlq show orders --group billing orders/0/17\n"
              "          waybill dlq show orders --group billing --key order-17\n"
              "          waybill dlq show mail:welcome --group queue --filter \"tenant = 'acme'\"");
  one->callback([s, &c] { c.run = [s, &c] { return show(c, *s); }; });

  auto* back =
      add(*dlq, c, "redrive",
          "Send dead letters back to their group or to another topic, and print their new ids", *s);
  add_moving(*back, *s, redrive_arguments(*s));
  back->add_flag("--give-up", s->give_up,
                 "Cancel the transfer of those in doubt; they remain dead letters");
  back->footer(
      "Redriven messages get new offsets, and keep their original id in the header "
      "waybill-original-id. Messages that become dead letters after the command has started are "
      "not included.\n\n"
      "With --to, a dead letter stays `in doubt` if the target no longer remembers whether it "
      "arrived. Search the target for its id in the header waybill-redriven-from; then use "
      "--again, or use --give-up and purge it. A transfer in progress can also be cancelled, by "
      "its id. This always applies to its whole batch.\n"
      "Examples: waybill dlq redrive orders --group billing --all\n"
      "          waybill dlq redrive orders --group billing --reason 'card declined' --since 2h "
      "--dry-run\n"
      "          waybill dlq redrive orders --group billing --key order-17 --rate 100\n"
      "          waybill dlq redrive orders --group billing --why expired --to late-orders");
  back->callback([s, &c] { c.run = [s, &c] { return redrive(c, *s); }; });

  auto* gone = add(*dlq, c, "purge", "Move dead letters to the trash, after confirmation", *s);
  add_moving(*gone, *s, purge_letters_arguments(*s));
  gone->add_flag("-y,--yes", s->yes, "Do not ask for confirmation");
  gone->footer("Example: waybill dlq purge orders --group billing orders/0/17 --yes");
  gone->callback([s, &c] { c.run = [s, &c] { return purge(c, *s); }; });
}

} // namespace waybill::cli
