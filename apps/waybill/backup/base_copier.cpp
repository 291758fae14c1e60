// One round: lists the topics, compares them with the catalog, and ships the partitions.
#include "apps/waybill/backup/base_copier.hpp"

#include "actors/coordination/cluster_records.hpp"
#include "actors/rules/cluster_version.hpp"

#include <algorithm>

namespace waybill::cli {

namespace {

std::map<topic_id, std::string> names_by_id(const std::vector<source_topic>& topics) {
  std::map<topic_id, std::string> names;
  for (const auto& topic : topics)
    names.emplace(topic.id, topic.name);
  return names;
}

std::map<topic_id, std::string> names_by_id(const catalog_records& catalog) {
  std::map<topic_id, std::string> names;
  for (const auto& [key, value] : catalog)
    if (key.starts_with(topic_prefix))
      if (const auto record = parse_topic_record(value); record && !record->deleted)
        names.emplace(record->id, key.substr(topic_prefix.size()));
  return names;
}

std::uint32_t version_of(const catalog_records& catalog) {
  const auto found = catalog.find(std::string{version_key});
  const auto record = found == catalog.end() ? failure{} : parse_version_record(found->second);
  return record ? record->version : unrecorded_cluster_version;
}

} // namespace

base_copier::base_copier(cluster_source& source, std::filesystem::path folder,
                         const base_index& index)
    : source_{source}, writer_{std::move(folder), index}, topics_{index.topics} {
  for (const auto& [id, partition] : index.partitions)
    partitions_[id] = {partition.log,
                       partition.states.empty() ? wall_time{} : partition.states.back().written};
  if (!index.catalogs.empty())
    catalog_hash_ = index.catalogs.back().where.hash;
}

result<round_outcome> base_copier::copy_round(wall_time now, round_progress& progress) {
  round_ = {};
  current_ = {};
  auto listing = source_.topics();
  if (!listing) {
    if (const auto noted = unless_fatal("the topics cannot be listed", listing.error()); !noted)
      return noted.error();
    round_.is_cut = is_cut_;
    return round_;
  }
  is_cut_ = false;
  const auto* const listed = &listing->topics;
  if (!is_catalog_fresh_ || names_by_id(*listed) != catalog_topics_)
    if (const auto updated = update_catalog(*listing, now); !updated)
      return updated.error();
  round_.is_cut = listing->no_cut.empty();
  if (!round_.is_cut)
    round_.problems.push_back(listing->no_cut);
  if (!is_catalog_fresh_ && lacks_topic(*listed))
    keep_known_topics(listing->topics);
  if (const auto updated = update_topics(*listed, now); !updated)
    return updated.error();

  const auto entries_left = [this](const source_topic& topic, std::uint32_t number) {
    const auto commit = topic.partitions[number].commit.index.value;
    return commit - std::min(commit, partitions_[{topic.id, number}].log.end().at.index.value);
  };
  progress.done = progress.total = 0;
  for (const auto& topic : *listed)
    for (std::uint32_t number = 0; number < topic.partitions.size(); ++number)
      progress.total += entries_left(topic, number);
  for (const auto& topic : *listed)
    for (std::uint32_t number = 0; number < topic.partitions.size(); ++number) {
      const auto done_after = progress.done + entries_left(topic, number);
      if (const auto copied = copy_partition(topic, number, now); !copied)
        return copied.error();
      if (!round_.diverged.empty())
        return round_;
      if (const auto& described = topic.partitions[number];
          described.unavailable.empty() &&
          epochs_.is_outdated({topic.id, number}, described.commit))
        add_problem(topic.id, partition_text(topic.name, number) + " is changing its leader");
      progress.done = done_after;
    }
  is_cut_ = round_.is_cut;
  if (current_.began != wall_time{} && is_cut_ && round_.missing.empty())
    conclude();
  return round_;
}

void base_copier::add_problem(topic_id topic, std::string text) {
  current_.unfinished.insert(topic);
  round_.problems.push_back(std::move(text));
}

/// The partition may have a moved message, unless it is about to get its first leader.
void base_copier::add_unread(partition_id which, std::string text) {
  add_problem(which.topic, std::move(text));
  if (!new_topics_.contains(which.topic))
    round_.is_cut = false;
}

/// Where clients create and delete queues all the time, some topic is without a leader in every
/// round. A round therefore also counts once the next has finished the topics that it left.
void base_copier::conclude() {
  const auto is_left = [this](topic_id id) { return current_.unfinished.contains(id); };
  if (current_.unfinished.empty())
    round_.reached = current_.began;
  else if (std::ranges::none_of(previous_.unfinished, is_left))
    round_.reached = previous_.began;
  if (round_.reached != wall_time{})
    round_.problems.clear();
  previous_ = current_;
}

result<void> base_copier::unless_fatal(const char* doing, const failure& why) {
  if (why.code == ec::not_allowed || why.code == ec::version_unsupported)
    return why;
  round_.problems.push_back(doing + (": " + why.detail));
  return {};
}

result<void> base_copier::update_catalog(source_listing& listed, wall_time now) {
  const auto catalog = source_.read_catalog(&epochs_);
  is_catalog_fresh_ = static_cast<bool>(catalog);
  if (!catalog)
    return unless_fatal("the definitions of topics and users cannot be read", catalog.error());
  if (version_of(*catalog) >= cluster_version_0_4)
    writer_.raise_version();
  catalog_topics_ = names_by_id(*catalog);
  if (names_by_id(listed.topics) != catalog_topics_)
    reconcile(listed);
  const auto checked = check_vanished(listed.topics);
  is_catalog_fresh_ = checked && round_.missing.empty();
  if (!checked)
    return unless_fatal("the deletion of a topic cannot be checked", checked.error());
  current_.began = now;
  if (!is_catalog_fresh_) // the catalog of a cluster that came back empty has no users either
    return {};
  const auto bytes = encode_catalog(*catalog);
  if (const auto hash = hash_of(bytes); std::exchange(catalog_hash_, hash) != hash)
    return writer_.put_catalog(bytes, now);
  return {};
}

/// A second list tells a topic that has just come or gone from one that the node or the coordinator
/// has lost. Topics that are newer than the catalog wait for the next round.
void base_copier::reconcile(source_listing& listing) {
  auto& listed = listing.topics;
  const auto first = names_by_id(listed);
  if (auto again = source_.topics())
    listing = *std::move(again);
  std::erase_if(listed, [&](const source_topic& topic) {
    return !first.contains(topic.id) && !catalog_topics_.contains(topic.id);
  });
  const auto second = names_by_id(listed);
  for (const auto& [id, name] : second)
    if (!catalog_topics_.contains(id))
      add_problem(id, "the coordinator has no record of topic " + name);
  for (const auto& [id, name] : catalog_topics_)
    if (!first.contains(id) && !second.contains(id))
      add_problem(id, "the node does not know topic " + name + " yet");
}

bool base_copier::has_messages(topic_id id) const {
  return std::any_of(partitions_.lower_bound({id, 0}), partitions_.upper_bound({id, UINT32_MAX}),
                     [](const auto& each) { return each.second.log.end().next_offset.value > 0; });
}

/// Where there can be no evidence, a topic that is left says that this is still the same cluster.
result<void> base_copier::check_vanished(const topic_list& listed) {
  const auto current = names_by_id(listed);
  const auto is_there = [&](topic_id id) {
    return current.contains(id) || catalog_topics_.contains(id);
  };
  const bool shares_topic =
      std::ranges::any_of(topics_, [&](const auto& each) { return is_there(each.first); });
  std::vector<std::string> missing;
  for (const auto& [id, topic] : topics_) {
    if (topic.deleted != wall_time{} || is_there(id))
      continue;
    bool is_deleted = !has_messages(id) || (shares_topic && began_before_evidence_);
    if (!is_deleted) {
      const auto slice = source_.read_log({topic.name, {id, 0}}, partitions_[{id, 0}].log.end().at);
      is_deleted = !slice && slice.error().code == ec::unknown_topic;
      if (!slice && !is_deleted && slice.error().code != ec::not_found)
        return slice.error();
    }
    if (is_deleted)
      deleted_.insert(id);
    else
      missing.push_back(topic.name);
  }
  began_before_evidence_ = began_before_evidence_ && !missing.empty();
  if (missing.empty())
    return {};
  round_.missing =
      "the cluster no longer has topic " + missing.front() +
      (missing.size() > 1 ? " and " + std::to_string(missing.size() - 1) + " more" : "") +
      ", and nothing says that it was deleted";
  round_.problems.push_back(round_.missing +
                            ": restore it, or use --new-base, which keeps this base");
  return {};
}

bool base_copier::lacks_topic(const topic_list& listed) const {
  const auto current = names_by_id(listed);
  return std::ranges::any_of(topics_, [&current](const auto& each) {
    return each.second.deleted == wall_time{} && !current.contains(each.first);
  });
}

/// In a cluster that came back empty, clients create their topics anew. A restore must not take
/// those for the successors of the lost ones.
void base_copier::keep_known_topics(topic_list& listed) {
  std::erase_if(listed, [this](const source_topic& each) { return !topics_.contains(each.id); });
  deleted_.clear();
  round_.is_cut = false;
}

result<void> base_copier::update_topics(const topic_list& listed, wall_time now) {
  for (const auto id : std::exchange(deleted_, {}))
    if (auto taken = put_deletion(id, now); !taken)
      return taken;
  new_topics_.clear();
  for (const auto& topic : listed) {
    if (has_listed_ && !topics_.contains(topic.id))
      new_topics_.insert(topic.id);
    const auto count = static_cast<std::uint32_t>(topic.partitions.size());
    auto& known = topics_[topic.id];
    // A topic in the trash keeps its name here, and counts as deleted. It is still copied.
    const bool is_in_trash = !topic.former_name.empty();
    const auto& name = is_in_trash ? topic.former_name : topic.name;
    if (known.name != name || known.partitions != count ||
        (known.deleted != wall_time{} && !is_in_trash)) {
      known = {name, count, topic.created};
      if (auto taken = writer_.put_topic(topic.id, known); !taken)
        return taken;
    }
    if (is_in_trash && known.deleted == wall_time{})
      if (auto taken = put_deletion(topic.id, now); !taken)
        return taken;
  }
  has_listed_ = true;
  return {};
}

result<void> base_copier::put_deletion(topic_id id, wall_time now) {
  auto& topic = topics_.at(id);
  topic.deleted = now;
  round_.events.push_back("topic " + topic.name + " was deleted; it stays in this base");
  return writer_.put_deletion(id, now);
}

result<void> base_copier::copy_partition(const source_topic& topic, std::uint32_t number,
                                         wall_time now) {
  const auto name = partition_text(topic.name, number);
  const auto& [commit, unavailable, uncommitted] = topic.partitions[number];
  const partition_id id{topic.id, number};
  if (!unavailable.empty()) {
    add_unread(id, name + " has no leader: " + unavailable);
    return {};
  }
  auto& [log, state_asked] = partitions_[id];
  const auto had = log.end().at.index;
  const bool wants_state = commit.index > had && now - state_asked >= state_interval;
  if (wants_state)
    state_asked = now;
  const auto outcome = ship({{topic.name, id}, commit, wants_state, true}, source_, writer_, log);
  if (!outcome)
    return outcome.error();
  if (had.value > 0 && log.last_missing() > had)
    round_.events.push_back(
        name + " has a gap between entries " + std::to_string(had.value) + " and " +
        std::to_string(log.last_missing().value + 1) +
        ": the node had deleted settled messages first, so a restore cannot end there");
  if (outcome->what == shipping_outcome::kind::diverged)
    round_.diverged = name + ": " + outcome->detail;
  else if (outcome->what == shipping_outcome::kind::incomplete)
    add_unread(id, name + ": " + outcome->detail);
  else if (outcome->what == shipping_outcome::kind::deleted)
    add_problem(topic.id, name + ": " + outcome->detail);
  else if (!uncommitted.empty())
    add_problem(topic.id, name + ": " + uncommitted);
  if (log.end().at.index > std::max(had, commit.index)) {
    round_.is_cut = false;
    round_.problems.push_back(name + " is ahead of the others, because of a newer checkpoint");
  }
  return {};
}

} // namespace waybill::cli
