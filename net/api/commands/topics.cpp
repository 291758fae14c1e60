// Topics over HTTP: create, describe, set, purge, delete.
#include "net/api/commands/parts.hpp"

#include "net/admin/purging.hpp"
#include "net/admin/topics.hpp"

namespace waybill::api::commands {

namespace {

constexpr number_range replica_counts{1, 100};

admin::topic_change topic_settings_of(const call& c) {
  const auto durability = c.text("durability").value_or("replicated");
  if (durability != "replicated" && durability != "local")
    throw bad_argument("`durability` must be replicated or local, not `" + http::shown(durability) +
                       "`");
  return {{c.span("keep"), c.span("retain_age"), c.size("retain_bytes")},
          {small_number(c, "replicas", replica_counts).value_or(0),
           small_number(c, "min_in_sync", replica_counts).value_or(0), durability == "local",
           is_on(c, "allow_single_replica")}};
}

reply create_topic(call& c) {
  const auto name = c.name("topic");
  const auto s = topic_settings_of(c);
  c.depot().create_topic(name, small_number(c, "partitions", {1, 100'000}).value_or(1), s.retention,
                         s.kept);
  return admin::created_json(c.depot().describe_topic(name));
}

reply describe_topic(call& c) {
  return admin::topic_json(c.depot().describe_topic(c.name("topic")));
}

reply set_topic(call& c) {
  const auto change = topic_settings_of(c);
  if (change.is_empty())
    throw bad_argument("nothing to set: give replicas, keep, retain_age or retain_bytes");
  return admin::changed_json(admin::change_topic(c.depot(), c.name("topic"), change));
}

reply purge_topic(call& c) {
  const admin::purge_wish wish{c.name("topic"), c.text("group") ? c.name("group") : "", is_dry(c)};
  if (!wish.dry_run)
    c.confirm(wish.topic);
  const auto topic = c.depot().describe_topic(wish.topic);
  return admin::purged_json(wish, admin::purge_topic(c.depot(), wish, topic, [](const auto&) {}));
}

reply delete_topic(call& c) {
  const auto name = c.name("topic");
  c.confirm(name);
  return admin::delete_topic(c.depot(), name);
}

} // namespace

endpoints topic_endpoints() {
  return {{"createTopic", lane::asking, create_topic},
          {"describeTopic", lane::asking, describe_topic},
          {"setTopic", lane::asking, set_topic},
          {"purgeTopic", lane::asking, purge_topic, effect::looks},
          {"deleteTopic", lane::asking, delete_topic}};
}

} // namespace waybill::api::commands
