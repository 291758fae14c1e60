// Asks for the books of each replica, and sums up.
#include "net/admin/auditing.hpp"

#include <algorithm>

namespace waybill::admin {

namespace {

/// Checked again in the client: the node's word alone is no proof.
bool adds_up(const partition_books& p) {
  return p.confirmed == p.live + p.dropped && p.confirmed_sum == p.live_sum + p.dropped_sum &&
         model::adds_up(p.transactions) && model::adds_up(p.transaction_sums);
}

/// The nodes whose replicas are read, the leader first.
std::vector<std::string> nodes_of(const partition_info& p, audit_depth how) {
  std::vector<std::string> nodes{p.leader};
  for (const auto& each : p.replicas)
    if (how == audit_depth::every_replica && each != p.leader)
      nodes.push_back(each);
  return nodes;
}

/// If a topic is gone, the clients' ledgers of it have nothing to be compared with.
void expect_topics_of_ends(const own_sums& ends, const std::vector<topic_info>& topics) {
  for (const auto& [where, sum] : ends.all)
    if (std::ranges::find(topics, where.topic, &topic_info::name) == topics.end())
      throw client_error{
          {ec::unknown_topic,
           "A ledger has messages of topic \"" + where.topic +
               "\", which does not exist here; specify a topic to compare only that one."}};
}

void look_for_strays(admin_api& depot, const std::string& topic, audit_verdict& all) {
  adoption_wish looks{.dry_run = true};
  if (!topic.empty())
    looks.topics = {topic};
  try {
    for (const auto& each : depot.adopt_copies(looks).topics)
      for (const auto& p : each.partitions)
        all.strays.push_back({each.was, each.id, p.partition});
  } catch (const client_error& e) {
    ++all.unread;
    ++all.partitions;
    all.strays_unknown = e.what();
  }
}

void read_edges(admin_api& depot, audit_verdict& all) {
  try {
    all.edges = depot.audit_edges();
  } catch (const client_error& e) {
    all.edges_unknown = e.what();
  }
}

/// Only the leader's books are compared with the clients' ledgers. A follower's books end where it
/// has applied the log, so clients may rightly know of more.
void read_books(admin_api& depot, const audit_wish& wish, const audit_hooks& hooks, audited& one) {
  const auto& at = one.place;
  hooks.is_at(at, {});
  one.books = depot.audit(at.topic, at.partition, wish.depth == audit_depth::leaders ? "" : at.node,
                          [&](const audit_progress& read) { hooks.is_at(at, read); });
  if (at.leads)
    one.ends = compare_ends(wish.ends, at.topic, *one.books);
}

/// @param topic caches the description
void expect_online(admin_api& depot, const audit_place& place, topic_info& topic) {
  if (topic.name != place.topic)
    topic = depot.describe_topic(place.topic);
  const auto found = std::ranges::find(topic.partitions, place.partition, &partition_info::number);
  if (found != topic.partitions.end() && found->state == "offline")
    throw client_error{{ec::partition_offline, "The partition is offline: " + found->detail}};
}

void count_in(audit_verdict& all, const audited& one) {
  ++all.partitions;
  if (!one.books) {
    ++all.unread;
    return;
  }
  all.confirmed += one.place.leads ? one.books->confirmed : 0; // the same on every replica
  all.entries += one.books->entries;
  all.groups += one.books->groups.size();
  all.wrong += one.balances() ? 0 : 1;
}

struct audited_replica {
  std::string_view topic;
  std::uint32_t partition = 0;
  std::string_view node;
  bool is_audited = false;
  const partition_books* books = nullptr;
  std::vector<std::string> faults{};
  std::vector<group_books> groups{};
  const std::vector<end_view>* ends = nullptr;
  std::optional<bool> balances{};
};
WAYBILL_TABLE(
    audited_replica, "AuditedPartition", "",
    {
        WAYBILL_JSON(topic, "topic"),
        WAYBILL_JSON(partition, "partition"),
        WAYBILL_JSON(node, "node"),
        WAYBILL_JSON(is_audited, "audited"),
        WAYBILL_JSON(books, "*").except("faults groups not_compared").or_absent(),
        WAYBILL_JSON(faults, "faults"),
        WAYBILL_JSON(groups, "groups"),
        WAYBILL_JSON(ends, "ends").or_absent(),
        model::computed<&audited_replica::books>("*").only("not_compared").or_absent(),
        WAYBILL_JSON(balances, "balances", "null if not everything was compared").or_null(),
    });

std::string stray_id_text(const audit_verdict::stray& replica) {
  return std::to_string(replica.id);
}

std::optional<edge_summary> edges_in(const audit_verdict& all) {
  return all.edges.empty() ? std::nullopt : std::optional{summary_of(all.edges)};
}

std::optional<bool> outcome_of(const audit_verdict& all) {
  return all.has_fault() || all.is_proved() ? std::optional{all.is_proved()} : std::nullopt;
}

} // namespace

audit_plan plan_audit(admin_api& depot, audit_wish wish) {
  const auto topics =
      wish.topic.empty() ? depot.list_topics() : std::vector{depot.describe_topic(wish.topic)};
  if (wish.topic.empty())
    expect_topics_of_ends(wish.ends, topics);
  audit_plan plan{std::move(wish)};
  for (const auto& each : topics)
    for (const auto& p : each.partitions)
      for (const auto& node : nodes_of(p, plan.wish.depth))
        plan.places.push_back({each.name, p.number, node, node == p.leader});
  return plan;
}

WAYBILL_TABLE(end_view, "", "",
              {
                  WAYBILL_JSON(who, "who", "`producers`, or `group NAME`"),
                  WAYBILL_JSON(theirs, "theirs",
                               "Messages that the clients know as confirmed or acknowledged"),
                  WAYBILL_JSON(brokers, "brokers"),
                  WAYBILL_JSON(faults, "faults"),
              });

WAYBILL_TABLE(audit_verdict::stray, "", "",
              {
                  WAYBILL_JSON(topic, "topic"),
                  WAYBILL_JSON(id, "id", model::large_id_help),
                  model::computed<stray_id_text>("id_text"),
                  WAYBILL_JSON(partition, "partition"),
              });

WAYBILL_TABLE(
    audit_verdict, "AuditSummary", "",
    {
        WAYBILL_JSON(partitions, "partitions"),
        WAYBILL_JSON(groups, "groups"),
        WAYBILL_JSON(confirmed, "confirmed"),
        WAYBILL_JSON(entries, "entries"),
        WAYBILL_JSON(wrong, "not_balanced"),
        WAYBILL_JSON(unread, "not_audited"),
        WAYBILL_JSON(strays, "not_served"),
        WAYBILL_OMITTED(edges),
        model::computed<edges_in>(
            "edges", "null if the caller lacks the grant `monitor *`, or see edges_unknown")
            .or_null(),
        model::computed<outcome_of>("balances", "null if not everything was compared").or_null(),
        WAYBILL_JSON(edges_unknown, "edges_unknown", "Why the gateways could not be audited")
            .or_absent(),
        WAYBILL_JSON(strays_unknown, "not_served_unknown",
                     "Why not_served could not be determined; counts as one not audited")
            .or_absent(),
        WAYBILL_JSON(discards, "discards", "Messages that their groups have lost unacknowledged")
            .or_null(),
    });

void add_audit_schemas(schema_set& to) { to.add<audited_replica, audit_verdict>(); }

bool audited::balances() const {
  return books->balances && adds_up(*books) && books->faults.empty() &&
         std::ranges::all_of(books->groups, is_right) &&
         std::ranges::all_of(ends, [](const end_view& end) { return end.faults.empty(); });
}

json audited_json(const audited& one) {
  const auto& at = one.place;
  if (!one.books)
    return json_of(audited_replica{at.topic, at.partition, at.node, false, nullptr, {one.why_not}});
  return json_of(audited_replica{at.topic, at.partition, at.node, true, &*one.books,
                                 one.books->faults, one.books->groups, &one.ends, one.balances()});
}

json verdict_json(const audit_verdict& all) { return json_of(all); }

audit_verdict run_audit(admin_api& depot, const audit_plan& plan, const audit_hooks& hooks) {
  audit_verdict all;
  discard_counter discards;
  bool is_node_gone = false;
  bool has_waited = false; // one timeout serves all offline partitions
  topic_info described;
  for (const auto& place : plan.places) {
    if (hooks.is_stopped()) {
      all.unread += plan.places.size() - all.partitions;
      all.partitions = plan.places.size();
      return all;
    }
    audited one{place};
    try {
      if (has_waited && !is_node_gone)
        expect_online(depot, place, described);
      if (is_node_gone)
        one.why_not = "No node answers any more.";
      else
        read_books(depot, plan.wish, hooks, one);
    } catch (const client_error& e) {
      is_node_gone = e.code() == ec::unreachable;
      has_waited = true;
      one.why_not = e.what();
    }
    count_in(all, one);
    if (one.books && place.leads)
      discards.add(place.topic, *one.books);
    hooks.tell(one);
  }
  look_for_strays(depot, plan.wish.topic, all);
  if (is_node_gone)
    return all;
  read_edges(depot, all);
  all.discards = discards.summarise(depot, plan.wish.topic);
  return all;
}

} // namespace waybill::admin
