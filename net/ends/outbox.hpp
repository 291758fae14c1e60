// The sender's end: messages wait in the program's own database, and a relay sends each of them to
// the broker once, in order per key. Every call may come from any thread. Source: docs/outbox.md.
#pragma once

#include "net/client/client.hpp"
#include "net/ends/database.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace waybill {

/// `name` is `outbox-late`, `outbox-near-full`, `outbox-full`, `outbox-held`, `outbox-restored`,
/// `outbox-copied` or `outbox-unproved`. `detail` says what is wrong and what to do.
struct outbox_alarm {
  std::string name, detail;
  bool raised = true; ///< false: it is over
};

struct outbox_state {
  std::uint64_t waiting = 0;          ///< rows that are not confirmed yet, without the held ones
  std::uint64_t bytes = 0;            ///< of all rows' keys, headers and bodies
  std::uint64_t held = 0;             ///< rows that need a person
  std::uint64_t sent = 0;             ///< messages that this object's relay has seen confirmed
  milliseconds oldest{0};             ///< the age of the oldest row that waits
  std::uint64_t batches_again = 0;    ///< batches that this object sent again under their numbers
  bool is_relaying = false;           ///< this object has the lease
  std::vector<outbox_alarm> alarms{}; ///< those that this object has raised, and that are not over
};

struct outbox_options {
  std::uint64_t bytes_max = 1ull << 30; ///< beyond it `send` and `put` throw `limit_reached`
  milliseconds late_after{30'000};      ///< alarm `outbox-late`; the relay goes on trying
  milliseconds look_every{50};          ///< for what others commit; ten times that while idle
  /// Called when an alarm is raised and when it is over, from a thread of the relay, one call at a
  /// time. Must not block.
  std::function<void(const outbox_alarm&)> alarm{};
  /// Another relay takes over when this one has been silent for so long, by the database's clock.
  milliseconds lease{5'000};
  /// Lines for people: alarms, takeovers, a database that fails. Default: stderr.
  log_sink log{};
  /// The relay that works also merges the inbox's records of this age, and this often.
  milliseconds merge_after{60'000};
};

/// Sends what lies in a database's outbox. Of several on one database one works, and the others
/// stand by. A database that fails is tried again. After `storage_failed` nobody knows what is on
/// the disk, so this object writes no more, and its calls throw that error.
class outbox {
public:
  /// Makes missing tables and starts the relay's thread. Waits for no broker. `depot` must outlive
  /// this object. @throws sql_error; client_error `bad_argument`: an option is 0, or a span is
  /// longer than a day
  outbox(client& depot, database where, outbox_options options = {});
  /// An outbox without a relay: it only writes, and another process sends. @throws sql_error
  explicit outbox(database where, outbox_options options = {});
  outbox(const outbox&) = delete;
  outbox& operator=(const outbox&) = delete;
  /// Gives up the lease. What waits is sent by the next relay.
  ~outbox();

  /// Returns when the message is on the database's disk. Calls of several threads share a commit.
  /// @returns the row's id
  /// @throws client_error `limit_reached`, `bad_name` or `bad_argument`: nothing was written
  /// @throws sql_error the database failed; if it failed during the commit, the row may be there
  std::int64_t send(const std::string& topic, const outgoing_message& m);
  /// As `send`, for all of the messages or none, in one transaction. @returns their ids, in order
  std::vector<std::int64_t> send_all(const std::string& topic,
                                     std::span<const outgoing_message> messages);
  /// Call this after a commit of one's own with `put` in it: the relay looks now. Does not block.
  void wake();
  /// Returns when nothing waits, or after `patience`. Rows behind a held row of their key go on
  /// waiting. @throws sql_error
  outbox_state flush(milliseconds patience);
  /// Counts the rows, which takes as long as the outbox is. @throws sql_error
  [[nodiscard]] outbox_state state() const;

private:
  struct impl;
  std::unique_ptr<impl> impl_;
};

} // namespace waybill
