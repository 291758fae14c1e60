// Gathers the confirms of a turn into few answers.
#include "net/amqp/rules/confirm_window.hpp"

#include "storage/model/assert.hpp"

#include <algorithm>

namespace waybill::amqp {

std::uint64_t confirm_window::begin() {
  fates_.push_back(fate::open);
  return first_ + fates_.size() - 1;
}

void confirm_window::finish(std::uint64_t number, fate how) {
  WAYBILL_ASSERT(number >= first_ && number - first_ < fates_.size());
  WAYBILL_ASSERT(fates_[number - first_] == fate::open && how != fate::open); // finished once
  fates_[number - first_] = how;
  untold_.push_back(number);
}

/// Nacks go first: a client takes a later `multiple` for all that it has not heard of.
std::vector<confirm_window::answer> confirm_window::take_answers() {
  const auto first_open = std::ranges::find(fates_, fate::open);
  const auto end = first_ + static_cast<std::uint64_t>(first_open - fates_.begin());
  std::vector<answer> answers;
  answer together;
  for (const auto number : untold_) {
    const auto what = fates_[number - first_];
    if (what == fate::failed || number >= end)
      answers.push_back({number, what, false});
    else
      together = {std::max(number, together.number), what, together.number != 0};
  }
  if (together.number != 0)
    answers.push_back(together);
  untold_.clear();
  fates_.erase(fates_.begin(), first_open);
  first_ = end;
  return answers;
}

} // namespace waybill::amqp
