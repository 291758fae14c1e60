// The capabilities `Depot` and `Session`: login, opening, and the administrative calls.
#include "net/rpc/services.hpp"

#include "net/rpc/convert.hpp"
#include "net/rpc/opened_services.hpp"
#include "net/rpc/pending_reply.hpp"
#include "net/rpc/user_calls.hpp"

#include <kj/debug.h>

namespace waybill::rpc {

namespace {

/// The frontend refuses far shorter lists, so no more of one is copied.
constexpr std::size_t list_items_read_max = 10'000;

milliseconds duration_of(std::uint64_t ms) {
  return milliseconds{static_cast<std::int64_t>(std::min<std::uint64_t>(ms, UINT32_MAX))};
}

capnp::Data::Reader bytes_for_wire(const std::string& from) {
  return {reinterpret_cast<const kj::byte*>(from.data()), from.size()};
}

void write_amqp(wire::AmqpOutcome::Builder to, const result<amqp_info>& from) {
  if (!from)
    return write(to.initError(), from.error());
  auto ok = to.initOk();
  auto exchanges = ok.initExchanges(static_cast<kj::uint>(from->exchanges.size()));
  for (kj::uint at = 0; const auto& each : from->exchanges) {
    auto one = exchanges[at++];
    one.setName(bytes_for_wire(each.name));
    one.setType(each.type);
    one.setBindings(each.bindings);
    one.setUnroutable(each.unroutable);
  }
  auto queues = ok.initQueues(static_cast<kj::uint>(from->queues.size()));
  for (kj::uint at = 0; const auto& each : from->queues) {
    auto one = queues[at++];
    one.setName(bytes_for_wire(each.name));
    one.setTopic(each.topic);
    one.setBindings(each.bindings);
    one.setExclusive(each.exclusive);
    one.setAutoDelete(each.auto_delete);
    one.setArguments(each.arguments);
  }
}

// ---- Session ------------------------------------------------------------------------------------

class session_service final : public wire::Session::Server {
public:
  explicit session_service(frontend::client_context::pointer client) : client_{std::move(client)} {}

  kj::Promise<void> openProducer(OpenProducerContext context) override { return open(context); }
  kj::Promise<void> openProducerWithin(OpenProducerWithinContext context) override {
    return open(context);
  }
  template <class Context>
  kj::Promise<void> open(Context context) {
    const auto params = context.getParams();
    open_producer_call asked{read(params.getTopic()), read(params.getName()), params.getInstance(),
                             params.getTakeOver(), topic_id{params.getTopicId()}};
    for (const auto each : params.getPartitions())
      asked.partitions.push_back(each);
    asked.named = read(params.getNaming());
    if constexpr (std::is_same_v<Context, OpenProducerWithinContext>)
      asked.wait_max = std::chrono::milliseconds{params.getWaitMs()};
    return serve_producer(*client_, std::move(asked),
                          [context]() mutable { return context.getResults().initOutcome(); });
  }

  kj::Promise<void> subscribe(SubscribeContext context) override {
    const auto params = context.getParams();
    return serve_subscription(*client_,
                              {{},
                               read(params.getTopic()),
                               read(params.getGroup()),
                               read(params.getConsumer()),
                               params.getCreditMessages(),
                               params.getCreditBytes(),
                               params.getAcceptsCompressed(),
                               params.getOnRequest(),
                               params.getExclusive()},
                              params.getReceiver(),
                              [context]() mutable { return context.getResults().initOutcome(); });
  }

