// The capabilities `Depot` and `Session`: login, opening, and the administrative calls.
#include "net/rpc/services.hpp"

#include "actors/access/reserved_producers.hpp"
#include "net/rpc/convert.hpp"
#include "net/rpc/gateway.hpp"
#include "net/rpc/opened_services.hpp"
#include "net/rpc/user_calls.hpp"

#include <kj/debug.h>

namespace waybill::rpc {

namespace {

constexpr std::size_t names_bytes_max = 256; ///< of any name in a call; the sessions check further
constexpr std::size_t letters_max = 1'000;
constexpr std::uint64_t alarms_wait_ms_max = 60'000;
constexpr std::size_t replicas_max = 100;  ///< of a partition
constexpr std::size_t adopted_max = 1'000; ///< topics that are named to be taken in again

std::optional<failure> too_long(std::initializer_list<capnp::Text::Reader> names) {
  for (const auto each : names)
    if (each.size() > names_bytes_max)
      return failure{ec::bad_name,
                     "a name is longer than " + std::to_string(names_bytes_max) + " bytes"};
  return std::nullopt;
}

/// The state of each partition when a producer is opened.
void write_places(wire::OpenProducerOutcome::Ok::Builder to,
                  const std::vector<opened_producer::place>& places) {
  const auto count = static_cast<kj::uint>(places.size());
  auto last = to.initLast(count);
  auto messages = to.initLastMessages(count);
  auto since = to.initSince(count);
  std::vector<kj::uint> out;
  for (kj::uint i = 0; i < count; ++i) {
    last.set(i, places[i].last.number.value);
    messages.set(i, places[i].last.messages);
    since.set(i, places[i].since);
    if (places[i].why.code != ec::none)
      out.push_back(i);
  }
  auto out_of_service = to.initOutOfService(static_cast<kj::uint>(out.size()));
  for (kj::uint i = 0; i < out.size(); ++i) {
    out_of_service[i].setPartition(out[i]);
    write(out_of_service[i].initError(), places[out[i]].why);
  }
}

// ---- Session ------------------------------------------------------------------------------------

class session_service final : public wire::Session::Server {
public:
  explicit session_service(std::shared_ptr<connection> over) : over_{std::move(over)} {}

  kj::Promise<void> openProducer(OpenProducerContext context) override { return open(context); }
  kj::Promise<void> openProducerWithin(OpenProducerWithinContext context) override {
    return open(context);
  }
  template <class Context>
  kj::Promise<void> open(Context context) {
    const auto params = context.getParams();
    const auto supervisor = over_->options().sessions();
    if (auto why = no_session(supervisor, {params.getTopic(), params.getName()})) {
      write(context.getResults().initOutcome().initError(), *why);
      return kj::READY_NOW;
    }
    if (const auto why = reserved_producer(read(params.getName()))) {
      write(context.getResults().initOutcome().initError(), *why);
      return kj::READY_NOW;
    }
    const need on{need::kind::publish, read(params.getTopic())};
    if (!over_->guest().may({&on, 1}))
      return refuse_unless(on, context, &session_service::open<Context>);
    open_producer_call asked{read(params.getTopic()), read(params.getName()), params.getInstance(),
                             params.getTakeOver(), topic_id{params.getTopicId()}};
    for (const auto each : params.getPartitions())
      asked.partitions.push_back(each);
    asked.named = read(params.getNaming());
    if constexpr (std::is_same_v<Context, OpenProducerWithinContext>)
      asked.wait_max = std::chrono::milliseconds{params.getWaitMs()};
    if (!over_->guest().administers())
      asked.user = over_->guest().who().user;
    over_->opens();
    auto call = over_->begin();
    caf::anon_send(supervisor, atom::open_v, over_->port(), call.id, std::move(asked));
    return call.answer.then([this, context, on](client_answer what) mutable {
      auto outcome = context.getResults().initOutcome();
      const auto* opened = std::get_if<opened_producer>(&what);
      if (!opened) {
        over_->not_opened();
        return write(outcome.initError(), std::get<failure>(what));
      }
      over_->opened(caf::actor_cast<caf::actor>(opened->session));
      auto ok = outcome.initOk();
      ok.setProducer(serve_producer(over_, opened->session, on));
      write_places(ok, opened->partitions);
      ok.setTopicId(opened->topic.value);
    });
  }

