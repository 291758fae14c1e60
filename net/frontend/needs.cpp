// The terms of each administrative call, and the filter for its answer.
#include "net/frontend/needs.hpp"

namespace waybill::frontend {

namespace {

struct terms_by_call {
  using enum need::kind;

  static call_terms managing(const std::string& topic, const char* verb,
                             const std::string& rest = {}) {
    return {{{manage, topic}}, verb + (" " + topic) + (rest.empty() ? "" : " " + rest)};
  }
  static call_terms unless(bool only_looks, call_terms terms) {
    return only_looks ? call_terms{std::move(terms.needs)} : terms;
  }
  static std::string in_partition(std::uint32_t number) {
    return " (partition " + std::to_string(number) + ")";
  }
  static std::string permanence(const discard_options& how) {
    return how.is_permanent ? " permanently" : "";
  }

  call_terms operator()(const list_topics_call&) const { return {}; }
  call_terms operator()(const describe_topic_call& c) const { return {{{know, c.name}}}; }
  call_terms operator()(const find_leaders_call& c) const { return {{{know, c.topic}}}; }
  call_terms operator()(const list_groups_call& c) const { return {{{know, c.topic}}}; }
  call_terms operator()(const explain_group_call& c) const {
    return {{{see_group, c.topic, c.group}}};
  }
  call_terms operator()(const list_letters_call& c) const {
    return {{{see_group, c.topic, c.group}}};
  }
  call_terms operator()(const browse_call& c) const { return {{{read, c.topic}}}; }
  call_terms operator()(const decide_call& c) const { return {{{publish, c.topic}}}; }
  call_terms operator()(const list_undecided_call& c) const { return {{{publish, c.topic}}}; }
  call_terms operator()(const audit_call& c) const { return {{{look, c.topic}}}; }
  /// Every audit asks this, so a caller without the grant gets an empty list and no refusal.
  call_terms operator()(const audit_edges_call&) const { return {}; }
  call_terms operator()(const verify_call& c) const { return {{{look, c.topic}}}; }
  call_terms operator()(const trace_call& c) const { return {{{look, c.topic}}}; }
  call_terms operator()(const find_messages_call& c) const { return {{{look, c.topic}}}; }
  call_terms operator()(const list_alarms_call&) const { return {{{oversee}}}; }
  call_terms operator()(const tell_alarms_call&) const { return {}; }
  call_terms operator()(const node_stats_call&) const { return {{{oversee}}}; }
  call_terms operator()(const list_nodes_call& c) const {
    return c.only_addresses ? call_terms{} : call_terms{{{oversee}}};
  }

  call_terms operator()(const create_topic_call& c) const {
    return managing(c.name, "topic create");
  }
  call_terms operator()(const set_topic_call& c) const { return managing(c.name, "topic set"); }
  call_terms operator()(const delete_topic_call& c) const {
    return managing(c.name, "topic delete", c.is_permanent ? "permanently" : "");
  }
  call_terms operator()(const purge_topic_call& c) const {
    return unless(c.wish.only_look,
                  managing(c.topic, "topic purge",
                           c.wish.group + in_partition(c.partition) + permanence(c.wish.discard)));
  }
  call_terms operator()(const count_group_call& c) const {
    return {{{see_group, c.topic, c.wish.group}}};
  }
  call_terms operator()(const close_partition_call& c) const {
    return managing(c.topic, "topic close", "if empty" + in_partition(c.partition));
  }
  call_terms operator()(const set_group_call& c) const {
    return managing(c.topic, "group set", c.group);
  }
  call_terms operator()(const delete_group_call& c) const {
    return managing(c.topic, "group delete", c.group + permanence(c.discard));
  }
  call_terms operator()(const seek_group_call& c) const {
    return unless(c.target.only_look,
                  managing(c.topic, "group seek", c.group + in_partition(c.partition)));
  }
  call_terms operator()(const saw_dropped_call& c) const {
    return managing(c.topic, "group seen", c.group);
  }

  call_terms operator()(const redrive_call& c) const {
    const auto which = c.group + ", " + std::to_string(c.offsets.size()) + " dead letters" +
                       in_partition(c.partition);
    if (c.what == letters_action::transfer) {
      auto terms = managing(c.topic, "dlq redrive", which + " to " + c.to.topic);
      terms.needs.push_back({publish, c.to.topic});
      return terms;
    }
    const auto* verb = c.what == letters_action::purge     ? "dlq purge "
                       : c.what == letters_action::release ? "dlq release "
                                                           : "dlq redrive ";
    return {{{consume, c.topic, c.group}}, verb + c.topic + " " + which + permanence(c.discard)};
  }

