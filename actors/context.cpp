// Clocks and alarms for actors, and the conversion between failures and CAF's errors.
#include "actors/context.hpp"

#include "actors/backlog_board.hpp"
#include "actors/figures/figures_board.hpp"
#include "actors/peer_board.hpp"
#include "actors/turn_time.hpp"
#include "storage/model/peer_failure.hpp"

namespace waybill {

std::shared_ptr<backlog_board> make_backlog_board() { return std::make_shared<backlog_board>(); }
std::shared_ptr<figures_board> make_figures_board() { return std::make_shared<figures_board>(); }
std::shared_ptr<peer_board> make_peer_board() { return std::make_shared<peer_board>(); }

node_record with_versions(node_record record, const node_context& node) {
  record.protocol = node.cluster_version;
  record.protocol_max = newest_cluster_version;
  record.format = static_cast<std::uint32_t>(node.data->format_version());
  record.release = node.label.version;
  record.bootstrapping = node.is_bootstrapping;
  return record;
}

moment now_of(caf::local_actor& self) {
  turn_time = self.clock().now();
  return {std::chrono::duration_cast<milliseconds>(turn_time.time_since_epoch()),
          std::chrono::time_point_cast<milliseconds>(std::chrono::system_clock::now())};
}

void raise_alarm(caf::local_actor& self, alarm_report report) {
  if (auto desk = find_role<alarm_desk_actor>(self.system(), role::alarm_desk))
    caf::anon_send(desk, atom::alarm_v, std::move(report));
}

void tell_event(caf::local_actor& self, alarm_report report) {
  raise_alarm(self, report);
  raise_alarm(self, {std::move(report.name), std::move(report.subject), report.level, {}, false});
}

/// Defaults are stated too: without them, 0.3.0 would infer the effect from the sentence.
caf::error to_error(const failure& why) {
  return caf::make_error(why.code, why.detail, static_cast<std::uint32_t>(why.effect),
                         static_cast<std::uint32_t>(why.remedy));
}

namespace {

failure failure_in(ec code, const caf::message& context) {
  if (context.match_elements<std::string>()) // 0.3.0 may leave out the code's defaults
    return {code, context.get_as<std::string>(0)};
  if (!context.match_elements<std::string, std::uint32_t, std::uint32_t>())
    return {code, {}};
  const auto effect = context.get_as<std::uint32_t>(1), remedy = context.get_as<std::uint32_t>(2);
  return from_peer(code, context.get_as<std::string>(0), {effect, remedy});
}

} // namespace

failure to_failure(const caf::error& why) {
  if (!why) // an actor that ended well: asking CAF more would read a null pointer
    return {ec::none, {}};
  if (why.category() == caf::atom("waybill"))
    return failure_in(static_cast<ec>(why.code()), why.context());
  if (why == caf::sec::request_timeout)
    return {ec::timed_out, "a component of the node did not respond in time; the request may have "
                           "taken effect: try again"};
  if (why == caf::sec::request_receiver_down)
    return {ec::timed_out, "a component of the node stopped before it responded; the request may "
                           "have taken effect: try again"};
  if (why == caf::sec::invalid_argument) // an empty handle was asked: no actor has the role
    return {ec::stopping, "a component of the node is restarting, or the node is stopping; nothing "
                          "was done: try again"};
  if (why == caf::sec::unknown_type) // a question that a later version brought
    return {ec::version_unsupported, "the node that handles this request runs an older version, "
                                     "which does not support it: upgrade that node"};
  return {ec::internal, "a component of the node failed: " + caf::to_string(why)};
}

} // namespace waybill
