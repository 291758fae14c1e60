// Audits partitions one after the other, checks their books again, and comes to a verdict.
#pragma once

#include "net/admin/discards.hpp"
#include "net/admin/edges.hpp"
#include "net/admin/ends.hpp"
#include "net/admin/operation.hpp"

namespace waybill::admin {

enum class audit_depth : std::uint8_t { leaders, every_replica };

struct audit_wish {
  std::string topic; ///< empty: all
  audit_depth depth = audit_depth::leaders;
  own_sums ends{}; ///< of all clients' ledgers together
};

/// One replica; the node is empty where nobody leads.
struct audit_place {
  std::string topic;
  std::uint32_t partition = 0;
  std::string node;
  bool leads = false;
};

struct audit_plan {
  audit_wish wish;
  std::vector<audit_place> places{};
};
/// @throws client_error `unknown_topic`, also for a topic of a ledger
[[nodiscard]] audit_plan plan_audit(admin_api& depot, audit_wish wish);

using model::is_right;

struct audited {
  audit_place place;
  std::optional<partition_books> books{};
  std::string why_not{}; ///< why there are no books
  std::vector<end_view> ends{};
  /// @pre there are books
  [[nodiscard]] bool balances() const;
};
[[nodiscard]] json audited_json(const audited& one);

struct audit_verdict {
  /// A copy that no node serves: nobody has books of it.
  struct stray {
    std::string topic; ///< empty: not known
    std::uint64_t id = 0;
    std::uint32_t partition = 0;
  };
  std::uint64_t partitions = 0, groups = 0, confirmed = 0, entries = 0, wrong = 0, unread = 0;
  std::vector<stray> strays;
  std::string strays_unknown; ///< why nobody could tell of them; counts as unread
  /// Empty: the caller lacks the grant `look *`.
  std::vector<node_edges> edges;
  std::string edges_unknown; ///< why the question for them failed
  /// None: no node answers. It has no part in the verdict.
  std::optional<discard_summary> discards;
  [[nodiscard]] bool has_fault() const { return wrong > 0 || missing_at_edges(edges) > 0; }
  [[nodiscard]] bool is_proved() const {
    return !has_fault() && unread == 0 && strays.empty() && edges_unknown.empty();
  }
};
WAYBILL_HAS_TABLE(audit_verdict);
[[nodiscard]] json verdict_json(const audit_verdict& all);

struct audit_hooks {
  stop_check is_stopped; ///< asked between two replicas; the rest count as unread
  std::function<void(const audit_place&, const audit_progress&)> is_at; ///< any thread
  std::function<void(const audited&)> tell;
};
[[nodiscard]] audit_verdict run_audit(admin_api& depot, const audit_plan& plan,
                                      const audit_hooks& hooks);

} // namespace waybill::admin
