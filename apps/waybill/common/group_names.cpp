// From a group id of Kafka's to its group, and back.
#include "apps/waybill/common/group_names.hpp"

#include "apps/waybill/common/text.hpp"
#include "net/admin/groups.hpp"
#include "storage/kafka/group_state.hpp"

namespace waybill::cli {

option_spec* add_group_argument(command_spec& command, context& c, const std::string& names,
                                std::string& group, const std::string& description) {
  const auto take = [&c, &group](const std::string& name) {
    group = name;
    c.named_group = &group;
  };
  return command.add_option_function(names, take, description + ", or its id in Kafka");
}

std::string group_meant(context& c, const std::string& topic, const std::string& name) {
  if (is_valid_name(name))
    return name;
  if (!name.empty()) {
    client cluster = c.connect();
    if (auto group = kafka::group_name_of(name); !is_new_group(cluster, topic, group))
      return group;
  }
  throw usage_error{"GROUP: " + name_of_something().check(name) + "; and no Kafka group of topic " +
                    topic + " has this id"};
}

std::string group_text(const std::string& group, const std::string& kafka_id) {
  return kafka_id.empty() ? group : printable(kafka_id, kafka::group_id_bytes_max);
}

} // namespace waybill::cli
