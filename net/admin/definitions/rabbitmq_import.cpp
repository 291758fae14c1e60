// Sorts the objects of RabbitMQ's file into those that a cluster takes, and those that it cannot.
#include "net/admin/definitions/rabbitmq.hpp"

#include "net/admin/definitions/document.hpp"
#include "net/admin/operation.hpp"
#include "net/admin/text.hpp"
#include "net/amqp/rules/topology.hpp"
#include "storage/amqp/arguments.hpp"
#include "storage/amqp/field_table.hpp"

#include <set>

namespace waybill::admin {

namespace {

/// For the report, which must not fail on a field of another type.
std::string label_in(const json& object, const char* field) {
  const auto found = object.find(field);
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string{};
}

/// The management API lists the default exchange and its bindings, which every queue has anyway.
bool names_default_exchange(const json& object, const char* field) {
  const auto found = object.find(field);
  return found != object.end() && found->is_string() && label_in(object, field).empty();
}

std::string scoped_label(const json& object, const char* field) {
  return name_in(label_in(object, "vhost"), label_in(object, field));
}

/// The name is part of a command that the reader may paste.
std::string user_in_command(const std::string& name) {
  return is_valid_name(name) && !name.starts_with('-') ? name : "NAME";
}

std::string advice_for_permission(const json& object) {
  for (const auto* field : {"configure", "write", "read"})
    if (label_in(object, field) != ".*")
      return "grants are not regular expressions; see Permissions in docs/amqp.md";
  const auto vhost = label_in(object, "vhost");
  const bool is_default = vhost == amqp::default_vhost;
  const auto all = "'" + amqp::plain_topic_of(vhost, is_default ? "PREFIX*" : "*");
  return "grant it with `waybill user set " + user_in_command(label_in(object, "user")) +
         " --manage " + all + "' --publish " + all + "' --consume " + all + "/*'`" +
         (is_default ? " for each prefix of its queues and exchanges; `*` alone would also cover "
                       "all topics, and so Kafka's"
                     : "");
}

std::string advice_for_parameter(const std::string& component) {
  if (component == "operator_policy")
    return "there are no operator policies; add its keys to the ordinary policies";
  if (component == "shovel" || component.starts_with("federation"))
    return "Waybill runs no shovels or federation links; `waybill copy` copies between clusters";
  return "Waybill has no such parameter";
}

class rabbitmq_importer {
public:
  rabbitmq_importer(const json& file, const std::optional<std::string>& vhost)
      : file_{file}, vhost_{vhost} {}

  rabbitmq_import run() {
    if (vhost_ && file_.contains("vhosts") && file_["vhosts"].size() > 1)
      refuse_field("vhosts", "lists several virtual hosts, which cannot go into one: name none");
    if (!vhost_)
      for_each("vhosts", [this](const json& each) { take_vhost(each); });
    take_each("policies", "policy", &rabbitmq_importer::take_policy);
    take_each("exchanges", "exchange", &rabbitmq_importer::take_exchange);
    take_each("queues", "queue", &rabbitmq_importer::take_queue);
    take_each("bindings", "binding", &rabbitmq_importer::take_binding);
    list_access();
    list_parameters();
    for (const auto& each : vhosts_)
      if (const auto listed =
              std::ranges::find(typed_vhosts_, each, &model::vhost_definition::name);
          listed != typed_vhosts_.end())
        made_.taken.amqp.vhosts.push_back(*listed);
      else if (each != amqp::default_vhost)
        made_.taken.amqp.vhosts.push_back({each});
    return std::move(made_);
  }

private:
  using taker = amqp::verdict (rabbitmq_importer::*)(const json&);

