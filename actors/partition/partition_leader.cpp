// A leader's actor: its parts, and the table of its messages. The order of a turn stands in
// actors/rules/serving/served_partition.cpp.
#include "actors/partition/partition_leader.hpp"

#include "actors/node/disk_monitor.hpp"
#include "actors/partition/leading/drop_counter.hpp"
#include "actors/partition/leading/fetch_host.hpp"
#include "actors/partition/leading/layout_host.hpp"
#include "actors/partition/leading/letter_herald.hpp"
#include "actors/partition/leading/lookup_desk.hpp"
#include "actors/partition/leading/message_feed.hpp"
#include "actors/partition/leading/policy_desk.hpp"
#include "actors/partition/leading/replica_books.hpp"
#include "actors/partition/leading/transaction_alarms.hpp"
#include "actors/partition/leading/transfer_lines.hpp"
#include "actors/rules/delivery/space_planner.hpp"
#include "actors/rules/delivery/trash_list.hpp"
#include "config/lent_thread.hpp"
#include "storage/model/assert.hpp"

#include <filesystem>

namespace waybill {

namespace {

leader_terms terms_of(const partition_leader_args& args) {
  WAYBILL_ASSERT(args.leading == args.record.current); // the epoch is the one that was claimed
  leader_terms terms{.partition = args.partition,
                     .topic = args.topic,
                     .node = args.node->node,
                     .self = args.self,
                     .record = args.record,
                     .version = args.version,
                     .committed = args.committed,
                     .applied = args.applied,
                     .min_in_sync = args.min_in_sync,
                     .confirms = args.confirms,
                     .replicas = args.replicas,
                     .is_clustered = args.node->cluster.is_clustered,
                     .pace = pace_of(args.node->cluster),
                     .broadcast_grace = args.node->cluster.broadcast_grace,
                     .restored = args.node->restored,
                     .layout = args.layout,
                     .topic_created = args.topic_created};
  for (const auto& each : args.peers)
    terms.peers.push_back({each.node, each.process, each.now});
  return terms;
}

partition_contents contents_of(leader& lead) {
  auto& state = lead.state();
  const auto& groups = state.groups();
  const auto needed = without(groups.owed_or_promised(), offsets_in_pieces(groups.compaction()));
  partition_contents found;
  for (const auto& each : needed)
    found.messages += each.end.value - each.first.value;
  for (const auto& each : lead.leases().views())
    found.dead_letters += each.dead_held;
  found.bytes = state.keeper().bytes_of(needed) +
                state.keeper().bytes_of(groups.trash().messages()) +
                found.dead_letters * state.keeper().message_bytes_mean();
  for (const auto& each : groups.compaction().pieces) {
    found.messages += each.carried.count;
    found.bytes += each.stored_bytes;
  }
  found.is_empty = found.messages + found.dead_letters == 0 && groups.trash().items().empty() &&
                   groups.history_only().empty() && lead.log().next_offset() == state.next_offset();
  return found;
}

/// A disk that cannot be measured is not short.
trash_prospect prospect_of(leader& lead, const node_context& node) {
  const auto held = contents_of(lead);
  std::error_code unknown;
  const auto free = node.data->disk_free();
  const disk_space disk{.size = std::filesystem::space(node.label.data_dir, unknown).capacity,
                        .free = free ? *free : UINT64_MAX,
                        .free_min = free_bytes_min_of(node)};
  return {.messages = held.messages,
          .dead_letters = held.dead_letters,
          .bytes = held.bytes,
          .is_empty = held.is_empty,
          .replicas = lead.in_sync().record().replicas,
          .trash_bytes_max = trash_bytes_max(node.bounds.trash, disk),
          .is_disk_short = is_short(disk)};
}

} // namespace

class partition_leader_state final : control_observer {
public:
  static inline const char* name = "partition-leader";

  partition_leader_state(leader_pointer self, const partition_leader_args& args)
      : scope_(self, args),
        disk_(self, *scope_.node, args.partition,
              find_role<storage_writer_actor>(self->system(), role::storage_writer)),
        record_(self, *scope_.node, args.partition), replicas_(scope_, disk_, args),
        served_(terms_of(args), args.retention, scope_.node->bounds,
                {{disk_, record_, replicas_},
                 scope_,
                 clients_,
                 feed_,
                 transfers_,
                 transfers_,
                 &layout_,
                 &layout_}) {
    for (auto* const each : std::initializer_list<partition_observer*>{
             &clients_, &feed_, &alarms_, &gauges_, &transaction_alarms_, &figures_, &drops_,
             &herald_, &policies_, &books_, &fetches_, &layout_, this})
      served_.observe(*each);
  }

