// Passes each administrative call to the leaders or supervisors concerned, and answers the client.
#include "actors/session/admin_session.hpp"

#include "actors/figures/connection_registry.hpp"
#include "actors/process_figures.hpp"
#include "actors/rules/serving/fetch_handler.hpp"
#include "actors/session/admin_letter_calls.hpp"
#include "actors/session/backup_calls.hpp"
#include "actors/session/cluster_calls.hpp"
#include "actors/session/count_sum.hpp"
#include "actors/session/edge_survey.hpp"
#include "actors/session/fetch_calls.hpp"
#include "actors/session/filter_checks.hpp"
#include "actors/session/transaction_calls.hpp"
#include "actors/session/trash_calls.hpp"
#include "actors/topic_leaders.hpp"
#include "config/lent_thread.hpp"

#include <algorithm>
#include <map>

namespace waybill {

namespace {

constexpr std::uint32_t found_max = 1'000;
constexpr milliseconds follow_patience_max{60'000};
/// A leader describes itself from memory. One that does not answer by then has ended, perhaps with
/// its node.
constexpr milliseconds describe_patience{3'000};

} // namespace

struct admin_session_state : admin_letter_calls {
  static inline const char* name = "admin-session";

  using admin_letter_calls::operator();

  transaction_calls transactions{*this};
  fetch_calls fetches{*this};

  // ---- Topics -----------------------------------------------------------------------------------

  void operator()(call_id call, const create_topic_call& what) {
    forward(call, what,
            self->request(partitions(), patience() * 4, atom::create_v, what.name, what.wish));
  }
  void operator()(call_id call, const set_topic_call& what) {
    forward(call, what,
            self->request(partitions(), patience() * 4, atom::retain_v, what.name, what.change));
  }
  void operator()(call_id call, const delete_topic_call& what) {
    forward(call, what,
            self->request(partitions(), patience() * 4, atom::remove_v, what.name,
                          topic_removal{what.id, what.why, what.is_permanent}));
  }
  void operator()(call_id call, const close_partition_call& what) {
    with_leader(call, what.topic, what.partition,
                [this, call, what](partition_id id, const partition_leader_actor& leader) {
                  if (what.id != topic_id{} && what.id != id.topic)
                    return answer(
                        call, failure{ec::unknown_topic, "the topic \"" + what.topic +
                                                             "\" was deleted and created again"});
                  forward(call, what, self->request(leader, patience(), atom::close_v, what.wish));
                });
  }

  void operator()(call_id call, const list_topics_call& what) {
    const auto then = [this, call](const topic_list& found) { describe_all(call, found); };
    if (what.with_trash)
      self->request(partitions(), patience(), atom::list_v, atom::trash_v)
          .then(then, pass_error{this, call});
    else
      self->request(partitions(), patience(), atom::list_v).then(then, pass_error{this, call});
  }
  void operator()(call_id call, const describe_topic_call& what) {
    look_up_topic(self, args.node, what.name,
                  [this, call](const topic_ptr& found, const failure* why) {
                    if (why)
                      answer(call, *why);
                    else
                      describe_all(call, {found});
                  });
  }

  void operator()(call_id call, const find_leaders_call& what) {
    if (what.id != topic_id{})
      return forward(
          call, what,
          self->request(partitions(), patience(), atom::resolve_v, exact_topic{what.id}));
    look_up_topic(self, args.node, what.topic,
                  [this, call](const topic_ptr& found, const failure* why) {
                    if (why)
                      answer(call, *why);
                    else
                      answer(call, found);
                  });
  }

  void describe_all(call_id call, const topic_list& topics) {
    describe(topics,
             [this, call](std::vector<topic_details> all) { answer(call, std::move(all)); });
  }

  void describe(const topic_list& topics, std::function<void(std::vector<topic_details>)> then) {
    struct gathering {
      std::vector<topic_details> all;
      std::size_t left = 1; ///< one for this function itself
    };
    const auto g = std::make_shared<gathering>();
    const auto one_less = [g, then] {
      if (--g->left == 0)
        then(std::move(g->all));
    };
    for (const auto& topic : topics) {
      const auto at = g->all.size();
      g->all.push_back({topic->name,
                        topic->id,
                        topic->created,
                        topic->retention,
                        topic->confirms,
                        {},
                        topic->replicas,
                        topic->kafka,
                        topic->deletion ? topic->deletion->name : std::string{}});
      g->all[at].partitions.resize(topic->partitions.size());
      g->left += topic->partitions.size();
      for (std::uint32_t number = 0; number < topic->partitions.size(); ++number)
        describe(*topic, number, [g, at, number, one_less](partition_view found) {
          g->all[at].partitions[number] = std::move(found);
          one_less();
        });
    }
    one_less();
  }

  /// Asks the partition's leader. Without a leader or an answer the partition shows as offline,
  /// with the reason.
  void describe(const topic_view& topic, std::uint32_t number,
                std::function<void(partition_view)> then) {
    const auto& place = topic.partitions[number];
    partition_view offline;
    offline.number = number;
    offline.state = "offline";
    offline.detail = place.why.detail;
    offline.min_in_sync = topic.min_in_sync;
    const partition_id id{topic.id, number};
    if (!place.leader)
      return describe_by_record(id, std::move(offline), then);
    self->request(place.leader, std::min(patience(), describe_patience), atom::describe_v)
        .then([then](const partition_view& found) { then(found); },
              [this, id, offline, then](const caf::error& why) mutable {
                offline.detail = to_failure(why).detail;
                describe_by_record(id, std::move(offline), then);
              });
  }

  // ---- Groups -----------------------------------------------------------------------------------

  void operator()(call_id call, const list_groups_call& what) {
    look_up_topic(self, args.node, what.topic,
                  [this, call](const topic_ptr& found, const failure* why) {
                    if (why)
                      return answer(call, *why);
                    describe({found}, [this, call](const std::vector<topic_details>& all) {
                      answer(call, merge_groups(all.front()));
                    });
                  });
  }

  static std::vector<group_details> merge_groups(const topic_details& topic) {
    std::map<std::string, group_details> by_name;
    for (const auto& partition : topic.partitions)
      for (const auto& view : partition.groups) {
        auto& group = by_name[view.group];
        group.name = view.group;
        group.policy = view.policy;
        group.partitions.push_back({partition.number, view});
      }
    std::vector<group_details> result;
    for (auto& [name_of, group] : by_name)
      result.push_back(std::move(group));
    return result;
  }

  void operator()(call_id call, const set_group_call& what) {
    if (!is_valid_name(what.group))
      return answer(
          call, failure{ec::bad_name, "\"" + what.group +
                                          "\" is not a valid group name: use 1 to 128 characters "
                                          "of a-z A-Z 0-9 . _ -, not beginning with a dot"});
    if (const auto why = bad_update(what.change, *args.node))
      return answer(call, *why);
    at_every_leader(call, what.topic, [this, what](const partition_leader_actor& leader) {
      return self->request(leader, patience(), atom::group_v, what.group, what.change);
    });
  }
  void operator()(call_id call, const delete_group_call& what) {
    at_every_leader(call, what.topic, [this, what](const partition_leader_actor& leader) {
      return has_trash()
                 ? self->request(leader, patience(), atom::remove_v, what.group, what.discard)
                 : self->request(leader, patience(), atom::remove_v, what.group);
    });
  }

  void operator()(call_id call, const seek_group_call& what) {
    if (!what.target.only_look &&
        args.node->figures->clients->member_count(what.topic, what.group) > 0)
      return answer(
          call,
          failure{
              ec::bad_argument,
              "group \"" + what.group +
                  "\" has Kafka consumers, whose next commit would undo a seek: stop them first"});
    forward_to_leader(call, what, atom::seek_v, what.group, what.target);
  }

  /// A partition without a leader gets its finding here, because there is no leader to ask.
  void operator()(call_id call, const explain_group_call& what) {
    struct gathering {
      findings all;
      std::size_t left, strangers = 0; ///< partitions; those that do not know the group
      failure unknown{ec::none, {}};
    };
    with_topic(call, what.topic, [this, call, what](const topic_view& found) {
      const auto count = found.partitions.size();
      const auto g = std::make_shared<gathering>(gathering{findings(count), count});
      const auto told = [this, call, g](std::size_t at, finding one) {
        g->all[at] = std::move(one);
        if (--g->left > 0)
          return;
        if (g->strangers == g->all.size())
          answer(call, g->unknown);
        else
          answer(call, std::move(g->all));
      };
      for (std::uint32_t at = 0; at < count; ++at) {
        const auto& place = found.partitions[at];
        if (!place.leader) {
          told(at, diagnose_leaderless(found.name, at, place.why.detail));
          continue;
        }
        self->request(place.leader, std::min(patience(), describe_patience), atom::explain_v,
                      what.group)
            .then([told, at](const finding& one) { told(at, one); },
                  [told, at, g, topic = found.name](const caf::error& why) {
                    auto reason = to_failure(why);
                    if (reason.code != ec::unknown_group)
                      return told(at, diagnose_leaderless(topic, at, reason.detail));
                    ++g->strangers;
                    g->unknown = std::move(reason);
                    told(at, {finding::cause::nothing,
                              "Nothing is stuck: the group has not started in this partition."});
                  });
      }
    });
  }

  void operator()(call_id call, const count_group_call& what) {
    with_topic(call, what.topic, [this, call, what](const topic_view& found) {
      for (const auto& place : found.partitions)
        if (!place.leader)
          return answer(call, place.why);
      const auto sum = std::make_shared<count_sum>(found.partitions.size());
      const auto told = [this, call, sum](const result<group_count>& one) {
        if (auto all = sum->add(one))
          answer(call, *std::move(all));
      };
      for (const auto& place : found.partitions)
        self->request(place.leader, std::min(patience(), describe_patience), atom::count_v,
                      what.wish)
            .then([told](const group_count& one) { told(one); },
                  [told](const caf::error& why) { told(to_failure(why)); });
    });
  }

  void operator()(call_id call, const purge_topic_call& what) {
    forward_to_leader(call, what, atom::purge_v, what.wish);
  }

  void operator()(call_id call, const saw_dropped_call& what) {
    at_every_leader(call, what.topic, [this, what](const partition_leader_actor& leader) {
      return self->request(leader, patience(), atom::alarm_v, what.group);
    });
  }

  /// The same request to each partition; answers `done` when all did it, else the first failure.
  /// `unknown_group` counts only if no partition has the group.
  template <class Ask>
  void at_every_leader(call_id call, const std::string& topic, Ask ask) {
    with_topic(call, topic, [this, call, ask](const topic_view& found) {
      for (const auto& place : found.partitions)
        if (!place.leader)
          return answer(call, place.why);
      const auto left = std::make_shared<std::size_t>(found.partitions.size());
      const auto failed = std::make_shared<std::optional<failure>>();
      const auto with_group = std::make_shared<std::size_t>(*left);
      const auto one_less = [this, call, left, failed] {
        if (--*left > 0)
          return;
        if (*failed)
          answer(call, **failed);
        else
          answer(call, done{});
      };
      for (const auto& place : found.partitions)
        ask(place.leader)
            .then([one_less](done) { one_less(); },
                  [one_less, failed, with_group](const caf::error& error) {
                    const auto why = to_failure(error);
                    if (!*failed && (why.code != ec::unknown_group || --*with_group == 0))
                      *failed = why;
                    one_less();
                  });
    });
  }

  // ---- Transactions -----------------------------------------------------------------------------

  void operator()(call_id call, const decide_call& what) { transactions.decide(call, what); }
  void operator()(call_id call, const list_undecided_call& what) { transactions.list(call, what); }

  // ---- Kafka's clients
  // ---------------------------------------------------------------------------

  void operator()(call_id call, const fetch_call& what) { fetches.fetch(call, what); }
  void operator()(call_id call, const list_leaders_call& what) {
    forward(call, what, self->request(partitions(), patience(), atom::list_v));
  }
  void operator()(call_id call, const group_offset_call& what) {
    if (!args.node->has_version(cluster_version_0_2))
      return answer(call, needs_version(cluster_version_0_2, "Kafka's protocol"));
    with_leader(call, what.topic, what.partition,
                [this, call, what](partition_id, const partition_leader_actor& leader) {
                  forward_watched<offset_result>(call, leader, atom::group_v, what.request);
                });
  }
  void operator()(call_id call, const find_offset_call& what) {
    with_topic(call, what.topic, [this, call, what](const topic_view& found) {
      find_offset(*this, call, found, what);
    });
  }
  void operator()(call_id call, const delete_records_call& what) {
    with_topic(call, what.topic, [this, call, what](const topic_view& found) {
      if (const auto why = not_led_here(*this, found, what.partition))
        return answer(call, *why);
      const auto before = what.before.value_or(fetch_handler::up_to_high_watermark);
      const auto& leader = found.partitions[what.partition].leader;
      forward(call, what, self->request(leader, patience(), atom::fetch_v, before, what.discard));
    });
  }

  // ---- The books --------------------------------------------------------------------------------

  void operator()(call_id call, const audit_call& what) {
    with_leader(call, what.topic, what.partition,
                [this, call, what](partition_id, const partition_leader_actor& leader) {
                  forward_watched<audit_answer>(call, leader, atom::audit_v, what.node,
                                                what.number);
                });
  }

  void operator()(call_id call, const audit_edges_call&) { survey_edges(*this, call); }

  void operator()(call_id call, const verify_call& what) {
    with_topic(call, what.topic, [this, call, what](const topic_view& found) {
      if (what.partition >= found.partitions.size())
        return answer(call, verify_result{verify_finding::unknown,
                                          no_partition(found, what.partition).detail});
      if (const auto& leader = found.partitions[what.partition].leader)
        forward(call, what,
                self->request(leader, patience(), atom::verify_v, what.offset, what.entry));
      else // the message may still be in some node's store, even a damaged one
        forward(call, what,
                self->request(partitions(), patience(), atom::verify_v, found.name, what.partition,
                              what.offset, what.entry));
    });
  }

  void operator()(call_id call, const trace_call& what) {
    forward_to_leader(call, what, atom::trace_v, what.offset);
  }

  void operator()(call_id call, const find_messages_call& what) {
    forward_to_leader(call, what, atom::trace_v, what.key, what.before,
                      std::min(what.most, found_max));
  }

  void operator()(call_id call, const browse_call& what) {
    if (const auto why = bad_filter(what.wish.filter, *args.node))
      return answer(call, *why);
    forward_to_leader(call, what, atom::read_v, what.wish);
  }

  void operator()(call_id call, const backup_call& request) {
    serve_backup_call(*this, call, request);
  }

  /// The calls about the trash and the cluster.
  void operator()(call_id call, const auto& request) { serve(*this, call, request); }

  // ---- Alarms -----------------------------------------------------------------------------------

  void operator()(call_id call, const tell_alarms_call& what) {
    const auto handler = find_role<alarm_desk_actor>(self->system(), role::alarm_desk);
    forward(call, what, self->request(handler, patience(), atom::alarm_v, what.what));
  }

  /// A client that names another process knows none of this process's news.
  void operator()(call_id call, const list_alarms_call& what) {
    const bool known = what.started == args.node->started;
    const auto wait = std::clamp(what.patience, milliseconds{0}, follow_patience_max);
    self->request(find_role<alarm_desk_actor>(self->system(), role::alarm_desk), patience() + wait,
                  atom::follow_v, known ? what.after : std::uint64_t{0},
                  known ? wait : milliseconds{0})
        .then(
            [this, call](const alarm_news_ptr& news) {
              answer(call, alarms_answer{args.node->started, news});
            },
            pass_error{this, call});
  }

  // ---- The process ------------------------------------------------------------------------------

  void operator()(call_id call, const node_stats_call& what) {
    answer(call, std::make_shared<const node_figures>(read_process_figures(), args.node->started,
                                                      args.node->data->statistics().sync_calls));
    if (what.reset_memory_peak)
      reset_memory_peak();
  }
};

static admin_session_actor::behavior_type
admin_session(admin_session_actor::stateful_pointer<admin_session_state> self,
              admin_session_args args) {
  auto& state = self->state;
  state.self = self;
  state.args = std::move(args);
  lent_thread::admit(*self); // for decisions; no other call lends a thread
  self->set_down_handler([&state](const caf::down_msg& down) {
    state.transactions.leader_down(down.source);
    state.leader_down(down.source);
  });
  return {
      [&state](atom::admin, call_id call, const admin_call& what) {
        std::visit([&](const auto& each) { state(call, each); }, what);
      },
      [&state](atom::vanished) { state.quit(); },
      [&state](atom::changed, call_id call, std::uint32_t part) { state.fetches.wake(call, part); },
      [&state](atom::tick) { state.fetches.tick(); },
  };
}

admin_session_actor spawn_admin_session(caf::actor_system& system, admin_session_args args) {
  return system.spawn(admin_session, std::move(args));
}

} // namespace waybill
