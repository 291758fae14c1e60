// The tables of AMQP's definitions, and of the calls that list, declare and delete them.
#include "net/model/amqp_definitions.hpp"

#include "net/model/call_table.hpp"

namespace waybill::model {

WAYBILL_TABLE(vhost_definition, "", "",
              {WAYBILL_WIRE(name, "name"), WAYBILL_WIRE(default_queue_type, "defaultQueueType")});
WAYBILL_TABLE(amqp_policy_definition, "", "",
              {
                  WAYBILL_WIRE(name, "name"),
                  WAYBILL_WIRE(pattern, "pattern"),
                  WAYBILL_WIRE(apply_to, "applyTo"),
                  WAYBILL_WIRE(priority, "priority"),
                  WAYBILL_WIRE(definition, "definition"),
                  WAYBILL_WIRE(vhost, "vhost"),
                  WAYBILL_WIRE(has_rabbitmq_rules, "hasRabbitmqRules"),
                  WAYBILL_WIRE(converts, "converts"),
                  WAYBILL_WIRE(if_new, "ifNew"),
              });
WAYBILL_TABLE(exchange_definition, "", "",
              {
                  WAYBILL_WIRE(name, "name"),
                  WAYBILL_WIRE(type, "type"),
                  WAYBILL_WIRE(durable, "durable"),
                  WAYBILL_WIRE(auto_delete, "autoDelete"),
                  WAYBILL_WIRE(internal, "internal"),
                  WAYBILL_WIRE(arguments, "arguments"),
                  WAYBILL_WIRE(vhost, "vhost"),
                  WAYBILL_WIRE(policy, "policy"),
                  WAYBILL_WIRE(unroutable, "unroutable"),
              });
WAYBILL_TABLE(queue_definition, "", "",
              {
                  WAYBILL_WIRE(name, "name"),
                  WAYBILL_WIRE(durable, "durable"),
                  WAYBILL_WIRE(auto_delete, "autoDelete"),
                  WAYBILL_WIRE(exclusive, "exclusive"),
                  WAYBILL_WIRE(arguments, "arguments"),
                  WAYBILL_WIRE(vhost, "vhost"),
                  WAYBILL_WIRE(policy, "policy"),
                  WAYBILL_WIRE(topic, "topic"),
              });
WAYBILL_TABLE(binding_definition, "", "",
              {
                  WAYBILL_WIRE(source, "source"),
                  WAYBILL_WIRE(destination, "destination"),
                  WAYBILL_WIRE(to_exchange, "toExchange"),
                  WAYBILL_WIRE(routing_key, "routingKey"),
                  WAYBILL_WIRE(arguments, "arguments"),
                  WAYBILL_WIRE(vhost, "vhost"),
              });
WAYBILL_TABLE(amqp_definitions, "", "",
              {
                  WAYBILL_WIRE(exchanges, "exchanges"),
                  WAYBILL_WIRE(queues, "queues"),
                  WAYBILL_WIRE(bindings, "bindings"),
                  WAYBILL_WIRE(vhosts, "vhosts"),
                  WAYBILL_WIRE(policies, "policies"),
                  WAYBILL_WIRE(gives_rabbitmq_rules, "givesRabbitmqRules"),
              });

WAYBILL_CALL(list_amqp_definitions_request, "listAmqpDefinitions",
             {WAYBILL_WIRE(only_granted, "onlyGranted")});
WAYBILL_CALL(delete_amqp_request, "deleteAmqp",
             {
                 WAYBILL_WIRE(definitions, "definitions"),
                 WAYBILL_WIRE(if_empty, "ifEmpty"),
                 WAYBILL_WIRE(if_unused, "ifUnused"),
             });
WAYBILL_CALL(declare_amqp_request, "declareAmqp",
             {
                 WAYBILL_WIRE(definitions, "definitions"),
             });
WAYBILL_CALL(declare_amqp_with_request, "declareAmqpWith",
             {WAYBILL_WIRE(definitions, "definitions")});

} // namespace waybill::model
