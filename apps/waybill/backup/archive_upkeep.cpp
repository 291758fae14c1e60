// Keeps in each base a marker of the last file that the user's command has taken.
#include "apps/waybill/backup/archive_upkeep.hpp"

#include "apps/waybill/backup/archive_reader.hpp"
#include "apps/waybill/backup/archive_writer.hpp"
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

result<std::vector<std::filesystem::path>> expired_bases(const std::filesystem::path& archive,
                                                         std::size_t keep) {
  auto bases = list_bases(archive);
  if (!bases)
    return bases;
  std::vector<std::filesystem::path> expired;
  if (bases->size() <= keep)
    return expired;
  std::size_t complete = 0;
  for (auto base = bases->rbegin(); base != bases->rend(); ++base) {
    if (read_marker(*base, diverged_marker) > 0)
      continue;
    if (complete < keep) {
      base_reader reader{*base};
      complete += reader.load() && reader.index().reached != wall_time{} ? 1 : 0;
      continue;
    }
    expired.push_back(*base);
  }
  return expired;
}

result<std::string> check_divergence(const std::filesystem::path& base, shipping_source& cluster) {
  base_reader reader{base};
  if (!reader.load())
    return std::string{};
  const auto& index = reader.index();
  for (const auto& [id, partition] : index.partitions) {
    const auto& topic = index.topics.at(id.topic);
    if (topic.deleted != wall_time{})
      continue;
    const auto slice = cluster.read_log({topic.name, id}, partition.log.end().at);
    if (!slice && slice.error().code != ec::unknown_topic)
      return slice.error();
    if (!slice || slice->diverged.empty())
      continue;
    if (const auto marked = mark_diverged(base, index.last.number); !marked)
      return marked.error();
    return partition_text(topic.name, id.number) + ": " + slice->diverged;
  }
  return std::string{};
}

} // namespace waybill::cli
