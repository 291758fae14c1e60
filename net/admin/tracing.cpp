// Words the steps of a message's trace, and searches for keys.
#include "net/admin/tracing.hpp"

#include "net/admin/outcomes.hpp"
#include "net/admin/text.hpp"
#include "net/admin/topics.hpp"

#include <cstdio>
#include <map>

namespace waybill::admin {

namespace {

constexpr std::size_t name_max = 128;

constexpr std::size_t words_max = 1'000;

using word_list = std::map<std::string, std::string, std::less<>>;

std::string look_up(const word_list& list, const std::string& what) {
  const auto found = list.find(what);
  return found == list.end() ? traced_words(what) : found->second; // a newer node's word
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
  put("{id}", traced_words(s.id));
  put("{who}", s.who.empty() ? "a client (name not recorded)" : traced_name(s.who));
  put("{reason}", s.reason.empty() ? "" : ": " + traced_words(s.reason));
  return text;
}

std::string failure_of(const trace_step& s) {
  static const word_list known{{"nack", "{who} rejected it{reason}"},
                               {"lease-expired", "the lease of {who} expired"},
                               {"disconnected", "the connection to {who} was lost"},
                               {"leader-changed", "the partition's leader changed"},
                               {"expired", "the message expired"},
                               {"filter", "the filter cannot be evaluated{reason}"},
                               {"overflow", "the group was at its length limit"}};
  return filled(look_up(known, s.why), s);
}

struct worded_step {
  const trace_step* step = nullptr;
  std::string says;
};
WAYBILL_TABLE(worded_step, "TraceStep", "",
              {WAYBILL_JSON(step, "*"),
               WAYBILL_JSON(says, "says", "The step as a sentence, without its group")});

struct traced_group {
  const group_standing* standing = nullptr;
  std::string_view outcome;
};
WAYBILL_TABLE(traced_group, "", "",
              {WAYBILL_JSON(standing, "*"),
               WAYBILL_JSON(outcome, "outcome", "How it was settled, if the trace tells that")
                   .one_of(outcome_names)
                   .or_absent()});

std::vector<traced_group> traced_groups(const trace_view& of) {
  std::vector<traced_group> all;
  all.reserve(of.trace->groups.size());
  for (const auto& each : of.trace->groups)
    all.push_back({&each, outcome_in_trace(*of.trace, each)});
  return all;
}

std::string traced_id(const trace_view& of) {
  return message_id(of.topic, of.partition, of.trace->offset);
}

std::string traced_receipt(const trace_view& of) {
  const auto& trace = *of.trace;
  return trace.is_there
             ? to_string(receipt{std::string{of.topic}, of.partition, trace.offset, trace.entry})
             : "";
}

std::vector<worded_step> worded_steps(const trace_view& of) {
  std::vector<worded_step> all;
  all.reserve(of.trace->steps.size());
  for (const auto& each : of.trace->steps)
    all.push_back({&each, step_text(*of.trace, each)});
  return all;
}

/// A node searches for some seconds at a time. The search is continued until enough messages are
/// found.
key_search find_newest(admin_api& depot, const key_wish& s, std::uint32_t partition,
                       const key_progress& goes_on) {
  auto found = depot.find_messages(s.topic, partition, s.key, s.most);
  while (found.reached != log_index{} && found.newest.size() < s.most &&
         goes_on(partition, found.told_from)) {
    const auto missing = s.most - static_cast<std::uint32_t>(found.newest.size());
    auto older = depot.find_messages(s.topic, partition, s.key, missing, found.reached);
    found.newest.insert(found.newest.end(), older.newest.begin(), older.newest.end());
    found.others += older.others;
    found.reached = older.reached;
    found.told_from = older.told_from;
  }
  return found;
}

} // namespace

std::string traced_name(const std::string& text) { return printable(text, name_max); }
std::string traced_words(const std::string& text) { return printable(text, words_max); }

std::string step_text(const trace_step& s) {
  static const word_list known{
      {"received", "received from producer {who}{reason}"},
      {"came-back", "redriven to the group from dead letter {id}"},
      {"stored", "stored on node {who}"},
      {"committed", "committed"},
      {"leader-changed",
       "epoch {epoch} began; the previous leader's last events may not be recorded"},
      {"group-created", "the group was created"},
      {"left-out", "too many events: the history is incomplete until {until}"},
      {"begun", "attempt {attempt} was counted, ahead of its delivery"},
      {"delivered", "delivered to {who}, attempt {attempt}"},
      {"given-back", "requeued by {who}, no attempt counted"},
      {"failed", "attempt {attempt} failed: "},
      {"acked", "acknowledged by {who}"},
      {"skipped", "skipped by a seek"},
      {"dropped-unread", "deleted unread by the topic's retention"},
      {"dead", "dead letter after {attempts}: "},
      {"went-back", "a seek moved the group back to it or before it"},
      {"redriven", "redriven to the group as {id}"},
      {"purged", "the dead letter was deleted"},
      {"transfer-begun", "transfer to {id} started"},
      {"transferred", "transferred as {id}"},
      {"transfer-ended", "the transfer was abandoned{reason}"},
      {"transfer-doubted", "the transfer is in doubt{reason}"},
      {"group-removed", "the group was deleted"},
      {"filtered", "filtered: it does not match the group's filter"},
      {"prepared", "prepared: no group gets it before its transaction is committed"},
      {"released", "its transaction was committed"},
      {"rolled-back", "its transaction was rolled back{reason}"},
      {"held", "its ack waits for the commit of transaction {id}"},
      {"joined", "{id} joined the transaction"},
      {"restored", "restored from the trash"}};
  if (s.what == "trashed")
    return "in the trash until " + iso_time(s.until) + " (" + traced_words(s.reason) +
           (s.who.empty() ? "" : ", " + traced_name(s.who)) + "): see `waybill trash list`";
  if (s.what == "rolled-back" && s.reason == "retention")
    return "rolled back by the topic's retention, because it was still undecided";
  if (s.what == "dead" && s.why == "filter")
    return "dead letter: " + failure_of(s);
  if (s.what == "skipped" && s.reason == "purged")
    return "deleted unread: the group was purged";
  if (s.what == "skipped" && !s.reason.empty())
    return "skipped: nobody had fetched it when the group " + traced_words(s.reason);
  if (s.what == "delivered" && s.group.empty())
    return filled("fetched by Kafka client {who}", s);
  if (s.what == "acked" && !s.reason.empty())
    return "acknowledged: the group " + traced_words(s.reason);
  auto text = filled(look_up(known, s.what), s);
  if (!s.why.empty())
    text += failure_of(s);
  if (s.what == "failed" && s.until > s.at)
    text += "; retry in " + elapsed(s.until - s.at).substr(1);
  return text;
}

std::string step_text(const message_trace& of, const trace_step& s) {
  const bool is_ambiguous = s.what == "committed" && !of.transaction_group.empty();
  return is_ambiguous ? "stored on all in-sync replicas" : step_text(s);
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

WAYBILL_TABLE(trace_view, "", "",
              {
                  WAYBILL_OMITTED(topic),
                  WAYBILL_OMITTED(partition),
                  model::computed<traced_id>("id"),
                  WAYBILL_JSON(trace, "*").only("in_log key bytes entry"),
                  model::computed<traced_receipt>("receipt").or_absent(),
                  model::computed<&trace_view::trace>("*").except(
                      "in_log key bytes entry groups told_from told_until"),
                  model::computed<worded_steps>("steps"),
                  model::computed<traced_groups>("groups"),
                  model::computed<&trace_view::trace>("*").only("told_from told_until"),
              });

json trace_json(std::string_view topic, std::uint32_t partition, const message_trace& story) {
  return json_of(trace_view{topic, partition, &story});
}

bool find_key(admin_api& depot, const key_wish& wish, const key_progress& goes_on,
              const std::function<void(std::uint32_t partition, const key_search&)>& tell) {
  const auto is_in = [&](std::uint32_t partition) {
    const auto found = find_newest(depot, wish, partition, goes_on);
    tell(partition, found);
    return !found.newest.empty();
  };
  const auto topic = depot.describe_topic(wish.topic);
  const auto partitions = static_cast<std::uint32_t>(topic.partitions.size());
  const auto usual = partitions_of_key(topic, wish.key);
  bool is_found = false;
  for (const auto each : usual)
    is_found = is_in(each) || is_found;
  if (is_found)
    return true;
  for (std::uint32_t each = 0; each < partitions; ++each)
    is_found = (std::ranges::count(usual, each) == 0 && is_in(each)) || is_found;
  return is_found;
}

std::vector<std::string> left_out(const std::string& partition, const key_search& found,
                                  std::string_view option) {
  std::vector<std::string> notes;
  if (found.others > 0)
    notes.push_back("There are " + counted(found.others, "older one") +
                    " as well: " + std::string{option} + " shows more of them.");
  if (found.reached != log_index{})
    notes.push_back("The history before " + iso_time(found.told_from) + " in " + partition +
                    " was not searched: " + std::string{option} + " searches it.");
  return notes;
}

} // namespace waybill::admin
