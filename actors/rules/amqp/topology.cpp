// Keeps the tables in step with the records, and follows bindings from exchange to exchange.
#include "actors/rules/amqp/topology.hpp"

#include "actors/rules/amqp/arguments.hpp"
#include "storage/model/assert.hpp"

#include <algorithm>
#include <array>

namespace waybill::amqp {

namespace {

/// Names and types. Bindings in records name these by their place, counted from 1.
constexpr std::array<std::pair<std::string_view, std::string_view>, 7> predeclared{{
    {"", "direct"},
    {topics_exchange, "direct"},
    {"amq.direct", "direct"},
    {"amq.fanout", "fanout"},
    {"amq.topic", "topic"},
    {"amq.headers", "headers"},
    {"amq.match", "headers"},
}};

template <class Map, class Key>
typename Map::mapped_type found_in(const Map& all, const Key& key) {
  const auto found = all.find(key);
  return found == all.end() ? nullptr : found->second;
}

} // namespace

topology::topology() {
  for (std::uint64_t place = 0; const auto& [name, type] : predeclared) {
    exchange_record made{std::string{name}, entity_id{++place}, std::string{type}};
    const auto why = read_terms(made);
    WAYBILL_ASSERT(!why);
    add(std::make_shared<const exchange_record>(std::move(made)));
  }
}

// ---- Records ------------------------------------------------------------------------------------

void topology::add(const exchange_ptr& what) {
  exchanges_[what->name] = exchanges_by_id_[what->id] = what;
}

void topology::forget(const known_record& what) {
  if (const auto* const exchange = std::get_if<exchange_ptr>(&what.what)) {
    exchanges_.erase((*exchange)->name);
    exchanges_by_id_.erase((*exchange)->id);
  } else if (const auto* const queue = std::get_if<queue_ptr>(&what.what)) {
    queues_.erase((*queue)->name);
    queues_by_topic_.erase((*queue)->topic);
    queues_by_id_.erase((*queue)->id);
  } else if (const auto* const binding = std::get_if<binding_record>(&what.what)) {
    by_source_.erase({binding->source, binding});
    by_destination_.erase({binding->destination, binding});
    auto& index = indexes_.at(binding->source);
    index.remove(*binding);
    if (index.empty())
      indexes_.erase(binding->source);
  }
}

queue_ptr topology::take(const std::string& key, std::uint64_t version, std::string_view text) {
  if (const auto before = records_.extract(key))
    forget(before.mapped());
  if (version == 0)
    return nullptr;
  auto& known = records_[key];
  known.version = version;
  auto parsed = parse_record(text);
  if (auto* const exchange = std::get_if<exchange_record>(&parsed)) {
    add(known.what.emplace<exchange_ptr>(
        std::make_shared<const exchange_record>(std::move(*exchange))));
  } else if (auto* const queue = std::get_if<queue_record>(&parsed)) {
    auto made = std::make_shared<const queue_record>(std::move(*queue));
    known.what = queues_[made->name] = queues_by_topic_[made->topic] = queues_by_id_[made->id] =
        made;
    return made;
  } else if (auto* const binding = std::get_if<binding_record>(&parsed)) {
    const auto& made = known.what.emplace<binding_record>(std::move(*binding));
    by_source_.emplace(made.source, &made);
    by_destination_.emplace(made.destination, &made);
    indexes_[made.source].add(made);
  }
  return nullptr;
}

std::uint64_t topology::version_of(const std::string& key) const {
  const auto found = records_.find(key);
  return found == records_.end() ? 0 : found->second.version;
}

std::vector<std::string> topology::keys() const {
  std::vector<std::string> all;
  all.reserve(records_.size());
  for (const auto& [key, each] : records_)
    all.push_back(key);
  return all;
}

// ---- Lookups ------------------------------------------------------------------------------------

exchange_ptr topology::find_exchange(std::string_view name) const {
  return found_in(exchanges_, name);
}

exchange_ptr topology::find_exchange(entity_id which) const {
  return found_in(exchanges_by_id_, which);
}

queue_ptr topology::find_queue(std::string_view name) const { return found_in(queues_, name); }

queue_ptr topology::queue_of_topic(std::string_view topic) const {
  return found_in(queues_by_topic_, topic);
}

std::size_t topology::exchange_count() const { return exchanges_.size() - predeclared.size(); }

std::vector<binding_record> topology::bindings_at(const binding_ends& ends, entity_id which) {
  std::vector<binding_record> all;
  for (auto each = ends.lower_bound({which, nullptr}); each != ends.end() && each->first == which;
       ++each)
    all.push_back(*each->second);
  return all;
}

std::vector<binding_record> topology::bindings_from(entity_id source) const {
  return bindings_at(by_source_, source);
}

std::vector<binding_record> topology::bindings_to(entity_id destination) const {
  return bindings_at(by_destination_, destination);
}

// ---- Routing ------------------------------------------------------------------------------------

void topology::add_queue_named(std::string_view name, route& into) const {
  if (auto queue = find_queue(name); queue && queue->stage == queue_stage::ready)
    into.queues.push_back(std::move(queue));
}

std::vector<exchange_ptr> topology::pass(const exchange_record& through,
                                         std::span<const std::string_view> keys,
                                         std::string_view headers, route& into) const {
  std::vector<exchange_ptr> next;
  const auto before = into.queues.size();
  into.is_delayed = into.is_delayed || through.type == delayed_type;
  if (through.name.empty())
    for (const auto key : keys)
      add_queue_named(key, into);
  else if (const auto index = indexes_.find(through.id); index != indexes_.end())
    for (const auto destination : index->second.match(through.routes, keys, headers)) {
      if (auto queue = found_in(queues_by_id_, destination);
          queue && queue->stage == queue_stage::ready)
        into.queues.push_back(std::move(queue));
      else if (auto exchange = find_exchange(destination))
        next.push_back(std::move(exchange));
    }
  if (next.empty() && into.queues.size() == before && through.alternate)
    if (auto alternate = find_exchange(*through.alternate))
      next.push_back(std::move(alternate));
  return next;
}

route topology::route_of(const exchange_record& from, std::span<const std::string_view> keys,
                         std::string_view headers) const {
  route found;
  auto open = pass(from, keys, headers, found);
  std::set<entity_id> passed;
  while (!open.empty()) {
    const auto through = std::move(open.back());
    open.pop_back();
    if (through->id == from.id || !passed.insert(through->id).second)
      continue;
    const auto next = pass(*through, keys, headers, found);
    open.insert(open.end(), next.begin(), next.end());
  }
  std::sort(found.queues.begin(), found.queues.end(),
            [](const queue_ptr& a, const queue_ptr& b) { return a->id < b->id; });
  found.queues.erase(std::unique(found.queues.begin(), found.queues.end()), found.queues.end());
  return found;
}

} // namespace waybill::amqp
