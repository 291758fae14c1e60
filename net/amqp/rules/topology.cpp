// Keeps the tables in step with the records, and follows bindings from exchange to exchange.
#include "net/amqp/rules/topology.hpp"

#include "storage/amqp/arguments.hpp"
#include "storage/amqp/field_table.hpp"
#include "storage/model/entry.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace waybill::amqp {

namespace {

/// Programs bind to it to watch RabbitMQ's traffic. Nothing is published there.
constexpr std::string_view trace_exchange = "amq.rabbitmq.trace";
/// Names and types. Bindings in records name these by their place, counted from 1.
constexpr std::array<std::pair<std::string_view, std::string_view>, 8> predeclared{{
    {"", "direct"},
    {topics_exchange, "direct"},
    {"amq.direct", "direct"},
    {"amq.fanout", "fanout"},
    {"amq.topic", "topic"},
    {"amq.headers", "headers"},
    {"amq.match", "headers"},
    {trace_exchange, "topic"},
}};

template <class Map, class Key>
typename Map::mapped_type found_in(const Map& all, const Key& key) {
  const auto found = all.find(key);
  return found == all.end() ? nullptr : found->second;
}

/// They follow from the host's name alone, so bindings hold if its record has to be made again.
entity_id predeclared_id(std::string_view vhost, std::uint64_t place) {
  constexpr std::uint64_t not_of_default_host = 1ull << 62;
  if (vhost == default_vhost)
    return entity_id{place};
  return entity_id{hash_of(std::to_string(place) + " " + std::string{vhost}).low |
                   not_of_default_host};
}

/// What `x-consistent-hash` hashes. Messages that lack it all go to one queue.
std::string hashed_value(const exchange_record& by, std::string_view key, std::string_view headers,
                         const properties* given) {
  if (by.hash_header) {
    const auto found = find_field(headers, *by.hash_header);
    return found ? found->canonical() : std::string{};
  }
  if (!by.hash_property)
    return std::string{key};
  const auto which = by.hash_property == "message_id"  ? property::message_id
                     : by.hash_property == "timestamp" ? property::timestamp
                                                       : property::correlation_id;
  return given ? std::string{(*given)[which].value_or("")} : std::string{};
}

} // namespace

topology::topology() { add(vhost_record{std::string{default_vhost}, entity_id{1}}); }

// ---- Policies -----------------------------------------------------------------------------------

/// Of equal priorities the first name wins, so that all nodes agree.
template <class Record>
policy_ptr topology::best_policy(const Record& of) const {
  policy_ptr best;
  for (auto each = policies_.lower_bound(scoped_name{of.vhost, {}});
       each != policies_.end() && each->first.first == of.vhost; ++each)
    if (!best || each->second.policy()->priority > best->priority)
      if (auto applied = each->second.applied_to(of))
        best = std::move(applied);
  return best;
}

policy_ptr topology::policy_for(const queue_record& queue) const { return best_policy(queue); }

std::vector<queue_ptr> topology::review(const policy_matcher& changed) {
  const auto& vhost = changed.policy()->vhost;
  const auto add_again = [&](const auto& all) {
    std::vector<typename std::decay_t<decltype(all)>::mapped_type> made;
    for (auto each = all.lower_bound(scoped_name{vhost, {}});
         each != all.end() && each->first.first == vhost; ++each)
      if (const auto& record = *each->second;
          changed.applied_to(record) && best_policy(record) != record.policy)
        made.push_back(add(record));
    return made;
  };
  add_again(exchanges_);
  return add_again(queues_);
}

// ---- Records ------------------------------------------------------------------------------------

exchange_ptr topology::add(exchange_record what) {
  what.policy = best_policy(what);
  (void)read_terms(what); // arguments and policy were each checked when they were declared
  auto made = std::make_shared<const exchange_record>(std::move(what));
  exchanges_[{made->vhost, made->name}] = exchanges_by_id_[made->id] = made;
  return made;
}

queue_ptr topology::add(queue_record what) {
  if (const auto before = std::exchange(what.policy, best_policy(what)); before != what.policy)
    (void)read_terms(what); // likewise
  auto made = std::make_shared<const queue_record>(std::move(what));
  queues_[{made->vhost, made->name}] = queues_by_topic_[made->topic] = queues_by_id_[made->id] =
      made;
  return made;
}

void topology::add(const vhost_record& what) {
  vhosts_[what.name] = what.id;
  default_queue_types_[what.name] = what.default_queue_type;
  for (std::uint64_t place = 0; const auto& [name, type] : predeclared)
    add(exchange_record{.name = std::string{name},
                        .id = predeclared_id(what.name, ++place),
                        .type = std::string{type},
                        .internal = name == trace_exchange,
                        .vhost = what.name});
}

void topology::forget(const known_record& what) {
  if (const auto* const exchange = std::get_if<exchange_ptr>(&what.what)) {
    exchanges_.erase({(*exchange)->vhost, (*exchange)->name});
    exchanges_by_id_.erase((*exchange)->id);
  } else if (const auto* const queue = std::get_if<queue_ptr>(&what.what)) {
    queues_.erase({(*queue)->vhost, (*queue)->name});
    queues_by_topic_.erase((*queue)->topic);
    queues_by_id_.erase((*queue)->id);
  } else if (const auto* const host = std::get_if<vhost_record>(&what.what)) {
    default_queue_types_.erase(host->name);
    if (host->name == default_vhost)
      return;
    vhosts_.erase(host->name);
    for (std::uint64_t place = 0; const auto& [name, type] : predeclared) {
      exchanges_.erase({host->name, std::string{name}});
      exchanges_by_id_.erase(predeclared_id(host->name, ++place));
    }
  } else if (const auto* const binding = std::get_if<binding_record>(&what.what)) {
    by_source_.erase({binding->source, binding});
    by_destination_.erase({binding->destination, binding});
    auto& index = indexes_.at(binding->source);
    index.remove(*binding);
    if (index.empty())
      indexes_.erase(binding->source);
  }
}

