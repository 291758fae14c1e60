// Words the steps of a message's trace.
#include "apps/waybill/trace_text.hpp"

#include "apps/waybill/command.hpp"
#include "apps/waybill/message_text.hpp"
#include "apps/waybill/table.hpp"
#include "apps/waybill/text.hpp"
#include "config/wrap.hpp"

#include <algorithm>
#include <cstdio>
#include <map>

namespace waybill::cli {

namespace {

constexpr std::size_t name_max = 128;
constexpr std::size_t words_max = 1'000;

std::string words(const std::string& text) { return printable(text, words_max); }
std::string name(const std::string& text) { return printable(text, name_max); }

using word_list = std::map<std::string, std::string, std::less<>>;

std::string look_up(const word_list& list, const std::string& what) {
  const auto found = list.find(what);
  return found == list.end() ? words(what) : found->second; // a newer node's word
}

/// Replaces `{who}` and the like by the step's values.
std::string filled(std::string text, const trace_step& s) {
  const auto put = [&text](std::string_view place, const std::string& value) {
    if (const auto at = text.find(place); at != std::string::npos)
      text.replace(at, place.size(), value);
  };
  put("{attempt}", std::to_string(s.attempt));
  put("{attempts}", counted(s.attempt, "attempt"));
  put("{epoch}", std::to_string(s.epoch));
  put("{until}", s.until == wall_time{} ? "now" : iso_time(s.until));
  put("{id}", words(s.id));
  put("{who}", s.who.empty() ? "somebody who is not recorded" : name(s.who));
  put("{reason}", s.reason.empty() ? "" : ": " + words(s.reason));
  return text;
}

std::string failure_of(const trace_step& s) {
  static const word_list known{{"nack", "{who} gave it up{reason}"},
                               {"lease-expired", "the lease of {who} ran out"},
                               {"disconnected", "the connection to {who} was lost"},
                               {"leader-changed", "the partition's leader ended"},
                               {"expired", "its own time ran out"}};
  return filled(look_up(known, s.why), s);
}

/// A step in words, without its group.
std::string told(const trace_step& s) {
  static const word_list known{
      {"received", "received from producer {who}"},
      {"came-back", "sent back to the group: it was dead letter {id}"},
      {"stored", "on the disk of node {who}"},
      {"committed", "committed"},
      {"leader-changed", "epoch {epoch} began; what the leader before had seen last, and not "
                         "written, is not recorded"},
      {"group-created", "the group was created"},
      {"left-out", "too much at once: until {until} not everything is recorded"},
      {"begun", "attempt {attempt} was about to begin"},
      {"delivered", "delivered to {who}, attempt {attempt}"},
      {"given-back", "given back by {who}, uncounted"},
      {"failed", "attempt {attempt} failed: "},
      {"acked", "acknowledged by {who}"},
      {"skipped", "skipped: the group was sent on, to behind it"},
      {"dropped-unread", "taken unread by the topic's retention"},
      {"dead", "dead letter after {attempts}: "},
      {"went-back", "the group was sent back, to it or before it"},
      {"redriven", "sent back to the group, as {id}"},
      {"purged", "the dead letter was deleted"},
      {"transfer-begun", "on its way to {id}"},
      {"transferred", "arrived there, as {id}"},
      {"transfer-ended", "it did not go{reason}"},
      {"transfer-doubted", "nobody knows whether it arrived{reason}"},
      {"group-removed", "the group was deleted"}};
  if (s.what == "skipped" && s.reason == "purged")
    return "deleted unread: the group was purged";
  auto text = filled(look_up(known, s.what), s);
  if (!s.why.empty())
    text += failure_of(s);
  if (s.what == "failed" && s.until > s.at)
    text += "; it waits for " + elapsed(s.until - s.at).substr(1);
  return text;
}

/// The JSON field under which a step's `who` stands.
const char* role_of(const trace_step& s) {
  return s.what == "received" ? "producer" : s.what == "stored" ? "node" : "consumer";
}

json step_json(const trace_step& s) {
  json object{{"at", iso_time(s.at)}, {"what", s.what}};
  const auto add = [&object](const char* key, const std::string& value) {
    if (!value.empty())
      object[key] = value;
  };
  add("group", s.group);
  add(role_of(s), s.who);
  if (s.attempt > 0)
    object["attempt"] = s.attempt;
  add("why", s.why);
  add("reason", s.reason);
  if (s.until != wall_time{})
    object["until"] = iso_time(s.until);
  add("id", s.id);
  if (s.entry > 0) {
    object["entry"] = s.entry;
    object["epoch"] = s.epoch;
  }
  return object;
}

std::string heading(const message_trace& t) {
  if (!t.is_there)
    return "no longer in the log: every group had settled it, or retention took it";
  std::string text = counted(t.bytes, "byte");
  if (!t.key.empty())
    text += ", key " + name(t.key);
  if (t.producer.empty())
    return text;
  text += ", in batch " + std::to_string(t.number.value) + " of producer " + name(t.producer);
  if (t.messages > 1)
    text += " (" + std::to_string(t.place + 1) + " of " + std::to_string(t.messages) + ")";
  return text + ", entry " + std::to_string(t.entry.index.value) + " of epoch " +
         std::to_string(t.entry.written.value);
}

std::string gaps(const message_trace& t) {
  std::string text;
  const auto is_committed = [](const trace_step& s) { return s.what == "committed"; };
  if (t.is_there && std::ranges::none_of(t.steps, is_committed))
    text += "Not recorded: when it was committed.\n";
  if (t.told_from != wall_time{})
    text += "The log tells nothing from before " + iso_time(t.told_from) + ".\n";
  if (t.told_until != wall_time{})
    text += "There was no time to read what came after " + iso_time(t.told_until) + ".\n";
  return text;
}

/// Whether a group began behind a message: the trace then tells only that the group was created. If
/// steps may be missing, nobody knows.
bool never_had_it(const message_trace& t, const group_standing& g) {
  const auto says_more = [&g](const trace_step& s) {
    return s.what == "left-out" || (s.group == g.group && s.what != "group-created");
  };
  const auto creates_it = [&g](const trace_step& s) {
    return s.group == g.group && s.what == "group-created";
  };
  return g.now == "settled" && t.told_until == wall_time{} &&
         std::ranges::any_of(t.steps, creates_it) && std::ranges::none_of(t.steps, says_more);
}

} // namespace

std::string standing_text(const group_standing& g) {
  static const word_list known{{"ready", "waits to be delivered"},
                               {"out", "is with a consumer, or about to be"},
                               {"delayed", "waits for its time"},
                               {"dead-letter", "is a dead letter"},
                               {"settled", "is settled"}};
  return look_up(known, g.now);
}

std::string elapsed(milliseconds since) {
  const auto ms = since.count();
  const auto whole = [](const char* form, auto... parts) {
    std::string text(64, '\0');
    text.resize(static_cast<std::size_t>(
        std::snprintf(text.data(), text.size(), form, static_cast<long long>(parts)...)));
    return text;
  };
  const auto seconds = ms / 1'000, minutes = seconds / 60, hours = minutes / 60, days = hours / 24;
  if (seconds == 0)
    return whole("+%lld ms", ms);
  if (minutes == 0)
    return whole("+%lld.%03lld s", seconds, ms % 1'000);
  if (hours == 0)
    return whole("+%lld m %02lld s", minutes, seconds % 60);
  if (days == 0)
    return whole("+%lld h %02lld m", hours, minutes % 60);
  return whole("+%lld d %02lld h", days, hours % 24);
}

std::string trace_text(std::string_view topic, std::uint32_t partition, const message_trace& t) {
  std::string text;
  const auto add = [&text](const std::string& line) { text += wrapped(line, 0, 2) + "\n"; };
  add(message_id(topic, partition, t.offset) + ": " + heading(t));
  if (!t.came_from.empty())
    add("It was dead letter " + words(t.came_from) + " before.");
  table steps{{{"", align::left, overlong::stays_whole}, {"", align::right}, {""}, {""}}};
  for (const auto& each : t.steps)
    steps.add({"  " + iso_time(each.at),
               elapsed(std::max(milliseconds{0}, each.at - t.steps.front().at)), name(each.group),
               told(each)});
  text += steps.text();
  for (const auto& each : t.groups)
    add(never_had_it(t, each)
            ? "Group " + name(each.group) + " began behind it, and does not get it."
            : "For group " + name(each.group) + " it " + standing_text(each) + ".");
  return text + gaps(t);
}

json trace_json(std::string_view topic, std::uint32_t partition, const message_trace& t) {
  json object{{"id", message_id(topic, partition, t.offset)}, {"in_log", t.is_there}};
  if (t.is_there) {
    put_bytes(object, "key", t.key);
    object["bytes"] = t.bytes;
    object["entry"] = position_json(t.entry);
    if (!t.producer.empty()) {
      object["producer"] = t.producer;
      object["batch"] = t.number.value;
      object["place"] = t.place;
      object["messages"] = t.messages;
    }
  }
  if (!t.came_from.empty())
    object["came_from"] = t.came_from;
  object["steps"] = json::array();
  for (const auto& each : t.steps)
    object["steps"].push_back(step_json(each));
  object["groups"] = json::array();
  for (const auto& each : t.groups)
    object["groups"].push_back({{"group", each.group}, {"now", each.now}});
  if (t.told_from != wall_time{})
    object["told_from"] = iso_time(t.told_from);
  if (t.told_until != wall_time{})
    object["told_until"] = iso_time(t.told_until);
  return object;
}

} // namespace waybill::cli
