// Gathers what all replicas say of one receipt, and answers when the last one has.
#pragma once

#include "actors/pass_on.hpp"
#include "actors/rules/books/receipts.hpp"
#include "storage/model/assert.hpp"

#include <cstddef>
#include <functional>
#include <vector>

namespace waybill {

struct receipt_survey {
  using judgement = verify_result (*)(std::vector<replica_finding>);

  kept_promise<verify_result> answer;
  judgement judge;
  std::vector<replica_finding> all{};
  std::size_t left = 0; ///< replicas that were asked and have not answered
  std::function<void()> afterwards{};
  message_outcome transaction = message_outcome::plain; ///< told only with a proof
  compaction_fate compaction = compaction_fate::none;   ///< likewise, of the first replica

  /// @param who the replica's place in `all`
  void take(std::size_t who, const result<verify_result>& found) {
    WAYBILL_ASSERT(left > 0); // each replica answers once
    auto& its = all.at(who);
    // A replica that has lost the entry has answered: no other one can tell that.
    its.has_answered = found || found.error().code == ec::damaged;
    its.detail = found ? found->detail : found.error().detail;
    if (found && transaction == message_outcome::plain)
      transaction = found->transaction;
    if (found && who == 0)
      compaction = found->compaction;
    if (found)
      its.found = found->found;
    else if (found.error().code == ec::unknown_partition)
      its.node.clear(); // the node has no copy
    if (--left > 0)
      return;
    auto verdict = judge(std::move(all));
    if (verdict.found == verify_finding::in_log || verdict.found == verify_finding::dropped) {
      verdict.transaction = transaction;
      verdict.compaction = compaction;
    }
    answer.deliver(std::move(verdict));
    if (afterwards)
      afterwards();
  }
};

} // namespace waybill
