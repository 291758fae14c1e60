// Lets a `std::map` that gains and loses an element with every request do so without allocating.
#pragma once

#include <utility>

namespace waybill {

template <class Map>
class spare_node {
public:
  using value_type = typename Map::mapped_type;

  /// Fastest for the highest key. @pre the map takes the key
  void insert(Map& into, const typename Map::key_type& key, value_type&& value) {
    if (node_.empty()) {
      into.emplace_hint(into.end(), key, std::move(value));
      return;
    }
    node_.key() = key;
    node_.mapped() = std::move(value);
    into.insert(into.end(), std::move(node_));
  }

  /// Removes the element, and keeps its memory.
  [[nodiscard]] value_type take(Map& from, typename Map::iterator element) {
    auto value = std::move(element->second);
    node_ = from.extract(element);
    return value;
  }

private:
  typename Map::node_type node_;
};

} // namespace waybill
