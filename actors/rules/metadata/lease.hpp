// A node's right to serve clients, and the wait that makes a change hold on every node.
// Source: docs/internals/metadata.md, after Moraru et al., "Paxos Quorum Leases" (SoCC 2014).
//
// A node serves while it holds a lease: from the coordinator, by a flush, or from most nodes. The
// node that has made a change numbers it, and waits until each other node has it or holds no lease.
// If a node does not answer, the others are asked to bar it: they grant it no lease until it has
// the change.
#pragma once

#include "storage/model/types.hpp"

#include <chrono>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace waybill::metadata {

using std::chrono::milliseconds;

/// Counts the changes of one process. 1 stands for all that came before the process began.
using change_number = tagged<struct change_number_tag>;
using change_numbers = std::map<process_id, change_number>;

/// What a node that bars another knows of it, by the numbers of the node that has asked for that.
struct bar_report {
  change_number barred{}, has{};
  milliseconds granted_for{}; ///< the rest of its lease
};

/// All that one node has to say to another. A later message replaces an earlier one.
struct lease_message {
  std::string node;
  process_id process{};
  process_id to{};           ///< `granted_at` and `reports` are for this process
  milliseconds sent_at{};    ///< by the sender's clock; each message asks for a lease
  milliseconds granted_at{}; ///< the receiver's latest `sent_at` that was granted; 0: none
  change_numbers wanted{};   ///< the receiver should have these
  change_numbers has{};
  std::map<std::string, change_number> bars{}; ///< by node
  std::map<std::string, bar_report> reports{}; ///< on the receiver's `bars`; all, when it resigns
  bool wants_answer = false;
  bool has_resigned = false;
};

struct cluster_view {
  /// The nodes that count for a majority, each with the others that its marker names.
  std::map<std::string, std::set<std::string>> voters{};
  std::map<std::string, process_id> listed{}; ///< they have a session with the coordinator
};

/// What a node may claim once its subscribers have applied the news so far.
struct refresh {
  change_numbers covers{};
  milliseconds flushed_from{}; ///< the beginning of its own flush; 0: it has made none
};

struct change_outcome {
  change_number number{};
  /// The nodes that may serve without the change, possibly this one. Empty: it holds everywhere.
  std::vector<std::string> lacking{};
};

struct lease_options {
  std::string node;
  process_id process{};
  milliseconds duration{}; ///< less than the session timeout
};

class lease {
public:
  /// Then a node that has not answered is barred.
  static constexpr milliseconds answer_timeout{250};

  lease(lease_options options, milliseconds now);

  // ---- The coordinator
  void set_cluster(cluster_view now);
  void connect(milliseconds now) { connected_at_ = now; }
  /// Changes under way fail, so that an outage for all nodes bars none.
  void interrupt();
  /// The cluster's view is at least as new as the changes that have begun.
  void note_cluster_is_current() { current_for_ = number_; }
  [[nodiscard]] bool is_listed() const;

  // ---- This node's lease
  /// 0: it holds none.
  [[nodiscard]] milliseconds serves_until() const;
  [[nodiscard]] bool has_flushed() const { return flushed_from_ != milliseconds{}; }
  /// Whether another node wants this one to have a change that it does not know to have.
  [[nodiscard]] bool is_behind() const { return lacks_any(wanted()); }
  /// Whether these numbers have one of them.
  [[nodiscard]] bool lacks_any(const change_numbers& of) const;
  [[nodiscard]] bool wants_flush(milliseconds now) const;
  /// What a flush covers that begins now, at this node or another.
  [[nodiscard]] change_numbers wanted() const;
  void take(const refresh& applied);
  /// The node serves no more, so that no change has to wait for it.
  void resign();

  // ---- Changes
  [[nodiscard]] change_number begin_change(milliseconds now);
  /// In the order of their numbers.
  [[nodiscard]] std::vector<change_outcome> take_outcomes(milliseconds now);

  // ---- Other nodes
  void receive(const lease_message& message, milliseconds now);
  /// The nodes that should be sent a message now.
  [[nodiscard]] std::set<std::string> take_due(milliseconds now);
  [[nodiscard]] lease_message message_for(const std::string& node, milliseconds now);

private:
  struct peer {
    lease_message last{};
    milliseconds leased_until{}; ///< this node's lease from it
    // Its lease from this node:
    change_numbers required{};
    milliseconds granted_at{}, granted_until{};
    // This node's changes:
    change_number reached{}, barred{};
    std::map<std::string, change_number> barred_by{}; ///< by the nodes that have confirmed it
    milliseconds granted_elsewhere_until{};
    bool is_away = false;   ///< it has not answered since it was last barred
    process_id listed_as{}; ///< last, in this session; an earlier process's resignation is void
    bool has_resigned = false;
  };
  struct open_change {
    change_number number{};
    milliseconds began{};
  };

  [[nodiscard]] peer& peer_of(const std::string& node);
  [[nodiscard]] bool is_awaited(const std::string& node, const peer& of, change_number what) const;
  /// The first open change that the node lacks. Null: none.
  [[nodiscard]] const open_change* first_lacked(const std::string& node, const peer& of) const;
  void grant(const std::string& node, peer& to, milliseconds now);
  void require(const std::string& node, process_id origin, change_number what);
  void take_reports(const lease_message& message, milliseconds now);
  void bar_silent_nodes();
  /// Whether enough nodes to be its majority have not confirmed that they bar the node.
  [[nodiscard]] bool may_have_majority(const std::string& node, change_number what) const;
  [[nodiscard]] std::vector<std::string> lacking(const open_change& what, milliseconds now) const;
  void tell_all();

  const lease_options options_;
  const milliseconds started_;
  cluster_view cluster_;
  milliseconds connected_at_{}, flushed_from_{}, next_renewal_{};
  change_number number_{1}, current_for_{}, interrupted_{};
  change_numbers has_;
  std::map<std::string, peer> peers_;
  std::deque<open_change> open_;
  std::set<std::string> due_, renewing_;
  bool has_resigned_ = false;
};

} // namespace waybill::metadata
