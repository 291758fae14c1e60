// The table as text, a line for the cluster and one for each broker, and how two tables merge.
#include "storage/kafka/broker_table.hpp"

#include <algorithm>
#include <charconv>
#include <iomanip>
#include <sstream>

namespace waybill::kafka {

namespace {

constexpr std::int64_t producer_ids_per_millisecond = 1'024;

/// @returns false: its id is taken
bool insert_broker(broker_table& table, const broker_info& added) {
  const auto place = std::ranges::lower_bound(table.brokers, added.id, {}, &broker_info::id);
  if (place != table.brokers.end() && place->id == added.id)
    return false;
  table.brokers.insert(place, added);
  return true;
}

} // namespace

const broker_info* broker_table::find(std::string_view node) const {
  const auto found = std::ranges::find(brokers, node, &broker_info::node);
  return found == brokers.end() ? nullptr : &*found;
}

std::string table_text(const broker_table& table) {
  std::ostringstream out;
  out.imbue(std::locale::classic());
  out << table.cluster_id << ' ' << table.created.time_since_epoch().count() << '\n';
  for (const auto& each : table.brokers)
    out << each.id << ' ' << std::quoted(each.node) << ' ' << each.process.value << ' '
        << std::quoted(each.host) << ' ' << each.port << ' ' << std::quoted(each.rack) << ' '
        << each.producer_ids_end << ' ' << each.has_unknown_replicas << '\n';
  return out.str();
}

broker_table parse_broker_table(const std::string& text) {
  std::istringstream in{text};
  in.imbue(std::locale::classic());
  broker_table table;
  std::int64_t created = 0;
  if (!(in >> table.cluster_id >> created))
    return {};
  table.created = wall_time{std::chrono::milliseconds{created}};
  for (broker_info each; in >> each.id >> std::quoted(each.node) >> each.process.value >>
                         std::quoted(each.host) >> each.port >> std::quoted(each.rack) >>
                         each.producer_ids_end >> each.has_unknown_replicas;)
    insert_broker(table, each);
  return table;
}

broker_table merge_tables(broker_table recorded, const broker_table& remembered) {
  if (recorded.cluster_id.empty() ||
      (!remembered.cluster_id.empty() && remembered.created < recorded.created)) {
    recorded.cluster_id = remembered.cluster_id;
    recorded.created = remembered.created;
  }
  for (auto& each : recorded.brokers)
    if (const auto* const known = remembered.find(each.node))
      each.producer_ids_end = std::max(each.producer_ids_end, known->producer_ids_end);
  for (const auto& each : remembered.brokers)
    if (!recorded.find(each.node))
      insert_broker(recorded, each);
  return recorded;
}

void enter_broker(broker_table& table, broker_info self) {
  if (const auto found = std::ranges::find(table.brokers, self.node, &broker_info::node);
      found != table.brokers.end()) {
    self.id = found->id;
    self.producer_ids_end = std::max(self.producer_ids_end, found->producer_ids_end);
    *found = std::move(self);
    return;
  }
  const auto digits = self.node.substr(self.node.find_last_not_of("0123456789") + 1);
  std::uint8_t preferred = 1; // stays without digits, and for a large number
  std::from_chars(digits.data(), digits.data() + digits.size(), preferred);
  for (self.id = preferred; !insert_broker(table, self);)
    ++self.id;
}

std::int64_t next_producer_id(const broker_table& table, wall_time now) {
  std::int64_t next = now.time_since_epoch().count() * producer_ids_per_millisecond;
  for (const auto& each : table.brokers)
    next = std::max(next, each.producer_ids_end);
  return next;
}

} // namespace waybill::kafka
