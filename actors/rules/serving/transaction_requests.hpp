// What protocols ask of a transaction's home, and what homes and parts ask of each other. Plain
// values. Source: docs/internals/transactions.md.
#pragma once

#include "storage/model/transaction_records.hpp"

namespace waybill {

inline constexpr std::uint32_t transaction_homes = 8;
inline constexpr std::size_t transaction_partitions_max = 100'000;
inline constexpr std::size_t transactional_id_bytes_max = 512;
/// An epoch has 15 bits on the wire, and a timeout needs one more epoch.
inline constexpr producer_epoch granted_epoch_max{INT16_MAX - 1};

/// A connection of Kafka's protocol to the node that serves the request.
struct client_connection {
  std::uint64_t serial = 0;           ///< higher for a later one; 0: the request is not checked
  std::chrono::milliseconds opened{}; ///< on the steady clock
};

/// Each kind reads only the members that concern it. All but `begin` can safely be repeated.
struct transaction_request {
  enum class kind : std::uint8_t {
    /// With all `parts`. `name` is a key, or empty. Answers the id and `undecided`; for a repeat of
    /// a committed request, `committed` and its receipts.
    /// @errors `number_reused`, `too_old_to_know`, `in_doubt`, `overloaded`, `disk_full`
    begin,
    /// A commit needs one of `votes` from each partition. Answers the outcome, which may be the
    /// opposite one, or `unknown`. @errors `in_doubt`
    decide,
    /// Answers the state, and an index that has the decision. `unknown`: the home has lost it.
    outcome,

    // For Kafka's producers. @errors `fenced`; `unknown_producer`; `not_allowed`; `overloaded`;
    // `already_decided`: no transaction is running, or it has the opposite outcome;
    // `out_of_order`: the connection is outdated, and has to be closed

    open_name, ///< ends the name's transaction, and answers its next producer
    join,      ///< opens `parts` in the name's transaction, and answers its id
    end,       ///< seals and decides that transaction, and answers the name's producer
    describe,  ///< answers `names`: the one that is named, or all

    // To a part's partition. @errors `already_decided`: the part is not open, and never will be

    open_part,
    hold_position, ///< @errors also `fenced`: a later member or position has come first
    seal_part,     ///< answers the index of the seal
    end_part,      ///< `votes` names the decision. Answers an index that has the end
    force_part     ///< likewise, for an operator's commit: the holds are released
  };
  kind what = kind::outcome;
  transaction_id id{};
  std::string name{};
  std::string user{};            ///< empty: no login was needed
  bool is_administrator = false; ///< may use and see the names of others
  std::string protocol{};        ///< for people
  std::chrono::milliseconds timeout{};
  std::vector<listed_part> parts{};
  request_number request{};
  bool commits = false;
  bool awaits_parts = false; ///< the answer waits a moment for all parts to end
  std::vector<named_entry> votes{};
  std::vector<batch_receipt> receipts{}; ///< kept with the key
  transaction_producer producer{};
  std::uint64_t unused_id = 0; ///< in case the name needs a new producer id
  client_connection connection{};
  bool may_begin = false;    ///< of a join
  bool raises_epoch = false; ///< of an end, as in KIP-890
  held_position position{};
  std::uint64_t log = 0; ///< of that position, as in `offset_request`
};

struct described_name {
  std::string name{};
  transaction_producer producer{};
  std::chrono::milliseconds timeout{};
  std::optional<transaction_state> outcome{}; ///< of its last transaction; none: it has had none
  wall_time begun{};                          ///< the clock's epoch: that one is finished
  std::vector<listed_part> parts{};
};

struct transaction_response {
  transaction_id id{};
  transaction_state state = transaction_state::unknown;
  log_index index{};
  transaction_producer producer{};
  std::vector<batch_receipt> receipts{};
  bool is_replaced = false; ///< a repeat of the request has taken its key over
  bool is_deleted = false;  ///< a record proves the topic deleted, and no part is left of it
  std::vector<described_name> names{};
};

} // namespace waybill
