// Topics over HTTP: create, describe, set, purge, delete.
#include "net/api/commands/parts.hpp"

#include "net/admin/definitions/apply.hpp"
#include "net/admin/deletion.hpp"
#include "net/admin/text.hpp"
#include "net/admin/topic_notes.hpp"

namespace waybill::api::commands {

namespace {

reply create_topic(call& c) {
  const auto name = c.name("topic");
  admin::topic_request request;
  c.read(admin::create_topic_arguments(request));
  const bool is_new = admin::create_topic_if_missing(c.depot(), name, request);
  if (!is_new && is_on(c, "if_new"))
    throw client_error{
        {ec::topic_exists, "topic \"" + name + "\" already exists: choose another name"}};
  const auto topic = c.depot().describe_topic(name);
  if (const auto other = admin::differences(request, topic); !is_new && !other.empty())
    throw client_error{{ec::topic_exists, "topic \"" + name +
                                              "\" already exists, with other "
                                              "settings (" +
                                              admin::joined(other, ", ") + ")"}};
  return admin::created_json(topic);
}

reply describe_topic(call& c) {
  return admin::description_json(c.depot().describe_topic(c.name("topic")));
}

reply set_topic(call& c) {
  admin::topic_change change;
  c.read(admin::set_topic_arguments(change));
  if (change.is_empty())
    throw bad_argument("nothing to set: give partitions, replicas, compact, keep, retain_age, "
                       "retain_bytes, history, trash, "
                       "shared, fetch_ignores_times or kafka_configs");
  change.dry_run = is_dry(c);
  c.by()->require({need::kind::manage, c.name("topic")}); // a dry run makes no call that does
  return admin::changed_json(admin::change_and_report(c.depot(), c.name("topic"), change));
}

reply purge_topic(call& c) {
  admin::purge_wish wish{c.name("topic"), ""};
  c.read(admin::purge_arguments(wish));
  if (!is_dry(c))
    c.confirm(wish.topic);
  const auto topic = c.depot().describe_topic(wish.topic);
  return admin::purged_json(wish, admin::purge_topic(c.depot(), wish, topic, [](const auto&) {}));
}

reply release_producer(call& c) {
  const auto topic = c.name("topic"), producer = c.name("producer");
  c.confirm(producer);
  return admin::release_producer(c.depot(), topic, producer);
}

reply delete_topic(call& c) {
  admin::deletion_request request{c.name("topic")};
  c.read(admin::deletion_arguments(request));
  if (is_dry(c))
    c.by()->require({need::kind::manage, request.topic});
  else
    c.confirm(request.topic);
  return admin::delete_topic(c.depot(), request).answer;
}

} // namespace

endpoints topic_endpoints() {
  return {{"createTopic", lane::asking, create_topic},
          {"describeTopic", lane::asking, describe_topic},
          {"setTopic", lane::asking, set_topic, effect::looks},
          {"purgeTopic", lane::asking, purge_topic, effect::looks},
          {"releaseProducer", lane::asking, release_producer},
          {"deleteTopic", lane::asking, delete_topic, effect::looks}};
}

} // namespace waybill::api::commands
