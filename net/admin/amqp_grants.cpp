// tests/api/amqp_grants_test.py holds these answers against the changes themselves.
#include "net/admin/amqp_grants.hpp"

#include "storage/amqp/names.hpp"

#include <algorithm>

namespace waybill::admin {

WAYBILL_TABLE(amqp_exchange_view, "AmqpExchangeRow", "",
              {
                  WAYBILL_JSON(exchange, "*"),
                  WAYBILL_JSON(missing_to_delete, "missing_to_delete",
                               "With check_grants: a grant that the caller lacks to delete it")
                      .or_absent(),
              });

namespace {

/// The grant for the first of `needs` that is not met.
std::string first_missing(std::span<const grant> grants, std::initializer_list<need> needs) {
  for (const auto& each : needs)
    if (!allows(grants, each)) {
      auto least = least_grant(each);
      least.topic = each.topic; // it may be a pattern
      return to_string(least);
    }
  return {};
}

bool has_verb_in_vhost(std::span<const grant> grants, verb wanted, const std::string& prefix) {
  return std::ranges::any_of(grants, [&](const grant& each) {
    return (each.what == wanted || each.what == verb::administer) &&
           allows({&each, 1}, {need::kind::enter, prefix});
  });
}

} // namespace

void note_missing_grants(amqp_vhost_view& view, std::span<const grant> grants) {
  const auto& prefix = view.topic_prefix;
  const auto missing = [&](verb wanted) {
    return has_verb_in_vhost(grants, wanted, prefix) ? std::string{}
                                                     : to_string(grant{wanted, prefix + "NAME"});
  };
  view.missing_to_declare = missing(verb::manage);
  const bool has_source = missing(verb::manage).empty() || missing(verb::consume).empty();
  view.missing_to_bind = missing(has_source ? verb::publish : verb::manage);
  view.missing_for_policies = first_missing(grants, {{need::kind::manage, prefix + "*"}});
}

void note_missing_grants(amqp_exchange_view& view, std::span<const grant> grants) {
  const auto topic = amqp::topic_of(view.exchange.vhost, view.exchange.name);
  view.missing_to_delete = first_missing(grants, {{need::kind::manage, topic}});
}

void note_missing_grants(amqp_binding_view& view, std::span<const grant> grants) {
  const auto source = amqp::topic_of(view.vhost, view.source);
  const auto destination = view.destination_type == "topic"
                               ? amqp::plain_topic_of(view.vhost, view.destination)
                               : amqp::topic_of(view.vhost, view.destination);
  const need reading{need::kind::read, source};
  const auto at_source = allows(grants, reading) ? reading : need{need::kind::manage, source};
  const need publishing{need::kind::publish, destination};
  const need managing{need::kind::manage, destination};
  if (view.destination_type == "queue")
    view.missing_to_delete = first_missing(grants, {at_source, managing, publishing});
  else
    view.missing_to_delete = first_missing(grants, {at_source, publishing});
}

} // namespace waybill::admin
