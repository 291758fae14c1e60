// Messages between the two partitions of a history.
#include "transfer_lines.hpp"

#include "node.hpp"

namespace waybill::simulation {

namespace {

constexpr place source_place = 301; ///< in the target's network
constexpr milliseconds target_answer_max{60}, send_again{15};

/// Asks the node that the target's record names, as a client of that partition.
template <class T>
void ask_target(scene& source, host& from, std::function<void(hosted_leader&, answer_to<T>)> work,
                answer_to<T> then) {
  auto& target = *source.target;
  const auto open = std::make_shared<answer_to<T>>(std::move(then));
  const auto once = [open](const result<T>& answer) {
    if (*open)
      std::exchange(*open, nullptr)(answer);
  };
  const auto to = target.record.leader.node;
  if (to == 0)
    return from.soon({}, [once] { once(failure{ec::partition_offline, "nobody leads"}); });
  from.soon(target_answer_max, [once] { once(failure{ec::timed_out, "no answer"}); });
  const answer_to<T> back = [&target, &from, process = from.id, to, once](const result<T>& answer) {
    target.send(
        to, source_place,
        [&from, process, once, answer] { from.run(process, [once, answer] { once(answer); }); },
        wire::once);
  };
  target.send(
      source_place, to,
      [&there = target.node(to), work, back] {
        if (auto* const lead = there.process->leads())
          work(*lead, back);
        else
          back(failure{ec::partition_offline, "this node does not lead"});
      },
      wire::once);
}

} // namespace

class transfer_lines::hosted_courier final : public lifetime, courier_host {
public:
  hosted_courier(transfer_lines& of, courier_order order)
      : of_{of}, disk_{of.scene_, of.at_, *this}, rules_{std::move(order), *this} {}

  void wake_after(milliseconds span) {
    of_.at_.soon(span, if_alive([this] { rules_.go_on(); }));
  }

private:
  void read_letters(answer_to<letter_list> then) override {
    of_.scene_.seen.saw("transfer taken over by another leader");
    disk_.read_letters(rules_.order().group, rules_.order().what.dead_letters, std::move(then));
  }

  void send(publish_request batch, receipt_to then) override {
    ask_target<publish_outcome>(
        of_.scene_, of_.at_,
        [batch](hosted_leader& there, const answer_to<publish_outcome>& back) {
          there.publish(batch, back);
        },
        if_alive([question = batch.question, then](const result<publish_outcome>& outcome) {
          then(outcome ? *outcome : publish_outcome{question, outcome.error(), {}, {}});
        }));
  }

  void wake_later() override { wake_after(send_again); }

  void end(const carried& outcome) override {
    lifetime::end();
    of_.at_.soon({}, of_.owner_.if_alive([&of = of_, begun = rules_.order().begun, outcome] {
      of.served_.transfers(of.at_.now()).carried_out(begun, outcome);
    }));
  }

  transfer_lines& of_;
  node_disk disk_;
  courier rules_;
};

transfer_lines::transfer_lines(scene& s, host& at, const lifetime& owner, served_partition& served)
    : scene_{s}, at_{at}, owner_{owner}, served_{served} {}
transfer_lines::~transfer_lines() = default;

void transfer_lines::find_topic(const std::string& name, host_answer<target_topic> then) {
  at_.soon(milliseconds{1},
           [answer = timed(owner_, at_, std::move(then)),
            found = target_topic{scene_.target->partition.topic, name, 1}] { answer(found); });
}

void transfer_lines::open(const std::string&, partition_id, const std::string& producer,
                          host_answer<opened_here> then) {
  const opening_request request{producer, ++scene_.names, true, naming::chosen};
  ask_target<opened_here>(
      scene_, at_,
      [request](hosted_leader& there, const answer_to<opened_here>& back) {
        there.open(request, back);
      },
      timed(owner_, at_, std::move(then)));
}

void transfer_lines::begin_courier(courier_order order) {
  auto& made = couriers_[order.begun];
  made = std::make_unique<hosted_courier>(*this, std::move(order));
  made->wake_after({});
}

void transfer_lines::end_courier(log_index begun) { couriers_.at(begun)->lifetime::end(); }

} // namespace waybill::simulation
