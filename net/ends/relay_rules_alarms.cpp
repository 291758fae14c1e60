// The thresholds and sentences of an outbox's alarms.
#include "net/ends/relay_rules_alarms.hpp"

#include <algorithm>

namespace waybill::relaying {

namespace {

constexpr double near_full_from = 0.8, full_over_below = 0.7;

std::string rows_text(std::uint64_t count) {
  return std::to_string(count) + (count == 1 ? " row" : " rows");
}

/// Of PostgreSQL's `SYSTEM-IDENTIFIER/DATABASE`, the part from the slash on. Empty for a file.
std::string_view database_in(std::string_view home) {
  const auto end = home.find_first_not_of("-0123456789");
  return end != home.npos && home[end] == '/' ? home.substr(end) : std::string_view{};
}

} // namespace

void tally::add(const tally& later) {
  waiting += later.waiting;
  held += later.held;
  bytes += later.bytes;
  oldest = std::max(oldest, later.oldest);
  if (first_held.empty())
    first_held = later.first_held;
}

std::string printable(std::string_view bytes, std::size_t bytes_max) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (const char each : bytes.substr(0, bytes_max)) {
    const auto code = static_cast<unsigned char>(each);
    if (code >= ' ' && code <= '~')
      text += each;
    else
      text += {'\\', 'x', digits[code >> 4], digits[code & 15]};
  }
  return bytes.size() > bytes_max ? text + "..." : text;
}

std::string restored_text(const std::string& database, const std::string& finding) {
  if (finding.empty())
    return {};
  return database + " was restored or copied, and sends nothing (" + finding +
         "): run `waybill outbox restored` on it";
}

std::string unproved_text(const std::string& database, const std::string& finding) {
  if (finding.empty())
    return {};
  return "the broker has lost messages that it had confirmed to " + database + " (" + finding +
         "): `waybill lost` lists them, and `waybill outbox seen` clears this alarm";
}

std::string copied_text(const std::string& database, const relay_row& row) {
  if (row.home == row.here)
    return {};
  const std::string remedy = "run `waybill outbox moved` on it if the original is gone, or "
                             "`waybill outbox restored` if both are to send";
  if (const auto name = database_in(row.home); !name.empty() && name == database_in(row.here))
    return database + " has a new system identifier, as after pg_upgrade or in a copy on another " +
           "server, and sends nothing: " + remedy + " (its home is " + row.home + ')';
  const auto text =
      database + " is a copy of the outbox in " + row.home + ", and sends nothing: " + remedy;
  if (row.home.starts_with(named_home_prefix))
    return text + ". If this is the original, give its home's name in WAYBILL_OUTBOX_HOME";
  if (database_in(row.home).empty() && !row.here.starts_with(named_home_prefix))
    return text + ". A file that moves between machines or containers needs WAYBILL_OUTBOX_HOME";
  return text;
}

std::string cannot_work_text(const std::string& database, const std::string& why) {
  return "nothing is sent from " + database + ": " + why;
}

void outbox_alarms::judge(const relay_row& row) {
  set("outbox-copied", copied_text(limits_.database, row));
  set("outbox-restored", restored_text(limits_.database, row.restored));
  set("outbox-unproved", unproved_text(limits_.database, row.unproved));
}

void outbox_alarms::judge(const tally& rows, const std::string& trouble) {
  const auto& where = limits_.database;
  const bool is_late = rows.waiting > 0 && rows.oldest >= limits_.late_after;
  set("outbox-late", !is_late
                         ? std::string{}
                         : where + " has " + rows_text(rows.waiting) + " waiting, the oldest for " +
                               std::to_string(rows.oldest.count() / 1'000) + " s" +
                               (trouble.empty() ? trouble : " (" + trouble + ")") +
                               ": see `waybill outbox list`; the relay keeps trying");
  set("outbox-held", rows.held == 0 ? std::string{}
                                    : where + " holds " + rows_text(rows.held) +
                                          " for an operator's decision, first " + rows.first_held +
                                          ": run `waybill outbox resend` or `drop`");
  const auto share = static_cast<double>(rows.bytes) / static_cast<double>(limits_.bytes_max);
  const auto size = where + " has " + std::to_string(rows.bytes) + " of " +
                    std::to_string(limits_.bytes_max) + " bytes in its outbox";
  if (share >= near_full_from)
    set("outbox-near-full", size + ": find out why they are waiting, or raise the limit");
  if (rows.bytes >= limits_.bytes_max)
    set("outbox-full",
        size + ", and refuses more: find out why they are waiting, or raise the limit");
  if (share < full_over_below) {
    set("outbox-full", {});
    set("outbox-near-full", {});
  }
}

void outbox_alarms::cannot_work(const std::string& why) {
  set("outbox-late", cannot_work_text(limits_.database, why));
}

void outbox_alarms::set(const std::string& name, std::string detail) {
  const auto found = standing_.find(name);
  if (!detail.empty()) {
    if (found == standing_.end())
      news_.push_back({name, detail});
    standing_[name] = std::move(detail);
  } else if (found != standing_.end()) {
    news_.push_back({name, std::move(found->second), false});
    standing_.erase(found);
  }
}

} // namespace waybill::relaying
