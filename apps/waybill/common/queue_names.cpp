// From a queue's name to its topic, and back.
#include "apps/waybill/common/queue_names.hpp"

#include "net/admin/amqp_queues.hpp"
#include "storage/amqp/names.hpp"
#include "storage/model/trash.hpp"

#include <algorithm>

namespace waybill::cli {

namespace {

bool is_known_topic(context& c, const std::string& topic) {
  try {
    static_cast<void>(c.connect().describe_topic(topic));
    return true;
  } catch (const client_error& e) {
    if (e.code() != ec::unknown_topic)
      throw;
    return false;
  }
}

bool has_trash(context& c, const std::string& topic) {
  const auto all = c.connect().list_trash("");
  return std::ranges::any_of(all.items, [&topic](const auto& each) { return each.topic == topic; });
}

} // namespace

void add_queue_vhost_option(command_spec& command, context& c) {
  command.add_option("--vhost", c.queue_vhost, "The name is that of a queue in this virtual host")
      ->type_name("VHOST");
}

option_spec* add_topic_argument(command_spec& command, context& c, std::string& topic,
                                const std::string& description) {
  add_queue_vhost_option(command, c);
  const auto take = [&c, &topic](const std::string& name) {
    topic = name;
    c.named_topic = &topic;
  };
  return command.add_option_function("TOPIC", take, description + ", or an AMQP queue");
}

std::string topic_meant(context& c, const std::string& name) {
  if (!c.queue_vhost && is_valid_name(name))
    return name;
  const auto vhost = c.queue_vhost.value_or(std::string{amqp::default_vhost});
  for (const auto& topic : {amqp::second_topic_of(vhost, name), amqp::topic_of(vhost, name)})
    if (!name.empty() && is_valid_name(topic) && is_known_topic(c, topic))
      return topic;
  if (!c.queue_vhost)
    throw usage_error{"TOPIC: " + name_of_something().check(name) +
                      "; and no AMQP queue with stored messages has this name"};
  throw client_error{{ec::not_found, "There is no " + amqp::named("queue", name, vhost) +
                                         " with stored messages: see `waybill amqp queues`."}};
}

std::string trash_topic_meant(context& c, const std::string& name) {
  if (name.empty() || (!c.queue_vhost && is_valid_name(name) && !is_trash_topic_name(name)))
    return name;
  const auto vhost = c.queue_vhost.value_or(std::string{amqp::default_vhost});
  if (auto second = amqp::second_topic_of(vhost, name);
      is_valid_name(second) && (is_known_topic(c, second) || has_trash(c, second)))
    return second;
  return amqp::topic_of(vhost, name);
}

std::string queue_text(const topic_info& topic) {
  return admin::queue_label(topic.queue, topic.vhost);
}

std::string queue_text(client& cluster, const std::string& topic) {
  try {
    return amqp::may_rename_queue(topic) ? queue_text(cluster.describe_topic(topic)) : "";
  } catch (const client_error&) { // the topic's name serves as well
    return {};
  }
}

} // namespace waybill::cli
