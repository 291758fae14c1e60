// What the witness demands of dead letters that go to another partition.
#include "scene.hpp"
#include "storage/model/records_codec.hpp"
#include "witness.hpp"

#include <algorithm>

namespace waybill::simulation {

void witness::read_transfer(const entry& e) {
  const auto record = decode_transfer_record(e.body.view());
  if (record->action == transfer_action::begin) {
    transfer begun{e.index, {}};
    for (const auto letter : record->what.dead_letters)
      begun.texts.push_back(texts_.at(letter));
    return demand(transfers_.emplace(record->what.opened, std::move(begun)).second,
                  "two transfers have the same opening");
  }
  const auto found = std::ranges::find(transfers_, record->begun,
                                       [](const auto& each) { return each.second.begun; });
  demand(found != transfers_.end(), "a transfer ends that never began");
  auto& ended = found->second;
  if (record->action == transfer_action::done) {
    scene_.seen.saw("transfer done");
    demand(ended.arrived == std::pair{record->entry, record->first},
           "dead letters leave that the target has not committed");
  } else if (record->action == transfer_action::doubt) {
    scene_.seen.saw("transfer in doubt");
  } else if (record->reason == "given up by hand") {
    scene_.seen.saw("transfer given up by hand");
  } else {
    scene_.seen.saw("transfer abandoned");
    demand(!ended.arrived, "dead letters stay although the target has them");
    ended.is_abandoned = true;
  }
}

/// The target has committed this batch.
void witness::arrives(const entry& e, producer_epoch opened,
                      const std::vector<std::string>& texts) {
  const auto found = transfers_.find(opened);
  demand(found != transfers_.end(), "a batch arrives before the log tells of its transfer");
  auto& sent = found->second;
  demand(!sent.arrived, "a transfer arrives twice");
  demand(!sent.is_abandoned, "a transfer arrives whose dead letters have stayed");
  demand(sent.texts == texts, "a dead letter arrives as another message");
  sent.arrived = {position_of(e), e.first_offset};
}

} // namespace waybill::simulation
