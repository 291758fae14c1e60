// Cuts batches, and decides what follows from each answer.
#include "actors/rules/delivery/publish_lane.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace waybill {

namespace {

/// What comes while so many are under way goes into the next batch, and shares its sync.
constexpr std::uint64_t under_way_max = 4;
constexpr std::uint64_t usual_batch_bytes = 256u << 10;
/// Batches that were cut short count by their size, so that many of them share a sync too.
constexpr std::uint64_t short_under_way_max = 256;
/// Up to this, one delay is as good as another.
constexpr milliseconds brief_delay{60'000};

bool belong_together(const lane_message& first, const lane_message& second) {
  return first.transaction != 0 && first.transaction == second.transaction;
}

/// Neither keeps the other on the disk for much longer than that one waits itself.
bool are_due_together(const lane_message& first, const lane_message& second) {
  const auto [sooner, later] = std::minmax(first.spans.delay, second.spans.delay);
  return sooner.count() == 0 ? later.count() == 0 : later <= std::max(2 * sooner, brief_delay);
}

/// The end of the message's transaction; without one, the next message.
template <class Iterator>
Iterator end_of_unit(Iterator first, Iterator end) {
  return std::find_if(std::next(first), end,
                      [&](const lane_message& each) { return !belong_together(*first, each); });
}

shared_bytes bytes_of(std::vector<lane_message>& messages) {
  std::vector<message_view> views;
  std::vector<message_spans> spans;
  views.reserve(messages.size());
  for (auto& each : messages) {
    each.spans.position = static_cast<std::uint32_t>(views.size());
    if (is_timed(each))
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

std::uint64_t weight_in_batch(const message_view& message) {
  constexpr std::uint64_t of_message = 160, of_header = 40;
  auto bytes = of_message + message.key.size() + message.body.size();
  for (const auto& [name, value] : message.headers)
    bytes += of_header + name.size() + value.size();
  return bytes;
}

bool is_timed(const lane_message& what) {
  return what.spans.delay.count() > 0 || what.spans.time_to_live.count() > 0;
}

bool is_timed_limit(const failure& why) {
  return why.code == ec::overloaded && why.remedy == failure_remedy::split;
}

/// The same messages give the same bytes again.
void publish_lane::close() {
  is_open_ = false;
  for (auto& each : batches_)
    each.bytes = {};
}

std::uint64_t publish_lane::serialised_bytes() const {
  std::uint64_t bytes = 0;
  for (const auto& each : batches_)
    bytes += each.bytes.size() > 0 ? each.weight : 0;
  return bytes;
}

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
  std::uint64_t bytes = 0, timed = 0;
  while (!waiting_.empty() && made.messages.size() < bounds_.batch_messages_max) {
    auto& each = waiting_.front();
    bytes += weight_in_batch(each.content);
    timed += is_timed(each) ? 1 : 0;
    if (!made.messages.empty() && bytes > bounds_.batch_bytes_max)
      break;
    if (!made.messages.empty() && !belong_together(made.messages.back(), each)) {
      // A transaction begins a batch, so that it has all of the room. So does a message with a time
      // at a full partition, so that its refusal keeps back nothing that came before it.
      if (bytes > usual_batch_bytes || each.transaction != 0 ||
          (is_timed(each) && (timed > timed_most_ || timed_most_ == 1)))
        break;
      made.is_cut_short = !are_due_together(made.messages.front(), each) ||
                          !are_due_together(made.messages.back(), each);
      if (made.is_cut_short)
        break;
    }
    made.messages.push_back(std::move(each));
    waiting_.pop_front();
  }
  return made;
}

/// @param next all batches before it are under way
bool publish_lane::may_send(std::deque<batch>::const_iterator next) const {
  std::uint64_t count = 0, load = 0;
  for (auto each = batches_.begin(); each != next; ++each, ++count)
    load += each->is_cut_short ? each->weight : usual_batch_bytes;
  return is_open_ && count < std::min(short_under_way_max, bounds_.in_flight_max) &&
         load < under_way_max * usual_batch_bytes;
}

std::optional<publish_lane::sending> publish_lane::next(const room_check& has_room) {
  auto found = std::ranges::find(batches_, false, &batch::is_under_way);
  if (!may_send(found))
    return std::nullopt;
  if (found == batches_.end()) {
    if (waiting_.empty())
      return std::nullopt;
    found = batches_.insert(found, cut_waiting());
  }
  if (found->weight == 0)
    for (const auto& each : found->messages)
      found->weight += weight_in_batch(each.content);
  if (found->bytes.size() == 0) {
    if (has_room && !has_room(serialised_bytes() + found->weight))
      return std::nullopt;
    found->bytes = bytes_of(found->messages);
  }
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

/// The partition has taken neither this batch nor a later one, so all of them are cut anew.
void publish_lane::refuse_timed(std::deque<batch>::iterator which, const failure& why) {
  const auto& refused = which->messages;
  const auto timed = static_cast<std::uint64_t>(std::ranges::count_if(refused, is_timed));
  const auto first_timed = std::ranges::find_if(refused, is_timed);
  const bool is_one_unit =
      first_timed == refused.end() ||
      std::none_of(end_of_unit(first_timed, refused.end()), refused.end(), is_timed);
  timed_most_ = is_one_unit ? 1 : timed / 2;
  std::vector<lane_message> rest;
  for (auto each = which; each != batches_.end(); ++each)
    std::ranges::move(each->messages, std::back_inserter(rest));
  batches_.erase(which, batches_.end());
  std::ranges::move(std::exchange(waiting_, {}), std::back_inserter(rest));
  bool is_beyond = is_one_unit;
  for (auto unit = rest.begin(); unit != rest.end();) {
    const auto end = end_of_unit(unit, rest.end());
    if (is_beyond && std::any_of(unit, end, is_timed)) {
      std::for_each(unit, end, [&why](const lane_message& each) { each.waiter->failed(why); });
      is_beyond = timed == 1; // after a larger transaction, fewer messages may still fit
    } else {
      std::move(unit, end, std::back_inserter(waiting_));
    }
    unit = end;
  }
}

/// The other messages stay a batch of their own, so that later ones cannot keep them out for ever.
void publish_lane::refuse_excess(std::deque<batch>::iterator which, const failure& why,
                                 std::span<const std::uint32_t> excess) {
  auto& all = which->messages;
  batch rest;
  for (auto unit = all.begin(); unit != all.end();) {
    const auto end = end_of_unit(unit, all.end());
    const auto next =
        std::ranges::lower_bound(excess, static_cast<std::uint32_t>(unit - all.begin()));
    if (excess.empty() || (next != excess.end() && std::cmp_less(*next, end - all.begin())))
      std::for_each(unit, end, [&why](const lane_message& each) { each.waiter->failed(why); });
    else
      std::move(unit, end, std::back_inserter(rest.messages));
    unit = end;
  }
  if (rest.messages.empty())
    batches_.erase(which);
  else
    *which = std::move(rest);
}

void publish_lane::answered(batch_number number, const failure& why,
                            std::span<const std::uint32_t> excess) {
  const auto found = std::ranges::find(batches_, number, &batch::number);
  if (!is_open_ || found == batches_.end())
    return;
  if (why.code != ec::none) {
    close();
    if (is_timed_limit(why))
      return refuse_timed(found, why);
    if (why.code == ec::queue_full)
      return refuse_excess(found, why, excess);
    if (is_refused_for_good(why.code) ? halve(found) : !is_unknowable(why.code))
      return;
  } else if (timed_most_ < bounds_.batch_messages_max &&
             std::ranges::any_of(found->messages, is_timed)) {
    timed_most_ *= 2;
  }
  for (std::uint32_t position = 0; const auto& each : found->messages) {
    if (why.code != ec::none)
      each.waiter->failed(why);
    else if (std::ranges::binary_search(excess, position++))
      each.waiter->overflowed();
    else
      each.waiter->stored();
  }
  batches_.erase(found);
}

void publish_lane::expire(milliseconds now, const failure& why) {
  while (!batches_.empty() && batches_.front().messages.front().deadline <= now) {
    for (const auto& each : batches_.front().messages)
      each.waiter->failed(perhaps_applied(why));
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

} // namespace waybill
