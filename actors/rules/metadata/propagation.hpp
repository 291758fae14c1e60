// Brings a node's users and AMQP records up to date when another node asks for that, and so keeps
// its lease. Source: docs/internals/metadata.md.
//
// A node has a change if its records equal those of a node that has it, or after a flush. Without a
// session it asks another node to flush, and to pass it the records that differ.
#pragma once

#include "actors/rules/metadata/lease.hpp"
#include "actors/rules/metadata/served_records.hpp"
#include "actors/rules/metadata/sync.hpp"

namespace waybill::metadata {

struct records_request {
  std::uint64_t number = 0; ///< 0: there is none
  std::vector<std::uint64_t> digests{};
};

struct records_response {
  std::uint64_t number = 0; ///< of the request; 0: there is none
  std::vector<std::uint32_t> buckets{};
  record_news records{};   ///< all of those buckets
  bool is_complete = true; ///< no other bucket differs
};

struct peer_message {
  lease_message lease{};
  std::uint64_t digest = 0; ///< of records that have `lease.has`; 0: they may not
  bool is_in_step = false;
  records_request request{};
  records_response response{};
};

class propagation {
public:
  /// A flush of this node, from its beginning on.
  struct flush {
    std::uint64_t number = 0;
    refresh claim{};
  };
  using messages = std::vector<std::pair<std::string, peer_message>>;

  /// @param rules outlive this
  propagation(sync& rules, const lease_options& options, milliseconds now);

  /// In place of `replica::take_news`. Take them before any call below.
  [[nodiscard]] record_news take_news();

  // ---- The coordinator
  void connect(milliseconds now);
  void interrupt();
  /// @param listed as in `cluster_view`
  void set_cluster(std::map<std::string, process_id> listed);
  [[nodiscard]] bool wants_flush(milliseconds now) const;
  [[nodiscard]] flush begin_flush(milliseconds now);
  /// @pre the session has not broken since, and `set_cluster` has what the flush has brought
  /// @returns false: the flush came too early to count
  bool end_flush(const flush& which);

  // ---- Subscribers
  /// Each goes to `applied` once the subscribers have applied all news so far.
  [[nodiscard]] std::vector<refresh> take_claims() { return std::exchange(claims_, {}); }
  void applied(const refresh& claim);
  [[nodiscard]] milliseconds serves_until() const { return lease_.serves_until(); }
  void resign() { lease_.resign(); }

  // ---- Changes
  /// Waits until every node that serves has the records that this one has now.
  /// @returns none: that is so already
  [[nodiscard]] std::optional<change_number> begin_change(milliseconds now);
  [[nodiscard]] std::vector<change_outcome> take_outcomes(milliseconds now);

  // ---- Other nodes
  void receive(const peer_message& message, milliseconds now);
  [[nodiscard]] messages take_messages(milliseconds now);

private:
  struct own_request {
    std::uint64_t number = 0;
    std::string node{};
    milliseconds sent_at{};
    change_numbers covers{};
    bool is_open = false;
  };
  struct peer_request {
    records_request request;
    std::uint64_t flushes_before = 0;
  };

  void claim(refresh what);
  [[nodiscard]] records_response response_to(const records_request& request) const;
  void take_response(const records_response& response);
  /// The next node in turn that was in step a moment ago. Null: there is none.
  [[nodiscard]] const std::string* next_source(milliseconds now) const;

  sync& rules_;
  const process_id process_;
  lease lease_;
  served_records served_;
  bool is_connected_ = false;
  std::uint64_t flushes_ = 0;
  std::vector<refresh> claims_;
  std::size_t unapplied_ = 0;

  /// Counts of the changes of `served_`: in all, at the last flush, and that hold everywhere.
  std::uint64_t changes_ = 1, changes_flushed_ = 0, changes_held_ = 0;
  std::map<change_number, std::uint64_t> changes_awaited_;

  own_request asked_;
  std::map<std::string, milliseconds> in_step_at_; ///< by node
  record_news received_;                           ///< for `take_news`
  std::set<std::string> foreign_;                  ///< keys whose news came from another node
  std::map<std::string, peer_request> requests_;
  std::map<std::string, records_response> responses_;
};

} // namespace waybill::metadata
