// Keeps in each base a marker of the last file that the user's command has taken.
#include "apps/waybill/backup/archive_upkeep.hpp"

#include "apps/waybill/backup/archive_reader.hpp"
#include "apps/waybill/backup/archive_writer.hpp"
#include "apps/waybill/backup/base_check.hpp"
#include "apps/waybill/common/signals.hpp"

namespace waybill::cli {

namespace {

constexpr const char* after_each_marker = "AFTER-EACH";

result<void> run_for_file(const shell_command& command, const std::filesystem::path& file) {
  const auto base = file.parent_path();
  const environment names{{"WAYBILL_BACKUP_FILE", file},
                          {"WAYBILL_BACKUP_DIR", base.parent_path()},
                          {"WAYBILL_BACKUP_PATH", base.filename() / file.filename()}};
  std::string why;
  try {
    if (const auto failed = run(command, {}, names))
      why = failed->words;
  } catch (const not_started& error) {
    why = error.what();
  }
  if (why.empty())
    return {};
  return failure{ec::internal, "--after-each failed for `" + file.string() + "`: " + why};
}

} // namespace

result<void> run_after_each(const std::filesystem::path& archive, const shell_command& command) {
  std::error_code error;
  // An absolute name cannot be taken for an option.
  const auto bases = list_bases(std::filesystem::absolute(archive, error));
  if (!bases)
    return bases.error();
  for (const auto& base : *bases)
    for (auto number = read_marker(base, after_each_marker) + 1;
         std::filesystem::exists(base / archive_file_name(number), error); ++number) {
      if (auto ran = run_for_file(command, base / archive_file_name(number)); !ran)
        return ran;
      if (auto marked = write_marker(base, after_each_marker, number); !marked)
        return marked;
      if (stop_signal::requested() &&
          std::filesystem::exists(base / archive_file_name(number + 1), error))
        return failure{ec::stopping, "interrupted before --after-each had run for every file"};
    }
  return {};
}

result<base_expiry> expired_bases(const std::filesystem::path& archive, std::size_t keep) {
  const auto bases = list_bases(archive);
  if (!bases)
    return bases.error();
  base_expiry found;
  if (bases->size() <= keep)
    return found;
  std::size_t complete = 0;
  for (auto base = bases->rbegin(); base != bases->rend(); ++base) {
    base_reader reader{*base};
    const bool is_complete = reader.load() && reader.index().reached != wall_time{};
    for (const auto& [id, topic] : reader.index().topics)
      if (topic.deleted != wall_time{})
        found.deleted.insert(id);
    if (read_marker(*base, diverged_marker) > 0)
      continue;
    if (complete >= keep)
      found.expired.push_back(*base);
    else if (is_complete && read_marker(*base, damaged_marker) == 0 && ++complete == 1)
      found.newest = *base;
  }
  return found;
}

result<std::string> first_fault(const std::filesystem::path& base) {
  base_reader reader{base};
  const auto loaded = reader.load();
  archived_receipts none;
  auto found = check_base(reader, {}, none, [](std::size_t) {
    return stop_signal::requested() ? failure{ec::stopping, "interrupted"} : result<void>{};
  });
  if (!found)
    return found.error();
  if (!loaded)
    found->faults.push_back(loaded.error().detail);
  note_damage(base, found->faults.size());
  return found->faults.empty() ? std::string{} : found->faults.front();
}

bool is_known_damaged(const std::filesystem::path& base, std::uint64_t files) {
  std::error_code error;
  std::uint64_t found = 0;
  for (const auto& each : std::filesystem::directory_iterator{base, error})
    found += each.path().extension() == ".wb" ? 1 : 0;
  return found < files || read_marker(base, damaged_marker) > 0;
}

result<std::string> check_divergence(const std::filesystem::path& base,
                                     const std::set<topic_id>& deleted, shipping_source& cluster) {
  base_reader reader{base};
  const auto loaded = reader.load(); // the files before a faulty one can be restored
  const auto& index = reader.index();
  if (!loaded && (loaded.error().code != ec::damaged || index.last.number == 0))
    return loaded.error();
  for (const auto& [id, partition] : index.partitions) {
    const auto& topic = index.topics.at(id.topic);
    if (deleted.contains(id.topic) || topic.deleted != wall_time{} ||
        partition.log.end().next_offset.value == 0)
      continue;
    const auto slice = cluster.read_log({topic.name, id}, partition.log.end().at);
    if (slice ? slice->diverged.empty() : slice.error().code == ec::unknown_topic)
      continue;
    if (!slice && slice.error().code != ec::not_found)
      return slice.error();
    if (const auto marked = mark_diverged(base, index.last.number); !marked)
      return marked.error();
    return partition_text(topic.name, id.number) + ": " +
           (slice ? slice->diverged : slice.error().detail);
  }
  return std::string{};
}

} // namespace waybill::cli
