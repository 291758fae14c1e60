// The table-driven codec against Cap'n Proto's generated code, which other clients use.
#include "net/model/amqp_definitions.hpp"
#include "net/model/backups.hpp"
#include "net/model/clients.hpp"
#include "net/model/node_health.hpp"
#include "net/model/tables.hpp"
#include "net/wire_codec.hpp"

#include <capnp/message.h>
#include <catch2/catch.hpp>

#include <set>

namespace waybill::model {

namespace {

struct three_members {
  std::string text;
  std::optional<int> number;
  bool flag = false;
};
static_assert(has_members<three_members, 3>);
static_assert(!has_members<three_members, 2>, "a member without a row must not compile");

/// The parameters or results of one call, as the generated type `Struct`.
template <class Struct>
struct generated {
  capnp::MallocMessageBuilder message;

  typename Struct::Builder root() { return message.getRoot<Struct>(); }

  template <class Request>
  typename Struct::Reader written(Request request) {
    wire::write_request(root(), erased(std::move(request)));
    return root().asReader();
  }
  template <class Request>
  typename Struct::Reader answered(typename Request::answer answer) {
    wire::write_answer(message.getRoot<capnp::AnyPointer>(), Request::call,
                       erased_answer<Request>(std::move(answer)));
    return root().asReader();
  }
  template <class Request>
  Request request() {
    const auto read = wire::read_request(Request::call, root().asReader());
    REQUIRE(read);
    return *static_cast<Request*>(read->value.get());
  }
  template <class Request>
  typename Request::answer answer() {
    const auto read = wire::read_answer(Request::call, root().asReader());
    REQUIRE(read.value);
    return *static_cast<typename Request::answer*>(read.value->get());
  }
};

using session = wire::Session;

} // namespace

TEST_CASE("every administrative method has tables that fit the schema") {
  std::set<std::string> left;
  for (const auto each : capnp::Schema::from<session>().getMethods())
    left.insert(each.getProto().getName().cStr());
  for (const auto* const call : {&create_topic_request::call,
                                 &create_topic_with_request::call,
                                 &set_topic_request::call,
                                 &set_kafka_options_request::call,
                                 &grow_topic_request::call,
                                 &release_producer_request::call,
                                 &list_topics_request::call,
                                 &describe_topic_request::call,
                                 &delete_topic_request::call,
                                 &find_leaders_request::call,
                                 &purge_topic_request::call,
                                 &close_if_empty_request::call,
                                 &list_groups_request::call,
                                 &set_group_request::call,
                                 &configure_group_request::call,
                                 &set_group_settings_request::call,
                                 &decide_request::call,
                                 &list_undecided_request::call,
                                 &list_trash_request::call,
                                 &restore_topic_request::call,
                                 &restore_item_request::call,
                                 &empty_trash_request::call,
                                 &list_all_topics_request::call,
                                 &create_topic_with_trash_request::call,
                                 &set_topic_with_trash_request::call,
                                 &create_topic_with_settings_request::call,
                                 &set_topic_settings_request::call,
                                 &delete_topic_permanently_request::call,
                                 &delete_group_permanently_request::call,
                                 &purge_topic_permanently_request::call,
                                 &purge_dead_letters_permanently_request::call,
                                 &browse_filtered_request::call,
                                 &delete_group_request::call,
                                 &saw_dropped_request::call,
                                 &seek_group_request::call,
                                 &explain_group_request::call,
                                 &list_dead_letters_request::call,
                                 &redrive_dead_letters_request::call,
                                 &purge_dead_letters_request::call,
                                 &release_dead_letters_request::call,
                                 &transfer_dead_letters_request::call,
                                 &audit_request::call,
                                 &audit_edges_request::call,
                                 &verify_request::call,
                                 &trace_request::call,
                                 &find_messages_request::call,
                                 &browse_request::call,
                                 &list_nodes_request::call,
                                 &find_nodes_request::call,
                                 &node_stats_request::call,
                                 &finalize_request::call,
                                 &move_partition_request::call,
                                 &set_membership_request::call,
                                 &force_leader_request::call,
                                 &adopt_request::call,
                                 &alarms_request::call,
                                 &tell_alarms_request::call,
                                 &read_log_request::call,
                                 &read_state_request::call,
                                 &read_catalog_request::call,
                                 &note_backup_request::call,
                                 &list_backups_request::call,
                                 &list_connections_request::call,
                                 &close_connection_request::call,
                                 &peer_alarms_request::call,
                                 &can_stop_request::call,
                                 &list_group_members_request::call,
                                 &list_kafka_ids_request::call,
                                 &list_users_request::call,
                                 &change_user_request::call,
                                 &check_password_request::call,
                                 &ban_node_request::call,
                                 &describe_amqp_request::call,
                                 &list_amqp_definitions_request::call,
                                 &declare_amqp_request::call,
                                 &declare_amqp_with_request::call,
                                 &delete_amqp_request::call})
    CHECK(left.erase(wire::method_of(*call).getProto().getName().cStr()) == 1);
  CHECK(left == std::set<std::string>{"close", "openProducer", "openProducerWithin", "ping",
                                      "subscribe", "subscribeWith", "transact"});
}

TEST_CASE("a setting that is not given is sent as unchanged, and 0 as 0") {
  generated<session::SetGroupParams> params;
  policy_change change;
  change.delay = milliseconds{0};
  change.jitter = 0;
  change.ordered = false;
  const auto policy = params.written(set_group_request{"t", "g", change}).getPolicy();
  CHECK(policy.getLeaseMs() == 0);
  CHECK(policy.getDelayMs() == 0);
  CHECK(policy.getDelayMaxMs() == -1);
  CHECK(policy.getFactor() == -1);
  CHECK(policy.getOrdered() == 0);
  params.root().getPolicy().setDelayMaxMs(-7);
  const auto read = params.request<set_group_request>().policy;
  CHECK_FALSE((read.lease || read.attempts_max || read.delay_max || read.factor));
  CHECK(read.delay == milliseconds{0});
  CHECK(read.jitter == 0.0);
  CHECK(read.ordered == false);
}

TEST_CASE("removing a filter differs from leaving it unchanged") {
  policy_change change;
  const bool is_removed = GENERATE(false, true);
  if (is_removed) {
    change.filter = "";
    change.expires = milliseconds{0};
  }
  generated<session::ConfigureGroupParams> params;
  CHECK(params.written(configure_group_request{"t", "g", change}).getPolicy().getHasFilter() ==
        is_removed);
  const auto read = params.request<configure_group_request>().policy;
  CHECK(read.filter == change.filter);
  CHECK(read.expires == change.expires);
}

TEST_CASE("a dry run of a seek is never read as a seek") {
  generated<session::SeekGroupParams> params;
  const seek_to target{seek_to::kind::time, message_offset{3}, wall_time{milliseconds{9}}};
  const auto sent = params.written(seek_group_request{"t", "g", 1, {}, target, true});
  REQUIRE(sent.getTarget().isOnlyLook());
  CHECK(sent.getTarget().getOnlyLook().getTime() == 9);
  const auto read = params.request<seek_group_request>();
  CHECK_FALSE(read.target);
  CHECK(read.dry_run_target.value().at == target.at);
  params.root().getTarget().getOnlyLook().initOnlyLook();
  CHECK_FALSE(params.request<seek_group_request>().dry_run_target);
}

TEST_CASE("a change of a user keeps its unions and limits") {
  generated<session::ChangeUserParams> params;
  const user_update update{.grant = {"administer"},
                           .is_local = false,
                           .token = token_wish{"ci", milliseconds{5}},
                           .limits = {{"connections", 0}, {"partitions", std::nullopt}}};
  const auto sent =
      params.written(change_user_request{"ann", change_user_request::action::add, update})
          .getChange();
  CHECK(sent.getKind() == wire::UserChange::Kind::ADD);
  CHECK(sent.getLocal().isValue());
  CHECK(sent.getPassword().isSame());
  CHECK(sent.getToken().getMake().getLastsMs() == 5);
  CHECK(sent.getLimits()[0].isValue());
  CHECK(sent.getLimits()[1].isAsTheNode());
  const auto read = params.request<change_user_request>().update;
  CHECK(read.grant == update.grant);
  CHECK(read.limits == update.limits);
  CHECK_FALSE(read.password);
}

TEST_CASE("a node reads one item more than any call takes") {
  generated<session::PurgeDeadLettersParams> params;
  params.root().initOffsets(100'000);
  CHECK(params.request<purge_dead_letters_request>().letters.offsets.size() ==
        wire::request_items_max + 1);
}

TEST_CASE("a verdict keeps its kind, its detail and its replicas") {
  generated<session::VerifyResults> results;
  const auto sent =
      results.answered<verify_request>({verdict::lost, "gone", {{"b", "behind", ""}}}).getOutcome();
  REQUIRE(sent.isLost());
  CHECK(sent.getLost() == "gone");
  CHECK(sent.getReplicas()[0].getVerdict() == wire::ReplicaVerdict::Verdict::BEHIND);
  const auto read = results.answer<verify_request>();
  CHECK(read.found == verdict::lost);
  CHECK(read.detail == "gone");
  CHECK(read.replicas.at(0).says == "behind");
}

TEST_CASE("fields that a shorter struct lacks are read as their defaults") {
  capnp::MallocMessageBuilder message;
  auto outcome = message.initRoot<session::ListNodesResults>().initOutcome();
  // Structs with a name, and neither numbers nor further texts.
  auto nodes =
      capnp::AnyStruct::Builder{kj::mv(outcome)}.getPointerSection()[0].initAsListOfAnyStruct(0, 1,
                                                                                              1);
  nodes[0].getPointerSection()[0].setAs<capnp::Text>("a");
  const auto read = wire::read_answer(list_nodes_request::call,
                                      message.getRoot<session::ListNodesResults>().asReader());
  REQUIRE(read.value);
  const auto& node = static_cast<std::vector<node_info>*>(read.value->get())->at(0);
  CHECK(node.name == "a");
  CHECK(node.release.empty());
  CHECK(node.cluster_version == 0);
}

TEST_CASE("a refusal, or an outcome of a newer node, is never taken for success") {
  generated<session::DeleteTopicResults> results;
  wire::write_answer(results.message.getRoot<capnp::AnyPointer>(), delete_topic_request::call,
                     failure{ec::not_leader, "elsewhere"});
  auto read = wire::read_answer(delete_topic_request::call, results.root().asReader());
  CHECK(read.retry);
  CHECK(read.value.error().code == ec::not_leader);
  capnp::AnyStruct::Builder{results.root().getOutcome()}.getDataSection()[0] = 9;
  read = wire::read_answer(delete_topic_request::call, results.root().asReader());
  CHECK(read.value.error().code == ec::internal);
}

TEST_CASE("an administrative call that fails with no stated effect may have been applied") {
  generated<session::DeleteTopicResults> results;
  wire::write_answer(results.message.getRoot<capnp::AnyPointer>(), delete_topic_request::call,
                     failure{ec::disk_full, "no room"});
  const auto effect = [&results] {
    return wire::read_answer(delete_topic_request::call, results.root().asReader())
        .value.error()
        .effect;
  };
  CHECK(effect() == request_effect::not_applied);
  results.root().getOutcome().getError().setEffect(wire::Effect::UNSTATED);
  CHECK(effect() == request_effect::unknown);
}

TEST_CASE("an error has its effect and remedy on the wire, or else safe defaults") {
  generated<wire::Error> error;
  wire::write_error(error.root(),
                    {ec::stopping, "stop", request_effect::not_applied, failure_remedy::split});
  CHECK(error.root().getEffect() == wire::Effect::NOT_APPLIED);
  CHECK(error.root().getRemedy() == wire::Remedy::SPLIT);
  CHECK(wire::read_error(error.root()).effect == request_effect::not_applied);
  CHECK(wire::read_error(error.root()).remedy == failure_remedy::split);
  error.root().setEffect(wire::Effect::UNSTATED);
  error.root().setRemedy(wire::Remedy::UNSTATED);
  CHECK(wire::read_error(error.root()).effect == request_effect::unknown);
  CHECK(wire::read_error(error.root()).remedy == failure_remedy::find_leader);
}

} // namespace waybill::model
