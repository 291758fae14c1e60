// Browsing without consuming: one look at one partition, and a whole topic merged by time.
#include "net/client/ask.hpp"
#include "net/client/batch.hpp"
#include "storage/model/time_merge.hpp"

#include <algorithm>
#include <chrono>
#include <limits>
#include <thread>

namespace waybill {

using namespace client_parts;

namespace {

/// Bounds the messages that wait to be merged, over all partitions, beyond one per partition.
constexpr std::uint64_t waiting_bytes_max = 16u << 20;
constexpr std::uint64_t look_bytes_min = 16u << 10, look_bytes_max = 1u << 20;
/// The pause between two looks for new messages; a topic of many partitions is asked less often.
constexpr milliseconds pause_min{200}, pause_of_a_partition{5};
constexpr message_offset beyond_all{std::numeric_limits<std::uint64_t>::max()};

// ---- One look -----------------------------------------------------------------------------------

void unpack(const model::browsed_batch& from, const log_position& entry, browsed_page& into) {
  std::vector<client_parts::read_message> contents(from.messages.size());
  if (!from.batch.empty()) {
    std::vector<std::uint32_t> positions;
    positions.reserve(from.messages.size());
    for (const auto& each : from.messages)
      positions.push_back(each.position);
    auto read = read_batch(kj::arrayPtr(from.batch.data(), from.batch.size()).asBytes(), positions,
                           from.published);
    if (!read)
      throw client_error{read.error()};
    contents = *std::move(read);
  }
  for (std::size_t i = 0; i < contents.size(); ++i) {
    auto& content = contents[i];
    into.messages.push_back({.partition = from.partition,
                             .offset = from.messages[i].offset,
                             .published = from.published,
                             .key = std::move(content.key),
                             .headers = std::move(content.content_headers),
                             .body = std::move(content.body),
                             .deliver_at = content.deliver_at,
                             .expires = content.expires,
                             .entry = entry});
  }
}

/// @pre the ranges ascend
bool is_among(const std::vector<offset_range>& ranges, message_offset offset) {
  const auto range = std::ranges::upper_bound(ranges, offset, {}, &offset_range::end);
  return range != ranges.end() && range->first <= offset;
}

void add_state(browsed_message& m, const model::browsed_batches& from) {
  m.settled = is_among(from.settled, m.offset);
  if (is_among(from.undecided, m.offset))
    m.transaction = transaction_state::undecided;
  else if (is_among(from.rolled_back, m.offset))
    m.transaction = transaction_state::rolled_back;
  else if (is_among(from.unknown, m.offset))
    m.transaction = transaction_state::unknown;
  const auto error = std::ranges::lower_bound(from.filter_errors, m.offset, {},
                                              &model::browse_filter_error::offset);
  if (error != from.filter_errors.end() && error->offset == m.offset)
    m.filter_error = error->reason;
  for (const auto& each : from.discarded)
    if (is_among(each.messages, m.offset) &&
        std::ranges::count(m.discarded, each.group, &message_discard::group) == 0)
      m.discarded.push_back({each.group, each.cause});
}

// ---- All of a topic -----------------------------------------------------------------------------

/// Where a message lies: enough to choose the newest of all partitions.
struct message_place {
  wall_time published{};
  message_offset offset;
};

class browsing {
public:
  browsing(client& from, const std::string& topic, const browse_options& what)
      : from_{from}, topic_{topic}, what_{what} {
    find_partitions();
    look_bytes_ = static_cast<std::uint32_t>(
        std::clamp(waiting_bytes_max / std::max<std::uint64_t>(lanes_.size(), 1), look_bytes_min,
                   look_bytes_max));
    pause_ = std::max<milliseconds>(pause_min, pause_of_a_partition * lanes_.size());
  }

