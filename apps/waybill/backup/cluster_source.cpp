// The client's calls for a backup, with failures as values.
#include "apps/waybill/backup/cluster_source.hpp"

#include "net/client/ask.hpp"
#include "net/client/client.hpp"
#include "net/model/backups.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <unistd.h>

namespace waybill::cli {

namespace {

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
  return try_ask(*cluster, model::read_log_request{partition, after});
}

std::string this_host() {
  std::array<char, 256> name{};
  ::gethostname(name.data(), name.size() - 1);
  return name.data();
}

std::string absolute_path(const std::string& path) {
  std::error_code error;
  auto whole = std::filesystem::absolute(path, error).lexically_normal().string();
  if (whole.size() > 1 && whole.back() == '/')
    whole.pop_back();
  return whole;
}

} // namespace

result<std::vector<source_topic>> cluster_source::topics() {
  auto listed = try_ask(cluster_, model::list_topics_request{});
  if (!listed)
    return listed.error();
  std::vector<source_topic> all;
  for (auto& topic : *listed) {
    source_topic added{std::move(topic.name), topic_id{topic.id}, topic.created, {}};
    for (const auto& partition : topic.partitions) {
      std::string unavailable;
      if (partition.state != "leading")
        unavailable =
            "it is " + partition.state + (partition.detail.empty() ? "" : ": " + partition.detail);
      added.partitions.push_back({partition.commit, std::move(unavailable)});
    }
    all.push_back(std::move(added));
  }
  return all;
}

result<catalog_records> cluster_source::read_catalog() {
  const auto bytes = try_ask(cluster_, model::read_catalog_request{});
  if (!bytes)
    return bytes.error();
  return decode_catalog(bytes->view());
}

result<void> cluster_source::note(const backup_note& note) {
  if (const auto noted = try_ask(cluster_, model::note_backup_request{note}); !noted)
    return noted.error();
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
  return try_ask(cluster_, model::read_state_request{partition, request});
}

std::string default_backup_name(const std::string& directory) {
  constexpr std::size_t name_bytes_max = 128;
  auto name = "_" + this_host() + absolute_path(directory);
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
