// The trash over HTTP: list, restore, empty.
#include "net/api/commands/parts.hpp"

namespace waybill::api::commands {

namespace {

reply list_all_trash(call& c) { return json_of(c.depot().list_trash()); }

reply list_trash_of_topic(call& c) { return admin::topic_trash_json(c.depot(), c.name("topic")); }

reply restore_trash(call& c) {
  admin::restore_request request{c.name("topic")};
  c.read(admin::restore_arguments(request));
  request.how.dry_run = is_dry(c);
  return json_of(admin::restore_from_trash(c.depot(), request));
}

reply empty_trash(call& c) {
  const auto topic = c.name("topic");
  c.confirm(topic);
  return json_of(c.depot().empty_trash(topic));
}

} // namespace

endpoints trash_endpoints() {
  return {{"listTrash", lane::asking, list_all_trash},
          {"listTrashOfTopic", lane::asking, list_trash_of_topic},
          {"restoreTrash", lane::asking, restore_trash, effect::looks},
          {"emptyTrash", lane::asking, empty_trash}};
}

} // namespace waybill::api::commands
