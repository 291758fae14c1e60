// The parts that exist once for a node, the count of unroutable messages, and the tick.
#include "net/amqp/broker.hpp"

#include "storage/amqp/arguments.hpp"

namespace waybill::amqp {

struct broker::topology_parts {
  topology_parts(bridge& over, std::function<void(const queue_ptr&)> changed)
      : records{over, std::move(changed)}, exchanges{over, records}, queues{over, records,
                                                                            exchanges} {}
  catalog records;
  exchange_desk exchanges;
  queue_desk queues;
  admission_state admissions;
  std::mutex guard; ///< of the next; no view is locked while it is held
  std::map<entity_id, std::uint64_t> unroutable;
};

struct broker::cleanup_parts {
  explicit cleanup_parts(broker& of)
      : letters{of.sessions, of.records, of.out,
                of.settings.keep_expired ? letter_forwarder::unwanted_letters::kept
                                         : letter_forwarder::unwanted_letters::removed},
        keeper{of.sessions, of.records, of.queues, letters} {}
  letter_forwarder letters;
  queue_keeper keeper;
};

broker::broker(loop& on, gateway_settings given, broker* first)
    : settings{std::move(given)}, sessions{on}, first_{first ? *first : *this},
      topology_{first ? nullptr
                      : std::make_unique<topology_parts>(
                            sessions,
                            [this](const queue_ptr& queue) { cleanup_->keeper.changed(queue); })},
      at_home{first ? first->on() : on, on}, records{first_.topology_->records},
      exchanges{first_.topology_->exchanges}, queues{first_.topology_->queues},
      admissions{sessions, first_.topology_->admissions}, out{sessions, at_home, records, queues},
      cleanup_{first ? nullptr : std::make_unique<cleanup_parts>(*this)} {}

broker::~broker() = default;

task<freshness> broker::catch_up(read_mark when) {
  if (const auto known = records.freshness_at(when); known != freshness::unknown)
    co_return known;
  co_return co_await at_home(records.catch_up(when));
}

void broker::orphaned(const std::string& topic) {
  at_home.get().post([&keeper = first_.cleanup_->keeper, topic] { keeper.orphaned(topic); });
}

void broker::count_unroutable(std::string_view vhost, std::string_view exchange) {
  const auto found = view()->find_exchange(vhost, exchange);
  auto& shared = *first_.topology_;
  if (const std::lock_guard lock{shared.guard}; !found || ++shared.unroutable[found->id] > 1)
    return;
  const auto name = (exchange.empty() ? std::string{"(default)"} : escaped(exchange)) +
                    (vhost == default_vhost ? "" : " in " + escaped(vhost));
  sessions.alarms()(
      {"amqp-unroutable", name, alarm_level::notice,
       "the exchange " + name + " has dropped a message for which no queue is bound"});
}

std::uint64_t broker::unroutable_at(entity_id exchange) const {
  auto& shared = *first_.topology_;
  const std::lock_guard lock{shared.guard};
  const auto dropped = shared.unroutable.find(exchange);
  return dropped == shared.unroutable.end() ? 0 : dropped->second;
}

void broker::tick() {
  out.tick();
  out.report_counts();
  if (!topology_)
    return;
  records.tick();
  auto& counts = metrics();
  const auto& declared = records.view();
  counts.vhosts = declared.vhosts().size();
  counts.exchanges = declared.exchange_count();
  counts.queues = declared.queues().size();
  counts.bindings = declared.binding_count();
  counts.policies = declared.policies().size();
  counts.exclusive_bytes = queues.memory().used_bytes();
  if (!is_stopping) {
    cleanup_->keeper.tick();
    queues.tick();
  }
  const std::lock_guard lock{topology_->guard};
  std::erase_if(topology_->unroutable,
                [this](const auto& each) { return !records.view().find_exchange(each.first); });
}

} // namespace waybill::amqp