  kj::Promise<void> subscribe(SubscribeContext context) override {
    const auto params = context.getParams();
    const auto supervisor = over_->options().sessions();
    if (auto why =
            no_session(supervisor, {params.getTopic(), params.getGroup(), params.getConsumer()})) {
      write(context.getResults().initOutcome().initError(), *why);
      return kj::READY_NOW;
    }
    const need on{need::kind::consume, read(params.getTopic()), read(params.getGroup())};
    if (!over_->guest().may({&on, 1}))
      return refuse_unless(on, context, &session_service::subscribe);
    over_->opens();
    const auto id = over_->add_receiver(params.getReceiver());
    auto call = over_->begin();
    caf::anon_send(supervisor, atom::subscribe_v, over_->port(), call.id,
                   subscribe_call{id, read(params.getTopic()), read(params.getGroup()),
                                  read(params.getConsumer()), params.getCreditMessages(),
                                  params.getCreditBytes(), params.getAcceptsCompressed(),
                                  params.getOnRequest(), params.getExclusive()});
    const consumer_info consumer{on.topic, on.group, read(params.getConsumer()),
                                 params.getCreditMessages()};
    return call.answer.then([this, context, id, on, consumer](client_answer what) mutable {
      auto outcome = context.getResults().initOutcome();
      const auto* found = std::get_if<subscribed>(&what);
      if (!found) {
        over_->not_opened();
        over_->remove_receiver(id);
        return write(outcome.initError(), std::get<failure>(what));
      }
      over_->opened(caf::actor_cast<caf::actor>(found->session));
      over_->bind_receiver(id, found->session.address());
      auto ok = outcome.initOk();
      ok.setSubscription(serve_subscription(over_, found->session, id, on, consumer));
      ok.setLeaseMs(static_cast<std::uint64_t>(found->lease.count()));
      ok.setPartitions(found->partitions);
      ok.setTopicId(found->topic.value);
    });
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
    const need on{need::kind::oversee};
    if (!over_->guest().may({&on, 1}))
      return refuse_unless(on, context, &session_service::describeAmqp);
    auto ok = context.getResults().initOutcome().initOk();
    if (const auto* const beside = over_->at().beside())
      beside->describe(ok);
    return kj::READY_NOW;
  }
  kj::Promise<void> sawDropped(SawDroppedContext context) override {
    const auto params = context.getParams();
    return ask(context, saw_dropped_call{read(params.getTopic()), read(params.getGroup())});
  }
  kj::Promise<void> listDeadLetters(ListDeadLettersContext context) override {
    const auto params = context.getParams();
    const auto partition = params.getPartition();
    const bool with_bodies = params.getWithBodies();
    const need for_bodies{need::kind::consume, read(params.getTopic()), read(params.getGroup())};
    if (with_bodies && !over_->guest().may({&for_bodies, 1}))
      return refuse_unless(for_bodies, context, &session_service::listDeadLetters);
    return over_->guest()
        .ask(list_letters_call{read(params.getTopic()), read(params.getGroup()), partition,
                               message_offset{params.getFrom()}, params.getMost()})
        .then([context, partition, with_bodies](client_answer what) mutable {
          write(context.getResults().initOutcome(), what, partition, with_bodies);
        });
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
    return ask(context,
               list_alarms_call{wall_time{milliseconds{params.getStarted()}}, params.getAfter(),
                                milliseconds{static_cast<std::int64_t>(std::min<std::uint64_t>(
                                    params.getWaitMs(), alarms_wait_ms_max))}});
  }
  kj::Promise<void> tellAlarms(TellAlarmsContext context) override {
    if (!over_->guest().has_grants()) {
      write(
          context.getResults().initOutcome().initError(),
          failure{ec::not_allowed, "only a user with a grant may raise alarms: give the user one"});
      return kj::READY_NOW;
    }
    const auto params = context.getParams();
    const auto stays = std::min<std::uint64_t>(params.getStaysMs(), told_stays_max.count());
    told_alarms what{over_->guest().has_name() ? over_->guest().who().user : std::string{},
                     read(params.getSource()),
                     {},
                     milliseconds{static_cast<std::int64_t>(stays)}};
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
    if (params.getNodes().size() > replicas_max) {
      write(context.getResults().initOutcome().initError(), too_many("nodes", replicas_max));
      return kj::READY_NOW;
    }
    move_wish wish{read(params.getTopic()), params.getPartition(), {}};
    for (const auto each : params.getNodes())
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
    if (params.getTopics().size() > adopted_max || params.getNames().size() > adopted_max) {
      write(context.getResults().initOutcome().initError(), too_many("topics", adopted_max));
      return kj::READY_NOW;
    }
    adopt_wish wish{.only_tells = params.getDryRun(),
                    .replicas = params.getReplicas(),
                    .shown = params.getShown()};
    for (const auto each : params.getTopics())
      wish.topics.push_back(read(each));
    for (const auto each : params.getNames())
      wish.names.emplace(read(each.getTopic()), read(each.getName()));
    return ask(context, adopt_call{std::move(wish)});
  }
  kj::Promise<void> listUsers(ListUsersContext context) override {
    return list_users(*over_, context);
  }
  kj::Promise<void> changeUser(ChangeUserContext context) override {
    return change_user(*over_, context);
  }
  kj::Promise<void> banNode(BanNodeContext context) override { return ban_node(*over_, context); }
  kj::Promise<void> ping(PingContext) override { return kj::READY_NOW; }
  kj::Promise<void> nodeStats(NodeStatsContext context) override {
    return ask(context, node_stats_call{context.getParams().getResetMemoryPeak()});
  }
  kj::Promise<void> close(CloseContext) override { return kj::READY_NOW; }

private:
  [[nodiscard]] std::optional<failure>
  no_session(const session_supervisor_actor& supervisor,
             std::initializer_list<capnp::Text::Reader> names) const {
    if (!supervisor)
      return failure{ec::stopping, "the node is starting or stopping; try again"};
    if (!over_->room_for_session())
      return failure{ec::limit_reached, "this connection has reached the number of producers and "
                                        "subscriptions that net.sessions-max (" +
                                            std::to_string(over_->options().limits.sessions_max) +
                                            ") allows"};
    return too_long(names);
  }

