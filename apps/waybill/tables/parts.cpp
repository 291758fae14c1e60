// Opens databases, and flushes outboxes.
#include "apps/waybill/tables/parts.hpp"

#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/common/text.hpp"
#include "net/ends/tables.hpp"

namespace waybill::cli {

namespace {

/// A signal does not end a wait of the library, so the wait must be too short to be felt.
/// Counting the rows after each wait costs more the more there are: so many get a millisecond more.
constexpr milliseconds flush_at_once{200}, flush_at_once_max{2'000};
constexpr std::uint64_t rows_a_millisecond = 500;

bool sends_nothing(const outbox_state& state) {
  return std::ranges::any_of(state.alarms, [](const outbox_alarm& each) {
    return each.name == "outbox-restored" || each.name == "outbox-copied";
  });
}

std::string as_shell_word(const std::string& typed) {
  const auto text = printable(typed, 200);
  return text.find(' ') == text.npos ? text : "'" + text + "'";
}

} // namespace

void add_database(command_spec& command, database_argument& to) {
  command
      .add_option("DB", to.typed, "An SQLite file, or `postgresql:` and a libpq connection string")
      ->required();
  add_database_options(command, to.options);
}

std::unique_ptr<session> open_with_tables(const database_argument& which) {
  auto db = which.open(missing_file::refuse)();
  check_tables(*db);
  return db;
}

outbox_options noting_options(context& c) {
  outbox_options options;
  options.log = [&c](const std::string& line) { c.err.note(line); };
  return options;
}

outbox_state flush_outbox(outbox& box, std::optional<milliseconds> patience,
                          const std::function<void(const outbox_state&)>& seen) {
  const auto began = std::chrono::steady_clock::now();
  for (auto wait = flush_at_once;;) {
    auto state = box.flush(std::min(wait, patience.value_or(wait)));
    wait = std::min(flush_at_once + milliseconds(state.waiting / rows_a_millisecond),
                    flush_at_once_max);
    if (seen)
      seen(state);
    if (state.waiting == 0 || sends_nothing(state) || stop_signal::requested() ||
        (patience && std::chrono::steady_clock::now() - began >= *patience))
      return state;
  }
}

json left_json(const outbox_state& left) {
  return {{"sent", left.sent}, {"waiting", left.waiting}, {"held", left.held}};
}

std::string left_text(const outbox_state& left, const std::string& typed) {
  auto text = counted(left.sent, "message") + " sent, " + grouped(left.waiting) + " waiting, " +
              grouped(left.held) + " held.";
  if (left.held > 0)
    return text + " `waybill outbox list --held " + as_shell_word(typed) + "` shows why.";
  if (left.waiting > 0 && !sends_nothing(left))
    return text + " `waybill outbox flush " + as_shell_word(typed) + "` sends the rest.";
  return text;
}

} // namespace waybill::cli