  call_terms operator()(const list_trash_call& c) const {
    return c.topic.empty() ? call_terms{} : call_terms{{{know, c.topic}}};
  }
  call_terms operator()(const empty_trash_call& c) const {
    return managing(c.topic, "trash empty");
  }
  /// Under another name other grants apply, so that takes the right to read the messages.
  call_terms operator()(const restore_topic_call& c) const {
    const auto& r = c.request;
    const bool renames = !r.to.empty() && r.to != r.topic;
    auto terms = managing(r.topic, "trash restore",
                          "topic-" + std::to_string(r.id.value) + (renames ? " as " + r.to : ""));
    if (renames)
      terms.needs.insert(terms.needs.end(), {{read, r.topic}, {manage, r.to}});
    return unless(r.dry_run, terms);
  }
  call_terms operator()(const restore_item_call& c) const {
    auto terms = managing(c.topic, "trash restore",
                          std::to_string(c.partition) + "-" + std::to_string(c.item) +
                              (c.to.empty() ? "" : " to " + c.to));
    if (c.is_by_consumer)
      terms.needs = {{consume, c.topic, c.group}};
    if (!c.to.empty())
      terms.needs.insert(terms.needs.end(), {{read, c.topic}, {publish, c.to}});
    return unless(c.dry_run, terms);
  }

  call_terms operator()(const list_leaders_call&) const { return {}; }
  call_terms operator()(const find_offset_call& c) const { return {{{know, c.topic}}}; }
  call_terms operator()(const fetch_call& c) const {
    call_terms terms;
    for (const auto& each : c.parts)
      if (terms.needs.empty() || terms.needs.back().topic != each.topic)
        terms.needs.push_back({read, each.topic});
    return terms;
  }
  call_terms operator()(const delete_records_call& c) const {
    const auto end = c.before ? "offset " + std::to_string(c.before->value) : "the end";
    return managing(c.topic, "topic purge", "up to " + end + in_partition(c.partition));
  }
  call_terms operator()(const group_offset_call& c) const {
    if (c.request.what == offset_request::kind::remove)
      return managing(c.topic, "group delete", c.request.group + in_partition(c.partition));
    const bool only_reads = c.request.what == offset_request::kind::read;
    return {{{only_reads ? see_group : consume, c.topic, c.request.group}}};
  }

  call_terms operator()(const set_membership_call& c) const {
    return {{need{}}, "node " + c.node + " becomes " + c.state};
  }
  call_terms operator()(const move_partition_call& c) const {
    return {{need{}}, "partition move " + c.wish.topic + in_partition(c.wish.partition)};
  }
  call_terms operator()(const force_leader_call& c) const {
    return {{need{}},
            "partition force-leader " + c.topic + in_partition(c.partition) + " on " + c.node};
  }
  call_terms operator()(const backup_call& c) const {
    if (c.what == backup_call::kind::list)
      return {{{oversee}}};
    return unless(!c.note.forget, {{{backup}}, "backup forget " + c.note.name});
  }
  call_terms operator()(const finalize_call& c) const {
    return unless(c.dry_run, {{need{}}, "cluster finalize"});
  }
  call_terms operator()(const adopt_call& c) const {
    if (!c.wish.only_tells)
      return {{need{}}, "cluster adopt"};
    call_terms looking; // an audit asks this, for copies that nobody serves
    for (const auto& topic : c.wish.topics)
      looking.needs.push_back({look, topic});
    return looking.needs.empty() ? call_terms{{{oversee}}} : looking;
  }
};

} // namespace

call_terms terms_of(const admin_call& what) { return std::visit(terms_by_call{}, what); }

void leave_out_unseen(client_answer& answer, std::span<const grant> grants,
                      const std::string& topic) {
  const auto hides = [grants](const std::string& of, const std::string& group) {
    return !allows(grants, {need::kind::see_group, of, group});
  };
  if (auto* groups = std::get_if<std::vector<group_details>>(&answer))
    std::erase_if(*groups, [&](const group_details& each) { return hides(topic, each.name); });
  if (auto* page = std::get_if<browsed_ptr>(&answer); page && !(*page)->groups.empty()) {
    auto seen = std::make_shared<browsed_messages>(**page);
    std::erase_if(seen->groups, [&](const standing& each) { return hides(topic, each.group); });
    *page = std::move(seen);
  }
  if (auto* edges = std::get_if<std::vector<node_edges>>(&answer);
      edges && !allows(grants, {need::kind::oversee}))
    edges->clear();
  if (auto* leaders = std::get_if<topic_list>(&answer))
    std::erase_if(*leaders, [grants](const topic_ptr& each) {
      return !allows(grants, {need::kind::know, each->name});
    });
  if (auto* trash = std::get_if<trash_view>(&answer)) {
    const auto knows = [grants](const std::string& name) {
      return allows(grants, {need::kind::know, name});
    };
    std::erase_if(trash->deleted, [&](const auto& each) { return !knows(each->deletion->name); });
    std::erase_if(trash->parts, [&](const auto& each) { return !knows(each.topic); });
    for (auto& part : trash->parts)
      std::erase_if(part.items, [&](const trash_entry& each) {
        return !each.group.empty() && hides(part.topic, each.group);
      });
  }
  auto* topics = std::get_if<std::vector<topic_details>>(&answer);
  if (!topics)
    return;
  // The one topic that a call names stays, even if its grant was revoked during the call.
  std::erase_if(*topics, [grants, &topic](const topic_details& each) {
    return topic.empty() && !allows(grants, {need::kind::know, each.name});
  });
  for (auto& each : *topics)
    for (auto& partition : each.partitions)
      std::erase_if(partition.groups,
                    [&](const group_view& g) { return hides(each.name, g.group); });
}

} // namespace waybill::frontend