  /// Each object has a `vhost`.
  void for_each(const char* list, const std::function<void(const json&)>& visit) const {
    const auto found = file_.find(list);
    if (found == file_.end() || found->is_null())
      return;
    if (!found->is_array())
      refuse_field(list, "must be a list, in brackets");
    for (std::size_t i = 0; i < found->size(); ++i) {
      const auto path = list + ("[" + std::to_string(i) + "]");
      auto object = (*found)[i];
      if (!object.is_object())
        refuse_field(path, "must be an object, in braces");
      if (vhost_ || !object.contains("vhost"))
        object["vhost"] = vhost_.value_or("/");
      try {
        visit(object);
      } catch (const client_error& e) {
        refuse_field(path, std::string{"is not valid: "} + e.what());
      }
    }
  }

  void take_each(const char* list, const std::string& kind, taker take) {
    for_each(list, [&](const json& each) {
      const auto why = (this->*take)(each);
      vhosts_.insert(label_in(each, "vhost"));
      if (!why)
        return;
      const auto name =
          kind == "binding" ? name_of(rabbitmq_binding(each)) : scoped_label(each, "name");
      missing_.insert({kind, label_in(each, "vhost"), label_in(each, "name")});
      made_.skipped.push_back({kind, name, why->words, true});
    });
  }

  static amqp::verdict because(std::string words) {
    return amqp::refusal{amqp::reply::precondition_failed, std::move(words)};
  }

  [[nodiscard]] bool is_predeclared(const std::string& exchange) const {
    return empty_.exchanges().contains(amqp::scoped_name{amqp::default_vhost, exchange});
  }

  void take_vhost(const json& object) {
    const auto name = label_in(object, "name");
    if (name.empty())
      refuse_field("name", "must be a string");
    vhosts_.insert(name);
    if (auto vhost = rabbitmq_vhost(object); !vhost.default_queue_type.empty())
      typed_vhosts_.push_back(std::move(vhost));
    if (object.contains("limits") && !object["limits"].empty())
      made_.skipped.push_back({"limits", name, "users have quotas, and virtual hosts have none"});
  }

  amqp::verdict take_policy(const json& object) {
    auto policy = rabbitmq_policy(object);
    amqp::table_builder known;
    for (const auto& each : amqp::fields_of(policy.definition))
      if (amqp::is_policy_key(each.name))
        known.add(each);
      else
        made_.skipped.push_back(
            {"policy key", std::string{each.name} + " of " + name_in(policy.vhost, policy.name),
             "Waybill has no such feature; the policy is taken without it", true});
    // Even without an effect of its own, it keeps policies of lower priority from its queues.
    // This key suits every type of queue.
    if (known.bytes().empty())
      known.integer("queue-version", 2);
    policy.definition = known.bytes();
    if (const auto why = amqp::check_policy({.name = policy.name,
                                             .vhost = policy.vhost,
                                             .pattern = policy.pattern,
                                             .definition = policy.definition}))
      return because(why->words + ". Until then, a policy of lower priority may apply instead");
    made_.taken.amqp.policies.push_back(std::move(policy));
    return std::nullopt;
  }

  amqp::verdict take_exchange(const json& object) {
    if (names_default_exchange(object, "name"))
      return std::nullopt;
    auto exchange = rabbitmq_exchange(object);
    if (is_predeclared(exchange.name))
      return std::nullopt;
    if (amqp::is_reserved(exchange.name))
      return because("the name is reserved");
    amqp::exchange_record record{.name = exchange.name,
                                 .id = {},
                                 .type = exchange.type,
                                 .arguments = exchange.arguments,
                                 .vhost = exchange.vhost};
    if (auto why = amqp::read_terms(record))
      return why;
    exchanges_[{exchange.vhost, exchange.name}] = std::move(record);
    made_.taken.amqp.exchanges.push_back(std::move(exchange));
    return std::nullopt;
  }

