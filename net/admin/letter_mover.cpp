// Moves dead letters away page by page.
#include "net/admin/letter_mover.hpp"

#include "net/admin/shown_failure.hpp"
#include "net/admin/text.hpp"
#include "net/admin/topics.hpp"

#include <algorithm>
#include <map>

namespace waybill::admin {

namespace {

// The most that one call of the contract takes (net/waybill.capnp, redriveDeadLetters).
constexpr std::size_t page_letters = 1'000;
constexpr std::size_t page_bytes = 4u << 20;

constexpr milliseconds repeat_after{200};

/// The outcome for a page's dead letters.
struct moved_page {
  std::vector<std::pair<message_offset, std::string>> moved; ///< with the target; empty: none
  std::vector<letter_left> left;
};

std::vector<std::pair<message_offset, std::string>> to_group(const letter_wish& s,
                                                             const redriven& done) {
  std::vector<std::pair<message_offset, std::string>> moved;
  for (const auto& [old_offset, new_offset] : done.moved)
    moved.emplace_back(old_offset,
                       new_offset ? message_id(s.topic, done.partition, *new_offset) : "");
  return moved;
}

moved_page redrive_page(admin_api& depot, const letter_wish& s, std::uint32_t partition,
                        std::span<const message_offset> page) {
  if (!s.to) {
    auto done = depot.redrive_dead_letters(s.topic, s.group, partition, page);
    return {to_group(s, done), std::move(done.left)};
  }
  auto done =
      depot.transfer_dead_letters(s.topic, s.group, partition, page, s.to->topic, s.to->partition);
  moved_page result{{}, std::move(done.left)};
  for (const auto& each : done.moved)
    result.moved.emplace_back(each.from, message_id(s.to->topic, each.to_partition, each.to));
  return result;
}

/// Dead letters that are in doubt together form one batch, and are sent on as one.
moved_page redrive_again(admin_api& depot, const letter_wish& s, std::uint32_t partition,
                         std::span<const message_offset> page) {
  auto all = depot.release_dead_letters(s.topic, s.group, partition, page);
  all.insert(all.end(), page.begin(), page.end());
  std::ranges::sort(all);
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return redrive_page(depot, s, partition, all);
}

moved_page give_up(admin_api& depot, const letter_wish& s, std::uint32_t partition,
                   std::span<const message_offset> page) {
  moved_page result;
  for (const auto each : depot.release_dead_letters(s.topic, s.group, partition, page))
    result.moved.emplace_back(each, "");
  return result;
}

moved_page act(admin_api& depot, const letter_wish& s, letter_action what, std::uint32_t partition,
               std::span<const message_offset> page) {
  if (what == letter_action::release)
    return give_up(depot, s, partition, page);
  if (what == letter_action::redrive)
    return (s.again ? redrive_again : redrive_page)(depot, s, partition, page);
  auto done = depot.purge_dead_letters(s.topic, s.group, partition, page, s.how);
  return {to_group(s, done), std::move(done.left)};
}

std::optional<shown_failure> why_left(const letter_move& move) { return show_failure(move.left); }

struct moved_letter_counts {
  std::uint64_t moved = 0, left = 0, not_found = 0;
  bool dry_run = false;
  std::optional<disposal_report> report{};
};
WAYBILL_TABLE(moved_letter_counts, "LettersMoved", "",
              {
                  WAYBILL_JSON(moved, "moved"),
                  WAYBILL_JSON(left, "left"),
                  WAYBILL_JSON(not_found, "not_found"),
                  WAYBILL_JSON(dry_run, "dry_run"),
                  WAYBILL_JSON(report, "disposal", "When a purge has ended").or_absent(),
              });

} // namespace

WAYBILL_TABLE(letter_move, "LetterMove", "",
              {
                  WAYBILL_JSON(from, "from"),
                  WAYBILL_JSON(to, "to", "The new message id; null if there is none").or_null(),
                  WAYBILL_OMITTED(left),
                  model::computed<why_left>("left", "The dead letter remains").or_absent(),
              });

void add_letter_move_schemas(schema_set& to) { to.add<letter_move, moved_letter_counts>(); }

json move_json(const letter_move& move) { return json_of(move); }

/// A repeated call skips the letters that the first one has moved.
template <class Step>
auto letter_mover::patiently(Step step) {
  for (const auto end = clock::now() + hooks_.patience;; pause(repeat_after, hooks_.is_stopped))
    try {
      return step();
    } catch (const client_error& e) {
      if (!retry_can_help(e.code()) || clock::now() >= end || hooks_.is_stopped())
        throw;
    }
}

void letter_mover::run() {
  std::optional<disposal_watch> watch;
  if (what_ == letter_action::purge)
    watch.emplace(
        depot_, disposal_subject{disposal_subject::kind::dead_letters, s_.topic, s_.group, s_.how});
  s_.ids.empty() ? move_all() : move_named();
  if (!watch)
    return;
  const auto says = "Group " + s_.group + " of topic " + s_.topic + ": " +
                    counted(moved(), "dead letter") +
                    (s_.dry_run ? " would be deleted." : " deleted.");
  report_ = moved() == 0 ? disposal_report{says}
            : s_.dry_run ? watch->forecast(says)
                         : watch->outcome(says);
}

json letter_mover::summary() const {
  return json_of(moved_letter_counts{moved(), left_, missing_, s_.dry_run, report_});
}

void letter_mover::move_named() {
  std::map<std::uint32_t, std::vector<message_offset>> by_partition;
  for (const auto& id : chosen_ids(s_))
    by_partition[id.partition].push_back(id.offset);
  for (auto& [partition, offsets] : by_partition) {
    std::ranges::sort(offsets);
    offsets.erase(std::unique(offsets.begin(), offsets.end()), offsets.end());
    // Named dead letters go one at a time, since their sizes are not known.
    for (const auto& offset : offsets) {
      if (hooks_.is_stopped())
        return;
      missing_ += move_page(partition, {&offset, 1}) == 0 ? 1 : 0;
    }
  }
}

void letter_mover::move_all() {
  const auto topic = patiently([this] { return depot_.describe_topic(s_.topic); });
  for (const auto& p : topic.partitions) {
    offset_range rest{message_offset{0}, patiently([&] { return end_of(p); })};
    while (!hooks_.is_stopped()) {
      const auto page = patiently([&] { return next_page(p.number, rest); });
      if (page.empty())
        break;
      rest.first = message_offset{page.back().value + 1};
      pace(page.size());
      if (!hooks_.is_stopped())
        move_page(p.number, page);
    }
    if (hooks_.is_stopped())
      return;
  }
}

/// A partition without a leader has told no end. A look at its letters waits for the next leader.
message_offset letter_mover::end_of(const partition_info& p) {
  if (p.state == "leading")
    return p.next_offset;
  static_cast<void>(find_letter(depot_, s_, {p.number, {}}, with_bodies::no));
  const auto now = find_partition(depot_, s_.topic, p.number);
  if (now.state != "leading")
    throw client_error{
        {ec::partition_offline,
         partition_text(s_.topic, p.number) + " has no leader: its dead letters were not moved."}};
  return now.next_offset;
}

std::vector<message_offset> letter_mover::next_page(std::uint32_t partition, offset_range within) {
  std::vector<message_offset> page;
  std::size_t bytes = 0;
  // Ten pages a second at the most, so that a rate is kept evenly.
  const auto most =
      s_.rate ? std::clamp<std::size_t>(*s_.rate / 10, 1, page_letters) : page_letters;
  depot_.list_dead_letters(
      s_.topic, s_.group, partition, within.first, s_.choice.wants_bodies(),
      [&](const dead_letter_info& d) {
        const std::size_t size = d.bytes + 256; // the framing of one letter, rounded up
        if (d.offset >= within.end || page.size() >= most ||
            (!page.empty() && bytes + size > page_bytes) || hooks_.is_stopped())
          return false;
        hooks_.has_looked();
        if (!s_.choice.matches(d, began_) || excepted_.contains({partition, d.offset}) ||
            ((s_.again || s_.give_up) && d.transfer != "in-doubt"))
          return true;
        bytes += size;
        page.push_back(d.offset);
        return true;
      });
  return page;
}

/// Waits until `more` further dead letters are within the rate that was asked for.
void letter_mover::pace(std::size_t more) {
  if (!s_.rate)
    return;
  const auto due =
      start_ + std::chrono::duration_cast<clock::duration>(std::chrono::duration<double>(
                   static_cast<double>(paced_) / static_cast<double>(*s_.rate)));
  paced_ += more;
  pause(due - clock::now(), hooks_.is_stopped);
}

/// @returns the number of dead letters whose outcome is known
std::size_t letter_mover::move_page(std::uint32_t partition, std::span<const message_offset> page) {
  moved_page done;
  if (s_.dry_run)
    for (const auto offset : page)
      done.moved.emplace_back(offset, "");
  else
    done = patiently([&] { return act(depot_, s_, what_, partition, page); });
  std::vector<letter_move> moves;
  for (const auto& [offset, to] : done.moved)
    moves.push_back({message_id(s_.topic, partition, offset), to});
  for (const auto& [offset, why] : done.left)
    moves.push_back({message_id(s_.topic, partition, offset), {}, why});
  moved_ += done.moved.size();
  left_ += done.left.size();
  hooks_.tell(moves);
  return moves.size();
}

} // namespace waybill::admin
