// Verifies receipts together, and then singly those that were left unanswered.
#include "net/admin/verifying.hpp"

#include "net/admin/browsing.hpp"
#include "storage/model/text_encoding.hpp"

#include <algorithm>

namespace waybill::admin {

namespace {

receipt_verdict in_words_of(const verification& v) {
  if (v.compaction != compaction_fate::none)
    return {v.compaction == compaction_fate::carried ? "carried" : "superseded", v.detail, true,
            v.replicas, v.transaction};
  switch (v.found) {
  case verdict::in_log:
    return {"in-log", v.detail, true, v.replicas, v.transaction};
  case verdict::dropped:
    return {"dropped", v.detail, true, v.replicas, v.transaction};
  case verdict::different:
    return {"different", v.detail, false, v.replicas};
  case verdict::lost:
    return {"lost", v.detail, false, v.replicas};
  case verdict::unknown:
    break;
  }
  return {"unknown", v.detail, false, v.replicas};
}

std::string transaction_in(const receipt_verdict& found) {
  return uncommitted_word(found.transaction);
}

} // namespace

WAYBILL_TABLE(
    receipt_verdict, "", "",
    {
        WAYBILL_JSON(verdict, "verdict")
            .one_of(
                "in-log dropped different lost unknown no-receipt not-asked carried superseded"),
        WAYBILL_JSON(detail, "detail"),
        WAYBILL_OMITTED(good),
        WAYBILL_JSON(replicas, "replicas"),
        WAYBILL_OMITTED(transaction),
        model::computed<transaction_in>("transaction", "Absent for a plain or committed message")
            .one_of(model::transaction_states)
            .or_absent(),
    });

WAYBILL_TABLE(verified_receipt, "ReceiptVerdict", "",
              {WAYBILL_JSON(receipt, "receipt"), WAYBILL_JSON(found, "*")});

WAYBILL_TABLE(receipt_counts, "", "",
              {
                  WAYBILL_JSON(receipts, "receipts"),
                  WAYBILL_JSON(proved, "proved"),
                  WAYBILL_JSON(not_proved, "not_proved"),
                  WAYBILL_JSON(not_asked, "not_asked"),
              });

json verdict_json(const std::string& text, const receipt_verdict& found) {
  return json_of(verified_receipt{text, &found});
}

/// Old Macs end lines with a carriage return alone.
std::vector<std::string_view> receipts_in(std::string_view lines) {
  std::vector<std::string_view> all;
  while (!lines.empty()) {
    const auto end = std::min(lines.find_first_of("\r\n"), lines.size());
    const auto bare = bare_line(lines.substr(0, end));
    if (!bare.empty() && bare.front() != '#')
      all.push_back(bare);
    lines.remove_prefix(std::min(end + 1, lines.size()));
  }
  return all;
}

void verifier::verify(admin_api& depot, const std::vector<std::string>& texts,
                      const listener& tell) {
  std::vector<std::optional<receipt>> parsed;
  parsed.reserve(texts.size());
  for (const auto& text : texts)
    parsed.push_back(parse_receipt(text));
  const auto known = ask_all(depot, parsed);
  for (std::size_t i = 0; i < texts.size(); ++i) {
    const auto found = known[i] ? in_words_of(*known[i]) : ask(depot, parsed[i]);
    count(found);
    tell(texts[i], found);
  }
}

void verifier::count(const receipt_verdict& found) {
  ++asked_;
  unasked_ += found.verdict == "not-asked" ? 1 : 0;
  good_ += found.good ? 1 : 0;
}

json verifier::summary() const {
  return json_of(receipt_counts{asked(), good_, asked() - good_, unasked_});
}

std::vector<std::optional<verification>>
verifier::ask_all(admin_api& depot, const std::vector<std::optional<receipt>>& parsed) const {
  std::vector<std::size_t> places;
  std::vector<receipt> receipts;
  for (std::size_t i = 0; i < parsed.size(); ++i)
    if (parsed[i] && !silent_.contains({parsed[i]->topic, parsed[i]->partition})) {
      places.push_back(i);
      receipts.push_back(*parsed[i]);
    }
  std::vector<std::optional<verification>> known(parsed.size());
  try {
    auto found = depot.verify_all(receipts);
    for (std::size_t i = 0; i < places.size(); ++i)
      known[places[i]] = std::move(found[i]);
  } catch (const client_error& e) {
    if (e.code() == ec::unreachable || !retry_can_help(e.code()))
      throw;
  }
  return known;
}

receipt_verdict verifier::ask(admin_api& depot, const std::optional<receipt>& parsed) {
  if (!parsed)
    return {"no-receipt", "It is not TOPIC/PARTITION/OFFSET@EPOCH.INDEX.HASH.", false};
  if (silent_.contains({parsed->topic, parsed->partition}))
    return {"not-asked", "Its partition did not answer for an earlier receipt.", false};
  verification v;
  try {
    v = depot.verify(*parsed);
  } catch (const client_error& e) {
    if (e.code() == ec::unknown_topic || e.code() == ec::unknown_partition)
      return {"unknown", e.what(), false};
    if (e.code() != ec::damaged && !retry_can_help(e.code()))
      throw;
    if (e.code() == ec::unreachable) // no node is there to ask about any receipt
      throw;
    silent_.emplace(parsed->topic, parsed->partition);
    return {"not-asked", std::string{to_string(e.code())} + ": " + e.what(), false};
  }
  return in_words_of(v);
}

} // namespace waybill::admin
