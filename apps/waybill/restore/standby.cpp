// Entries that continue a replica go straight into the store. Anything else is a `refetch`.
#include "apps/waybill/restore/standby.hpp"

#include "apps/waybill/common/text.hpp"
#include "apps/waybill/restore/source_changes.hpp"
#include "net/client/client.hpp"

#include <algorithm>

namespace waybill::cli::restoring {

namespace {

using outcome_kind = shipping_outcome::kind;

/// A larger round is written in parts, between which the directory is at no cut.
constexpr std::size_t standby_write_bytes = 32u << 20;
/// Each takes as much disk space as its partition, while it waits for a checkpoint of the source.
constexpr std::size_t refetches_max = 4;

/// The standby's own disk has failed, or it was told to stop.
bool ends_round(const client_error& e) {
  return e.code() == ec::storage_failed || e.code() == ec::stopping;
}

shipping_outcome waits_for_refetch() {
  return {outcome_kind::incomplete, "waits until other partitions have been fetched again"};
}

failure needs_refetch() { return {ec::not_found, "the source has deleted entries"}; }

/// Whether each entry follows those that it names, as far as the standby has their topics.
bool follow_named_entries(const std::vector<entry>& unwritten, const definitions& catalog,
                          const replica_builder& written) {
  last_entries ends;
  for (const auto& e : unwritten) {
    for (const auto& [partition, index] : entries_named_by(e))
      if (const auto* const state = written.state(partition);
          state != nullptr && !catalog.deleted.contains(partition.topic) &&
          std::max(state->at().index, ends[partition]) < index)
        return false;
    ends[e.partition] = e.index;
  }
  return true;
}

} // namespace

standby::standby(target& into, handlers on) : into_{into}, on_{std::move(on)} {
  refetch::recover(into_);
  own_ = definitions::read(into_.data());
  if (!own_.migrated.empty()) // before an entry raises the format
    own_.write(into_.data());
  for (const auto& [id, found] : into_.data().recovered())
    if (!own_.has(id)) // a kill came between the replica and its record
      require(into_.data().end_copy(id));
  open_replicas();
  update_marker();
}

/// A damaged replica stays closed, and stays on disk until its replacement has been fetched.
void standby::open_replicas() {
  for (const auto id : own_.partitions()) {
    if (!into_.data().current(id))
      into_.mark(target::marker::first_pass);
    const auto opened = into_.builder().open(id, steady_now());
    if (!opened && opened.error().code == ec::damaged)
      on_.note(own_.name_of(id) + " will be fetched again: " + sentence(opened.error().detail));
    else
      require(opened);
  }
}

void standby::update_marker() {
  if (into_.marked() == target::marker::replacing &&
      std::ranges::none_of(refetches_, [](const auto& each) { return each.second.is_fetched(); }))
    into_.mark(target::marker::none);
}

standby_round standby::follow(standby_source& source, catalog_read catalog) {
  round_ = {};
  const auto listing = source.topics();
  if (!listing) {
    round_.problems.push_back(listing.error().detail);
    if (!retry_can_help(listing.error().code))
      round_.refusal = listing.error();
    return round_;
  }
  const auto* const listed = &listing->topics;
  std::set<topic_id> served;
  for (const auto& each : *listed)
    served.insert(each.id);
  if (served.size() != own_.topics.size() - own_.deleted.size() ||
      catalog == catalog_read::always ||
      std::ranges::any_of(*listed, [this](const source_topic& each) {
        return !is_live(each.id) || each.name != own_.topics.at(each.id).name ||
               each.partitions.size() != own_.topics.at(each.id).record.partitions;
      })) {
    follow_catalog(source, *listed);
    is_catalog_fresh_ = round_.stale_catalog.empty();
  }
  for (const auto& [id, each] : own_.topics)
    if (is_live(id) && !served.contains(id))
      round_.problems.push_back("the source does not serve topic " + each.name);
  follow_logs(source, *listing);
  if (into_.marked() == target::marker::first_pass && round_.problems.empty() && is_catalog_fresh_)
    into_.mark(target::marker::none);
  return round_;
}

// ---- Topics, users and AMQP ---------------------------------------------------------------------

bool standby::is_live(topic_id id) const {
  return own_.topics.contains(id) && !own_.deleted.contains(id);
}

bool standby::holds_messages(const known_topic& topic) {
  for (std::uint32_t number = 0; number < topic.record.partitions; ++number) {
    const auto* const state = into_.builder().state({topic.record.id, number});
    if (!state || held_by({state->snapshot(), state->groups().owed_or_promised()}) > 0)
      return true;
  }
  return false;
}

/// Of the standby's trash, what the source proves to have deleted for good. It may also have lost
/// a topic. Release 0.3.0 keeps a topic for a day in either case.
result<std::set<topic_id>> standby::emptied_from_trash(standby_source& source,
                                                       const definitions& theirs) const {
  std::set<topic_id> emptied;
  for (const auto& [id, each] : own_.topics) {
    if (!each.record.deletion || theirs.topics.contains(id) ||
        theirs.cluster_version < cluster_version_0_4)
      continue;
    const auto slice = source.read_log({each.name, {id, 0}}, {});
    if (!slice && slice.error().code == ec::unknown_topic)
      emptied.insert(id);
    else if (slice || slice.error().code != ec::not_found)
      return failure{ec::overloaded, "it is not known yet whether topic " +
                                         each.record.deletion->name +
                                         " has left the source's trash"};
  }
  return emptied;
}

void standby::follow_catalog(standby_source& source, const std::vector<source_topic>& listed) {
  auto records = source.read_catalog();
  if (!records) {
    round_.stale_catalog = records.error().detail;
    if (!retry_can_help(records.error().code))
      round_.refusal = records.error();
    return;
  }
  const auto is_expired = [now = this_moment()](const auto& each) { return each.second <= now; };
  const auto has_shrunk = [this](const source_topic& each) {
    return is_live(each.id) && each.partitions.size() < own_.topics.at(each.id).record.partitions;
  };
  if (taken_ == *records && std::ranges::none_of(own_.deleted, is_expired) &&
      std::ranges::none_of(listed, has_shrunk))
    return;
  auto theirs = definitions::parse(*records);
  if (!theirs.unreadable.empty()) { // it must not be taken for deleted
    round_.stale_catalog = "the source's record of topic " + theirs.unreadable + " is damaged";
    return;
  }
  theirs.topics.merge(theirs.trash);
  // Nodes go on serving while they write back what ZooKeeper has lost.
  for (const auto& each : listed)
    if (is_live(each.id) && !theirs.topics.contains(each.id)) {
      round_.stale_catalog = "the source's coordinator has no record of topic " + each.name;
      return;
    }
  const auto emptied = emptied_from_trash(source, theirs);
  if (!emptied) {
    round_.stale_catalog = emptied.error().detail;
    return;
  }
  keep_partition_counts(own_, listed, theirs);
  auto next = value_of(
      follow_source(own_, std::move(theirs), this_moment(), [this, &emptied](const known_topic& t) {
        return !emptied->contains(t.record.id) && holds_messages(t);
      }));
  try {
    take_catalog(std::move(next));
    taken_ = *std::move(records);
  } catch (const client_error& e) {
    if (ends_round(e))
      throw;
    round_.stale_catalog = e.what();
  }
}

/// A record never names a replica that the store lacks.
void standby::take_catalog(definitions next) {
  for (const auto id : own_.partitions())
    if (next.topics.contains(id.topic) && !next.has(id))
      on_.diverged("The source no longer has " + own_.name_of(id) + ". " +
                   save_diverged(into_, {own_.topics.at(id.topic).name, id}, log_index{1}));
  for (const auto id : next.partitions())
    if (!own_.has(id))
      into_.open(id);
  round_.has_changed = next.write(into_.data(), this_moment());
  const auto before = std::exchange(own_, std::move(next));
  round_.has_changed_topics = before.deleted != own_.deleted ||
                              before.partitions() != own_.partitions() ||
                              before.topics_in_use() != own_.topics_in_use();
  for (const auto& [id, each] : own_.topics)
    if (const auto was = before.topics.find(id);
        each.record.deletion && was != before.topics.end() && !was->second.record.deletion)
      on_.note("The source has deleted topic " + each.record.deletion->name +
               ". It is in the standby's trash too.");
  for (const auto& [id, expires] : own_.deleted)
    if (!before.deleted.contains(id))
      on_.note("The source has deleted topic " + before.topics.at(id).name + ". It is kept as " +
               own_.topics.at(id).name +
               (expires == wall_time::max() ? "." : " until " + iso_time(expires) + "."));
  std::erase_if(refetches_, [this](const auto& each) {
    return (!is_live(each.first.topic) || !own_.has(each.first)) && !each.second.is_fetched();
  });
  for (const auto id : before.partitions())
    if (!own_.has(id)) {
      unread_.was_read(id);
      into_.builder().close(id);
      require(into_.data().end_copy(id));
    }
}

// ---- Logs ---------------------------------------------------------------------------------------

void standby::add_unread(partition_id which, const std::string& why) {
  round_.problems.push_back(own_.name_of(which) + ": " + why);
  const auto* const state = into_.builder().state(which);
  follow_verdict(unread_.judge(which, state ? state->at().index : log_index{}, steady_now()));
}

void standby::follow_verdict(cut_timeouts::verdict verdict) {
  if (verdict == cut_timeouts::verdict::awaited && into_.is_at_cut())
    lacks_partition_ = true;
  else if (verdict != cut_timeouts::verdict::is_new)
    is_ahead_ = true;
}

/// A source usually fails in the middle of a round. What that round has read is then dropped.
void standby::follow_logs(standby_source& source, const source_listing& listed) {
  lacks_partition_ = is_ahead_ = false;
  if (listed.no_cut.empty()) {
    unread_.was_read({});
  } else {
    round_.problems.push_back(listed.no_cut);
    follow_verdict(unread_.judge({}, log_index{1}, steady_now()));
  }
  for (const auto& topic : listed.topics) {
    if (!is_live(topic.id))
      continue;
    const std::size_t own = own_.topics.at(topic.id).record.partitions,
                      theirs = topic.partitions.size();
    for (std::uint32_t number = 0; number < std::max(own, theirs); ++number)
      if (number >= std::min(own, theirs)) {
        round_.problems.push_back(partition_text(topic.name, number) +
                                  ": the topic's record differs from its listing");
        follow_verdict(unread_.judge({topic.id, number}, log_index{1}, steady_now()));
      } else if (const auto& why = topic.partitions[number].unavailable; !why.empty()) {
        add_unread({topic.id, number}, why);
      }
  }
  if (lacks_partition_)
    return;
  for (const auto& each : listed.topics)
    follow_topic(source, each);
  if (lacks_partition_ && into_.is_at_cut()) {
    unwritten_.clear();
    unwritten_bytes_ = 0;
    return;
  }
  auto written = is_ahead_ ? flush() : write_entries();
  if (written && !is_ahead_ && round_.problems.empty())
    into_.set_at_cut(true);
  if (!written && written.error().code == ec::disk_full)
    round_.problems.push_back(written.error().detail);
  else
    require(written);
}

void standby::follow_topic(standby_source& source, const source_topic& topic) {
  if (!is_live(topic.id))
    return round_.problems.push_back("the record of topic " + topic.name + " was not read yet");
  const auto count =
      std::min<std::size_t>(topic.partitions.size(), own_.topics.at(topic.id).record.partitions);
  for (std::uint32_t number = 0; number < count; ++number) {
    const auto& [commit, unavailable, uncommitted] = topic.partitions[number];
    const partition_id id{topic.id, number};
    if (!unavailable.empty())
      continue;
    shipping_outcome outcome{outcome_kind::incomplete};
    try {
      outcome = follow_partition(source, {{topic.name, id}, commit, false, true});
    } catch (const client_error& e) {
      if (ends_round(e))
        throw;
      outcome.detail = e.what();
    }
    if (outcome.what == outcome_kind::incomplete) {
      add_unread(id, outcome.detail);
      continue;
    }
    unread_.was_read(id);
    if (outcome.what == outcome_kind::complete && !uncommitted.empty())
      outcome = {outcome_kind::incomplete, uncommitted};
    if (outcome.what == outcome_kind::complete &&
        source.last_catalog().epochs.is_outdated({topic.id, number}, commit))
      outcome = {outcome_kind::incomplete, "its leader has just been replaced"};
    if (outcome.what != outcome_kind::complete && outcome.what != outcome_kind::deleted)
      round_.problems.push_back(partition_text(topic.name, number) + ": " + outcome.detail);
  }
}

shipping_outcome standby::follow_partition(standby_source& source, const shipping_goal& goal) {
  const auto id = goal.partition.id;
  const auto* const state = into_.builder().state(id);
  if (!state || refetches_.contains(id))
    return fetch_again(source, goal);
  shipped_log log{{state->at(), state->next_offset(), state->last_stamp()}};
  shipped_ = state->at().index;
  has_met_gap_ = false;
  auto outcome = ship(goal, source, *this, log);
  if (!has_met_gap_ && (!outcome || outcome->what != outcome_kind::diverged))
    return value_of(std::move(outcome));
  if (refetches_.size() >= refetches_max)
    return waits_for_refetch();
  require(flush());
  if (!has_met_gap_)
    on_.diverged(
        own_.name_of(id) + " has diverged: " + sentence(outcome->detail) + " " +
        save_diverged(into_, goal.partition, first_diverged(into_.data(), goal.partition, source)));
  else if (shipped_ != log_index{})
    on_.note(own_.name_of(id) + " is fetched again, because the source has deleted settled "
                                "entries before the standby read them.");
  return fetch_again(source, goal);
}

shipping_outcome standby::fetch_again(standby_source& source, const shipping_goal& goal) {
  const auto id = goal.partition.id;
  if (!refetches_.contains(id) && refetches_.size() >= refetches_max)
    return waits_for_refetch();
  into_.set_at_cut(false);
  const auto& topic = own_.topics.at(id.topic);
  const archived_topic described{topic.name, topic.record.partitions, topic.record.created};
  const auto each = refetches_.try_emplace(id, into_, id, described, on_.progress).first;
  shipping_outcome outcome;
  try {
    outcome = each->second.resume(goal, source);
  } catch (const client_error&) {
    if (!each->second.is_fetched()) // a writer is useless after an error
      refetches_.erase(each);
    throw;
  }
  if (outcome.what != outcome_kind::incomplete)
    refetches_.erase(each);
  update_marker();
  if (outcome.what != outcome_kind::complete)
    return outcome;
  round_.has_changed = true;
  is_ahead_ = is_ahead_ || into_.open(id).at().index > goal.commit.index;
  // It may have been fetched for an earlier round.
  if (into_.open(id).at().index < goal.commit.index)
    return {outcome_kind::incomplete, "has just been replaced"};
  return outcome;
}

result<void> standby::put_run(partition_id, const log_run& run, std::span<const entry> entries,
                              const shared_bytes& bytes) {
  has_met_gap_ = run.from.at.index != shipped_;
  if (has_met_gap_)
    return needs_refetch();
  shipped_ = run.to.at.index;
  round_.has_changed = true;
  unwritten_.insert(unwritten_.end(), entries.begin(), entries.end());
  unwritten_bytes_ += bytes.size();
  if (unwritten_bytes_ >= standby_write_bytes)
    if (auto written = flush(); !written)
      return written;
  return on_.progress(bytes.size());
}

// Only a log with a gap is sent a state.
result<void> standby::begin_state(partition_id, const checkpoint&, const shared_bytes&) {
  return needs_refetch();
}
result<void> standby::put_letters(partition_id, const shared_bytes&) { return needs_refetch(); }
result<void> standby::finish_state(partition_id, const log_point&) { return needs_refetch(); }

result<void> standby::flush() {
  if (!unwritten_.empty())
    into_.set_at_cut(false);
  return write_entries();
}

/// In the order of their stamps, so that what a power cut leaves of the write is a cut too.
/// Skewed clocks can spoil that order.
result<void> standby::write_entries() {
  std::ranges::stable_sort(unwritten_, {}, &entry::stamped);
  if (!into_.is_at_cut() || !follow_named_entries(unwritten_, own_, into_.builder()))
    into_.set_at_cut(false);
  unwritten_bytes_ = 0;
  auto written = into_.builder().append(std::exchange(unwritten_, {}));
  if (written || written.error().code == ec::disk_full)
    into_.tidy(replica_builder::which::due);
  return written;
}

} // namespace waybill::cli::restoring
