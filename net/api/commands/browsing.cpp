// A page of a topic's messages. Its partitions are put together by time, and `next` has a place in
// each of them.
#include "net/api/commands/parts.hpp"

#include "config/amounts.hpp"
#include "net/admin/browsing.hpp"
#include "net/admin/duration.hpp"
#include "net/admin/seeking.hpp"
#include "net/admin/topics.hpp"
#include "net/admin/when.hpp"
#include "net/api/commands/message_filter.hpp"
#include "storage/model/time_merge.hpp"

#include <algorithm>

namespace waybill::api::commands {

namespace {

constexpr std::size_t browsed_partitions_max = 256, gaps_told_max = 100;
constexpr std::uint64_t search_bytes_max = 32u << 20;
/// Of one look at one partition, and of one look at all of them.
constexpr std::uint64_t one_look_bytes_max = 1u << 20, all_looks_bytes_max = 8u << 20;
constexpr message_offset behind_all{UINT64_MAX};

/// The first letter of `after`.
enum class direction : char { forwards = 'f', backwards = 'b' };

struct browsed_partition {
  std::uint32_t number = 0;
  /// Forwards the next offset, backwards the one behind it. None: as `from` says.
  std::optional<message_offset> begun{}, reached{};
  std::optional<message_offset> end{}; ///< of the log, at the first look; none: not looked at
  bool is_over = false;
};

class message_page {
public:
  explicit message_page(const call& c) : c_{c} {
    if (is_searched_by_leaders() || filter_.is_set())
      expect_contents(c);
    c.by()->require({need::kind::read, topic_});
    const auto topic = c.depot().describe_topic(topic_);
    topic_info_ = topic;
    read_from(topic);
    choose_partitions(topic);
    if (const auto after = c.text("after"))
      go_on_at(*after);
  }

  json read() {
    const bool is_csv = c_.text("format") == "csv";
    const auto limit = c_.limit();
    const auto body_max = is_csv && !c_.has("body_max") ? whole_body_bytes : c_.count("body_max");
    auto items = json::array();
    std::size_t looked_at = 0, bytes = 0;
    merge_ = time_merge<browsed_message>{partitions_.size(), way_ == direction::forwards
                                                                 ? time_order::oldest_first
                                                                 : time_order::newest_first};
    for (auto& each : partitions_)
      if (each.is_over)
        merge_.end(lane_of(each));
      else
        look(each);
    while (items.size() < limit && bytes < page_bytes_max) {
      if (!is_next_known() || (filter_.is_set() && looked_at > 0 && is_late()))
        break;
      auto taken = merge_.take();
      if (!taken)
        break;
      auto& m = taken->item;
      ++looked_at;
      if (!filter_.matches(m))
        continue;
      bytes += size_of(m) - m.body.size() + std::min(m.body.size(), body_max);
      items.push_back(shown_message(c_, topic_, std::move(m), body_max));
    }
    const bool has_more = std::ranges::any_of(
        partitions_, [this](const auto& each) { return !each.is_over || next_of(each); });
    const auto further = link(way_, [this](const auto& each) { return place_in(each); });
    std::string newer;
    if (way_ == direction::forwards && !has_more)
      newer = further;
    else if (way_ == direction::backwards && !c_.text("after"))
      newer = link(direction::forwards, [](const auto& each) { return each.end; });
    return page_json(std::move(items), next_page{has_more ? further : ""},
                     browse_summary{newer, is_searched_by_leaders() ? passed_messages() : looked_at,
                                    passed_gaps(), std::move(missing_)});
  }

private:
  static std::string expression_in(const call& c) {
    admin::filter_request request;
    c.read(admin::filter_arguments(request));
    return admin::filter_of(request).value_or("");
  }

  /// Then the partitions send only the hits.
  [[nodiscard]] bool is_searched_by_leaders() const { return key_ || !expression_.empty(); }

  static std::size_t size_of(const browsed_message& m) {
    auto bytes = m.key.size() + m.body.size();
    for (const auto& [name, value] : m.headers)
      bytes += name.size() + value.size();
    return bytes;
  }

