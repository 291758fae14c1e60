// The types of exchanges.
#include "net/amqp/rules/matching.hpp"

#include "storage/amqp/arguments.hpp"
#include "storage/amqp/field_table.hpp"
#include "storage/model/entry.hpp"

#include <algorithm>
#include <cmath>

namespace waybill::amqp {

namespace {

/// An empty key has no word.
std::string pattern_of(std::string_view key) {
  return key.empty() ? std::string{} : std::string{key} + ".";
}

/// An argument without a value asks only that the header is there.
bool matches_headers(std::string_view arguments, std::string_view headers) {
  const auto how = find_text(arguments, "x-match").value_or("all");
  const bool wants_all = how.starts_with("all");
  for (const auto& each : fields_of(arguments)) {
    if (each.name == "x-match" || each.name == topic_argument ||
        (each.name.starts_with("x-") && !how.ends_with("with-x")))
      continue;
    const auto found = find_field(headers, each.name);
    const bool is_met = found && (each.type == 'V' || found->canonical() == each.canonical());
    if (is_met != wants_all)
      return is_met;
  }
  return wants_all;
}

/// Weighted rendezvous hashing (Schindelhauer and Schomaker, 2005): each destination draws a number
/// for the key, and the best wins. So a new destination takes keys, and no others move.
void rank_by_hash(binding_index::bindings& all, std::string_view key) {
  const auto of_key = hash_of(key).low;
  std::vector<std::pair<double, const binding_record*>> drawn;
  drawn.reserve(all.size());
  for (const auto* const each : all) {
    std::string seed;
    wire_writer{seed}.u64(of_key).u64(each->destination.value);
    seed += find_text(each->arguments, topic_argument).value_or("");
    const auto share = (static_cast<double>(hash_of(seed).low >> 12) + 0.5) * 0x1p-52;
    drawn.emplace_back(-std::log(share) / std::max(weight_of(each->routing_key), 1u), each);
  }
  std::ranges::sort(drawn);
  std::ranges::transform(drawn, all.begin(), [](const auto& each) { return each.second; });
}

} // namespace

void binding_index::add(const binding_record& what) {
  by_pattern_[pattern_of(what.routing_key)].insert(&what);
}

void binding_index::remove(const binding_record& what) {
  const auto found = by_pattern_.find(pattern_of(what.routing_key));
  if (found != by_pattern_.end() && found->second.erase(&what) > 0 && found->second.empty())
    by_pattern_.erase(found);
}

void binding_index::match_exactly(const std::string& pattern, bindings& into) const {
  if (const auto found = by_pattern_.find(pattern); found != by_pattern_.end())
    for (const auto* const each : found->second)
      into.push_back(each);
}

/// Adds the pattern if a binding begins so, and what follows it without a word: `#` may be none.
void binding_index::reach(std::string pattern, patterns& into) const {
  for (;; pattern += "#.") {
    const auto next = by_pattern_.lower_bound(pattern);
    if (next == by_pattern_.end() || !next->first.starts_with(pattern) ||
        !into.insert(pattern).second)
      return;
  }
}

/// All patterns advance together, word by word. Trying each way in turn would take exponential time
/// for `#.#.#…`.
void binding_index::match_words(std::string_view key, bindings& into) const {
  patterns reached;
  reach({}, reached);
  const auto words = pattern_of(key);
  for (std::size_t at = 0; at < words.size() && !reached.empty();) {
    const auto end = words.find('.', at) + 1;
    patterns next;
    for (const auto& each : reached) {
      reach(each + words.substr(at, end - at), next);
      reach(each + "*.", next);
      if (each == "#." || each.ends_with(".#."))
        reach(each, next);
    }
    reached = std::move(next);
    at = end;
  }
  for (const auto& each : reached)
    match_exactly(each, into);
}

binding_index::bindings binding_index::match(exchange_type how,
                                             std::span<const std::string_view> keys,
                                             std::string_view headers) const {
  bindings found;
  if (how != exchange_type::direct && how != exchange_type::topic) {
    for (const auto& [pattern, some] : by_pattern_)
      for (const auto* const each : some)
        if (how != exchange_type::headers || matches_headers(each->arguments, headers))
          found.push_back(each);
    if (how == exchange_type::consistent_hash)
      rank_by_hash(found, keys.front());
    return found;
  }
  for (const auto key : keys)
    if (how == exchange_type::direct)
      match_exactly(pattern_of(key), found);
    else
      match_words(key, found);
  return found;
}

} // namespace waybill::amqp