  std::uint64_t run(const std::function<bool(const browsed_message&)>& seen) {
    if (what_.from == browse_options::start::newest)
      find_newest();
    time_merge<browsed_message> merge{lanes_.size()};
    looked_ = clock::now();
    std::uint64_t count = 0;
    while ((!what_.most || count < *what_.most) && fill(merge)) {
      const auto next = merge.take();
      if (next) {
        ++count;
        if (!seen(next->item))
          break;
      } else if (!what_.follow || !rest()) {
        break;
      }
      if (what_.follow && clock::now() - looked_ >= pause_) {
        follow_growth(merge);
        merge.open_again();
        looked_ = clock::now();
      }
    }
    for (auto& each : lanes_)
      tell_gap(each, {});
    return count;
  }

private:
  using clock = std::chrono::steady_clock;
  struct lane {
    std::uint32_t partition = 0;
    browse_question next{};                ///< the next question
    std::optional<message_offset> until{}; ///< without `follow`: the lane's end
    std::optional<browse_gap> gap{};       ///< the last gap, which may go on
    std::optional<message_offset> held{};  ///< the undecided message that was last reported
  };

  void find_partitions() {
    const auto partitions = from_.describe_topic(topic_).partitions;
    count_ = static_cast<std::uint32_t>(partitions.size());
    if (what_.partition && *what_.partition >= partitions.size())
      throw client_error{{ec::unknown_partition, "topic " + topic_ + " has partitions 0 to " +
                                                     std::to_string(partitions.size() - 1) +
                                                     ", not " + std::to_string(*what_.partition)}};
    for (const auto& each : partitions) {
      if (what_.partition && *what_.partition != each.number)
        continue;
      if (each.state == "offline" && what_.absent)
        what_.absent(each.number, each.detail);
      else
        lanes_.push_back({each.number, first_question(each.number), {}, {}, {}});
    }
  }

  /// Added partitions are read from their start.
  void follow_growth(time_merge<browsed_message>& merge) {
    if (what_.partition || clock::now() - counted_ < 5 * pause_)
      return;
    for (const auto& each : from_.describe_topic(topic_).partitions)
      if (each.number == count_ && each.state == "leading") {
        lanes_.push_back({count_++, {.key = what_.key, .filter = what_.filter}, {}, {}, {}});
        merge.add_lane();
      }
    counted_ = clock::now();
  }

  [[nodiscard]] browse_question first_question(std::uint32_t partition) const {
    browse_question first;
    first.key = what_.key;
    if (const auto place = what_.places.find(partition); place != what_.places.end())
      first.offset = place->second;
    else if (what_.from == browse_options::start::time)
      first = {.from = browse_question::start::time, .at = what_.at, .key = what_.key};
    else if (what_.from == browse_options::start::offset)
      first.offset = what_.offset;
    else if (what_.from == browse_options::start::latest)
      first.offset = from_.browse_page(topic_, partition, {.offset = beyond_all}).end;
    first.filter = what_.filter;
    return first;
  }

  [[nodiscard]] bool goes_on() const { return !what_.goes_on || what_.goes_on(); }

  /// Asks until the next message is known. @returns whether to go on
  bool fill(time_merge<browsed_message>& merge) {
    while (const auto lacking = merge.lacks()) {
      if (!goes_on())
        return false;
      auto& each = lanes_[*lacking];
      auto page = look(each);
      if (!what_.follow && !each.until)
        each.until = page.end;
      if (each.until)
        std::erase_if(page.messages, [&each](const auto& m) { return m.offset >= *each.until; });
      const bool is_held = what_.stop_at_undecided && hold_at_undecided(each, page.messages);
      merge.add(*lacking, std::move(page.messages));
      if (is_held || page.next >= each.until.value_or(page.end))
        merge.end(*lacking);
    }
    return true;
  }

  /// Removes the first undecided message and all after it, and lets the next look begin there.
  /// @returns whether there is one
  bool hold_at_undecided(lane& at, std::vector<browsed_message>& messages) const {
    const auto first =
        std::ranges::find(messages, transaction_state::undecided, &browsed_message::transaction);
    if (first == messages.end()) {
      at.next.messages_max = browse_question{}.messages_max;
      return false;
    }
    at.next.offset = first->offset;
    at.next.messages_max = 1; // until it is decided
    if (std::exchange(at.held, first->offset) != first->offset && what_.stopped_at)
      what_.stopped_at(*first);
    messages.erase(first, messages.end());
    return true;
  }

