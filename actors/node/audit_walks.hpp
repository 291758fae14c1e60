// The audits under way on a node. Logs are read piece by piece, and the asker hears of the progress
// until the books are ready. Source: docs/internals/audit.md.
#pragma once

#include "actors/context.hpp"
#include "actors/figures/figures_board.hpp"
#include "actors/rules/books/ledger.hpp"

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

/// A part of the auditing storage reader, and called only by it.
class audit_walks {
public:
  using reader = storage_reader_actor::pointer;

  audit_walks(reader self, context_ptr node);

  /// Pins the log, asks the copy's actor for its state, and waits until the writer has written
  /// that state's entries. Then reads the log, and asks again what has changed meanwhile. In this
  /// order no change between the compared sides goes unnoticed.
  /// @param copy an `audited_actor`: the partition's leader, or a follower
  /// @param number of an audit that was begun; 0: begin one
  caf::result<audit_answer> ask(partition_id partition, const caf::strong_actor_ptr& copy,
                                std::uint64_t number);
  /// Reads the next piece. Audits take turns, so none waits for the end of a long one.
  void step();
  /// Call now and then: tells the audit's asker the progress, or drops the audit if the asker is
  /// gone.
  void look(std::uint64_t number);

private:
  struct walk {
    std::uint64_t number = 0;
    partition_id partition;
    audited_actor copy;
    milliseconds asked{};
    std::shared_ptr<log_pin> pin{};
    caf::typed_response_promise<audit_answer> waiting{}; ///< pending: an asker waits for news
    std::optional<auditor> books{};                      ///< while it reads
    log_index next{1}, last{};
    std::size_t unreadable = 0, attempts = 0;
    std::vector<std::string> groups{}; ///< whose dead letters are still to be read
    message_offset letters_from{};     ///< in the last of `groups`
    std::optional<result<books_ptr>> outcome{};
  };
  using walk_ptr = std::shared_ptr<walk>;

  result<walk_ptr> begin(partition_id partition, const caf::strong_actor_ptr& copy);
  /// Begins to read, also again after the store has revoked the pin.
  void attempt(const walk_ptr& w);
  void read_behind(const walk_ptr& w, const audit_basis& basis);
  void go_on(const walk_ptr& w);
  [[nodiscard]] result<void> read_piece(walk& w);
  [[nodiscard]] result<void> read_letters(walk& w);
  void close(const walk_ptr& w);
  void end(const walk_ptr& w, result<books_ptr> outcome);
  [[nodiscard]] std::function<void(const caf::error&)> fails(const walk_ptr& w);
  void count(audit_verdict how) const;
  void tell_balance(const std::string& subject, const walk& w, const audited_partition& books);
  [[nodiscard]] std::string difference(const walk& w, const audited_partition& books) const;
  [[nodiscard]] milliseconds patience() const { return node_->bounds.storage.request_timeout; }

  const reader self_;
  const context_ptr node_;
  std::map<std::uint64_t, walk_ptr> all_; ///< by number
  std::deque<walk_ptr> reading_;
  std::uint64_t newest_;                       ///< the newest audit's number
  std::map<partition_id, log_index> balanced_; ///< the position of the newest audit without a fault
};

} // namespace waybill
