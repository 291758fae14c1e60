// Writes and reads the lines of a list of lost messages, and words its alarm.
#include "actors/rules/books/lost_list.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace waybill {

namespace {

constexpr std::size_t gaps_named_max = 20; ///< the file has all
constexpr std::string_view before_offsets = ": of offsets ";
constexpr std::string_view between_offsets = " to ";
constexpr std::string_view before_beyond = ": all that was confirmed from offset ";
constexpr std::array<std::string_view, 3> suffixes{"", ".missing", ".forced"}; ///< by kind

std::string offsets_text(const offset_range& r) {
  return r.first.value + 1 == r.end.value
             ? std::to_string(r.first.value)
             : std::to_string(r.first.value) + std::string{between_offsets} +
                   std::to_string(r.end.value - 1);
}

std::string_view suffix_of(lost_list::kind what) {
  return suffixes.at(static_cast<std::size_t>(what));
}

/// Parses the output of `offsets_text`, and ignores any text after it. Empty: the text is invalid.
offset_range parse_offsets(std::string_view text) {
  offset_range found;
  const auto* const end = text.data() + text.size();
  auto at = std::from_chars(text.data(), end, found.first.value);
  if (at.ec != std::errc{})
    return {};
  auto last = found.first.value;
  if (std::string_view{at.ptr, end}.starts_with(between_offsets))
    at = std::from_chars(at.ptr + between_offsets.size(), end, last);
  if (at.ec != std::errc{} || last < found.first.value)
    return {};
  found.end = message_offset{last + 1};
  return found;
}

} // namespace

std::optional<lost_list> lost_list::of_file(std::string_view name) {
  auto what = kind::given_up;
  for (const auto each : {kind::missing, kind::forced})
    if (name.ends_with(suffix_of(each)))
      what = each;
  name.remove_suffix(suffix_of(what).size());
  const auto dash = name.rfind('-'); // a topic's name may contain dashes too
  if (dash == std::string_view::npos || !is_valid_name(name.substr(0, dash)))
    return std::nullopt;
  std::uint32_t partition = 0;
  const auto digits = name.substr(dash + 1);
  const auto* const end = digits.data() + digits.size();
  const auto read = std::from_chars(digits.data(), end, partition);
  if (read.ec != std::errc{} || read.ptr != end)
    return std::nullopt;
  return lost_list{std::string{name.substr(0, dash)}, partition, what};
}

std::string lost_list::file_name() const {
  return topic_ + "-" + std::to_string(partition_) + std::string{suffix_of(kind_)};
}

std::string lost_list::add(const log_position& at, const offset_range& offsets) {
  std::string lines;
  for (auto each = offsets.first; each < offsets.end; each = after(each))
    lines += to_string(receipt{topic_, partition_, each, at}) + "\n";
  if (!lines.empty())
    known_[at.written].add(offsets);
  return lines;
}

std::string lost_list::add_unknown(const offset_range& offsets) {
  if (offsets.first >= offsets.end)
    return {};
  unknown_.add(offsets);
  return "# " + topic_ + "/" + std::to_string(partition_) + std::string{before_offsets} +
         offsets_text(offsets) + " no receipts are left here\n";
}

std::string lost_list::add_beyond(message_offset end, bool has_earlier, log_index committed) {
  const auto line = "# " + topic_ + "/" + std::to_string(partition_) + std::string{before_beyond} +
                    std::to_string(end.value) + (has_earlier ? " on, and earlier ones" : " on") +
                    ", up to entry " + std::to_string(committed.value) + " at least";
  read(line);
  return line + "\n";
}

void lost_list::read(std::string_view line) {
  if (const auto found = parse_receipt(line))
    known_[found->entry.written].add({found->offset, after(found->offset)});
  else if (const auto at = line.find(before_offsets);
           line.starts_with('#') && at != std::string_view::npos)
    unknown_.add(parse_offsets(line.substr(at + before_offsets.size())));
  else if (const auto beyond = line.find(before_beyond);
           line.starts_with('#') && beyond != std::string_view::npos)
    beyond_ += (beyond_.empty() ? "" : "; ") + std::string{line.substr(beyond + 2)};
}

std::uint64_t lost_list::count() const {
  auto all = unknown_.count();
  for (const auto& [written, offsets] : known_)
    all += offsets.count();
  return all;
}

std::string lost_list::in_words() const {
  auto all = unknown_;
  for (const auto& [written, offsets] : known_)
    all.unite(offsets);
  if (all.empty())
    return "no messages";
  return std::to_string(count()) + (count() == 1 ? " message, offset " : " messages, offsets ") +
         offsets_text({all.first(), all.end()});
}

std::string lost_list::whereabouts(const std::string& path) const {
  auto text = path.empty() ? "the list of them could not be written to disk" : path + " lists them";
  const auto gaps = unknown_.ranges();
  for (std::size_t i = 0; i < std::min(gaps.size(), gaps_named_max); ++i)
    text += (i == 0 ? " (no receipts are left of offsets " : ", ") + offsets_text(gaps[i]);
  if (gaps.size() > gaps_named_max)
    text += " and " + std::to_string(gaps.size() - gaps_named_max) + " further ranges";
  return gaps.empty() ? text : text + ")";
}

alarm_report lost_list::alarm(const std::string& node, const std::string& path) const {
  const auto whose = partition_name(topic_, partition_);
  if (kind_ == kind::missing)
    return {"messages-lost", whose + ", missing", alarm_level::critical,
            "node " + node + "'s replica, which no other can replace, lacks " + in_words() + ": " +
                whereabouts(path)};
  if (kind_ == kind::forced)
    return {"messages-lost", whose + ", by force", alarm_level::critical,
            "node " + node + " was made the leader, and lacks " + beyond_ +
                "; replicas that have some of these messages list them on their nodes, and "
                "`waybill lost` reads a directory that was replaced" +
                (path.empty() ? "" : ". When that is resolved, remove " + path)};
  return {"messages-lost", whose, alarm_level::critical,
          in_words() + ", which node " + node +
              " had, are no longer in the partition's log, and may have been confirmed: " +
              whereabouts(path)};
}

} // namespace waybill
