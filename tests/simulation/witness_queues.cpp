// What the witness demands of first deliveries and of a closing.
#include "scene.hpp"
#include "witness.hpp"

#include <algorithm>

namespace waybill::simulation {

/// A leader that does not know yet that it is deposed cannot know what later leaders deliver. So
/// its flag speaks for itself and the leaders before it.
void witness::flags(epoch leading, log_index applied, const std::string& group,
                    const delivery_order& what) {
  demand(!what.is_first || what.attempt == 1, "a later attempt is flagged as a first delivery");
  const auto found = groups_.find(group);
  if (found == groups_.end() || applied < found->second.created || leading < scene_.record.forced)
    return; // an earlier group of that name, or a log that was given up
  const auto [known, is_new] = found->second.had.try_emplace(what.offset, leading);
  demand(!what.is_first || is_new || known->second > leading,
         "a message is flagged as a first delivery that its group has had");
  known->second = std::min(known->second, leading);
  if (what.attempt == 1)
    scene_.seen.saw(what.is_first ? "delivery flagged as first" : "first attempt without the flag");
}

/// A burial that a full disk has postponed was decided before.
void witness::check_dropped(const group& g, message_offset offset, epoch written) const {
  constexpr milliseconds lease_min{100};
  const auto out = g.out.find(offset);
  demand(scene_.was_disk_full || out == g.out.end() || out->second.leading >= written ||
             scene_.time.now() >= out->second.at + lease_min,
         "a new leader drops a message that a consumer may still hold");
}

void witness::read_closing(const entry& e) {
  demand(!is_closed(), "a partition is closed twice");
  demand(transactions_.undecided() == 0, "a message is undecided in a closed partition");
  for (const auto& [name, each] : groups_)
    demand(each.may_be_settled.outside({{}, e.first_offset}).empty(),
           "a message is unsettled in a closed partition");
  closings_.push_back(e.index);
  was_closed_ = true;
  scene_.seen.saw("closing committed");
}

/// Every replica is closed from that entry on, also by a checkpoint, and stays empty.
void witness::check_closed(const replicated_state& state) const {
  const auto& groups = state.groups();
  const auto applied = std::ranges::upper_bound(closings_, state.at().index) - closings_.begin();
  demand(groups.is_closed() == (applied % 2 == 1),
         "a replica and the log differ on whether the partition is closed");
  if (!groups.is_closed())
    return;
  for (const auto& name : groups.group_names())
    demand(groups.unread_below(name, state.next_offset()) == 0,
           "a message is unsettled in a closed partition");
}

void witness::told_closed() const {
  demand(was_closed_, "a partition is called closed before that is committed");
}

} // namespace waybill::simulation
