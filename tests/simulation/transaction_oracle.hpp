// What the witness demands of transactional messages. It works out each outcome from the committed
// log, where the first decision wins, and compares deliveries, answers and counts with that.
#pragma once

#include "actors/rules/delivery/offset_set.hpp"
#include "actors/rules/delivery/transaction_table.hpp"
#include "storage/model/error.hpp"
#include "storage/model/records_codec.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace waybill::simulation {

struct sightings;

/// A prepared message, as its producer knows it. The id is also the message's body.
struct prepared_receipt {
  std::string id;
  message_offset offset;
  log_position entry;
};

enum class choice : std::uint8_t { commit, rollback };

class transaction_oracle {
public:
  explicit transaction_oracle(sightings& seen) : seen_{seen} {}

  // ---- The committed log, in order
  void read(const entry& e, const std::vector<message_view>& prepared);
  void read(const entry& e, const decision_record& record);
  void read(const entry& e, const retention_record& record);
  /// Follows each entry of any kind.
  void end_entry() { counts_after_.push_back(counts_); }
  /// After a leader by force, before the log is read again.
  void forget_log();

  // ---- Clients
  void asks(const std::string& id, choice what) { asked_.emplace(id, what); }
  void answered(const prepared_receipt& receipt, choice asked, ec answer) const;
  /// @param applied the last entry that the listing leader has applied
  void listed(const prepared_receipt& receipt, log_index applied) const;

  // ---- Replicas
  /// A leader delivers the message, or makes it a dead letter.
  void check_released(message_offset offset, log_index applied) const;
  void check_counts(const transaction_table& table, log_index applied) const;
  /// @pre the table is that of the log's end
  void check_states(const transaction_table& table) const;

  [[nodiscard]] std::uint64_t undecided() const { return counts_.undecided; }
  /// By a decision.
  [[nodiscard]] const offset_set& rolled_back() const { return rolled_back_; }

private:
  enum class outcome : std::uint8_t { undecided, committed, rolled_back, expired };
  struct transaction {
    std::string id;
    log_position entry;
    outcome ended = outcome::undecided;
    log_index ended_at{UINT64_MAX};
  };
  struct counts {
    std::uint64_t undecided = 0, committed = 0, rolled_back = 0, expired = 0;
    friend bool operator==(const counts&, const counts&) = default;
  };
  void decide(const entry& e, message_offset offset, choice what);
  /// Null: the receipt is not of this log.
  [[nodiscard]] const transaction* find(const prepared_receipt& receipt) const;

  sightings& seen_;
  std::set<std::pair<std::string, choice>> asked_;
  std::map<message_offset, transaction> transactions_;
  offset_set rolled_back_;
  counts counts_;
  std::vector<counts> counts_after_; ///< each entry
};

} // namespace waybill::simulation