  amqp::verdict take_queue(const json& object) {
    auto queue = rabbitmq_queue(object);
    if (queue.name.starts_with("amq."))
      return because("RabbitMQ has generated its name for one client");
    if (label_in(object, "type") == "classic")
      keep_classic(queue, typed_vhosts_);
    amqp::queue_record record{.name = queue.name,
                              .durable = queue.durable,
                              .auto_delete = queue.auto_delete,
                              .arguments = queue.arguments,
                              .vhost = queue.vhost};
    if (auto why = amqp::read_terms(record))
      return why;
    made_.taken.amqp.queues.push_back(std::move(queue));
    return std::nullopt;
  }

  [[nodiscard]] bool is_missing(const std::string& kind, const std::string& vhost,
                                const std::string& name) const {
    return missing_.contains({kind, vhost, name}) ||
           (kind == "exchange" && amqp::is_reserved(name) && !is_predeclared(name));
  }

  amqp::verdict take_binding(const json& object) {
    if (names_default_exchange(object, "source"))
      return std::nullopt;
    auto binding = rabbitmq_binding(object);
    if (is_missing("exchange", binding.vhost, binding.source))
      return because("its source is not taken");
    if (is_missing(binding.to_exchange ? "exchange" : "queue", binding.vhost, binding.destination))
      return because("its destination is not taken");
    if (const auto source = exchanges_.find({binding.vhost, binding.source});
        source != exchanges_.end())
      if (auto why = amqp::check_binding(source->second, binding.arguments, binding.routing_key))
        return why;
    made_.taken.amqp.bindings.push_back(std::move(binding));
    return std::nullopt;
  }

  void list_access() {
    for_each("users", [this](const json& each) {
      const auto name = label_in(each, "name");
      made_.skipped.push_back({"user", name,
                               "its password hash cannot be converted; create it with "
                               "`waybill user add " +
                                   user_in_command(name) + " --token`"});
    });
    for_each("permissions", [this](const json& each) {
      made_.skipped.push_back(
          {"permission", scoped_label(each, "user"), advice_for_permission(each)});
    });
    for_each("topic_permissions", [this](const json& each) {
      made_.skipped.push_back({"topic permission", scoped_label(each, "user"),
                               "a grant covers a whole exchange, whatever the routing key"});
    });
  }

  void list_parameters() {
    for_each("parameters", [this](const json& each) {
      const auto component = label_in(each, "component");
      made_.skipped.push_back({"parameter", component + " " + scoped_label(each, "name"),
                               advice_for_parameter(component), component != "vhost-limits"});
    });
    for_each("global_parameters", [this](const json& each) {
      if (const auto name = label_in(each, "name");
          name != "cluster_name" && name != "internal_cluster_id" && name != "cluster_tags")
        made_.skipped.push_back({"parameter", name, advice_for_parameter("")});
    });
  }

  const json& file_;
  const std::optional<std::string>& vhost_;
  const amqp::topology empty_{};
  rabbitmq_import made_;
  std::set<std::string> vhosts_;
  std::vector<model::vhost_definition> typed_vhosts_; ///< those that name a default queue type
  std::map<std::pair<std::string, std::string>, amqp::exchange_record> exchanges_;
  std::set<std::array<std::string, 3>> missing_; ///< kind, virtual host and name
};

} // namespace

rabbitmq_import parse_rabbitmq_definitions(std::string_view bytes,
                                           const std::optional<std::string>& vhost) {
  const auto file = parse_document(bytes);
  if (!file.is_object() || file.contains("amqp") || file.contains("topics"))
    throw client_error{{ec::bad_argument, "these are not RabbitMQ's definitions: give the file of "
                                          "`rabbitmqadmin export`"}};
  return rabbitmq_importer{file, vhost}.run();
}

json skipped_json(const std::vector<skipped_object>& all) {
  auto list = json::array();
  for (const auto& each : all)
    list.push_back(json{{"kind", each.kind}, {"name", each.name}, {"reason", each.reason}});
  return list;
}

std::string skipped_text(const skipped_object& what) {
  return printable(what.kind + " " + what.name, 600) + ": " + printable(what.reason, 1'000);
}

} // namespace waybill::admin