std::vector<queue_ptr> topology::take(const std::string& key, std::uint64_t version,
                                      std::string_view text) {
  std::vector<queue_ptr> changed;
  if (const auto before = records_.extract(key)) {
    forget(before.mapped());
    if (const auto* const policy = std::get_if<policy_ptr>(&before.mapped().what))
      if (const auto gone = policies_.extract({(*policy)->vhost, (*policy)->name}))
        changed = review(gone.mapped());
  }
  if (version == 0)
    return changed;
  auto& known = records_[key];
  known.version = version;
  auto parsed = parse_record(text);
  if (auto* const exchange = std::get_if<exchange_record>(&parsed)) {
    known.what = add(std::move(*exchange));
  } else if (auto* const queue = std::get_if<queue_record>(&parsed)) {
    known.what = changed.emplace_back(add(std::move(*queue)));
  } else if (auto* const binding = std::get_if<binding_record>(&parsed)) {
    const auto& made = known.what.emplace<binding_record>(std::move(*binding));
    by_source_.emplace(made.source, &made);
    by_destination_.emplace(made.destination, &made);
    indexes_[made.source].add(made);
  } else if (auto* const host = std::get_if<vhost_record>(&parsed)) {
    add(known.what.emplace<vhost_record>(std::move(*host)));
  } else if (auto* const policy = std::get_if<policy_record>(&parsed)) {
    const auto made = std::make_shared<const policy_record>(std::move(*policy));
    known.what = made;
    const auto placed = policies_.insert_or_assign({made->vhost, made->name}, policy_matcher{made});
    const auto further = review(placed.first->second);
    changed.insert(changed.end(), further.begin(), further.end());
  }
  return changed;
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

exchange_ptr topology::find_exchange(std::string_view vhost, std::string_view name) const {
  return found_in(exchanges_, scoped_name{vhost, name});
}

exchange_ptr topology::find_exchange(entity_id which) const {
  return found_in(exchanges_by_id_, which);
}

queue_ptr topology::find_queue(std::string_view vhost, std::string_view name) const {
  return found_in(queues_, scoped_name{vhost, name});
}

entity_id topology::find_vhost(std::string_view name) const {
  const auto found = vhosts_.find(name);
  return found == vhosts_.end() ? entity_id{} : found->second;
}

std::string topology::default_queue_type(std::string_view vhost) const {
  const auto found = default_queue_types_.find(vhost);
  return found == default_queue_types_.end() ? "classic" : found->second;
}

queue_ptr topology::queue_of_topic(std::string_view topic) const {
  return found_in(queues_by_topic_, topic);
}

std::size_t topology::exchange_count() const {
  return exchanges_.size() - vhosts_.size() * predeclared.size();
}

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

void topology::add_queue_named(scoped_name which, route& into) const {
  if (auto queue = found_in(queues_, which); queue && queue->stage == queue_stage::ready)
    into.queues.push_back(std::move(queue));
}

std::vector<exchange_ptr> topology::pass(const exchange_record& through,
                                         const routed_message& message, route& into) const {
  std::vector<exchange_ptr> next;
  into.is_delayed = into.is_delayed || through.type == delayed_type;
  if (through.name.empty()) {
    for (const auto key : message.keys)
      add_queue_named({through.vhost, key}, into);
    return next;
  }
  const bool picks_one = through.routes == exchange_type::consistent_hash;
  binding_index::bindings matched;
  if (const auto index = indexes_.find(through.id); index != indexes_.end() && picks_one) {
    const auto value = hashed_value(through, message.keys.front(), message.headers, message.given);
    matched = index->second.match(through.routes, std::array{std::string_view{value}}, {});
  } else if (index != indexes_.end()) {
    matched = index->second.match(through.routes, message.keys, message.headers);
  }
  bool is_routed = false;
  for (const auto* const each : matched) {
    if (auto queue = found_in(queues_by_id_, each->destination);
        queue && queue->stage == queue_stage::ready)
      into.queues.push_back(std::move(queue));
    else if (auto exchange = find_exchange(each->destination); !exchange)
      continue;
    else if (exchange->name != topics_exchange)
      next.push_back(std::move(exchange));
    else
      into.topics.try_emplace(
          plain_topic_of(through.vhost, find_text(each->arguments, topic_argument).value_or("")));
    is_routed = true;
    if (picks_one)
      break;
  }
  if (!is_routed && through.alternate)
    if (auto alternate = find_exchange(through.vhost, *through.alternate))
      next.push_back(std::move(alternate));
  return next;
}

route topology::route_of(const exchange_record& from, std::span<const std::string_view> keys,
                         std::string_view headers, const properties* given) const {
  const routed_message message{keys, headers, given};
  route found;
  auto open = pass(from, message, found);
  std::set<entity_id> passed;
  while (!open.empty()) {
    const auto through = std::move(open.back());
    open.pop_back();
    if (through->id == from.id || !passed.insert(through->id).second)
      continue;
    const auto next = pass(*through, message, found);
    open.insert(open.end(), next.begin(), next.end());
  }
  std::sort(found.queues.begin(), found.queues.end(),
            [](const queue_ptr& a, const queue_ptr& b) { return a->id < b->id; });
  found.queues.erase(std::unique(found.queues.begin(), found.queues.end()), found.queues.end());
  return found;
}

} // namespace waybill::amqp
