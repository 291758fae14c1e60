// The replica in the node's store. Bytes: docs/internals/format.md.
#include "actors/rules/metadata/replica.hpp"

#include <utility>

namespace waybill::metadata {

namespace {

constexpr std::string_view own_marker_key = "marker";
constexpr std::string_view line_version = "1\n";

/// Readers of the store expect JSON after the version.
std::string quoted_line(std::string_view text) {
  auto line = std::string{line_version} + '"';
  for (const char each : text) {
    if (each == '"' || each == '\\')
      line += '\\';
    line += each;
  }
  return line + '"';
}

/// Empty: it is no line of this version.
std::string unquoted_line(std::string_view line) {
  std::string text;
  if (!line.starts_with(line_version))
    return text;
  for (auto at = line_version.size() + 1; at + 1 < line.size(); ++at) {
    if (line[at] == '\\')
      ++at;
    text += line[at];
  }
  return text;
}

std::string marked_line(marker_number since, const std::string& rest) {
  return quoted_line(std::to_string(since.value) + " " + rest);
}

stored_lines::value_type marker_line(const sync_marker& marker) {
  return {std::string{replica::store_prefix}.append(own_marker_key), quoted_line(to_text(marker))};
}

std::string after_version(const std::string& line) { return line.substr(line.find('\n') + 1); }

} // namespace

replica::replica(row_table rows, node_kind kind, const stored_lines& stored)
    : rows_{rows}, kind_{kind} {
  for (const auto& [name, line] : stored)
    load(name, line);
  for (const auto& [key, each] : records_)
    if (row_of(key)->missing != absence::deletion)
      disputed_.insert(key);
  unstored_.clear();
  urgent_.clear();
}

void replica::load(const std::string& name, const std::string& line) {
  const auto unquoted = unquoted_line(line);
  std::string_view rest = unquoted;
  if (name.starts_with(store_prefix) && !rest.empty()) {
    const auto key = std::string_view{name}.substr(store_prefix.size());
    if (key == own_marker_key) {
      marker_ = parse_marker(rest);
    } else if (const auto id = id_in_evidence_key(key); id != object_id{}) {
      const marker_number since{take_number(rest)};
      const marker_number until{take_number(rest)};
      deletions_[id] = {since, until};
      if (until == unmarked)
        undated_.insert(id);
    }
  }
  for (const auto& of : rows_) {
    if (!keeps(of) || !name.starts_with(of.store_prefix))
      continue;
    const auto key = name.substr(of.store_prefix.size());
    if (!key.starts_with(of.prefix))
      continue;
    known_record found{of.layout == line_layout::plain ? line : after_version(line), {}};
    if (of.layout == line_layout::marked) {
      found.since = marker_number{take_number(rest)};
      found.text = rest;
    }
    found.facts = of.facts(key, found.text);
    if (found.facts.id != object_id{})
      keep(of, key, std::move(found));
  }
}

void replica::inherit(const stored_lines& of_single_node, std::uint64_t standby) {
  if (marker_.number != marker_number{})
    return;
  marker_.standby = standby;
  for (const auto& [name, line] : of_single_node) {
    const auto key = name.substr(single_node_prefix.size());
    const auto* const of = row_of(key);
    if (!of || of->missing != absence::deletion)
      continue;
    auto text = after_version(line);
    if (of->note_standby && standby != 0)
      text = of->note_standby(text, standby);
    if (const auto facts = of->facts(key, text); facts.id != object_id{}) {
      keep(*of, key, {of->essence ? of->essence(text) : text, facts, 0, inherited});
      set_marker({.number = inherited, .standby = standby});
    }
  }
}

stored_lines::value_type replica::inherited_deletion(object_id which, wall_time when) {
  return {std::string{store_prefix} + evidence_key(which),
          marked_line(inherited, std::to_string(when.time_since_epoch().count()))};
}

stored_lines::value_type replica::line_of(const std::string& key) const {
  if (const auto id = id_in_evidence_key(key); id != object_id{}) {
    const auto found = deletions_.find(id);
    return {std::string{store_prefix} + key,
            found == deletions_.end()
                ? std::string{}
                : marked_line(found->second.since, std::to_string(found->second.until.value))};
  }
  const auto& of = *row_of(key);
  const auto name = std::string{of.store_prefix} + key;
  const auto* const own = find(records_, key);
  if (!own)
    return {name, {}};
  if (of.layout == line_layout::marked)
    return {name, marked_line(own->since, own->text)};
  return {name,
          of.layout == line_layout::plain ? own->text : std::string{line_version} + own->text};
}

bool replica::has_unstored() const {
  return !unstored_.empty() || !urgent_.empty() || is_marker_unstored_;
}

stored_lines replica::take_urgent() {
  stored_lines lines;
  if (const auto peers = std::exchange(first_peers_, std::nullopt))
    lines.push_back(marker_line(*peers));
  for (const auto& key : std::exchange(urgent_, {})) {
    lines.push_back(line_of(key));
    unstored_.erase(key);
  }
  return lines;
}

stored_lines replica::take_unstored(std::size_t most) {
  auto lines = take_urgent();
  while (!unstored_.empty() && lines.size() < most)
    lines.push_back(line_of(unstored_.extract(unstored_.begin()).value()));
  if (unstored_.empty() && std::exchange(is_marker_unstored_, false))
    lines.push_back(marker_line(marker_));
  return lines;
}

} // namespace waybill::metadata