  /// Waits until the next look for new messages. @returns whether to go on
  [[nodiscard]] bool rest() const {
    while (clock::now() - looked_ < pause_) {
      if (!goes_on())
        return false;
      std::this_thread::sleep_for(pause_min / 2);
    }
    return goes_on();
  }

  browsed_page look(lane& at) {
    at.next.bytes_max = look_bytes_;
    auto page = from_.browse_page(topic_, at.partition, at.next);
    for (const auto& each : page.gone)
      tell_gap(at, each);
    at.next.from = browse_question::start::offset;
    at.next.offset = page.next;
    return page;
  }

  /// A gap that spans several looks is reported once.
  void tell_gap(lane& at, const std::optional<browse_gap>& next) {
    if (at.gap && next && at.gap->messages.end == next->messages.first) {
      at.gap->messages.end = next->messages.end;
      return;
    }
    if (at.gap && what_.gone)
      what_.gone(*at.gap);
    at.gap = next;
  }

  /// Goes back until there are enough messages, and starts each partition there. With too few, all
  /// partitions start at the earliest offset, so that gaps are reported.
  void find_newest() {
    time_merge<message_place> merge{lanes_.size(), time_order::newest_first};
    std::vector<message_offset> before(lanes_.size(), beyond_all);
    std::vector<std::optional<message_offset>> ends(lanes_.size()), begins(lanes_.size());
    const auto wanted = std::max<std::uint64_t>(what_.newest, 1);
    for (std::uint64_t found = 0; found < wanted;) {
      while (const auto lacking = merge.lacks()) {
        if (!goes_on())
          return;
        const auto lane = *lacking;
        const auto page =
            from_.browse_page(topic_, lanes_[lane].partition,
                              {.from = browse_question::start::before,
                               .offset = before[lane],
                               .key = what_.key,
                               .messages_max = static_cast<std::uint32_t>(std::min<std::uint64_t>(
                                   wanted - found, browse_question{}.messages_max)),
                               .only_places = true,
                               .filter = what_.filter});
        if (!ends[lane])
          ends[lane] = page.end;
        before[lane] = page.first;
        std::vector<message_place> places;
        for (auto each = page.messages.rbegin(); each != page.messages.rend(); ++each)
          places.push_back({each->published, each->offset});
        merge.add(lane, std::move(places));
        if (page.first == message_offset{})
          merge.end(lane);
      }
      const auto taken = merge.take();
      if (!taken)
        return;
      begins[taken->lane] = taken->item.offset;
      ++found;
    }
    for (std::size_t lane = 0; lane < lanes_.size(); ++lane) {
      lanes_[lane].next.offset = begins[lane].value_or(*ends[lane]);
      if (!what_.follow) // newer messages would exceed the count
        lanes_[lane].until = ends[lane];
    }
  }

  client& from_;
  const std::string& topic_;
  const browse_options& what_;
  std::vector<lane> lanes_;
  std::uint32_t count_ = 0; ///< of the topic's partitions
  clock::time_point counted_ = clock::now();
  std::uint32_t look_bytes_ = 0;
  milliseconds pause_{};
  clock::time_point looked_{}; ///< the last look for new messages
};

} // namespace

browsed_page admin_api::browse_page(const std::string& topic, std::uint32_t partition,
                                    const browse_question& what) {
  const model::browse_request request{topic, partition, what, true};
  auto found = what.filter.empty()
                   ? ask(*this, request)
                   : ask(*this, model::browse_filtered_request{request, what.filter});
  browsed_page page{{}, found.first, found.next, found.end, {}, std::move(found.groups)};
  found.entries.resize(found.batches.size());
  for (std::size_t i = 0; i < found.batches.size(); ++i)
    unpack(found.batches[i], found.entries[i], page);
  for (auto& each : page.messages)
    add_state(each, found);
  for (const auto& [first, end] : found.gone)
    page.gone.push_back({partition, {first, std::max(first, end)}, found.maybe_unread});
  return page;
}

std::uint64_t client::browse(const std::string& topic, const browse_options& what,
                             const std::function<bool(const browsed_message&)>& seen) {
  return browsing{*this, topic, what}.run(seen);
}

} // namespace waybill
