// The client's calls for a backup, with failures as values.
#include "apps/waybill/backup/cluster_source.hpp"

#include "actors/coordination/cluster_records.hpp"
#include "actors/rules/cluster_version.hpp"
#include "net/client/ask.hpp"
#include "net/client/client.hpp"
#include "net/model/backups.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <filesystem>
#include <unistd.h>

namespace waybill::cli {

namespace {

constexpr milliseconds note_delay_max{500};
constexpr int note_attempts_max = 3;

template <class Request>
result<typename Request::answer> try_ask(client& cluster, Request request) {
  try {
    return ask(cluster, std::move(request));
  } catch (const client_error& error) {
    return failure{error.code(), error.what()};
  }
}

result<log_slice> fetch_log(client* cluster, const partition_ref& partition,
                            const log_position& after) {
  return try_ask(*cluster, model::read_log_request{partition, after, newest_cluster_version});
}

commit_listing commits_of(const std::vector<source_topic>& topics) {
  commit_listing all;
  for (const auto& topic : topics)
    for (std::uint32_t number = 0; number < topic.partitions.size(); ++number)
      if (topic.partitions[number].unavailable.empty())
        all[{topic.id, number}] = {topic.name, topic.partitions[number].commit};
  return all;
}

std::string absolute_path(const std::string& path) {
  std::error_code error;
  auto whole = std::filesystem::absolute(path, error).lexically_normal().string();
  if (whole.size() > 1 && whole.back() == '/')
    whole.pop_back();
  return whole;
}

} // namespace

void recorded_epochs::take_from(catalog_records& catalog) {
  by_key_.clear();
  for (auto each = catalog.lower_bound(std::string{recorded_epochs_prefix});
       each != catalog.end() && each->first.starts_with(recorded_epochs_prefix);
       each = catalog.erase(each)) {
    const auto& [key, text] = *each;
    std::from_chars(text.data(), text.data() + text.size(), by_key_[key].value);
  }
}

/// A leader that serves has committed the start of its epoch, so its position names that epoch.
bool recorded_epochs::is_outdated(partition_id partition, const log_position& commit) const {
  const auto found = by_key_.find(partition_key(partition));
  return found != by_key_.end() && commit.written < found->second;
}

static result<std::vector<source_topic>> source_topics_of(result<std::vector<topic_info>> listed) {
  if (!listed)
    return listed.error();
  std::vector<source_topic> all;
  for (auto& topic : *listed) {
    source_topic added{
        std::move(topic.name), topic_id{topic.id}, topic.created, {}, topic.former_name};
    for (const auto& partition : topic.partitions) {
      std::string unavailable;
      if (partition.state != "leading")
        unavailable =
            "it is " + partition.state + (partition.detail.empty() ? "" : ": " + partition.detail);
      added.partitions.push_back({partition.commit, std::move(unavailable)});
      if (topic.local && partition.waiting)
        added.partitions.back().uncommitted =
            "it confirms messages that it cannot replicate, and only replicated ones are read";
    }
    all.push_back(std::move(added));
  }
  return all;
}

/// Positions that two listings have in common were all there at one moment.
result<source_listing> cluster_source::topics() {
  std::vector<commit_listing> seen{last_cut_};
  auto listed = list();
  for (; listed; listed = list()) {
    auto commits = commits_of(*listed);
    if (commits == seen.back()) {
      last_cut_ = std::move(commits);
      return source_listing{*std::move(listed)};
    }
    seen.push_back(std::move(commits));
    if (seen.size() == 4)
      break;
  }
  if (!listed)
    return listed.error();
  auto cut = find_cut(seen[1], seen[2], seen[3], *this);
  if (!cut)
    return source_listing{*std::move(listed), cut.error().detail};
  for (auto& topic : *listed)
    for (std::uint32_t number = 0; number < topic.partitions.size(); ++number)
      if (const auto found = cut->find({topic.id, number}); found != cut->end())
        topic.partitions[number].commit = found->second.commit;
  last_cut_ = *std::move(cut);
  return source_listing{*std::move(listed)};
}

result<std::vector<source_topic>> cluster_source::list() {
  try {
    return source_topics_of(cluster_.list_topics_with_trash());
  } catch (const client_error& error) {
    return failure{error.code(), error.what()};
  }
}

result<catalog_records> cluster_source::read_catalog(recorded_epochs* epochs) {
  const auto bytes = try_ask(cluster_, model::read_catalog_request{newest_cluster_version});
  if (!bytes)
    return bytes.error();
  auto catalog = decode_catalog(bytes->view());
  recorded_epochs unused;
  if (catalog)
    (epochs ? *epochs : unused).take_from(*catalog);
  return catalog;
}

/// The node subtracts the lag from the time of arrival. A note that had to wait, as for a
/// connection, has therefore claimed too much, and is corrected at once.
result<void> cluster_source::note(const backup_note& note) {
  auto current = note;
  for (int attempt = 0; attempt < note_attempts_max; ++attempt) {
    const auto began = std::chrono::steady_clock::now();
    if (const auto noted = try_ask(cluster_, model::note_backup_request{current}); !noted)
      return noted.error();
    const auto delay = std::chrono::ceil<milliseconds>(std::chrono::steady_clock::now() - began);
    if (note.lag.count() < 0 || delay <= note_delay_max)
      break;
    current.lag += delay;
  }
  return {};
}

result<log_slice> cluster_source::read_log(const partition_ref& partition,
                                           const log_position& after) {
  auto ahead = std::move(ahead_);
  auto slice = ahead.valid() && ahead_of_ == std::pair{partition.id, after}
                   ? ahead.get()
                   : fetch_log(&cluster_, partition, after);
  if (slice && slice->count > 0 && slice->end.at.index < slice->commit) {
    ahead_of_ = {partition.id, slice->end.at};
    ahead_ = std::async(std::launch::async, fetch_log, &cluster_, partition, slice->end.at);
  }
  return slice;
}

result<state_slice> cluster_source::read_state(const partition_ref& partition,
                                               const state_request& request) {
  return try_ask(cluster_, model::read_state_request{partition, request, newest_cluster_version});
}

std::string this_host() {
  std::array<char, 256> name{};
  ::gethostname(name.data(), name.size() - 1);
  return name.data();
}

std::string default_backup_name(const std::string& directory, const std::string& host) {
  constexpr std::size_t name_bytes_max = 128;
  auto name = "_" + host + absolute_path(directory);
  std::ranges::replace_if(
      name,
      [](char c) {
        return !is_valid_name(std::string{'_', c});
      },
      '-');
  // The end of a path tells most, and a name must not begin like an option or with a dot.
  name.erase(0, std::max(name.size(), name_bytes_max + 1) - name_bytes_max);
  name.erase(0, name.find_first_not_of(".-"));
  return name.empty() ? "backup" : name;
}

std::string location_of(const std::string& path) { return this_host() + ":" + absolute_path(path); }

} // namespace waybill::cli
