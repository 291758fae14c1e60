// What frameworks and probes ask before they start.
#include "net/api/management/rows.hpp"
#include "storage/amqp/names.hpp"

namespace waybill::api::management {

reply get_overview(const request& asked) {
  const auto all = asked.definitions();
  const queue_rows queues{asked, all.queues};
  queue_metrics sum;
  for (const auto& each : all.queues)
    sum += queues.metrics_of(each).value_or(queue_metrics{});
  auto types = json::array();
  for (const auto* name :
       {"direct", "fanout", "headers", "topic", "x-consistent-hash", "x-delayed-message"})
    types.push_back(json{{"name", name}, {"enabled", true}});
  auto totals = connection_totals(asked);
  totals.update(json{{"queues", all.queues.size()},
                     {"exchanges", all.exchanges.size()},
                     {"consumers", sum.consumers}});
  const std::string version{amqp::emulated_version};
  return json{{"product_name", "Waybill"},
              {"product_version", version},
              {"rabbitmq_version", version},
              {"management_version", version},
              {"cluster_name", asked.node.name},
              {"node", asked.node.name},
              {"rates_mode", "basic"},
              {"disable_stats", false},
              {"enable_queue_totals", false},
              {"exchange_types", std::move(types)},
              {"message_stats", sum.message_stats()},
              {"queue_totals", sum.counts()},
              {"listeners", listeners_of(asked.node)},
              {"object_totals", std::move(totals)}};
}

reply get_feature_flags(const request&) {
  auto flags = json::array();
  for (const auto& [name, description] :
       {std::pair{"implicit_default_bindings", "The default exchange needs no stored bindings"},
        std::pair{"quorum_queue", "Queues of the type quorum"},
        std::pair{"stream_queue", "Queues of the type stream"}})
    flags.push_back(json{{"name", name},
                         {"desc", description},
                         {"doc_url", ""},
                         {"state", "enabled"},
                         {"stability", "stable"},
                         {"provided_by", "rabbit"}});
  return flags;
}

/// The list is refused unless the gateway runs and has caught up with the coordinator.
reply get_aliveness(const request& asked) {
  static_cast<void>(asked.definitions());
  return json::object({{"status", "ok"}});
}

reply get_whoami(const request& asked) {
  const auto may = [&asked](need::kind what) { return allows(asked.by.grants(), need{what}); };
  const auto* tag = may(need::kind::administer) ? "administrator"
                    : may(need::kind::oversee)  ? "monitoring"
                                                : "management";
  return json{{"name", asked.by.who().user}, {"tags", json::array({tag})}};
}

} // namespace waybill::api::management
