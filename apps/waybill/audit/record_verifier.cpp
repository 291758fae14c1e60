// Reads each partition's records in the order of their offsets, and verifies each entry once a
// page.
#include "apps/waybill/audit/record_verifier.hpp"

#include "apps/waybill/common/signals.hpp"
#include "net/admin/browsing.hpp"
#include "tls/sha256.hpp"

#include <algorithm>
#include <cctype>

namespace waybill::cli {

namespace {

/// Whether a spreadsheet has made two columns of the line, or four.
std::vector<std::string> record_fields(std::string_view line) {
  constexpr std::string_view separators = "/ \t,;|\"'\xc2\xa0"; // the last two: a no-break space
  std::vector<std::string> fields;
  while (!line.empty()) {
    const auto field = line.substr(0, line.find_first_of(separators));
    if (!field.empty())
      fields.emplace_back(field);
    line.remove_prefix(std::min(field.size() + 1, line.size()));
  }
  return fields;
}

std::string lowercase_field(std::string field) {
  for (auto& each : field)
    each = static_cast<char>(std::tolower(static_cast<unsigned char>(each)));
  return field;
}

bool is_sha256(std::string_view text) {
  return text.size() == 64 &&
         std::ranges::all_of(text, [](unsigned char c) { return std::isxdigit(c) != 0; });
}

std::string record_hash(const browsed_message& m) {
  return tls::sha256_hex(std::to_string(m.key.size()) + ":" + m.key + m.body);
}

admin::receipt_verdict missing_record(const browsed_page& page, message_offset offset) {
  for (const auto& gap : page.gone)
    if (gap.messages.first <= offset && offset < gap.messages.end)
      return {"dropped", "Its hash can no longer be compared.", true};
  if (offset < page.next && offset < page.end) // only compaction leaves other gaps
    return {"superseded", "Its hash can no longer be compared.", true};
  return {"unknown", "The partition's next offset is " + std::to_string(page.end.value) + "."};
}

} // namespace

bool is_records_heading(std::string_view line) {
  const auto fields = record_fields(line);
  const auto is_title = [](const std::string& each) {
    return std::isalpha(static_cast<unsigned char>(each.front())) != 0 && !is_sha256(each);
  };
  return fields.size() >= 2 && std::ranges::all_of(fields, is_title) &&
         (lowercase_field(fields.back()) == "hash" ||
          lowercase_field(fields.back()).starts_with("sha"));
}

std::vector<admin::receipt_verdict> record_verifier::verify(admin_api& cluster,
                                                            const std::vector<std::string>& lines) {
  std::vector<admin::receipt_verdict> verdicts(lines.size());
  std::map<partition_name, std::vector<claim>> by_partition;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const auto fields = record_fields(lines[i]);
    const auto place = fields.size() == 4 && is_valid_name(fields[0]) && is_sha256(fields[3])
                           ? admin::parse_place(fields[0] + "/" + fields[1] + "/" + fields[2])
                           : std::nullopt;
    if (place)
      by_partition[{place->topic, place->id.partition}].push_back(
          {place->id.offset, lowercase_field(fields[3]), &verdicts[i]});
    else
      verdicts[i] = {"no-receipt", "It is not TOPIC/PARTITION/OFFSET and a hash of 64 hex digits."};
  }
  for (auto& [partition, claims] : by_partition) {
    std::ranges::sort(claims, {}, &claim::offset);
    verify_partition(cluster, partition, claims);
  }
  return verdicts;
}

void record_verifier::verify_partition(admin_api& cluster, const partition_name& partition,
                                       std::span<const claim> claims) {
  while (!claims.empty() && !unavailable_.contains(partition)) {
    if (stop_signal::requested())
      throw client_error{{ec::stopping, "Interrupted: not every record was verified."}};
    try {
      claims = claims.subspan(verify_page(cluster, partition, claims));
    } catch (const client_error& e) {
      if (e.code() == ec::unknown_topic || e.code() == ec::unknown_partition)
        unavailable_[partition] = {"unknown", e.what()};
      else if (e.code() == ec::damaged || (retry_can_help(e.code()) && e.code() != ec::unreachable))
        unavailable_[partition] = {"not-asked", std::string{to_string(e.code())} + ": " + e.what()};
      else
        throw;
    }
  }
  for (const auto& each : claims)
    *each.verdict = unavailable_.at(partition);
}

std::size_t record_verifier::verify_page(admin_api& cluster, const partition_name& partition,
                                         std::span<const claim> claims) {
  const auto& [topic, number] = partition;
  browse_question question{.offset = claims.front().offset};
  const auto distance = [&](const claim& each) {
    return each.offset.value - question.offset.value;
  };
  const auto beyond = std::ranges::lower_bound(claims, question.messages_max, {}, distance);
  question.messages_max = static_cast<std::uint32_t>(distance(*std::prev(beyond)) + 1);
  const auto page = cluster.browse_page(topic, number, question);

  std::vector<std::string> receipts;
  std::vector<std::vector<admin::receipt_verdict*>> waiting; // for each receipt
  log_index last_entry;
  std::size_t covered = 0;
  for (const auto& each : claims) {
    if (covered > 0 && each.offset >= page.next && each.offset < page.end)
      break;
    ++covered;
    const auto m =
        std::ranges::lower_bound(page.messages, each.offset, {}, &browsed_message::offset);
    if (m == page.messages.end() || m->offset != each.offset) {
      *each.verdict = missing_record(page, each.offset);
    } else if (const auto hash = record_hash(*m); hash != each.hash) {
      *each.verdict = {"different", "The record at that offset has the hash " + hash + "."};
    } else if (m->entry.index == log_index{}) {
      *each.verdict = {"not-asked", "Its replicas cannot be checked until every node is upgraded."};
    } else {
      // The messages of one prepared entry can have different outcomes.
      const bool is_committed = m->transaction == transaction_state::committed;
      if (m->entry.index != last_entry || !is_committed) {
        receipts.push_back(to_string(receipt{topic, number, m->offset, m->entry}));
        waiting.emplace_back();
      }
      last_entry = is_committed ? m->entry.index : log_index{};
      waiting.back().push_back(each.verdict);
    }
  }
  auto next = waiting.begin();
  replicas_.verify(cluster, receipts,
                   [&next](const std::string&, const admin::receipt_verdict& found) {
                     for (auto* const verdict : *next++)
                       *verdict = found;
                   });
  return covered;
}

} // namespace waybill::cli
