// Cuts waiting messages into frames, lane by lane, and gathers the frames for one write.
#include "actors/rules/links/link_lanes.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

namespace {

constexpr std::size_t batch_bytes = 256 * 1'024;
constexpr std::size_t copied_bytes_max = 64 * 1'024;
constexpr std::size_t run_copied_max = 2 * 1'024; ///< a longer run is cheaper to refer to
constexpr std::size_t parts_max = 512;            ///< a system call takes 1,024

/// A message's cost in memory: many small messages take more than their bytes.
std::size_t cost_of(const link_message& what) { return what.size() + 4 * sizeof what; }

} // namespace

link_batch::link_batch() { copied_.reserve(copied_bytes_max); }

void link_batch::written(std::size_t count) {
  while (count > 0) {
    auto& part = parts_[first_];
    const auto taken = std::min(count, part.size());
    part.remove_prefix(taken);
    count -= taken;
    if (part.empty())
      ++first_;
  }
  if (is_done())
    clear();
}

void link_batch::clear() {
  copied_.clear();
  parts_.clear();
  sent_.clear();
  first_ = bytes_ = 0;
}

/// Whether one more piece fits, in whatever runs it lies: each run takes at most two parts.
bool link_batch::has_room() const noexcept {
  return bytes_ < batch_bytes && parts_.size() < parts_max &&
         copied_.size() + link_head_bytes + run_copied_max <= copied_bytes_max;
}

void link_batch::add(std::string_view run) {
  bytes_ += run.size();
  if (run.size() <= run_copied_max && copied_.size() + run.size() <= copied_bytes_max)
    add_copy(run);
  else
    parts_.push_back(run);
}

void link_batch::add_copy(std::string_view run) {
  const auto* const end = copied_.data() + copied_.size();
  copied_ += run;
  if (!parts_.empty() && parts_.back().data() + parts_.back().size() == end)
    parts_.back() = {parts_.back().data(), parts_.back().size() + run.size()};
  else
    parts_.emplace_back(end, run.size());
}

void link_lanes::push(link_lane lane, link_message what) {
  bytes_ += cost_of(what);
  if (lane == urgent_lane)
    return urgent_.push_back(std::move(what));
  auto& waiting = lanes_[lane].waiting;
  waiting.push_back(std::move(what));
  if (waiting.size() == 1)
    turns_.push_back(lane);
}

bool link_lanes::may_begin(const link_message& what) const {
  return what.size() <= piece_bytes_max || begun_ == 0 ||
         begun_ + what.size() <= gathered_bytes_max_;
}

bool link_lanes::cut(link_lane number, const link_message& from, std::size_t& sent,
                     link_batch& to) {
  const auto size = std::min(piece_bytes_max, from.size() - sent);
  const auto head = encode(link_frame{number, static_cast<std::uint32_t>(from.size()),
                                      static_cast<std::uint32_t>(size)});
  to.add({head.data(), head.size()});
  for (auto left = size; left > 0;) {
    const auto run = from.run(sent).substr(0, left);
    to.add(run);
    sent += run.size();
    left -= run.size();
  }
  return sent == from.size();
}

void link_lanes::take(link_batch& to) {
  while (!urgent_.empty() && to.has_room()) {
    std::size_t sent = 0;
    cut(urgent_lane, urgent_.front(), sent, to);
    bytes_ -= cost_of(urgent_.front());
    to.sent_.push_back(std::move(urgent_.front()));
    urgent_.pop_front();
  }
  for (std::size_t passed = 0; passed < turns_.size() && to.has_room();) {
    const auto number = turns_.front();
    turns_.pop_front();
    auto& own = lanes_.find(number)->second;
    const auto size = own.waiting.front().size();
    const bool is_in_pieces = size > piece_bytes_max;
    if (own.sent == 0 && !may_begin(own.waiting.front())) {
      turns_.push_back(number);
      ++passed;
      continue;
    }
    passed = 0;
    if (is_in_pieces && own.sent == 0)
      begun_ += size;
    if (cut(number, own.waiting.front(), own.sent, to)) {
      begun_ -= is_in_pieces ? size : 0;
      bytes_ -= cost_of(own.waiting.front());
      own.sent = 0;
      to.sent_.push_back(std::move(own.waiting.front()));
      own.waiting.pop_front();
    }
    if (own.waiting.empty())
      lanes_.erase(number);
    else
      turns_.push_back(number);
  }
}

} // namespace waybill
