// Lists the nodes, and takes the edge counts out of each node's summary.
#include "actors/session/edge_survey.hpp"

#include "actors/figures/summary.hpp"

namespace waybill {

namespace {

/// A node answers from memory.
constexpr milliseconds edge_survey_timeout{3'000};

struct edge_survey {
  admin_calls& session;
  call_id call;
  std::vector<node_edges> all{};
  std::size_t open = 1; ///< questions, and one until all are asked

  void one_less() {
    if (--open == 0)
      session.answer(call, std::move(all));
  }
};

void ask_for_edges(const std::shared_ptr<edge_survey>& survey, const node_view& node) {
  auto& session = survey->session;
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
  session.self->request(source, edge_survey_timeout, atom::describe_v, cursor)
      .then(
          [survey, at](const summary_ptr& summary) {
            if (summary && summary->facts.edges)
              survey->all[at].counts = summary->facts.edges;
            else
              survey->all[at].why_unknown = "it runs an older release";
            survey->one_less();
          },
          [survey, at](const caf::error& /*why*/) {
            survey->all[at].why_unknown = "it does not respond";
            survey->one_less();
          });
}

} // namespace

void survey_edges(admin_calls& session, call_id call) {
  session.self->request(session.partitions(), session.patience(), atom::nodes_v)
      .then(
          [&session, call](const node_list& nodes) {
            const auto survey = std::make_shared<edge_survey>(edge_survey{session, call});
            for (const auto& each : nodes)
              if (each.reachable || each.state == membership::active)
                ask_for_edges(survey, each);
            survey->one_less();
          },
          [&session, call](const caf::error& why) { session.refuse(call, why); });
}

} // namespace waybill
