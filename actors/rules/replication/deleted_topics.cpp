// The order in which deleted topics give way, and the text of the notes.
#include "actors/rules/replication/deleted_topics.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <sstream>
#include <tuple>

namespace waybill {

namespace {

constexpr std::array<std::string_view, 5> departure_reasons{
    "its time there was over (trash.keep, or the topic's --trash)", "a user emptied the trash",
    "the trash held too many deleted topics or partitions",
    "the trash took more space than trash.bytes-max allows", "a node was short of disk space"};

std::vector<departure> parse_departures(std::string_view notes) {
  std::vector<departure> all;
  std::istringstream in{std::string{notes}};
  departure each;
  std::int64_t at = 0;
  for (std::size_t cause = 0; in >> each.id.value >> each.name >> at >> cause;) {
    each.at = wall_time{std::chrono::milliseconds{at}};
    each.cause = static_cast<departure_cause>(cause);
    if (cause < departure_reasons.size())
      all.push_back(each);
  }
  return all;
}

} // namespace

std::vector<departure> plan_departures(std::vector<deleted_topic> all,
                                       const deleted_topic_limits& most, wall_time now) {
  if (most.is_in_doubt)
    return {};
  std::ranges::sort(all, {}, [&](const deleted_topic& each) {
    return std::tuple{each.kept_until > now, each.bytes_here <= most.bytes_max,
                      !each.is_automatic,    !each.is_empty,
                      each.deleted,          each.id};
  });
  std::uint64_t topics = all.size(), partitions = 0;
  for (const auto& each : all)
    partitions += each.partitions;
  const auto cause_for = [&](const deleted_topic& each) -> std::optional<departure_cause> {
    if (each.kept_until <= now)
      return departure_cause::expired;
    if (each.bytes_here > most.bytes_max)
      return departure_cause::too_large;
    if (topics > deleted_topics_max || partitions > most.partitions_max)
      return departure_cause::too_many;
    return std::nullopt;
  };
  std::vector<departure> leaving;
  for (const auto& each : all)
    if (const auto cause = cause_for(each)) {
      leaving.push_back({each.id, each.name, now, *cause});
      --topics;
      partitions -= each.partitions;
    }
  return leaving;
}

trash_usage as_trash_item(const deleted_topic& topic) {
  return {{topic.id, 0},
          {.cause = topic.is_automatic ? discard_cause::group_expired : discard_cause::none,
           .bytes = topic.bytes_here,
           .discarded = topic.deleted}};
}

std::vector<trash_usage> evictable_topics(std::span<const deleted_topic> all,
                                          const deleted_topic_limits& most,
                                          std::span<const departure> leaving) {
  std::vector<trash_usage> items;
  if (most.is_in_doubt)
    return items;
  for (const auto& each : all)
    if (std::ranges::find(leaving, each.id, &departure::id) == leaving.end())
      items.push_back(as_trash_item(each));
  return items;
}

std::string with_departures(std::string_view notes, std::span<const departure> added) {
  auto all = parse_departures(notes);
  for (const auto& each : added)
    if (std::ranges::find(all, each.id, &departure::id) == all.end())
      all.push_back(each);
  std::string text;
  for (const auto& each : std::span{all}.last(std::min(all.size(), departures_max)))
    text += std::to_string(each.id.value) + " " + each.name + " " +
            std::to_string(each.at.time_since_epoch().count()) + " " +
            std::to_string(static_cast<int>(each.cause)) + "\n";
  return text;
}

std::string why_not_in_trash(std::string_view notes, const std::string& name, topic_id id) {
  const auto all = parse_departures(notes);
  const auto found = std::find_if(all.rbegin(), all.rend(), [&](const departure& each) {
    return each.name == name && (id == topic_id{} || each.id == id);
  });
  if (found != all.rend())
    return "the deleted topic \"" + name + "\" left the trash at " + iso_time(found->at) +
           ", because " + std::string{departure_reasons[static_cast<std::size_t>(found->cause)]} +
           "; only a backup can bring it back";
  return "the trash has no " + std::string{id == topic_id{} ? "" : "such "} + "deleted topic \"" +
         name +
         "\": it may have been restored, or was an empty queue or deleted permanently; `waybill "
         "trash "
         "list` shows what is there";
}

} // namespace waybill
