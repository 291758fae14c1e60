// Cuts batches, and decides what follows from each answer.
#include "actors/rules/amqp/publish_lane.hpp"

#include <algorithm>
#include <iterator>

namespace waybill::amqp {

namespace {

/// What comes while so many are under way goes into the next batch, and shares its sync.
constexpr std::uint64_t under_way_max = 4;
constexpr std::uint64_t usual_batch_bytes = 256u << 10;

/// At least the bytes that the message takes in a batch.
std::uint64_t weight_of(const message_view& message) {
  constexpr std::uint64_t of_message = 160, of_header = 40;
  auto bytes = of_message + message.key.size() + message.body.size();
  for (const auto& [name, value] : message.headers)
    bytes += of_header + name.size() + value.size();
  return bytes;
}

bool belong_together(const lane_message& first, const lane_message& second) {
  return first.transaction != 0 && first.transaction == second.transaction;
}

shared_bytes bytes_of(std::vector<lane_message>& messages) {
  std::vector<message_view> views;
  std::vector<message_spans> spans;
  views.reserve(messages.size());
  for (auto& each : messages) {
    each.spans.position = static_cast<std::uint32_t>(views.size());
    if (each.spans.delay.count() > 0 || each.spans.time_to_live.count() > 0)
      spans.push_back(each.spans);
    views.push_back(std::move(each.content)); // lent, to save a copy of its headers
  }
  shared_bytes made{batch_of_messages(views, spans)};
  for (std::size_t i = 0; i < views.size(); ++i)
    messages[i].content = std::move(views[i]);
  return made;
}

/// The partition has looked at the batch, and will never take it.
bool is_refused_for_good(ec code) {
  return code == ec::rejected || code == ec::message_too_large || code == ec::batch_too_large ||
         code == ec::bad_argument || code == ec::limit_reached || code == ec::malformed_batch;
}

/// Nobody can tell any more whether the batch has arrived.
bool is_unknowable(ec code) { return code == ec::number_reused || code == ec::too_old_to_know; }

} // namespace

void publish_lane::opened(batch_number last) {
  is_open_ = true;
  last_ = last;
  for (auto& each : batches_) {
    each.is_under_way = false;
    if (each.number > last)
      each.number = {};
  }
}

publish_lane::batch publish_lane::cut_waiting() {
  batch made;
  std::uint64_t bytes = 0;
  while (!waiting_.empty() && made.messages.size() < bounds_.batch_messages_max) {
    auto& each = waiting_.front();
    bytes += weight_of(each.content);
    if (!made.messages.empty()) {
      const bool is_bound = belong_together(made.messages.back(), each);
      // A transaction begins a batch, so that it has all of the room.
      if (bytes > bounds_.batch_bytes_max ||
          (!is_bound && (bytes > usual_batch_bytes || each.transaction != 0)))
        break;
    }
    made.messages.push_back(std::move(each));
    waiting_.pop_front();
  }
  return made;
}

std::optional<publish_lane::sending> publish_lane::next() {
  auto found = std::ranges::find(batches_, false, &batch::is_under_way);
  const auto under_way = static_cast<std::uint64_t>(found - batches_.begin());
  if (!is_open_ || under_way >= std::min(under_way_max, bounds_.in_flight_max))
    return std::nullopt;
  if (found == batches_.end()) {
    if (waiting_.empty())
      return std::nullopt;
    found = batches_.insert(found, cut_waiting());
  }
  if (found->bytes.size() == 0)
    found->bytes = bytes_of(found->messages);
  if (found->number == batch_number{})
    found->number = last_ = batch_number{last_.value + 1};
  found->is_under_way = true;
  return sending{found->number, batch_number{found->number.value - 1}, found->bytes};
}

bool publish_lane::halve(std::deque<batch>::iterator which) {
  auto& all = which->messages;
  std::vector<std::ptrdiff_t> joints;
  for (std::size_t i = 1; i < all.size(); ++i)
    if (!belong_together(all[i - 1], all[i]))
      joints.push_back(static_cast<std::ptrdiff_t>(i));
  if (joints.empty())
    return false;
  const auto middle = all.begin() + joints[joints.size() / 2];
  batch second{{std::make_move_iterator(middle), std::make_move_iterator(all.end())}};
  all.erase(middle, all.end());
  *which = batch{std::move(all)};
  batches_.insert(std::next(which), std::move(second));
  return true;
}

void publish_lane::answered(batch_number number, const failure& why) {
  const auto found = std::ranges::find(batches_, number, &batch::number);
  if (!is_open_ || found == batches_.end())
    return;
  if (why.code != ec::none) {
    close();
    if (is_refused_for_good(why.code) ? halve(found) : !is_unknowable(why.code))
      return;
  }
  for (const auto& each : found->messages)
    if (why.code == ec::none)
      each.waiter->stored();
    else
      each.waiter->failed(why);
  batches_.erase(found);
}

void publish_lane::expire(milliseconds now, const failure& why) {
  while (!batches_.empty() && batches_.front().messages.front().deadline <= now) {
    for (const auto& each : batches_.front().messages)
      each.waiter->failed(why);
    batches_.pop_front();
    close();
  }
  while (!waiting_.empty() && waiting_.front().deadline <= now) {
    waiting_.front().waiter->failed(why);
    waiting_.pop_front();
  }
}

std::vector<lane_message> publish_lane::take_all() {
  std::vector<lane_message> all;
  for (auto& each : batches_)
    std::ranges::move(each.messages, std::back_inserter(all));
  std::ranges::move(waiting_, std::back_inserter(all));
  batches_.clear();
  waiting_.clear();
  close();
  return all;
}

} // namespace waybill::amqp