  kj::Promise<void> findLeaders(FindLeadersContext context) override {
    return ask(context, find_leaders_call{read(context.getParams().getTopic())});
  }
  kj::Promise<void> createTopic(CreateTopicContext context) override {
    const auto params = context.getParams();
    return ask(context, create_topic_call{read(params.getName()),
                                          {.partitions = params.getPartitions(),
                                           .replicas = params.getReplicas(),
                                           .min_in_sync = params.getMinInSync(),
                                           .confirms = params.getLocal() ? durability::local
                                                                         : durability::replicated,
                                           .allow_single_replica = params.getAllowSingleReplica(),
                                           .retention = read(params.getRetention())}});
  }
  kj::Promise<void> setTopic(SetTopicContext context) override {
    const auto params = context.getParams();
    return ask(context, set_topic_call{read(params.getName()),
                                       {.retention = read(params.getRetention()),
                                        .replicas = params.getReplicas(),
                                        .allow_single_replica = params.getAllowSingleReplica()}});
  }
  kj::Promise<void> deleteTopic(DeleteTopicContext context) override {
    return ask(context, delete_topic_call{read(context.getParams().getName())});
  }
  kj::Promise<void> listTopics(ListTopicsContext context) override {
    return ask(context, list_topics_call{});
  }
  kj::Promise<void> describeTopic(DescribeTopicContext context) override {
    return ask(context, describe_topic_call{read(context.getParams().getName())});
  }
  kj::Promise<void> listGroups(ListGroupsContext context) override {
    return ask(context, list_groups_call{read(context.getParams().getTopic())});
  }
  kj::Promise<void> setGroup(SetGroupContext context) override {
    const auto params = context.getParams();
    return ask(context, set_group_call{read(params.getTopic()), read(params.getGroup()),
                                       read(params.getPolicy())});
  }
  kj::Promise<void> deleteGroup(DeleteGroupContext context) override {
    const auto params = context.getParams();
    return ask(context, delete_group_call{read(params.getTopic()), read(params.getGroup())});
  }
  kj::Promise<void> seekGroup(SeekGroupContext context) override {
    const auto params = context.getParams();
    return ask(context, seek_group_call{read(params.getTopic()), read(params.getGroup()),
                                        params.getPartition(),
                                        read(params.getTarget(), params.getForGood())});
  }
  kj::Promise<void> explainGroup(ExplainGroupContext context) override {
    const auto params = context.getParams();
    return ask(context, explain_group_call{read(params.getTopic()), read(params.getGroup())});
  }
  kj::Promise<void> purgeTopic(PurgeTopicContext context) override {
    const auto params = context.getParams();
    return ask(context, purge_topic_call{read(params.getTopic()),
                                         params.getPartition(),
                                         {read(params.getGroup()),
                                          message_offset{params.getBefore()}, params.getDryRun()}});
  }
  kj::Promise<void> closeIfEmpty(CloseIfEmptyContext context) override {
    const auto params = context.getParams();
    return ask(context, close_partition_call{read(params.getTopic()), params.getPartition()});
  }
  kj::Promise<void> describeAmqp(DescribeAmqpContext context) override {
    pending_reply reply;
    client_->describe_amqp(reply.with([context](const result<amqp_info>& info) mutable {
      write_amqp(context.getResults().initOutcome(), info);
    }));
    return reply.promise();
  }
  kj::Promise<void> sawDropped(SawDroppedContext context) override {
    const auto params = context.getParams();
    return ask(context, saw_dropped_call{read(params.getTopic()), read(params.getGroup())});
  }
  kj::Promise<void> listDeadLetters(ListDeadLettersContext context) override {
    const auto params = context.getParams();
    const auto partition = params.getPartition();
    const bool with_bodies = params.getWithBodies();
    const list_letters_call request{read(params.getTopic()), read(params.getGroup()), partition,
                                    message_offset{params.getFrom()}, params.getMost()};
    std::vector<need> for_bodies;
    if (with_bodies)
      for_bodies.push_back({need::kind::consume, request.topic, request.group});
    pending_reply reply;
    const frontend::callback<client_answer> then =
        reply.with([context, partition, with_bodies](const client_answer& answer) mutable {
          write(context.getResults().initOutcome(), answer, partition, with_bodies);
        });
    client_->authorize(std::move(for_bodies),
                       [client = client_.get(), request, then](const result<void>& granted) {
                         if (granted)
                           client->ask(request, then);
                         else
                           then(granted.error());
                       });
    return reply.promise();
  }
  kj::Promise<void> redriveDeadLetters(RedriveDeadLettersContext context) override {
    return redrive(context, letters_action::redrive);
  }
  kj::Promise<void> purgeDeadLetters(PurgeDeadLettersContext context) override {
    return redrive(context, letters_action::purge);
  }
  kj::Promise<void> transferDeadLetters(TransferDeadLettersContext context) override {
    const auto params = context.getParams();
    transfer_wish to{read(params.getToTopic()), {}};
    // A huge number is clamped, and refused as an unknown partition.
    if (params.getToPartition() >= 0)
      to.partition = static_cast<std::uint32_t>(std::min<std::int64_t>(
          params.getToPartition(), std::numeric_limits<std::int32_t>::max()));
    return redrive(context, letters_action::transfer, std::move(to));
  }
  kj::Promise<void> releaseDeadLetters(ReleaseDeadLettersContext context) override {
    return redrive(context, letters_action::release);
  }
  kj::Promise<void> audit(AuditContext context) override {
    const auto params = context.getParams();
    return ask(context, audit_call{read(params.getTopic()), params.getPartition(),
                                   read(params.getNode()), params.getNumber()});
  }
  kj::Promise<void> auditEdges(AuditEdgesContext context) override {
    return ask(context, audit_edges_call{});
  }
  kj::Promise<void> verify(VerifyContext context) override {
    const auto params = context.getParams();
    return ask(context, verify_call{read(params.getTopic()), params.getPartition(),
                                    message_offset{params.getOffset()}, read(params.getEntry())});
  }
  kj::Promise<void> traceMessage(TraceMessageContext context) override {
    const auto params = context.getParams();
    return ask(context, trace_call{read(params.getTopic()), params.getPartition(),
                                   message_offset{params.getOffset()}});
  }
  kj::Promise<void> findMessages(FindMessagesContext context) override {
    const auto params = context.getParams();
    const auto key = params.getKey().asChars();
    return ask(context, find_messages_call{read(params.getTopic()),
                                           {key.begin(), key.size()},
                                           params.getPartition(),
                                           params.getMost(),
                                           log_index{params.getBefore()}});
  }
  kj::Promise<void> browseMessages(BrowseMessagesContext context) override {
    const auto params = context.getParams();
    return ask(context,
               browse_call{read(params.getTopic()), params.getPartition(), read(params.getWhat())});
  }
  kj::Promise<void> alarms(AlarmsContext context) override {
    const auto params = context.getParams();
    return ask(context, list_alarms_call{wall_time{milliseconds{params.getStarted()}},
                                         params.getAfter(), duration_of(params.getWaitMs())});
  }
  kj::Promise<void> tellAlarms(TellAlarmsContext context) override {
    const auto params = context.getParams();
    told_alarms what{{}, read(params.getSource()), {}, duration_of(params.getStaysMs())};
    for (const auto each : params.getAlarms())
      if (what.alarms.size() <= told_at_once_max) // one too many is enough for the refusal
        what.alarms.push_back({read(each.getName()), read(each.getDetail()), each.getRaised()});
    return ask(context, tell_alarms_call{std::move(what)});
  }
  kj::Promise<void> listNodes(ListNodesContext context) override {
    return ask(context, list_nodes_call{});
  }
  kj::Promise<void> findNodes(FindNodesContext context) override {
    return ask(context, list_nodes_call{.only_addresses = true});
  }
  kj::Promise<void> finalizeCluster(FinalizeClusterContext context) override {
    return ask(context, finalize_call{context.getParams().getDryRun()});
  }
  kj::Promise<void> movePartition(MovePartitionContext context) override {
    const auto params = context.getParams();
    move_wish wish{read(params.getTopic()), params.getPartition(), {}};
    for (const auto each : params.getNodes())
      if (wish.nodes.size() < list_items_read_max)
        wish.nodes.push_back(read(each));
    return ask(context, move_partition_call{std::move(wish)});
  }
  kj::Promise<void> forceLeader(ForceLeaderContext context) override {
    const auto params = context.getParams();
    return ask(context, force_leader_call{read(params.getTopic()), params.getPartition(),
                                          read(params.getNode())});
  }
  kj::Promise<void> adoptCopies(AdoptCopiesContext context) override {
    const auto params = context.getParams();
    adopt_wish wish{.only_tells = params.getDryRun(),
                    .replicas = params.getReplicas(),
                    .shown = params.getShown()};
    for (const auto each : params.getTopics())
      if (wish.topics.size() < list_items_read_max)
        wish.topics.push_back(read(each));
    for (const auto each : params.getNames())
      if (wish.names.size() < list_items_read_max)
        wish.names.emplace(read(each.getTopic()), read(each.getName()));
    return ask(context, adopt_call{std::move(wish)});
  }
  kj::Promise<void> listUsers(ListUsersContext context) override {
    return list_users(*client_, context);
  }
  kj::Promise<void> changeUser(ChangeUserContext context) override {
    return change_user(*client_, context);
  }
  kj::Promise<void> banNode(BanNodeContext context) override { return ban_node(*client_, context); }
  kj::Promise<void> ping(PingContext) override { return kj::READY_NOW; }
  kj::Promise<void> nodeStats(NodeStatsContext context) override {
    return ask(context, node_stats_call{context.getParams().getResetMemoryPeak()});
  }
  kj::Promise<void> close(CloseContext) override { return kj::READY_NOW; }

private:
  template <class Context>
  kj::Promise<void> ask(Context& context, admin_call what) {
    pending_reply reply;
    client_->ask(std::move(what), reply.with([context](const client_answer& answer) mutable {
      write(context.getResults().initOutcome(), answer);
    }));
    return reply.promise();
  }

