// Groups over HTTP: list, describe, why, set, try a filter, seek, seen, delete.
#include "net/api/commands/parts.hpp"

#include "net/admin/deletion.hpp"
#include "net/admin/diagnosis.hpp"
#include "net/admin/groups.hpp"
#include "net/admin/seeking.hpp"

namespace waybill::api::commands {

namespace {

reply list_groups(call& c) {
  const auto topic = c.name("topic");
  auto all = c.depot().list_groups(topic);
  std::erase_if(all, [after = c.text("after").value_or("")](const group_info& each) {
    return each.name <= after;
  });
  std::ranges::sort(all, {}, &group_info::name);
  const bool has_more = all.size() > c.limit();
  all.resize(std::min(all.size(), c.limit()));
  const admin::kafka_ids ids{c.depot(), topic, all};
  auto page = list_of(all, [&](const group_info& each) {
    return admin::group_json(topic, each, {}, ids.of(each.name));
  });
  if (has_more)
    page["next"] = c.link_with({{"after", all.back().name}});
  return page;
}

reply describe_group(call& c) {
  const auto topic = c.name("topic");
  const auto group = admin::find_group(c.depot(), topic, c.name("group"));
  return admin::group_json(topic, group, admin::describe_kafka_group(c.depot(), topic, group),
                           admin::kafka_id_of(c.depot(), topic, group.name));
}

reply explain_group(call& c) {
  const auto topic = c.name("topic"), group = c.name("group");
  const auto findings = c.depot().explain_group(topic, group);
  auto page = list_of(
      findings, [&](const group_finding& each) { return admin::why_json(topic, group, each); });
  page.update(json_of(admin::diagnosis_of(c.depot(), topic, findings)));
  return page;
}

reply set_group(call& c) {
  const auto topic = c.name("topic"), group = c.name("group");
  admin::group_request request;
  c.read(admin::set_group_arguments(request));
  const auto policy = admin::policy_of(request);
  std::optional<admin::filter_trial> trial;
  if (!policy.filter.value_or("").empty()) {
    c.by()->require({need::kind::manage, topic});
    if (c.node().shows_bodies) // its counts would tell what is hidden
      trial = admin::try_filter(c.depot(), topic, group, *policy.filter);
  }
  if (!request.from.empty() && request.from != "earliest" &&
      admin::is_new_group(c.depot(), topic, group))
    admin::make_group(c.depot(), {topic, group, request.from}, policy);
  c.depot().set_group(topic, group, policy);
  return admin::changed_group_json(topic, admin::find_group(c.depot(), topic, group), trial);
}

reply try_group_filter(call& c) {
  const auto topic = c.name("topic");
  c.by()->require({need::kind::manage, topic});
  expect_contents(c);
  admin::filter_request request;
  c.read(admin::filter_arguments(request));
  const auto filter = admin::filter_of(request);
  if (!filter)
    throw bad_argument("there is nothing to try: give `filter` or `tag`");
  return json_of(admin::try_filter(c.depot(), topic, c.name("group"), *filter));
}

reply seek_group(call& c) {
  admin::seek_wish wish{c.name("topic"), c.name("group"), ""};
  c.read(admin::seek_arguments(wish));
  if (!is_dry(c) && wish.for_good)
    c.confirm(wish.group);
  return admin::sought_json(admin::seek_group(c.depot(), wish));
}

reply see_dropped(call& c) {
  return admin::see_dropped(c.depot(), c.name("topic"), c.name("group"));
}

reply delete_group(call& c) {
  admin::deletion_request request{c.name("topic"), c.name("group")};
  c.read(admin::deletion_arguments(request));
  if (is_dry(c))
    c.by()->require({need::kind::manage, request.topic});
  else
    c.confirm(request.group);
  return admin::delete_group(c.depot(), request).answer;
}

} // namespace

endpoints group_endpoints() {
  return {{"listGroupsOfTopic", lane::asking, list_groups},
          {"describeGroup", lane::asking, describe_group},
          {"explainGroup", lane::asking, explain_group},
          {"setGroup", lane::asking, set_group},
          {"tryFilter", lane::asking, try_group_filter},
          {"seekGroup", lane::asking, seek_group, effect::looks},
          {"seeDropped", lane::asking, see_dropped},
          {"deleteGroup", lane::asking, delete_group, effect::looks}};
}

} // namespace waybill::api::commands
