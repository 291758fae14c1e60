// Keeps a data directory up to date with a running cluster, one round over all partitions at a
// time. Between any two writes, each replica is a prefix of its source's log, or the directory is
// marked. A round goes from one cut to the next in one write, unless it is too large. Source:
// docs/internals/archive.md.
#pragma once

#include "apps/waybill/restore/definitions.hpp"
#include "apps/waybill/restore/refetch.hpp"
#include "apps/waybill/restore/standby_source.hpp"

namespace waybill::cli::restoring {

struct standby_round {
  /// Why the standby may lack something that was committed before the round began.
  std::vector<std::string> problems;
  /// Why users and AMQP records may be out of date; empty: they were read in this round, or need
  /// not be.
  std::string stale_catalog;
  std::optional<failure> refusal; ///< an error of the source that a retry will not cure
  bool has_changed = false;       ///< something was written
  bool has_changed_topics = false;
};

/// Member functions throw `client_error` for what no later round can cure.
class standby final : shipping_sink {
public:
  struct handlers {
    std::function<void(const std::string&)> note;
    std::function<void(const std::string&)> diverged;
    /// After each piece that was read. An error ends the round.
    std::function<result<void>(std::size_t bytes)> progress;
  };

  /// Recovers the directory, which needs no source.
  standby(target& into, handlers on);

  enum class catalog_read : std::uint8_t { always, if_topics_differ };
  [[nodiscard]] standby_round follow(standby_source& source, catalog_read catalog);
  [[nodiscard]] const definitions& catalog() const { return own_; }

private:
  result<void> put_run(partition_id partition, const log_run& run, std::span<const entry> entries,
                       const shared_bytes& bytes) override;
  result<void> begin_state(partition_id, const checkpoint&, const shared_bytes&) override;
  result<void> put_letters(partition_id, const shared_bytes&) override;
  result<void> finish_state(partition_id, const log_point&) override;

  void open_replicas();
  [[nodiscard]] bool is_live(topic_id id) const;
  [[nodiscard]] bool holds_messages(const known_topic& topic);
  [[nodiscard]] result<std::set<topic_id>> emptied_from_trash(standby_source& source,
                                                              const definitions& theirs) const;
  void follow_catalog(standby_source& source, const std::vector<source_topic>& listed);
  void take_catalog(definitions next);
  void follow_topic(standby_source& source, const source_topic& topic);
  [[nodiscard]] shipping_outcome follow_partition(standby_source& source,
                                                  const shipping_goal& goal);
  [[nodiscard]] shipping_outcome fetch_again(standby_source& source, const shipping_goal& goal);
  void add_unread(partition_id which, const std::string& why);
  void follow_verdict(cut_timeouts::verdict verdict);
  void follow_logs(standby_source& source, const source_listing& listed);
  /// For entries that may go beyond a cut.
  [[nodiscard]] result<void> flush();
  [[nodiscard]] result<void> write_entries();
  void update_marker();

  target& into_;
  handlers on_;
  definitions own_;
  std::optional<catalog_records> taken_; ///< that `own_` was last made from
  bool is_catalog_fresh_ = false;        ///< its latest read has succeeded
  std::map<partition_id, refetch> refetches_;
  standby_round round_;
  std::vector<entry> unwritten_;
  std::size_t unwritten_bytes_ = 0;
  log_index shipped_{}; ///< the end of the partition that is being read, `unwritten_` included
  bool has_met_gap_ = false;
  cut_timeouts unread_;
  bool lacks_partition_ = false, is_ahead_ = false; ///< of this round's cut
};

} // namespace waybill::cli::restoring