  template <class Context>
  kj::Promise<void> redrive(Context& context, letters_action action, transfer_wish to = {}) {
    const auto params = context.getParams();
    redrive_call what{read(params.getTopic()),
                      read(params.getGroup()),
                      params.getPartition(),
                      {},
                      action,
                      std::move(to)};
    for (const auto each : params.getOffsets())
      if (what.offsets.size() < list_items_read_max)
        what.offsets.push_back(message_offset{each});
    return ask(context, std::move(what));
  }

  const frontend::client_context::pointer client_;
};

// ---- Depot --------------------------------------------------------------------------------------

class depot_service final : public wire::Depot::Server {
public:
  explicit depot_service(served_client::handle over) : over_{std::move(over)} {}

  kj::Promise<void> login(LoginContext context) override {
    auto* const over = *over_;
    if (!over)
      return KJ_EXCEPTION(DISCONNECTED, "the connection was closed");
    const auto params = context.getParams();
    const secret given{{params.getSecret().begin(), params.getSecret().size()}};
    if (!over->is_private_enough() && !over->is_pass(given)) {
      auto outcome = context.getResults().initOutcome();
      write(outcome.initError(), over->refuse_plain());
      outcome.setTlsOnly(true);
      return kj::READY_NOW;
    }
    if (const auto why = refusal(params)) {
      write(context.getResults().initOutcome().initError(), *why);
      return kj::READY_NOW;
    }
    pending_reply reply;
    over->open_session(read(params.getUser()), given, read(params.getClient()),
                       reply.with([over, context](const result<void>& admitted) mutable {
                         auto outcome = context.getResults().initOutcome();
                         if (admitted)
                           write_login(outcome.initOk(), over->client());
                         else
                           write(outcome.initError(), admitted.error());
                       }));
    return reply.promise();
  }

private:
  static void write_login(wire::LoginOutcome::Ok::Builder to,
                          const frontend::client_context::pointer& client) {
    const auto& node = *client->node().context;
    const auto& bounds = node.bounds.net;
    to.setSession(kj::heap<session_service>(client));
    to.setNode(node.node.c_str());
    to.setUser(client->who().user);
    to.setDevelopment(node.development);
    auto limits = to.initLimits();
    limits.setMessageBytesMax(static_cast<std::uint32_t>(bounds.message_bytes_max));
    limits.setBatchBytesMax(static_cast<std::uint32_t>(bounds.batch_bytes_max));
    limits.setBatchMessagesMax(static_cast<std::uint32_t>(bounds.batch_messages_max));
    limits.setInFlightMax(static_cast<std::uint32_t>(bounds.in_flight_max));
    limits.setRememberedBatches(
        static_cast<std::uint32_t>(node.bounds.producers.remembered_batches));
    limits.setConnectionBytesMax(bounds.connection_bytes_max);
  }

  [[nodiscard]] std::optional<failure> refusal(LoginParams::Reader params) const {
    if (params.getVersion() != wire::PROTOCOL_VERSION)
      return failure{ec::version_unsupported, "this node uses version " +
                                                  std::to_string(wire::PROTOCOL_VERSION) +
                                                  " of the protocol, and the client version " +
                                                  std::to_string(params.getVersion()) +
                                                  ": use a client of the same release"};
    if (!(*over_)->may_log_in())
      return failure{ec::bad_argument, "this connection has already logged in"};
    return frontend::check_name_lengths(
        {params.getUser().size(), params.getSecret().size(), params.getClient().size()});
  }

  const served_client::handle over_;
};

} // namespace

wire::Depot::Client make_depot(served_client::handle over) {
  return kj::heap<depot_service>(std::move(over));
}

} // namespace waybill::rpc