  partition_leader_actor::behavior_type start() {
    scope_.self->set_exit_handler([this](const caf::exit_msg& exit) {
      lead().step_down(exit.reason.category() == caf::atom("waybill")
                           ? to_failure(exit.reason)
                           : failure{ec::not_leader, "the leader was stopped"});
    });
    scope_.self->set_down_handler([this](const caf::down_msg& down) { lose(down); });
    lead().start(now());
    return messages();
  }

private:
  using text = const std::string&;
  using offsets = const std::vector<message_offset>&;

  partition_leader_actor::behavior_type messages();
  auto messages_of_clients();
  auto messages_of_people();
  auto messages_of_trash();
  auto messages_of_nodes();

  [[nodiscard]] leader& lead() { return served_.lead(); }
  [[nodiscard]] moment now() const { return scope_.now(); }

  /// Answers the message at hand by a desk's call, whose last argument gets the answer.
  template <class T, class Desk, class Call, class... With>
  caf::result<answer_message<T>> by(Desk& desk, Call call, const With&... with) {
    return answer_surely<T>(scope_.self,
                            [&](answer_to<T> answer) { (desk.*call)(with..., std::move(answer)); });
  }

  /// While the leader recovers, its supervisor has to say why nobody leads.
  void held_up(const std::string& why) override {
    if (!why.empty() && lead().is_recovering())
      scope_.self->send(scope_.parent, atom::announce_v, scope_.partition, what_holds_up(lead()));
  }

  /// @param call `consumer_desk::join` or `subscribe`
  template <class T, class Call>
  caf::result<T> join(Call call, const receiver_actor& session, const join_request& request) {
    if (!session) // a handle arrives empty if the connection to its node broke meanwhile
      return to_error({ec::timed_out, "the consumer's node cannot be reached; try again"});
    return answer_surely<T>(scope_.self, [&](answer_to<T> answer) {
      (served_.consumers(now()).*
       call)(request, [this, session, who = request.consumer, answer](const result<T>& joined) {
        if (joined)
          clients_.add(who, session);
        answer(joined);
      });
    });
  }

  caf::result<trash_result> handle_trash(const trash_request& request) {
    if (!request.wants_prospect)
      return by<trash_result>(served_.trash(now()), &trash_handler::handle, request);
    return answer_surely<trash_result>(scope_.self, [&](answer_to<trash_result> answer) {
      served_.trash(now()).handle(request,
                                  [this, answer = std::move(answer)](result<trash_result> listed) {
                                    if (listed)
                                      listed->prospect = prospect_of(lead(), *scope_.node);
                                    answer(listed);
                                  });
    });
  }

  /// An empty partition is closed, so that it stays empty under any later leader too.
  caf::result<partition_contents> contents_to_delete() {
    if (!lead().has_begun() || lead().is_recovering())
      return to_error({ec::partition_offline, lead().subject() + " is recovering; repeat"});
    auto found = contents_of(lead());
    if (served_.context().appended_count() > 0) // the deleting node may not know all partitions
      found.is_empty = false;
    if (!found.is_empty)
      return found;
    return answer_surely<partition_contents>(
        scope_.self, [&](answer_to<partition_contents> answer) {
          served_.closing(now()).close(
              {}, [answer = std::move(answer)](const result<close_result>& closed) {
                answer(partition_contents{.is_empty =
                                              closed && closed->verdict == close_verdict::closed});
              });
        });
  }

  caf::result<done> leave(consumer_id who, leaving how) {
    policies_.settle_unjudged(who);
    served_.consumers(now()).leave(who, how);
    return done{};
  }

  caf::result<done> credit(consumer_id who, std::uint32_t messages, std::uint64_t bytes) {
    served_.consumers(now()).set_credit(who, messages, bytes);
    return done{};
  }

  /// The session of an unknown consumer is gone, or joins again and has answered the call itself.
  void settle(const settle_request& request) {
    if (served_.consumers(now()).has_joined(request.consumer))
      settle(request, clients_.settlements_for(request.consumer));
  }

  void settle(const settle_request& request, settlement_to answer) {
    if (!policies_.takes(request, answer))
      served_.consumers(now()).settle(request, std::move(answer));
  }

  caf::result<settle_outcome> settle_borrowed(text group, const settle_request& request) {
    return answer_surely<settle_outcome>(scope_.self, [&](answer_to<settle_outcome> answer) {
      if (auto refused = served_.consumers(now()).not_borrowed(group, request))
        answer(*std::move(refused));
      else
        settle(request, [answer](settle_outcome outcome) { answer(std::move(outcome)); });
    });
  }

  transfers_ptr transfers_of(text group) {
    return std::make_shared<const letter_transfers>(served_.transfers(now()).transfers_of(group));
  }

