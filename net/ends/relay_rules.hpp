// Everything that a relay decides: who has the lease, when it reads, writes and counts, and with
// `term_work` what it sends. The rules have no I/O, clock or randomness of their own. A host hands
// them the ports, the time and the broker's answers, all from one thread. Source:
// docs/outbox.md.
#pragma once

#include "net/ends/relay_ports.hpp"
#include "net/ends/relay_rules_alarms.hpp"
#include "net/ends/relay_rules_term.hpp"

namespace waybill::relaying {

struct relay_settings {
  std::string holder{}; ///< differs from that of every other relay
  milliseconds lease{5'000};
  milliseconds look_every{50};
  alarm_limits alarms{};
  relay_limits limits{};
};

struct relay_counts {
  std::uint64_t sent = 0;          ///< rows that were confirmed and deleted
  std::uint64_t batches_again = 0; ///< sent under a number that an earlier opening has used
};

class relay_rules {
public:
  /// The ports must outlive the rules.
  relay_rules(relay_settings settings, tables_port& tables, broker_port& broker);

  /// Does one short piece of work. @returns when to call it again, unless an answer or a `wake`
  /// comes first. If that is `now`, call at once: the time between shows what the work has cost.
  /// Throws what the ports throw; call `end_term` then.
  instant step(instant now);
  /// Rows were committed: look as soon as the rest after the last round is over.
  void wake() { look_at_ = instant{0}; }
  /// The end of that rest.
  [[nodiscard]] instant rests_until() const { return rest_until_; }
  void opened(ticket opening, const result<opened_topic>& outcome, instant now);
  void answered(const sent_batch& batch, const result<void>& outcome, instant now);
  /// Forgets all but what is in the tables. The next step begins as a new relay would.
  void end_term();
  /// Writes what is confirmed, and gives up the lease. Throws what the tables throw.
  void leave();

  [[nodiscard]] bool has_lease() const { return work_.has_value(); }
  [[nodiscard]] const relay_counts& counts() const { return counts_; }
  [[nodiscard]] outbox_alarms& alarms() { return alarms_; }

private:
  enum class deed : std::uint8_t { none, other, reading, counting, looking, writing, renewing };

  void charge(instant now);
  void rest(instant now);
  [[nodiscard]] instant renew_pause() const;
  deed act(instant now);
  deed work(instant now);
  deed read_relay(instant now);
  deed count(instant now);
  deed look(instant now);
  deed write(instant now);
  void take_lease(const relay_row& row, instant now);
  [[nodiscard]] changes claim_changes() const;
  [[nodiscard]] milliseconds look_pause(instant now) const;

  relay_settings settings_;
  tables_port& tables_;
  broker_port& broker_;
  outbox_alarms alarms_;
  relay_counts counts_;
  ticket tickets_;

  claim claim_; ///< this relay's, or the last one that it has seen
  instant claim_seen_{};
  std::optional<term_work> work_;
  bool is_stopped_ = false; ///< by `outbox-restored`

  tally tally_, counting_;
  row_id counted_to_ = 0;
  bool is_full_ = false, was_full_ = false; ///< as counted; as the tables say
  instant count_cost_{};

  // A round is a pass, or some pages of one, and the transaction after it.
  bool is_in_round_ = false;
  std::size_t pages_ = 0;
  bool has_backlog_ = false;
  instant round_cost_{};

  deed last_ = deed::none;
  instant last_began_{};
  instant read_at_{}, count_at_{}, look_at_{}, renew_at_{}, writers_at_{}, all_again_at_{};
  instant rest_until_{}, busy_at_{};
};

} // namespace waybill::relaying