  /// For a visitor without the grant: calls `again` if the coordinator has that grant by now.
  template <class Context>
  kj::Promise<void> refuse_unless(const need& what, Context context,
                                  kj::Promise<void> (session_service::*again)(Context)) {
    return over_->guest().refusal({what}).then(
        [this, context, again](std::optional<failure>&& why) mutable -> kj::Promise<void> {
          if (!why)
            return (this->*again)(context);
          write(context.getResults().initOutcome().initError(), *why);
          return kj::READY_NOW;
        });
  }

  template <class Context>
  kj::Promise<void> ask(Context& context, admin_call what) {
    return over_->guest().ask(std::move(what)).then([context](client_answer answer) mutable {
      write(context.getResults().initOutcome(), answer);
    });
  }

  template <class Context>
  kj::Promise<void> redrive(Context& context, letters_action action, transfer_wish to = {}) {
    const auto params = context.getParams();
    const auto offsets = params.getOffsets();
    if (offsets.size() > letters_max) {
      write(context.getResults().initOutcome().initError(), too_many("dead letters", letters_max));
      return kj::READY_NOW;
    }
    redrive_call what{read(params.getTopic()),
                      read(params.getGroup()),
                      params.getPartition(),
                      {},
                      action,
                      std::move(to)};
    for (const auto each : offsets)
      what.offsets.push_back(message_offset{each});
    return over_->guest()
        .ask(std::move(what))
        .then([context, action, edges = over_->options().edges](client_answer answer) mutable {
          // Not counted by the leader, where the removal of a forwarded letter looks the same.
          const auto* const result = std::get_if<redrive_result>(&answer);
          if (result && action == letters_action::purge)
            edges->count_dropped(drop_reason::dead_letters_purged, result->removed.size());
          write(context.getResults().initOutcome(), answer);
        });
  }

  std::shared_ptr<connection> over_;
};

// ---- Depot --------------------------------------------------------------------------------------

class depot_service final : public wire::Depot::Server {
public:
  explicit depot_service(std::shared_ptr<connection> over) : over_{std::move(over)} {}

  kj::Promise<void> login(LoginContext context) override {
    if (over_->has_ended())
      return KJ_EXCEPTION(DISCONNECTED, "the connection was closed");
    const auto params = context.getParams();
    const secret given{{params.getSecret().begin(), params.getSecret().size()}};
    if (!over_->guest().is_private_enough() && !over_->guest().is_pass(given)) {
      auto outcome = context.getResults().initOutcome();
      write(outcome.initError(), over_->guest().refuse_plain());
      outcome.setTlsOnly(true);
      return kj::READY_NOW;
    }
    if (const auto why = refusal(params)) {
      write(context.getResults().initOutcome().initError(), *why);
      return kj::READY_NOW;
    }
    auto answer = over_->login(read(params.getUser()), given, read(params.getClient()));
    return answer.then([this, context](client_answer what) mutable {
      auto outcome = context.getResults().initOutcome();
      if (!std::holds_alternative<logged_in>(what))
        return write(outcome.initError(), std::get<failure>(what));
      const auto& options = over_->options();
      auto ok = outcome.initOk();
      ok.setSession(kj::heap<session_service>(over_));
      ok.setNode(options.node.c_str());
      ok.setUser(over_->guest().who().user);
      ok.setDevelopment(options.development);
      auto limits = ok.initLimits();
      limits.setMessageBytesMax(static_cast<std::uint32_t>(options.limits.message_bytes_max));
      limits.setBatchBytesMax(static_cast<std::uint32_t>(options.limits.batch_bytes_max));
      limits.setBatchMessagesMax(static_cast<std::uint32_t>(options.limits.batch_messages_max));
      limits.setInFlightMax(static_cast<std::uint32_t>(options.limits.in_flight_max));
      limits.setRememberedBatches(static_cast<std::uint32_t>(options.remembered_batches));
      limits.setConnectionBytesMax(options.limits.connection_bytes_max);
    });
  }

private:
  [[nodiscard]] std::optional<failure> refusal(LoginParams::Reader params) const {
    if (params.getVersion() != wire::PROTOCOL_VERSION)
      return failure{ec::version_unsupported, "this node uses version " +
                                                  std::to_string(wire::PROTOCOL_VERSION) +
                                                  " of the protocol, and the client version " +
                                                  std::to_string(params.getVersion()) +
                                                  ": use a client of the same release"};
    if (!over_->may_log_in())
      return failure{ec::bad_argument, "this connection has already logged in"};
    return too_long({params.getUser(), params.getSecret(), params.getClient()});
  }

  std::shared_ptr<connection> over_;
};

} // namespace

wire::Depot::Client make_depot(std::shared_ptr<connection> over) {
  return kj::heap<depot_service>(std::move(over));
}

} // namespace waybill::rpc