  void hear(const peer_news& news) {
    replicas_.hear(news);
    lead().hear({news.node, news.process, news.now}, now());
    alarms_.check_racks();
    if (news.now == peer_state::up) // that node's consumers may have created groups elsewhere
      served_.context().turn();
  }

  void lose(const caf::down_msg& down) {
    replicas_.down(down, lead());
    if (const auto consumer = clients_.consumer_of(down.source))
      (void)leave(*consumer, leaving::vanished);
    else if (const auto defect = transfers_.defect_in(down))
      lead().step_down(*defect);
  }

  caf::result<log_index> tell_committed() {
    return answer_surely<log_index>(scope_.self, [this](answer_to<log_index> answer) {
      lead().tell_committed(std::move(answer), now());
    });
  }

  void set_topic(const retention_settings& settings, std::uint32_t replicas) {
    served_.retention(now()).set(settings);
    lead().set_replicas(replicas, now());
  }

  caf::result<done> stop() {
    return answer_later<void>(scope_.self, [this](answer_to<void> answer) {
      replicas_.answer_at_end(std::move(answer));
      lead().stop(now());
    });
  }

  leader_scope scope_;
  // The hosts of the rules.
  actor_disk<leader_pointer> disk_;
  actor_record<leader_pointer> record_;
  replica_lines replicas_;
  client_lines clients_{scope_};
  message_feed feed_{scope_, clients_, figures_, served_};
  transfer_lines transfers_{scope_, served_};
  layout_host layout_{scope_, served_};
  // The rules.
  served_partition served_;
  // The parts that only a node has.
  replica_alarms alarms_{scope_, served_.lead()};
  partition_gauges gauges_{scope_, served_.lead()};
  transaction_alarms transaction_alarms_{scope_, served_.lead()};
  figures_teller figures_{scope_, served_, alarms_};
  drop_counter drops_{scope_, served_.lead()};
  letter_herald herald_{scope_, served_.lead()};
  policy_desk policies_{scope_, served_, clients_};
  replica_books books_{scope_, served_.lead(), replicas_};
  lookup_desk lookups_{scope_, served_, gauges_};
  fetch_host fetches_{scope_, served_};
};

auto partition_leader_state::messages_of_clients() {
  return handler_part(
      [this](atom::publish, const publisher_actor& from, const publish_request& request) {
        clients_.publish(served_.producers(now()), from, request);
      },
      [this](atom::open, text producer, std::uint64_t instance, bool take_over, naming named,
             text user) {
        return by<opened_here>(served_.producers(now()), &publish_desk::open,
                               opening_request{producer, instance, take_over, named, user});
      },
      [this](atom::release, text producer) {
        return by<void>(served_.producers(now()), &publish_desk::release, producer);
      },
      [this](atom::join, const receiver_actor& who, const join_request& request) {
        return join<milliseconds>(&consumer_desk::join, who, request);
      },
      [this](atom::subscribe, const receiver_actor& who, const join_request& request) {
        return join<join_result>(&consumer_desk::subscribe, who, request);
      },
      [this](atom::decide, const decide_request& request) {
        return by<decide_result>(served_.transactions(now()), &transaction_handler::decide,
                                 request);
      },
      [this](atom::list, const undecided_request& request) {
        return by<undecided_list>(served_.transactions(now()), &transaction_handler::list, request);
      },
      [this](atom::leave, consumer_id who, leaving how) { return leave(who, how); },
      [this](atom::credit, consumer_id who, std::uint32_t messages, std::uint64_t bytes) {
        return credit(who, messages, bytes);
      },
      [this](atom::settle, const settle_request& request) { settle(request); },
      [this](atom::settle, text group, const settle_request& request) {
        return settle_borrowed(group, request);
      },
      [this](atom::take, consumer_id who) {
        return by<taken_message>(served_.consumers(now()), &consumer_desk::take, who);
      },
      [this](atom::count, const count_wish& wish) {
        return by<group_count>(served_.closing(now()), &close_desk::count, wish);
      },
      [this](atom::close, const close_wish& wish) {
        return by<close_result>(served_.closing(now()), &close_desk::close, wish);
      },
      [this](atom::group, const offset_request& request) {
        return by<offset_result>(served_.offsets(now()), &offset_handler::handle, request);
      },
      [this](atom::fetch, const fetch_request& request) { return fetches_.fetch(request); },
      [this](atom::fetch, const fetch_report& sent) { served_.fetches(now()).report(sent); },
      [this](atom::fetch, const offset_query& query) { return fetches_.find(query); });
}

auto partition_leader_state::messages_of_people() {
  return handler_part(
      // Groups.
      [this](atom::group, text group, const policy_update& change) {
        return by<void>(served_.groups(now()), &group_desk::set, group, change);
      },
      [this](atom::seek, text group, const seek_target& target) {
        return fetches_.seek(group, target);
      },
      [this](atom::purge, const purge_wish& wish) {
        drops_.purge_requested(wish);
        return by<purge_result>(served_.groups(now()), &group_desk::purge, wish);
      },
      [this](atom::alarm, text group) {
        return by<void>(served_.groups(now()), &group_desk::saw_dropped, group);
      },
      // Dead letters.
      [this](atom::redrive, text group, offsets letters) {
        return by<redrive_result>(served_.letters(now()), &letter_desk::redrive, group, letters);
      },
      [this](atom::transfer, text group, offsets letters, const transfer_wish& wish) {
        return by<redrive_result>(served_.transfers(now()), &transfer_desk::transfer, group,
                                  letters, wish);
      },
      [this](atom::release, text group, offsets letters) {
        return by<redrive_result>(served_.transfers(now()), &transfer_desk::release, group,
                                  letters);
      },
      [this](atom::transfers, text group) { return transfers_of(group); },
      [this](atom::carried, log_index begun, const carried& outcome) {
        served_.transfers(now()).carried_out(begun, outcome);
      },
      // People who look, and the books.
      [this](atom::describe) { return lookups_.describe(); },
      [this](atom::explain, text group) { return lookups_.explain(group); },
      [this](atom::looked, text group) { gauges_.looked_at_letters(group); },
      [this](atom::letters, text group, message_offset from, std::uint32_t most) {
        return lookups_.letters(group, from, most);
      },
      [this](atom::read, const browse_wish& wish) { return lookups_.browse(wish); },
      [this](atom::replay, const log_position& after) { return lookups_.read_log(after); },
      [this](atom::checkpoint, const state_request& read) { return lookups_.read_state(read); },
      [this](atom::trace, message_offset offset) { return lookups_.trace(offset); },
      [this](atom::trace, text key, log_index before, std::uint32_t most) {
        return lookups_.trace(key, before, most);
      },
      [this](atom::basis) { return books_.basis(); },
      [this](atom::audit, text on, std::uint64_t number) { return books_.audit(on, number); },
      [this](atom::verify, message_offset offset, const log_position& at) {
        return books_.verify(offset, at);
      });
}

auto partition_leader_state::messages_of_trash() {
  return handler_part(
      [this](atom::trash, const trash_request& request) { return handle_trash(request); },
      [this](atom::remove, text group, const discard_options& how) {
        return by<void>(served_.groups(now()), &group_desk::discard, group, how);
      },
      [this](atom::purge, text group, offsets letters, const discard_options& how) {
        return by<redrive_result>(served_.letters(now()), &letter_desk::discard, group, letters,
                                  how);
      },
      [this](atom::fetch, message_offset before, const discard_options& how) {
        return by<found_offset>(served_.fetches(now()), &fetch_handler::discard, before, how);
      },
      [this](atom::remove) { return contents_to_delete(); },
      [this](atom::decide, const transaction_request& request) {
        return by<transaction_response>(served_, &served_partition::transact, request, now());
      },
      [this](atom::publish, const publisher_actor& from, const publish_request& request,
             const ticket_ptr& ticket) {
        clients_.publish(served_.producers(now()), from, request, ticket);
      });
}

/// Of followers, and of the supervisor.
auto partition_leader_state::messages_of_nodes() {
  return handler_part(
      [this](atom::stored, const replica_answer& answer) { lead().answered(answer, now()); },
      [this](atom::mark, const replica_mark& theirs) { books_.marked(theirs); },
      [this](atom::peer, const peer_news& news) { hear(news); },
      [this](atom::changed) { lead().record_changed(now()); },
      [this](atom::session) { return tell_committed(); },
      [this](atom::retain, const retention_settings& settings, std::uint32_t replicas) {
        set_topic(settings, replicas);
      },
      [this](atom::retain, const topic_layout& layout) { served_.set_layout(layout, now()); },
      [this](atom::create, const parent_request& request) {
        return by<parent_response>(served_.growth(now()), &growth_handler::answer_child, request);
      },
      [this](atom::tick) { lead().tick(now()); }, [this](atom::stop) { return stop(); });
}

partition_leader_actor::behavior_type partition_leader_state::messages() {
  return behavior_of<partition_leader_actor::behavior_type>(
      messages_of_clients(), messages_of_people(), messages_of_trash(), messages_of_nodes());
}

static partition_leader_actor::behavior_type partition_leader(
    partition_leader_actor::stateful_pointer<state_holder<partition_leader_state>> self,
    const partition_leader_args& args) {
  lent_thread::admit(*self);
  return self->state.held.emplace(self, args).start();
}

partition_leader_actor spawn_partition_leader(caf::actor_system& system,
                                              partition_leader_args args) {
  return system.spawn(partition_leader, std::move(args));
}

} // namespace waybill
