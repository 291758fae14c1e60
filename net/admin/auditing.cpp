// Asks for the books of each replica, and sums up.
#include "net/admin/auditing.hpp"

#include <algorithm>

namespace waybill::admin {

namespace {

/// Counts, or sums of hashes.
template <class Terms>
bool fits(const Terms& t) {
  return t.arrived + t.reopened == t.acked + t.ready + t.leased + t.delayed + t.dead + t.redriven +
                                       t.purged + t.for_others + t.skipped + t.dropped_unread;
}
/// Checked again in the client: the node's word alone is no proof.
bool adds_up(const group_books& g) { return fits(g) && fits(g.sums); }
bool adds_up(const partition_books& p) {
  return p.confirmed == p.live + p.dropped && p.confirmed_sum == p.live_sum + p.dropped_sum;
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

void look_for_strays(client& depot, const std::string& topic, audit_verdict& all) {
  adoption_wish looks{.dry_run = true};
  if (!topic.empty())
    looks.topics = {topic};
  try {
    for (const auto& each : depot.adopt_copies(looks).topics)
      for (const auto& p : each.partitions)
        all.strays.push_back({each.was, each.id, p.partition});
  } catch (const client_error& e) {
    if (e.code() == ec::version_unsupported)
      return; // a node of the previous version cannot tell
    ++all.unread;
    ++all.partitions;
    all.strays_unknown = e.what();
  }
}

void read_edges(client& depot, audit_verdict& all) {
  try {
    all.edges = depot.audit_edges();
  } catch (const client_error& e) {
    if (e.code() != ec::version_unsupported)
      all.edges_unknown = e.what();
  }
}

/// Only the leader's books are compared with the clients' ledgers. A follower's books end where it
/// has applied the log, so clients may rightly know of more.
void read_books(client& depot, const audit_wish& wish, const audit_hooks& hooks, audited& one) {
  const auto& at = one.place;
  hooks.is_at(at, {});
  one.books = depot.audit(at.topic, at.partition, wish.depth == audit_depth::leaders ? "" : at.node,
                          [&](const audit_progress& read) { hooks.is_at(at, read); });
  if (at.leads)
    one.ends = compare_ends(wish.ends, at.topic, *one.books);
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

} // namespace

audit_plan plan_audit(client& depot, audit_wish wish) {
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

bool is_right(const group_books& g) { return g.balances && adds_up(g); }

json books_json(const group_books& g) {
  return {{"group", g.group},       {"arrived", g.arrived},
          {"acked", g.acked},       {"ready", g.ready},
          {"leased", g.leased},     {"delayed", g.delayed},
          {"dead", g.dead},         {"redriven", g.redriven},
          {"purged", g.purged},     {"for_others", g.for_others},
          {"expired", g.expired},   {"skipped", g.skipped},
          {"reopened", g.reopened}, {"dropped_unread", g.dropped_unread},
          {"balances", is_right(g)}};
}

bool audited::balances() const {
  return books->balances && adds_up(*books) && books->faults.empty() &&
         std::ranges::all_of(books->groups, is_right) &&
         std::ranges::all_of(ends, [](const end_view& end) { return end.faults.empty(); });
}

json audited_json(const audited& one) {
  json object{{"topic", one.place.topic},
              {"partition", one.place.partition},
              {"node", one.place.node},
              {"audited", one.books.has_value()}};
  if (!one.books) {
    object.update(
        {{"faults", json::array({one.why_not})}, {"groups", json::array()}, {"balances", nullptr}});
    return object;
  }
  const auto& p = *one.books;
  json groups = json::array(), ends = json::array();
  for (const auto& g : p.groups)
    groups.push_back(books_json(g));
  for (const auto& end : one.ends)
    ends.push_back({{"who", end.who},
                    {"theirs", end.theirs},
                    {"brokers", end.brokers},
                    {"faults", end.faults}});
  object.update({{"confirmed", p.confirmed},
                 {"live", p.live},
                 {"dropped", p.dropped},
                 {"entries", p.entries},
                 {"at", position_json(p.at)},
                 {"faults", p.faults},
                 {"groups", std::move(groups)},
                 {"ends", std::move(ends)},
                 {"not_compared", p.not_compared},
                 {"balances", one.balances()}});
  return object;
}

json verdict_json(const audit_verdict& all) {
  json strays = json::array();
  for (const auto& each : all.strays)
    strays.push_back({{"topic", each.topic},
                      {"id", each.id},
                      {"id_text", std::to_string(each.id)},
                      {"partition", each.partition}});
  json object{{"partitions", all.partitions},
              {"groups", all.groups},
              {"confirmed", all.confirmed},
              {"entries", all.entries},
              {"not_balanced", all.wrong},
              {"not_audited", all.unread},
              {"not_served", std::move(strays)},
              {"edges", all.edges.empty() ? json() : edges_json(all.edges)},
              {"balances", all.has_fault() || all.is_proved() ? json(all.is_proved()) : json()}};
  if (!all.edges_unknown.empty())
    object["edges_unknown"] = all.edges_unknown;
  if (!all.strays_unknown.empty())
    object["not_served_unknown"] = all.strays_unknown;
  return object;
}

audit_verdict run_audit(client& depot, const audit_plan& plan, const audit_hooks& hooks) {
  audit_verdict all;
  bool is_node_gone = false;
  for (const auto& place : plan.places) {
    if (hooks.is_stopped()) {
      all.unread += plan.places.size() - all.partitions;
      all.partitions = plan.places.size();
      return all;
    }
    audited one{place};
    try {
      if (is_node_gone)
        one.why_not = "No node answers any more.";
      else
        read_books(depot, plan.wish, hooks, one);
    } catch (const client_error& e) {
      is_node_gone = e.code() == ec::unreachable;
      one.why_not = e.what();
    }
    count_in(all, one);
    hooks.tell(one);
  }
  look_for_strays(depot, plan.wish.topic, all);
  if (!is_node_gone)
    read_edges(depot, all);
  return all;
}

} // namespace waybill::admin
