// A courier's actor: its host, and the table of its messages.
#include "actors/partition/courier.hpp"

#include "actors/partition/actor_hosts.hpp"
#include "actors/rules/serving/courier.hpp"
#include "actors/session/intercepted_request.hpp"
#include "actors/topic_leaders.hpp"

#include <limits>

namespace waybill {

class courier_state final : courier_host {
public:
  static inline const char* name = "courier";

  courier_state(courier_actor::pointer self, courier_args args)
      : self_{self}, node_{std::move(args.node)}, leader_{std::move(args.leader)},
        rules_{std::move(args.order), *this} {}

  courier_actor::behavior_type start() {
    self_->set_down_handler([this](const caf::down_msg& down) { lose(down.source); });
    self_->monitor(leader_);
    rules_.go_on();
    return {
        [this](atom::published, const publish_outcomes& outcomes) {
          for (const auto& each : outcomes)
            if (target_ && each.question == question_)
              answer(each);
        },
        [this](atom::tick) { rules_.go_on(); },
    };
  }

private:
  void read_letters(answer_to<letter_list> then) override {
    const auto& order = rules_.order();
    read_letters_behind_writer(self_, *node_, std::move(then), atom::redrive_v, order.source,
                               order.group, order.what.dead_letters,
                               std::numeric_limits<std::uint64_t>::max());
  }

  void send(publish_request batch, receipt_to then) override {
    question_ = batch.question;
    then_ = std::move(then);
    // A name that is unknown here, or another topic's, does not prove the target deleted: this node
    // may be behind, or the coordinator may have lost the record.
    const auto partitions =
        find_role<partition_supervisor_actor>(self_->system(), role::partition_supervisor);
    when_answered<topic_ptr>(self_->request(partitions, node_->bounds.storage.request_timeout,
                                            atom::resolve_v,
                                            exact_topic{rules_.order().what.target.topic}),
                             [this, batch](const result<topic_ptr>& found) {
                               if (found && !(*found)->deletion)
                                 send_to(**found, batch);
                               else if (found || found.error().code == ec::unknown_topic)
                                 fail(target_deleted());
                               else
                                 fail({ec::partition_offline, found.error().detail});
                             });
  }

  [[nodiscard]] failure target_deleted() const {
    return {ec::unknown_topic, "the topic \"" + rules_.order().what.topic + "\" was deleted"};
  }

  void send_to(const topic_view& found, const publish_request& batch) {
    const auto& transfer = rules_.order().what;
    if (transfer.target.number >= found.partitions.size())
      return fail({ec::partition_offline, "this node has not heard yet that the topic has grown"});
    const auto& place = found.partitions[transfer.target.number];
    if (!place.leader)
      return fail({ec::partition_offline, place.why.detail});
    intercept(self_, *node_, found.name, transfer.target.number, batch,
              [this, leader = place.leader](publish_request request) {
                target_ = leader;
                if (target_ != leader_) // the own leader is monitored already
                  self_->monitor(target_);
                self_->send(target_, atom::publish_v, caf::actor_cast<publisher_actor>(self_),
                            std::move(request));
              });
  }

  void wake_later() override { self_->delayed_send(self_, look_up_again, atom::tick_v); }

  void end(const carried& outcome) override {
    self_->send(leader_, atom::carried_v, rules_.order().begun, outcome);
    self_->quit();
  }

  void lose(const caf::actor_addr& who) {
    if (who == leader_.address())
      self_->quit();
    else if (target_ && who == target_.address())
      fail({ec::timed_out, "the target's leader has ended before it answered"});
  }

  void fail(const failure& why) { answer({question_, why, {}, {}}); }

  void answer(const publish_outcome& outcome) {
    if (const auto asked = std::exchange(target_, {}); asked && asked != leader_)
      self_->demonitor(asked.address());
    std::exchange(then_, nullptr)(outcome);
  }

  courier_actor::pointer self_;
  context_ptr node_;
  partition_leader_actor leader_;
  courier rules_;
  partition_leader_actor target_; ///< while its answer is awaited
  std::uint64_t question_ = 0;
  receipt_to then_;
};

static courier_actor::behavior_type
run_courier(courier_actor::stateful_pointer<state_holder<courier_state>> self, courier_args args) {
  return self->state.held.emplace(self, std::move(args)).start();
}

courier_actor spawn_courier(caf::actor_system& system, courier_args args) {
  return system.spawn(run_courier, std::move(args));
}

} // namespace waybill