  void read_from(const topic_info& topic) {
    const auto from = c_.required("from");
    if (from == "newest") {
      way_ = direction::backwards;
      from_.where = seek_to::kind::latest;
    } else if (const auto ago =
                   from.starts_with('-') ? admin::parse_duration(from.substr(1)) : std::nullopt) {
      from_ = {seek_to::kind::time, {}, admin::this_moment() - *ago};
    } else {
      from_ = admin::place_in_log(from);
    }
    if (from_.where == seek_to::kind::offset)
      admin::check_offset(topic, from);
  }

  void choose_partitions(const topic_info& topic) {
    const auto only = small_number(c_, "partition");
    if (only >= topic.partitions.size())
      throw problem{{ec::unknown_partition,
                     "topic " + topic_ + " has no partition " + std::to_string(*only)}};
    if (!only && topic.partitions.size() > browsed_partitions_max)
      throw bad_argument("topic " + topic_ + " has more than " +
                         std::to_string(browsed_partitions_max) +
                         " partitions: name one with `partition`");
    for (const auto& each : topic.partitions) {
      if (only && only != each.number)
        continue;
      const bool is_missing = each.state == "offline";
      // The lines of a file could not tell what is missing.
      if (is_missing && c_.text("format").value_or("json") != "json")
        throw problem{{ec::partition_offline,
                       partition_text(topic_, each.number) + " is not served: " + each.detail}};
      if (is_missing)
        missing_.push_back({each.number, each.detail});
      partitions_.push_back({.number = each.number, .is_over = is_missing});
    }
  }

  void go_on_at(const std::string& after) {
    const auto wrong = bad_argument("`after` is not a value from `next`: start the list again");
    if (after.empty() || (after[0] != 'f' && after[0] != 'b'))
      throw problem{wrong};
    way_ = static_cast<direction>(after[0]);
    const auto places = parts_of(std::string_view{after}.substr(1), '.');
    const bool has_grown = places.size() < partitions_.size() &&
                           std::ranges::contains(topic_info_.earlier_counts, places.size());
    if (places.size() != partitions_.size() && !has_grown)
      throw problem{wrong};
    // All messages of a new partition are newer than the cursor.
    if (from_.where != seek_to::kind::time || way_ == direction::backwards)
      for (auto i = places.size(); i < partitions_.size(); ++i)
        partitions_[i].begun = partitions_[i].reached = message_offset{};
    for (std::size_t i = 0; i < places.size(); ++i) {
      if (places[i].empty())
        continue;
      const auto offset = parse_count(places[i]);
      if (offset.how != amount_is::fine)
        throw problem{wrong};
      partitions_[i].begun = partitions_[i].reached = message_offset{offset.value};
    }
  }

  template <class PlaceOf>
  [[nodiscard]] std::string link(direction way, PlaceOf place_of) const {
    std::string after;
    for (const auto& each : partitions_) {
      after += after.empty() ? static_cast<char>(way) : '.';
      if (const auto place = place_of(each))
        after += std::to_string(place->value);
    }
    return c_.link_with({{"after", after}});
  }

  [[nodiscard]] std::size_t lane_of(const browsed_partition& p) const {
    return static_cast<std::size_t>(&p - partitions_.data());
  }
  /// Null: none has been read.
  [[nodiscard]] const browsed_message* next_of(const browsed_partition& p) const {
    return merge_.peek(lane_of(p));
  }

  /// Where the next page goes on.
  [[nodiscard]] std::optional<message_offset> place_in(const browsed_partition& p) const {
    const auto* next = next_of(p);
    if (!next)
      return p.reached;
    return message_offset{next->offset.value + (way_ == direction::backwards ? 1 : 0)};
  }

