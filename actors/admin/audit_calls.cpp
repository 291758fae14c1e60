// The calls that audit, verify, trace and browse.
#include "actors/admin/exchange.hpp"
#include "actors/figures/summary.hpp"
#include "actors/partition/actor_hosts.hpp"
#include "actors/session/filter_checks.hpp"

namespace waybill {

namespace {

constexpr std::uint32_t found_messages_max = 1'000;

void serve(const model::audit_request& request, const admin_reply<model::audit_state>& reply) {
  reply.with_leader(
      request.topic, request.partition, [&request, reply](const partition_leader_actor& leader) {
        reply.session().watch(reply.call(), leader);
        reply.await<audit_answer>(
            reply.request(leader, atom::audit_v, request.node, request.number),
            [&request, reply](const audit_answer& found) { reply.send(to_model(found, request)); });
      });
}

// ---- The edge counts of all nodes ---------------------------------------------------------------

struct edge_survey {
  reply_to<model::audit_edges_request> reply;
  std::vector<node_edges> all{};
  std::size_t open = 1; ///< requests, and one until all are sent

  void count_one() {
    if (--open == 0)
      reply.send(to_model(all));
  }
};

void ask_for_edges(const std::shared_ptr<edge_survey>& survey, const node_view& node) {
  auto& session = survey->reply.session();
  const auto source = node.name == session.args.node->node
                          ? caf::actor_cast<figures_source_actor>(session.partitions())
                          : caf::actor_cast<figures_source_actor>(node.partitions);
  const auto at = survey->all.size();
  survey->all.push_back({node.name});
  if (!source) {
    survey->all[at].why_unknown = "it cannot be reached";
    return;
  }
  ++survey->open;
  const auto cursor = std::make_shared<const summary_cursor>(summary_cursor{.rows_max = 1});
  when_answered<summary_ptr>(
      session.self->request(source, memory_answer_timeout, atom::describe_v, cursor),
      [survey, at](const result<summary_ptr>& summary) {
        if (summary && *summary)
          survey->all[at].counts = (*summary)->facts.edges;
        else
          survey->all[at].why_unknown = "it does not respond";
        survey->count_one();
      });
}

/// Every audit asks this, so a caller without the grant gets an empty list and no refusal. A node
/// that is down or silent is listed with the reason.
void serve(const model::audit_edges_request& /*request*/,
           const reply_to<model::audit_edges_request>& reply) {
  if (!reply.caller().may({need::kind::oversee}))
    return reply.send({});
  reply.await<node_list>(reply.request(reply.session().partitions(), atom::nodes_v),
                         [reply](const node_list& nodes) {
                           const auto survey = std::make_shared<edge_survey>(edge_survey{reply});
                           for (const auto& each : nodes)
                             if (each.reachable || each.state == membership::active)
                               ask_for_edges(survey, each);
                           survey->count_one();
                         });
}

// ---- Single messages ----------------------------------------------------------------------------

call_terms terms(const model::verify_request& request, const admin_caller& /*caller*/) {
  return {{{need::kind::look, request.of.topic}}};
}

void serve(const model::verify_request& request, const admin_reply<verification>& reply) {
  reply.with_topic(request.of.topic, [&of = request.of, reply](const topic_view& found) {
    if (of.partition >= found.partitions.size())
      return reply.send(to_model(
          verify_result{verify_finding::unknown, no_partition(found, of.partition).detail}));
    if (const auto& leader = found.partitions[of.partition].leader)
      reply.relay<verify_result>(reply.request(leader, atom::verify_v, of.offset, of.entry));
    else // the message may still be in some node's store, even a damaged one
      reply.relay<verify_result>(reply.request(reply.session().partitions(), atom::verify_v,
                                               found.name, of.partition, of.offset, of.entry));
  });
}

void serve(const model::trace_request& request, const admin_reply<message_trace>& reply) {
  reply.with_leader(request.topic, request.partition,
                    [&request, reply](const partition_leader_actor& leader) {
                      reply.relay<story_ptr>(reply.request(leader, atom::trace_v, request.offset));
                    });
}

void serve(const model::find_messages_request& request, const admin_reply<key_search>& reply) {
  reply.with_leader(request.topic, request.partition,
                    [&request, reply](const partition_leader_actor& leader) {
                      reply.relay<found_messages>(
                          reply.request(leader, atom::trace_v, request.key, request.before,
                                        std::min(request.most, found_messages_max)));
                    });
}

// ---- Browsing -----------------------------------------------------------------------------------

call_terms terms(const model::browse_request& request, const admin_caller& /*caller*/) {
  return {.needs = {{need::kind::read, request.topic}}, .use = logged_use::browse};
}
call_terms terms(const model::browse_filtered_request& request, const admin_caller& caller) {
  return terms(request.browse, caller);
}

void browse_partition(const model::browse_request& request, const std::string& filter,
                      const admin_reply<model::browsed_batches>& reply) {
  if (const auto why = bad_filter(filter))
    return reply.refuse(*why);
  using enum browse_wish::start;
  constexpr std::array starts{offset, time, before};
  const auto& question = request.question;
  browse_wish range;
  range.from = starts.at(static_cast<std::size_t>(question.from));
  range.offset = question.offset;
  range.at = question.at;
  range.key = question.key;
  range.messages_max = question.messages_max;
  range.bytes_max = question.bytes_max;
  range.only_places = question.only_places;
  range.accepts_compressed = request.accepts_compressed;
  range.wants_groups = question.with_groups;
  range.shows_uncommitted = request.accepts_uncommitted;
  range.filter = filter;
  const auto send = [&request, reply](const browsed_ptr& found) {
    auto page = to_model(found);
    std::erase_if(page.groups, [&](const group_standing& each) {
      return !reply.caller().may({need::kind::see_group, request.topic, each.group});
    });
    std::erase_if(page.discarded, [&](const model::browsed_discard& each) {
      return !each.group.empty() &&
             !reply.caller().may({need::kind::see_group, request.topic, each.group});
    });
    reply.send(std::move(page));
  };
  reply.with_leader(request.topic, request.partition,
                    [range, reply, send](const partition_leader_actor& leader) {
                      reply.await<browsed_ptr>(reply.request(leader, atom::read_v, range), send);
                    });
}
void serve(const model::browse_request& request, const admin_reply<model::browsed_batches>& reply) {
  browse_partition(request, {}, reply);
}
void serve(const model::browse_filtered_request& request,
           const admin_reply<model::browsed_batches>& reply) {
  browse_partition(request.browse, request.filter, reply);
}

} // namespace

std::span<const call_row> audit_rows() {
  static constexpr std::array rows{
      row<model::audit_request, on_topic<need::kind::look>, serve>,
      row<model::audit_edges_request, open_to_all, serve>,
      row<model::verify_request, terms, serve>,
      row<model::trace_request, on_topic<need::kind::look>, serve>,
      row<model::find_messages_request, on_topic<need::kind::look>, serve>,
      row<model::browse_request, terms, serve>,
      row<model::browse_filtered_request, terms, serve>,
  };
  return rows;
}

} // namespace waybill
