// `waybill restore ARCHIVE`: chooses the base and the topics, and writes the directory.
#include "actors/coordination/topic_migration.hpp"
#include "actors/rules/replication/upgrade.hpp"
#include "apps/waybill/backup/archive_reader.hpp"
#include "apps/waybill/backup/archive_upkeep.hpp"
#include "apps/waybill/backup/archive_writer.hpp"
#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/restore/catalog_as_of.hpp"
#include "apps/waybill/restore/commands.hpp"
#include "apps/waybill/restore/read_ahead.hpp"
#include "apps/waybill/restore/report.hpp"
#include "config/wrap.hpp"
#include "storage/amqp/records.hpp"

#include <atomic>

namespace waybill::cli::restoring {

namespace {

constexpr std::size_t deleted_names_max = 10;

using base_ptr = std::unique_ptr<base_reader>;

[[noreturn]] void refuse_restore(ec code, const std::string& why) {
  throw client_error{{code, why}};
}

/// With `--partial`, the files before a faulty one are used.
void check_loaded(context& c, const restore_options& options, const base_reader& base,
                  const result<void>& loaded) {
  if (loaded)
    return;
  if (options.is_partial)
    return c.err.note(sentence(loaded.error().detail) + " Only the files before it are restored.");
  refuse_restore(loaded.error().code,
                 sentence(loaded.error().detail) +
                     (base.index().reached == wall_time{}
                          ? " Replace the file, or name the folder of an older base."
                          : " Replace the file, or use --partial: the files before it reach " +
                                iso_time(base.index().reached) + "."));
}

base_ptr newest_base(context& c, const restore_options& options) {
  const auto folders = value_of(bases_to_read(options.archive));
  base_ptr later;
  for (auto each = folders.rbegin(); each != folders.rend(); ++each) {
    auto base = std::make_unique<base_reader>(*each);
    check_loaded(c, options, *base, base->load(later ? &later->index() : nullptr));
    if (options.is_partial || base->index().reached != wall_time{})
      return base;
    c.err.note("`" + each->string() +
               "` is skipped, because its backup has not yet read every partition; --partial "
               "restores what it has.");
    later = std::move(base);
  }
  refuse_restore(ec::not_found, "`" + options.archive + "` contains no complete backup.");
}

/// The first base that covers the time. Bases are named by the time at which they begin.
base_ptr base_covering(context& c, const restore_options& options, wall_time until) {
  const auto folders = value_of(bases_to_read(options.archive));
  auto each = folders.begin();
  while (std::next(each) != folders.end() && std::next(each)->filename() <= base_name_at(until))
    ++each;
  wall_time reached{};
  for (; each != folders.end(); ++each) {
    auto base = std::make_unique<base_reader>(*each);
    check_loaded(c, options, *base, base->load_until(until));
    reached = std::max(reached, base->index().reached);
    if (reached >= until || (options.is_partial && std::next(each) == folders.end()))
      return base;
  }
  refuse_restore(ec::bad_argument,
                 "The archive does not reach " + told_time(until) +
                     (reached == wall_time{} ? "" : "; it ends at " + told_time(reached)) +
                     ". Name an earlier time, leave out --until, or add --partial.");
}

bool is_deleted_at(const archived_topic& topic, std::optional<wall_time> until) {
  return topic.deleted != wall_time{} && (!until || topic.deleted <= *until);
}

/// Of topics that had the same name, the one that still existed, or else was created last.
std::map<std::string, topic_id> topics_at(const base_index& index, std::optional<wall_time> until) {
  const auto rank = [until](const archived_topic& topic) {
    return std::pair{!is_deleted_at(topic, until), topic.created};
  };
  std::map<std::string, topic_id> found;
  for (const auto& [id, topic] : index.topics) {
    if (until && topic.created > *until)
      continue;
    auto& chosen = found.try_emplace(topic.name, id).first->second;
    if (rank(index.topics.at(chosen)) < rank(topic))
      chosen = id;
  }
  return found;
}

/// A deleted topic is restored only by name. With `--until` the catalog decides, because the index
/// has only a topic's last name, and does not notice every return from the trash.
std::set<topic_id> chosen_topics(const base_index& index, const definitions& catalog,
                                 const restore_options& options) {
  auto present = topics_at(index, options.until);
  const auto is_outdated = [&](topic_id id, const known_topic& topic) {
    const auto named = present.find(topic.name);
    const bool has_successor = named != present.end() && !catalog.topics.contains(named->second) &&
                               !catalog.trash.contains(named->second) &&
                               index.topics.at(named->second).created > topic.record.created;
    return topic.record.renames == 0 &&
           (has_successor || is_deleted_at(index.topics.at(id), options.until));
  };
  std::set<topic_id> in_use;
  for (const auto& [id, topic] : catalog.topics)
    if (options.until && index.topics.contains(id) && !is_outdated(id, topic))
      in_use.insert(id);
  for (const auto id : in_use)
    present[catalog.topics.at(id).name] = id;
  const auto is_deleted = [&](topic_id id) {
    return (options.until && catalog.trash.contains(id)) ||
           (!in_use.contains(id) && is_deleted_at(index.topics.at(id), options.until));
  };
  std::set<topic_id> chosen;
  for (const auto& [name, id] : present)
    // Only their homes can end the open parts of the chosen topics.
    if (options.topics.empty() || name == transactions_topic ? !is_deleted(id)
                                                             : contains(options.topics, name))
      chosen.insert(id);
  for (const auto& name : options.topics)
    if (!present.contains(name))
      refuse_restore(ec::unknown_topic,
                     "The base that begins at " + told_time(index.started) + " has no topic \"" +
                         name + "\"" +
                         (options.until ? " as of " + told_time(*options.until) : "") +
                         ". If it was deleted before then, name the folder of an older base.");
  if (chosen.empty() && catalog.trash.empty() && options.until)
    refuse_restore(ec::not_found, "The archive has no topic as of " + told_time(*options.until) +
                                      "; its base begins at " + told_time(index.started) + ".");
  return chosen;
}

/// Empty: the archive has none that can be read, or it is the one that is being restored.
catalog_records latest_catalog(const base_reader& restored, const restore_options& options) {
  const auto folders = value_of(bases_to_read(options.archive));
  for (auto each = folders.rbegin(); each != folders.rend(); ++each) {
    if (!options.until && *each == restored.folder())
      break;
    base_reader base{*each};
    static_cast<void>(base.load()); // the files before a faulty one count
    if (!base.index().catalogs.empty())
      if (auto found = base.read_catalog(base.index().catalogs.back()))
        return *std::move(found);
  }
  return {};
}

/// @param at the last catalog that was read by that time, or else the first
dated_catalog records_as_of(base_reader& base, std::size_t at, const restore_options& options) {
  const auto& all = base.index().catalogs;
  const auto read = [&](std::size_t which) {
    auto records = value_of(base.read_catalog(all[which]));
    migrate_topics(records);
    return records;
  };
  // The backup may have read the catalog of a coordinator that had just lost its records.
  const auto next_whole = [&] {
    for (auto later = at + 1; later < all.size(); ++later) {
      auto records = read(later);
      const auto parsed = definitions::parse(records);
      if (!parsed.is_recovering && !(parsed.topics.empty() && parsed.trash.empty()))
        return records;
    }
    return read(at + 1);
  };
  dated_catalog found{read(at)};
  if (options.until && all[at].time > *options.until)
    found = catalog_as_of(*options.until, {}, found.records);
  else if (options.until && at + 1 < all.size())
    found = catalog_as_of(*options.until, std::move(found.records), next_whole());
  remove_revoked_tokens(found.records, latest_catalog(base, options));
  return found;
}

/// The definitions that were in force at the time. A topic that they lack comes from another
/// catalog, with its queue and bindings.
definitions catalog_for(context& c, base_reader& base, const restore_options& options) {
  const auto until = options.until;
  const auto& all = base.index().catalogs;
  if (all.empty())
    refuse_restore(ec::not_found,
                   "`" + base.folder().string() + "` does not define any topic yet.");
  auto at = all.size() - 1;
  while (until && at > 0 && all[at].time > *until)
    --at;
  const auto read = [&](std::size_t which) {
    return definitions::parse(value_of(base.read_catalog(all[which])));
  };
  const auto dated = records_as_of(base, at, options);
  auto found = definitions::parse(dated.records);
  auto topics = chosen_topics(base.index(), found, options);
  for (const auto& each : dated.doubts)
    c.err.note(each);
  for (const auto& each : read(at).migrated)
    c.err.note(sentence(topic_migration_text(admin::printable(each, 128))));
  std::erase_if(found.topics,
                [&topics](const auto& each) { return topics.erase(each.first) == 0; });
  const auto take_missing = [&](definitions from) {
    std::set<topic_id> taken;
    for (const auto& [id, each] : from.topics)
      if (topics.erase(id) > 0)
        taken.insert(found.topics.emplace(id, each).first->first);
    if (taken.empty())
      return;
    std::erase_if(from.amqp, [](const auto& each) { // one of another time may delete messages
      return std::holds_alternative<amqp::policy_record>(amqp::parse_record(each.second));
    });
    for (auto& [key, text] : from.amqp) {
      const auto record = amqp::parse_record(text);
      const auto* const queue = std::get_if<amqp::queue_record>(&record);
      if (!found.amqp.contains(key) || (queue && taken.contains(queue->topic_number)))
        found.amqp[key] = std::move(text);
    }
    found.kafka_groups.merge(from.kafka_groups);
    found.cluster_version = std::max(found.cluster_version, from.cluster_version);
  };
  for (auto later = at + 1; later < all.size() && !topics.empty(); ++later)
    take_missing(read(later));
  // The backup may have read the catalog of a coordinator that had just lost its records.
  for (auto earlier = at; earlier > 0 && !topics.empty(); --earlier)
    take_missing(read(earlier - 1));
  if (found.cluster_version == unrecorded_cluster_version)
    found.cluster_version = read(at).cluster_version;
  for (auto earlier = at; earlier > 0 && found.cluster_version == unrecorded_cluster_version;
       --earlier)
    found.cluster_version = read(earlier - 1).cluster_version;
  for (const auto id : topics) { // it was created after the last catalog was read
    const auto& topic = base.index().topics.at(id);
    found.topics.emplace(id, known_topic{topic.name, {id, topic.partitions, topic.created}});
  }
  return found;
}

/// A topic that was chosen by name comes out of the trash. Without names, the trash is restored as
/// it was.
void add_trash(definitions& catalog, const base_index& index, const restore_options& options) {
  for (const auto& [id, each] : std::exchange(catalog.trash, {})) {
    const auto chosen = catalog.topics.find(id);
    if (options.topics.empty() && index.topics.contains(id)) {
      catalog.topics.insert_or_assign(id, each);
    } else if (chosen != catalog.topics.end()) {
      chosen->second = {each.record.deletion->name, each.record};
      chosen->second.record.deletion.reset();
    }
  }
}

void refuse_gaps(const std::vector<restore_gap>& gaps, const definitions& catalog,
                 wall_time until) {
  if (gaps.empty())
    return;
  const auto& [partition, from, to] = gaps.front();
  std::vector<std::string> times;
  if (from != wall_time{})
    times.push_back("before " + iso_time(from));
  if (to != wall_time{})
    times.push_back("from " + iso_time(to) + " on");
  refuse_restore(
      ec::bad_argument,
      catalog.name_of(partition) +
          (gaps.size() > 1 ? " and " + counted(gaps.size() - 1, "other partition") : "") +
          " cannot be restored as of " + told_time(until) +
          ": the node had deleted settled entries of that time before the backup read them. " +
          (times.empty() ? "Leave out --until" : "Name a time " + joined(times, " or ")) +
          ", or choose other topics with --topic.");
}

/// What the base's claim does not cover.
std::vector<std::string> exceptions_of(const base_reader& base, const definitions& catalog,
                                       const restore_options& options, const restoration& work) {
  std::vector<std::string> all;
  if (const auto shortened = work.shortened(); !shortened.empty())
    all.push_back("The backup ends in the middle of a round, so later entries of " +
                  counted(shortened.size(), "partition") +
                  " are left out. --partial restores them, but may lose messages that moved "
                  "between partitions.");
  if (!work.has_whole_transactions())
    all.emplace_back("The last transactions may be restored only in part. Decide those that stay "
                     "undecided: see `waybill transaction list` on the new node.");
  for (const auto& [id, each] : catalog.topics)
    if (const auto noticed = base.index().topics.at(id).deleted; noticed != wall_time{})
      all.push_back("Topic " + each.name + " was found deleted at " + told_time(noticed) +
                    ". It lacks what came after the backup last read it.");
  for (const auto& older : value_of(bases_to_read(options.archive)))
    if (older < base.folder() && read_marker(older, diverged_marker) > 0)
      all.push_back("The cluster itself had lost entries, which only `" + older.string() +
                    "` still has.");
  return all;
}

/// A backup of a cluster that came back empty ends with all its topics deleted.
void note_deleted(context& c, const base_index& index, const definitions& catalog,
                  const restore_options& options) {
  std::vector<std::string> names;
  for (const auto& [id, topic] : index.topics)
    if (options.topics.empty() && is_deleted_at(topic, options.until) &&
        !catalog.topics.contains(id))
      names.push_back(topic.name);
  if (names.empty())
    return;
  const auto count = names.size();
  names.resize(std::min(count, deleted_names_max));
  c.err.note("Left out " + counted(count, "deleted topic") + ": " + joined(names, ", ") +
             (count > names.size() ? " and more" : "") + ". Use --topic or --until to get them.");
}

/// A catalog may be older than a growth whose partitions have messages already.
void add_grown_partitions(definitions& catalog, base_source& base, std::optional<wall_time> until) {
  const auto& topics = base.index().topics;
  if (std::ranges::none_of(catalog.topics, [&topics](const auto& each) {
        return topics.contains(each.first) &&
               topics.at(each.first).partitions > each.second.record.partitions;
      }))
    return;
  std::map<topic_id, count_history> counts;
  require(base.for_each_section([&](const archive_section& section, const section_ref&) {
    const auto& [id, number] = section.partition;
    if (section.kind == section_kind::topic)
      counts[id].push_back(number);
    else if (const auto known = catalog.topics.find(id);
             known != catalog.topics.end() && section.kind == section_kind::entries &&
             number >= known->second.record.partitions &&
             (!until || section.run.from.stamped <= *until))
      raise_counts(known->second.record, counts[id]);
    return result<void>{};
  }));
}

/// Only reading a section finds a flipped bit, so `--partial` cannot know of it beforehand.
void require_sound_files(const read_ahead& source, const result<void>& outcome) {
  if (!outcome && source.has_failed())
    refuse_restore(outcome.error().code,
                   sentence(outcome.error().detail) +
                       " Replace the file, or move it away and use --partial.");
  require(outcome);
}

} // namespace

status restore_archive(context& c, const restore_options& options) {
  const auto until = options.until;
  const auto base = until ? base_covering(c, options, *until) : newest_base(c, options);
  auto catalog = catalog_for(c, *base, options);
  add_trash(catalog, base->index(), options);
  add_grown_partitions(catalog, *base, until);
  read_ahead source{*base};
  restoration work{source, until,
                   options.is_partial ? restoration::extent::everything : restoration::extent::cut};
  refuse_gaps(value_of(work.plan(catalog.partitions())), catalog, until.value_or(wall_time{}));
  source.is_wanted = [&work](const archive_section& section) { return work.reads(section); };
  transfer_watch transfers;
  target into{options.into, target::writer::restore, options.bounds, transfers.observer()};
  std::atomic<std::uint64_t> done = 0;
  const auto started = steady_now();
  auto tidied = started;
  {
    const progress shown{c.err, [&] {
                           const std::chrono::duration<double> took = steady_now() - started;
                           return progress_text(
                               {done >> 20, "megabyte", took.count(),
                                static_cast<double>(done) / static_cast<double>(work.bytes() + 1)});
                         }};
    const auto written = work.write(into.data(), into.builder(), started, [&](std::size_t bytes) {
      done += bytes;
      if (steady_now() - tidied >= std::chrono::seconds{1}) {
        into.tidy(replica_builder::which::due);
        transfers.missing(into.builder());
        tidied = steady_now();
      }
      return stop_signal::requested()
                 ? failure{ec::stopping, "Interrupted: run the command again to start over."}
                 : result<void>{};
    });
    require_sound_files(source, written);
  }
  into.tidy(replica_builder::which::changed);
  into.set_at_cut(work.has_whole_transactions());
  catalog.write(into.data());
  into.mark(target::marker::none);
  const auto in_trash = std::erase_if(
      catalog.topics, [](const auto& each) { return each.second.record.deletion.has_value(); });
  note_deleted(c, base->index(), catalog, options);
  if (in_trash > 0)
    c.err.note("The restored trash has " + counted(in_trash, "deleted topic") +
               ": see `waybill trash list` on the new node.");
  const auto reached = std::min(until.value_or(wall_time::max()), base->index().reached);
  auto said =
      describe(into, catalog, reached, transfers, exceptions_of(*base, catalog, options, work));
  said.object["base"] = base->folder().string();
  const auto version = version_for_format(static_cast<std::uint32_t>(into.data().format_version()));
  said.object["cluster_version"] = version;
  if (until)
    said.text += paragraph("That time is by each partition's leader: a clock that was ahead, even "
                           "briefly, makes its partition end too early.");
  said.text +=
      paragraph("Restored " + counted(catalog.topics.size(), "topic") + " into `" + options.into +
                "`, with cluster version " + std::to_string(version) +
                ". Start a node on it. A cluster needs an unused coordinator.root: start this "
                "node before empty ones, and then run `waybill cluster adopt` and `waybill "
                "rebalance`. Maximum retention "
                "and the expiry of queues begin five minutes after the node's start.");
  answer(c, said.object, said.text);
  return status::done;
}

} // namespace waybill::cli::restoring
