// The bindings that begin at one exchange, and which of them a message matches.
#pragma once

#include "storage/amqp/records.hpp"

#include <map>
#include <set>
#include <span>
#include <vector>

namespace waybill::amqp {

class binding_index {
public:
  /// A binding stays where it is until it is removed.
  void add(const binding_record& what);
  void remove(const binding_record& what);
  [[nodiscard]] bool empty() const { return by_pattern_.empty(); }

  using bindings = std::vector<const binding_record*>;
  /// Each binding that matches, perhaps more than once. For `consistent_hash` it is all of them,
  /// the best for the first key at the front.
  /// @param keys the routing key, and those of `CC` and `BCC` @param headers a table
  [[nodiscard]] bindings match(exchange_type how, std::span<const std::string_view> keys,
                               std::string_view headers) const;

private:
  using patterns = std::set<std::string>;
  void match_exactly(const std::string& pattern, bindings& into) const;
  void match_words(std::string_view key, bindings& into) const;
  void reach(std::string pattern, patterns& into) const;

  /// Each word of a pattern ends in a dot. So the order of the map is that of a trie of words.
  std::map<std::string, std::set<const binding_record*>> by_pattern_;
};

} // namespace waybill::amqp
