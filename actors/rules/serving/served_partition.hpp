// A leader with the desks that serve its clients, and the order of one turn. Pure: the product and
// the simulation run this class, each with its own hosts. Source: docs/internals/architecture.md.
#pragma once

#include "actors/rules/serving/close_desk.hpp"
#include "actors/rules/serving/compaction_handler.hpp"
#include "actors/rules/serving/consumer_desk.hpp"
#include "actors/rules/serving/fetch_handler.hpp"
#include "actors/rules/serving/group_expiry.hpp"
#include "actors/rules/serving/history_writer.hpp"
#include "actors/rules/serving/offset_handler.hpp"
#include "actors/rules/serving/publish_desk.hpp"
#include "actors/rules/serving/transaction_handler.hpp"
#include "actors/rules/serving/transaction_keys.hpp"
#include "actors/rules/serving/transaction_names.hpp"
#include "actors/rules/serving/transfer_desk.hpp"
#include "actors/rules/serving/trash_handler.hpp"

namespace waybill {

class served_partition {
public:
  struct hosts {
    leader::hosts replication;
    node_host& node;
    client_host& clients;
    message_host& messages;
    transfer_host& transfers;
    peer_host& peers;
    growth_host* growth = nullptr;
    compaction_host* compaction = nullptr;
  };
  /// The hosts and `bounds` outlive this. `lead().start` begins the work.
  served_partition(leader_terms terms, const retention_settings& retention, const limits& bounds,
                   hosts with);
  served_partition(const served_partition&) = delete;
  served_partition& operator=(const served_partition&) = delete;
  /// Observers hear of each event after the desks, in the order of these calls.
  void observe(partition_observer& observer) { context_.observe(observer); }

  [[nodiscard]] leader& lead() noexcept { return leader_; }
  [[nodiscard]] const leader& lead() const noexcept { return leader_; }

  // ---- The desks, each for one call at the given time
  [[nodiscard]] publish_desk& producers(const moment& now) { return at(now, producers_); }
  [[nodiscard]] consumer_desk& consumers(const moment& now) { return at(now, consumers_); }
  [[nodiscard]] group_desk& groups(const moment& now) { return at(now, groups_); }
  [[nodiscard]] letter_desk& letters(const moment& now) { return at(now, letters_); }
  [[nodiscard]] transfer_desk& transfers(const moment& now) { return at(now, transfers_); }
  [[nodiscard]] transaction_handler& transactions(const moment& now) {
    return at(now, transactions_);
  }
  [[nodiscard]] offset_handler& offsets(const moment& now) { return at(now, offsets_); }
  [[nodiscard]] fetch_handler& fetches(const moment& now) { return at(now, fetches_); }
  [[nodiscard]] trash_handler& trash(const moment& now) { return at(now, trash_); }
  [[nodiscard]] close_desk& closing(const moment& now) { return at(now, closing_); }
  [[nodiscard]] retention_watch& retention(const moment& now) { return at(now, retention_); }

  [[nodiscard]] growth_handler& growth(const moment& now) { return at(now, growth_); }
  void set_layout(const topic_layout& layout, const moment& now);
  /// Hands the request to the home's or the parts' handler.
  void transact(const transaction_request& request, const moment& now,
                const answer_to<transaction_response>& answer);

  // ---- For questions
  [[nodiscard]] const desk_context& context() const noexcept { return context_; }
  [[nodiscard]] const retention_watch& retention() const noexcept { return retention_; }
  [[nodiscard]] const history_writer& history() const noexcept { return history_; }
  [[nodiscard]] const growth_handler& growth() const noexcept { return growth_; }
  [[nodiscard]] const compaction_handler& compaction() const noexcept { return compaction_; }

private:
  friend struct planted_mistakes; // of the simulation

  template <class Desk>
  Desk& at(const moment& now, Desk& desk) {
    leader_.time().set(now);
    return desk;
  }
  void turn();

  client_host& clients_;
  leader leader_;
  desk_context context_;
  retention_watch retention_;
  history_writer history_;
  group_desk groups_;
  consumer_desk consumers_;
  fetch_history fetched_{context_};
  offset_handler offsets_{context_, groups_, fetched_};
  part_handler parts_;
  transaction_home home_;
  transaction_keys keys_{context_, home_};
  transaction_names names_{context_, home_};
  sibling_groups siblings_;
  growth_handler growth_;
  compaction_handler compaction_;
  publish_desk producers_;
  letter_desk letters_;
  transfer_desk transfers_;
  trash_handler trash_;
  close_desk closing_{context_};
  transaction_handler transactions_{context_, home_, parts_};
  group_expiry expiry_{context_, groups_};
  fetch_handler fetches_{context_, fetched_};
};

} // namespace waybill
