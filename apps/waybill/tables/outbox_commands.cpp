// `waybill outbox`: makes an outbox, looks into it, and decides about its rows.
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "apps/waybill/group/backlog.hpp"
#include "apps/waybill/tables/parts.hpp"
#include "config/wrap.hpp"
#include "net/admin/message_json.hpp"
#include "net/ends/outbox_admin.hpp"
#include "net/ends/relay_rules_alarms.hpp"
#include "net/ends/tables.hpp"

#include <atomic>
#include <limits>

namespace waybill::cli {

namespace outbox_commands {

namespace {

/// A table is held in memory; JSON is not.
constexpr std::uint64_t listed_for_people = 1'000;

struct wishes {
  database_argument db;
  std::vector<std::int64_t> ids;
  std::optional<std::uint64_t> max;
  std::optional<milliseconds> within;
  std::optional<when> at;
  bool only_print = false, only_held = false, all = false, yes = false;
};

void note_unqualified_functions(context& c, session& db) {
  if (has_unqualified_functions(db))
    c.err.note("Waybill's functions in " + printable(db.name(), 200) +
               " do not name their own schema, and may use the wrong tables: run `waybill outbox "
               "create` as their owner.");
}

status create(context& c, const wishes& w) {
  if (w.only_print) {
    const bool is_server =
        w.db.typed.starts_with("postgresql:") || w.db.typed.starts_with("postgres://");
    const auto text = tables_text(is_server ? sql_dialect::postgresql : sql_dialect::sqlite);
    answer(c, {{"statements", text}}, text);
    return status::done;
  }
  const auto db = w.db.open(missing_file::make)();
  const bool is_new = make_tables(*db);
  note_unqualified_functions(c, *db);
  answer(c, {{"database", db->name()}, {"created", is_new}},
         printable(db->name(), 200) + (is_new ? " has" : " already has") +
             " the tables of outbox and inbox.\n");
  return status::done;
}

/// What keeps rows from being sent, or needs a person.
std::vector<std::string> troubles_of(const std::string& name, const outbox_status& s) {
  std::vector<std::string> all;
  if (!s.home.empty() && s.home != s.here)
    all.push_back(relaying::copied_text(name, {.home = s.home, .here = s.here}) + '.');
  for (const auto& each : {s.restored, s.unproved})
    if (!each.empty())
      all.push_back(sentence(each));
  if (s.is_full)
    all.emplace_back("The outbox is full, and `send` and `put` are refused.");
  if (s.held > 0)
    all.emplace_back("Rows are held: `waybill outbox list --held` shows why.");
  return all;
}

status tell_status(context& c, const wishes& w) {
  const auto db = open_with_tables(w.db);
  const auto s = status_of_outbox(*db);
  const auto troubles = troubles_of(db->name(), s);
  note_unqualified_functions(c, *db);
  const auto age = s.waiting == 0 ? "-" : age_text(this_moment() - s.oldest);
  std::string text = "Waiting " + grouped(s.waiting) + "\nOldest  " + age + "\nHeld    " +
                     grouped(s.held) + "\nBytes   " + human_bytes(static_cast<double>(s.bytes)) +
                     "\nSent    " + grouped(s.sent) + "\nRelay   " +
                     (s.relay.empty() ? "none active" : printable(s.relay, 200)) + "\nName    " +
                     printable(s.name, 200) + "\n";
  for (const auto& each : troubles)
    text += "\n" + wrapped(printable(each, 2'000), 0, 0) + "\n";
  answer(c,
         {{"database", db->name()},
          {"waiting", s.waiting},
          {"oldest_ms", s.oldest.count()},
          {"held", s.held},
          {"bytes", s.bytes},
          {"full", s.is_full},
          {"sent", s.sent},
          {"open_batches", s.open_batches},
          {"relay", s.relay.empty() ? json() : json(s.relay)},
          {"name", s.name},
          {"home", s.home},
          {"troubles", troubles}},
         text);
  return troubles.empty() ? status::done : status::alarmed;
}

std::string state_of(const outbox_row& row) {
  return row.held ? "held" : row.is_under_way ? "under-way" : "waiting";
}

json row_json(const outbox_row& row) {
  json object{{"id", row.id},
              {"uid", row.uid},
              {"topic", row.topic},
              {"state", state_of(row)},
              {"held", row.held ? json(*row.held) : json()},
              {"bytes", row.bytes},
              {"created", iso_time(row.created)}};
  put_bytes(object, "key", row.key);
  return object;
}

/// `each` returns false to stop.
void for_each_row(session& db, outbox_page page,
                  const std::function<bool(const outbox_row&)>& each) {
  for (;;) {
    const auto rows = list_outbox(db, page);
    if (!std::ranges::all_of(rows, each) || rows.size() < page.most)
      return;
    page.after = rows.back().id;
  }
}

status list_rows(context& c, const wishes& w) {
  const auto db = open_with_tables(w.db);
  const auto most =
      w.max.value_or(c.json_wanted ? std::numeric_limits<std::uint64_t>::max() : listed_for_people);
  table t{{{"ID", align::right},
           {"TOPIC"},
           {"KEY"},
           {"AGE", align::right},
           {"STATE"},
           {"REASON", align::left, overlong::is_cut}}};
  std::uint64_t count = 0;
  for_each_row(*db, {.only_held = w.only_held}, [&](const outbox_row& row) {
    if (++count > most)
      return false;
    if (c.json_wanted)
      print(json_line(row_json(row)));
    else
      t.add({std::to_string(row.id), printable(row.topic, 24), printable(row.key, 16),
             age_text(row.created), state_of(row),
             printable(row.held.value_or(""), terminal_columns)});
    return !stop_signal::requested();
  });
  if (!c.json_wanted)
    print(count > 0 ? t.text() : w.only_held ? "No row is held.\n" : "The outbox is empty.\n");
  if (count > most)
    c.err.note("There are more; the list is limited by --max " + std::to_string(most) + ".");
  return stop_signal::requested() ? status::failed : status::done;
}

void show_row(context& c, const shown_outbox_row& shown) {
  const auto& row = shown.row;
  auto object = row_json(row);
  auto text = "Row       " + std::to_string(row.id) + "\nUid       " + printable(row.uid, 200) +
              "\nTopic     " + printable(row.topic, 200) + "\nCreated   " + iso_time(row.created) +
              "\nState     " + state_of(row) +
              (row.held ? ": " + printable(*row.held, 10'000) : "") + "\nKey       " +
              printable(row.key, 1'000) + "\n";
  if (!shown.message) {
    object["fault"] = shown.message.error().detail;
    return answer(c, object,
                  text + "Error     " + printable(shown.message.error().detail, 1'000) + "\n");
  }
  const auto& m = *shown.message;
  const auto put_field = [&](const char* title, const char* name, const json& value) {
    object[name] = value;
    text += title + (value.is_string() ? value.get<std::string>() : value.dump()) + "\n";
  };
  if (m.partition)
    put_field("Partition ", "partition", *m.partition);
  if (m.deliver_at)
    put_field("Due       ", "deliver_at", iso_time(*m.deliver_at));
  if (m.delay)
    put_field("Delay ms  ", "delay_ms", m.delay->count());
  if (m.expires)
    put_field("Expires   ", "expires", iso_time(*m.expires));
  if (m.time_to_live)
    put_field("TTL ms    ", "ttl_ms", m.time_to_live->count());
  object["headers"] = json_of(header_views(m.headers));
  put_bytes(object, "body", m.body);
  for (const auto& [name, value] : m.headers)
    text += "Header    " + printable(name, 200) + " = " + printable(value, 1'000) + "\n";
  answer(c, object,
         text + "Bytes     " + grouped(m.body.size()) + "\n\n" + printable(m.body, 100'000) + "\n");
}

status show_rows(context& c, const wishes& w) {
  const auto db = open_with_tables(w.db);
  for (std::size_t i = 0; i < w.ids.size(); ++i) {
    if (i > 0 && !c.json_wanted)
      print("\n");
    show_row(c, show_outbox_row(*db, w.ids[i]));
  }
  return status::done;
}

std::vector<std::int64_t> chosen_rows(session& db, const wishes& w) {
  if (w.all == !w.ids.empty())
    throw usage_error{"Give the ids of the rows, or use --held for all held rows."};
  auto ids = w.ids;
  if (w.all)
    for_each_row(db, {.only_held = true}, [&ids](const outbox_row& row) {
      ids.push_back(row.id);
      return true;
    });
  std::ranges::sort(ids);
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  return ids;
}

status resend(context& c, const wishes& w) {
  const auto db = open_with_tables(w.db);
  const auto ids = chosen_rows(*db, w);
  resend_outbox_rows(*db, ids);
  answer(c, {{"resent", ids}}, counted(ids.size(), "row") + " released, to be sent by a relay.\n");
  return status::done;
}

status drop(context& c, const wishes& w) {
  const auto db = open_with_tables(w.db);
  const auto ids = chosen_rows(*db, w);
  if (!w.yes && !ids.empty() &&
      !confirmed_by_user(counted(ids.size(), "row") + " of " + printable(db->name(), 200) +
                         " will be permanently deleted and never sent."))
    throw client_error{{ec::not_allowed, "Nothing was dropped."}};
  drop_outbox_rows(*db, ids);
  answer(c, {{"dropped", ids}}, counted(ids.size(), "row") + " dropped.\n");
  return status::done;
}

status flush(context& c, const wishes& w) {
  (void)open_with_tables(w.db);
  client depot = c.connect();
  outbox box{depot, w.db.open(missing_file::refuse), noting_options(c)};
  std::atomic<std::uint64_t> sent = 0, waiting = 0;
  const auto left = [&] {
    const progress shown{c.err, [&] {
                           return counted(sent, "message") + " sent, " + grouped(waiting) +
                                  " waiting";
                         }};
    return flush_outbox(box, w.within, [&](const outbox_state& now) {
      sent = now.sent;
      waiting = now.waiting;
    });
  }();
  answer(c, left_json(left), left_text(left, w.db.typed) + "\n");
  return left.waiting + left.held == 0 ? status::done : status::failed;
}

status restored(context& c, const wishes& w) {
  std::optional<wall_time> at;
  if (w.at) {
    const auto* ago = std::get_if<milliseconds>(&*w.at);
    at = ago ? this_moment() - *ago : std::get<wall_time>(*w.at);
    c.err.note("Rows written from " + told_time(*at) + " on count as new.");
  }
  const auto held = outbox_was_restored(*open_with_tables(w.db), at);
  answer(c, {{"held", held}},
         "The outbox has a new name, and sends again. " + counted(held, "row") + " held" +
             (held == 0 ? ".\n" : ":\nsee `waybill outbox list --held`, then resend or drop.\n"));
  return status::done;
}

status moved(context& c, const wishes& w) {
  const bool has_moved = outbox_has_moved(*open_with_tables(w.db));
  answer(c, {{"moved", has_moved}},
         has_moved ? "The outbox belongs to this database now.\n"
                   : "The outbox belonged to this database already.\n");
  return status::done;
}

status seen(context& c, const wishes& w) {
  const auto text = saw_outbox_unproved(*open_with_tables(w.db));
  answer(c, {{"ended", text.empty() ? json() : json(text)}},
         text.empty() ? "outbox-unproved was not raised.\n"
                      : wrapped("Cleared: " + printable(text, 2'000), 0, 0) + "\n");
  return status::done;
}

/// Adds the commands of `waybill outbox`.
struct adder {
  command_spec& parent;
  context& c;
  std::shared_ptr<wishes> w = std::make_shared<wishes>();

  command_spec& operator()(const char* name, status (*run)(context&, const wishes&),
                           const char* about) const {
    auto* command = parent.add_subcommand(name, about);
    add_database(*command, w->db);
    command->callback([&to = c, w = w, run] { to.run = [&to, w, run] { return run(to, *w); }; });
    return *command;
  }
  option_spec* ids(command_spec& command) const {
    return command.add_option("ID", w->ids, "A row id, as shown by `list`")
        ->check(whole_number(1, std::numeric_limits<std::int64_t>::max()));
  }
};

void add_looking(const adder& add) {
  auto& make =
      add("create", create, "Create the outbox and inbox tables, and the file if it is missing");
  make.add_flag("--print", add.w->only_print,
                "Only print the SQL statements, for use in migrations");
  make.footer("Also initialises tables that were emptied or created from a schema dump, and "
              "updates the functions of an earlier release.\n"
              "Examples: waybill outbox create shop.db\n"
              "          waybill outbox create postgresql: --print");
  add("status", tell_status, "Show the backlog, its age, and the active relay")
      .footer("Exit status: 0 healthy; 4 the outbox is full or needs attention.\n"
              "Example: waybill outbox status shop.db");
  auto& all = add("list", list_rows, "List rows, oldest first, without their bodies");
  all.add_flag("--held", add.w->only_held, "Only held rows, which need a manual decision");
  all.add_option("-n,--max", add.w->max, "List at most N (1,000; all with --json)")
      ->type_name("N")
      ->check(whole_number(0, std::numeric_limits<std::uint64_t>::max()));
  all.footer("Example: waybill outbox list shop.db --held");
  auto& one = add("show", show_rows, "Show rows in full");
  add.ids(one)->required();
  one.footer("Example: waybill outbox show shop.db 17");
  auto& send = add("flush", flush, "Send all pending rows");
  add_duration(send, "--within", add.w->within, "Maximum time to wait");
  send.footer("Exit status: 0 the outbox is empty; 1 rows are left.\n"
              "Example: waybill outbox flush till.outbox --within 1m");
}

void add_deciding(const adder& add) {
  auto& again = add("resend", resend, "Release held rows for sending");
  add.ids(again);
  again.add_flag("--held", add.w->all, "All held rows");
  again.footer("A row that was held in doubt may then be published twice. First use `waybill "
               "browse` to search for its uid in the header waybill-uid.\n"
               "Example: waybill outbox resend shop.db 17");
  auto& gone = add("drop", drop, "Delete rows without sending them, after confirmation");
  add.ids(gone);
  gone.add_flag("--held", add.w->all, "All held rows");
  gone.add_flag("-y,--yes", add.w->yes, "Do not ask for confirmation");
  gone.footer("Example: waybill outbox drop shop.db 17 --yes");
  auto& back = add("restored", restored, "Declare that the database was restored from a backup");
  add_when(back, "--at", add.w->at,
           "Time of the restore, or how long ago; later rows are not held");
  back.footer(
      "The outbox gets a new name. Pending rows are held, because they may have been sent since "
      "the backup. Also use this for a cloned database that should send alongside the original.\n"
      "Example: waybill outbox restored shop.db");
  add("moved", moved, "Declare that the database has moved here, and the original no longer sends")
      .footer("Clears the alarm outbox-copied, for example after pg_upgrade. No rows are held.\n"
              "Example: waybill outbox moved /srv/new/shop.db");
  add("seen", seen, "Clear the alarm outbox-unproved")
      .footer("Example: waybill outbox seen shop.db");
}

} // namespace

} // namespace outbox_commands

void add_outbox_commands(command_spec& app, context& c) {
  auto* parent =
      app.add_subcommand("outbox", "Manage the outbox table in an application's database");
  parent->require_subcommand(1);
  parent->footer("Only `flush` needs a node. All commands can be used while a relay is running.\n"
                 "Example: waybill outbox status shop.db");
  const outbox_commands::adder add{*parent, c};
  outbox_commands::add_looking(add);
  outbox_commands::add_deciding(add);
}

} // namespace waybill::cli