  [[nodiscard]] browse_question question_for(const browsed_partition& p) const {
    using enum browse_question::start;
    const auto is_latest = from_.where == seek_to::kind::latest;
    const bool is_by_time = !p.reached && from_.where == seek_to::kind::time;
    return {.from = way_ == direction::backwards ? before
                    : is_by_time                 ? time
                                                 : offset,
            .offset = p.reached.value_or(is_latest ? behind_all : from_.offset),
            .at = from_.at,
            .key = key_,
            .messages_max = static_cast<std::uint32_t>(filter_.is_set() ? 1'000 : c_.limit()),
            .bytes_max = static_cast<std::uint32_t>(
                std::min(one_look_bytes_max, all_looks_bytes_max / partitions_.size())),
            .filter = expression_};
  }

  void look(browsed_partition& p) {
    const auto question = question_for(p);
    auto page = c_.depot().browse_page(topic_, p.number, question);
    const bool goes_back = way_ == direction::backwards;
    if (question.offset == behind_all && !goes_back)
      page.first = page.next = page.end;
    p.begun = p.begun.value_or(goes_back ? page.next : page.first);
    p.end = p.end.value_or(page.end);
    p.reached = goes_back ? page.first : page.next;
    p.is_over = goes_back ? page.first == message_offset{} : page.next >= *p.end;
    searched_ += is_searched_by_leaders() ? question.bytes_max : 0;
    for (const auto& each : page.messages)
      searched_ += size_of(each);
    if (goes_back)
      std::ranges::reverse(page.messages);
    merge_.add(lane_of(p), std::move(page.messages));
    if (p.is_over)
      merge_.end(lane_of(p));
    gaps_.insert(gaps_.end(), page.gone.begin(), page.gone.end());
  }

  [[nodiscard]] bool is_late() const { return std::chrono::steady_clock::now() > until_; }

  /// @returns whether the partition's next message is known, or that there is none
  bool fill(browsed_partition& p) {
    while (!next_of(p) && !p.is_over) {
      if (searched_ >= search_bytes_max || is_late())
        return false;
      look(p);
    }
    return true;
  }

  /// False: finding the next message takes too much. A key's messages are nearly always in its own
  /// partition, and do not wait for the others.
  bool is_next_known() {
    if (key_)
      for (const auto each : admin::partitions_of_key(topic_info_, *key_))
        fill(partitions_[each % partitions_.size()]);
    while (const auto lacking = merge_.lacks())
      if (!fill(partitions_[*lacking]))
        return key_.has_value();
    return true;
  }

  /// The messages between this page's beginning and the next one's. In a search by the
  /// leaders, they have read all of them.
  [[nodiscard]] std::uint64_t passed_messages() const {
    std::uint64_t passed = 0;
    for (const auto& p : partitions_) {
      if (!p.begun)
        continue;
      const auto [low, high] = std::minmax({*p.begun, *place_in(p)});
      passed += high.value - low.value;
      for (const auto& gap : gaps_)
        if (gap.partition == p.number)
          passed -= std::clamp(gap.messages.end, low, high).value -
                    std::clamp(gap.messages.first, low, high).value;
    }
    return passed;
  }

  /// The gaps between this page's beginning and the next one's, those that touch as one.
  std::vector<shown_gap> passed_gaps() {
    std::ranges::sort(gaps_, {}, [](const browse_gap& each) {
      return std::pair{each.partition, each.messages.first};
    });
    std::vector<browse_gap> passed;
    for (auto gap : gaps_) {
      const auto& p = *std::ranges::find(partitions_, gap.partition, &browsed_partition::number);
      const auto [low, high] = std::minmax({*p.begun, *place_in(p)});
      gap.messages = {std::max(gap.messages.first, low), std::min(gap.messages.end, high)};
      if (gap.messages.first >= gap.messages.end)
        continue;
      if (!passed.empty() && passed.back().partition == gap.partition &&
          passed.back().messages.end == gap.messages.first)
        passed.back().messages.end = gap.messages.end;
      else if (passed.size() < gaps_told_max)
        passed.push_back(gap);
    }
    std::vector<shown_gap> all;
    all.reserve(passed.size());
    for (const auto& each : passed)
      all.push_back({each.partition, each.messages.first.value, each.messages.end.value - 1,
                     admin::gap_text(topic_, each)});
    return all;
  }

  const call& c_;
  const std::string topic_ = c_.name("topic");
  const std::optional<std::string> key_ = c_.text("key");
  topic_info topic_info_;
  const std::string expression_ = expression_in(c_); ///< empty: none
  const message_filter filter_{c_};
  const std::chrono::steady_clock::time_point until_ =
      std::chrono::steady_clock::now() + page_within;
  direction way_ = direction::forwards;
  seek_to from_;
  std::vector<browsed_partition> partitions_;
  time_merge<browsed_message> merge_{0}; ///< a lane for each partition
  std::vector<browse_gap> gaps_;
  std::uint64_t searched_ = 0; ///< bytes
  std::vector<missing_partition> missing_;
};

} // namespace

endpoints browse_endpoints() {
  return {
      {"browseMessages", lane::walking, [](call& c) -> reply { return message_page{c}.read(); }}};
}

} // namespace waybill::api::commands
