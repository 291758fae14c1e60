// A follower's messages in the simulated network, and the mistakes that are planted in them.
#include "hosted_follower.hpp"

#include "node.hpp"
#include "planted_mistakes.hpp"

namespace waybill::simulation {

hosted_follower::hosted_follower(scene& s, host& at, const replica_name& self)
    : id{++s.names}, scene_{s}, at_{at}, disk_{s, at, *this}, rules_{{s.partition, s.topic, self,
                                                                      durability::replicated,
                                                                      small_pace().replay_bytes},
                                                                     s.bounds,
                                                                     disk_,
                                                                     *this} {}

void hosted_follower::follow(const follow_wish& wish, way_to_leader leader,
                             answer_to<replica_stand> answer) {
  rules_.follow(
      wish,
      [this, leader, answer](const result<replica_stand>& stand) {
        if (stand)
          leader_ = leader;
        answer(stand);
      },
      at_.now());
}

void hosted_follower::replicate(replication message) {
  const auto last = message.previous.index.value + message.count;
  scene_.seen.saw("request that was overtaken", last < rules_.log().end().index.value);
  if (scene_.how.planted != mistake::none && rules_.state())
    plant_mistakes(message);
  rules_.replicate(message, at_.now());
}

void hosted_follower::plant_mistakes(replication& message) {
  const auto& log = rules_.log();
  if (scene_.makes(mistake::ignores_previous) && message.count > 0)
    planted_mistakes::ignore_previous(rules_, message);
  const log_index last{message.previous.index.value + message.count};
  if (scene_.makes(mistake::truncates_committed) && message.leading == log.promised() &&
      last < log.end().index && last >= rules_.state()->at().index)
    disk_.replicate({scene_.partition, message.leading, last, {}}, [](const auto&, const auto&) {});
}

void hosted_follower::answer(const replica_answer& answer) {
  scene_.seen.saw("log that did not match", answer.what == replica_answer::kind::earlier);
  leader_(answer, rules_.log().end());
}

void hosted_follower::applied(const entry& e, const applied_entry& changes) {
  scene_.eyes.follower_applies(e);
  if (scene_.makes(mistake::seek_reopens_rollback))
    planted_mistakes::reopen_rollbacks(*rules_.state(), e, nullptr);
  scene_.eyes.keeps_books(*rules_.state());
  if (const auto* const record = std::get_if<group_record>(&changes.record))
    scene_.eyes.group_changed(*record, *rules_.state(), e.index);
}

void hosted_follower::has_caught_up(std::uint64_t number) {
  at_.soon({}, [&at = at_, copy = rules_.terms().self.copy, number] {
    at.process->keeper().has_caught_up(copy, number);
  });
}

void hosted_follower::wake_after(milliseconds span) {
  at_.soon(span, if_alive([this] { rules_.tick(at_.now()); }));
}

void hosted_follower::end(const failure& why) {
  if (has_ended())
    return;
  lifetime::end();
  scene_.seen.saw("entry of a follower without room", why.code == ec::disk_full);
  at_.soon({}, [&at = at_, own = id, why] { at.process->follower_ended(own, why); });
}

void hosted_follower::install(epoch leading, const whole_copy& copy,
                              const answer_to<void>& answer) {
  if (leading != at_.fenced() || !rules_.state())
    return answer(failure{ec::not_leader, "another epoch was promised"});
  const auto made_way = rules_.make_way(&copy.up_to.state, at_.now());
  if (!made_way && !scene_.makes(mistake::replaces_whole_copies)) {
    scene_.seen.saw("checkpoint that was not needed");
    return answer(made_way);
  }
  scene_.eyes.log().gives_up(at_);
  scene_.seen.saw("copy filled from a checkpoint");
  scene_.seen.saw("replica on a small disk filled from a checkpoint", at_.disk->is_short_of_room());
  scene_.seen.saw("copy filled from a checkpoint amid troubles", scene_.is_calm ? 0 : 1);
  const auto fill = [partition = scene_.partition, name = copy_id{++scene_.names}, copy,
                     leading](model_store& disk) -> result<void> {
    if (const auto begun = disk.begin_filling(partition, name, copy.up_to, copy.dropped); !begun)
      return begun;
    if (const auto filled = disk.fill(partition, copy.entries); !filled)
      return filled;
    if (const auto filled = disk.fill_letters(partition, copy.letters); !filled)
      return filled;
    if (const auto finished = disk.finish_filling(partition); !finished)
      return finished;
    return disk.write({.entries = {}, .records = {}, .promises = {{partition, leading}}});
  };
  at_.write(fill, if_alive([this, answer](const result<void>& written) {
              answer(written);
              end(written ? failure{ec::none, "its copy has another name"} : written.error());
            }));
}

} // namespace waybill::simulation
