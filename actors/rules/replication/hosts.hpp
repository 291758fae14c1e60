// What the rules of replication ask of the world around them: a disk, the coordinator's record, and
// the time. An actor is one host of the rules, a simulated node the other.
//
// A host answers later, never inside the call. It drops the answer if the asker has ended.
#pragma once

#include "actors/rules/delivery/delivery_types.hpp"
#include "actors/rules/replication/follower_stream.hpp"
#include "actors/rules/replication/partition_record.hpp"
#include "actors/rules/replication/replica_calls.hpp"
#include "storage/store.hpp"

#include <cstdint>
#include <functional>
#include <utility>

namespace waybill {

/// Gets a host's answer, and the time at which it came.
template <class T>
using host_answer = std::function<void(const result<T>&, const moment&)>;

/// The time of the event at hand. Every way into the rules sets it from its argument.
class event_time {
public:
  void set(const moment& now) noexcept { now_ = now; }
  [[nodiscard]] const moment& get() const noexcept { return now_; }
  [[nodiscard]] milliseconds steady() const noexcept { return now_.steady; }
  [[nodiscard]] wall_time wall() const noexcept { return now_.wall; }
  /// A `host_answer` that sets the time, and calls `then` with the result.
  template <class F>
  [[nodiscard]] auto on_answer(F then) {
    return [this, then = std::move(then)](const auto& answer, const moment& now) {
      now_ = now;
      then(answer);
    };
  }

private:
  moment now_;
};

/// This node's copy of one partition. Writes reach the disk in the order of the calls, and are
/// answered once synced.
class disk_host {
public:
  /// For short reads that may block.
  [[nodiscard]] virtual const store& data() const = 0;
  /// Free space is below `storage.disk-free-min`.
  [[nodiscard]] virtual bool is_full() const = 0;
  /// It is below one and a half times that, although history gives way earlier.
  [[nodiscard]] virtual bool is_nearly_full() const { return is_full(); }
  /// Reads from an index on, about `bytes_max` at the most.
  virtual void read(log_index from, std::uint64_t bytes_max, host_answer<entry_list> then) = 0;

  /// Writes of lower epochs are refused from this call on. Answers where the log stands.
  virtual void promise(epoch leading, host_answer<recovered_partition> then) = 0;
  /// A leader's entries, one at least. Answers the last index on the disk. @errors `not_leader`,
  /// `disk_full`, `storage_failed`
  virtual void append(entries what, host_answer<log_index> then) = 0;
  /// A follower's entries; answers and errors as for `append`.
  virtual void replicate(follower_write write, host_answer<log_index> then) = 0;
  virtual void write_checkpoint(checkpoint made, host_answer<void> then) = 0;
  virtual void write_letters(letter_changes letters) = 0;
  /// Puts the dead letters back to those of the written checkpoint.
  virtual void rewind_letters() = 0;
  /// Lists, for people, the messages that the next write or `end_copy` gives up.
  virtual void list_lost(lost_tail tail) = 0;

  /// Begins an empty copy, unless there is one. Answers the copy's name.
  virtual void begin_copy(host_answer<copy_id> then) = 0;
  virtual void end_copy(host_answer<void> then) = 0;

protected:
  ~disk_host() = default;
};

/// The coordinator's record of one partition.
class record_host {
public:
  /// Whether this node has a session with the coordinator.
  [[nodiscard]] virtual bool is_up() const = 0;
  virtual void read(host_answer<seen_record> then) = 0;
  /// Compare-and-set over `version`; answers the record as it is afterwards. After an error the
  /// write may have arrived, or may still arrive.
  virtual void write(std::uint64_t version, const partition_record& next,
                     host_answer<seen_record> then) = 0;
  virtual void was_topic_deleted(host_answer<bool> then) = 0;

protected:
  ~record_host() = default;
};

/// The spans and sizes of replication. A simulation makes them small.
struct replication_pace {
  milliseconds session_timeout{4'000};
  milliseconds replica_lag{3'000};
  milliseconds call_again{50};        ///< a node that is not ready to follow
  milliseconds look_interval{250};    ///< while answers are awaited
  milliseconds tell_commit_after{50}; ///< to followers, if no other message takes it along
  /// The preferred leader gets its partition back after so long in sync. A node that has just come
  /// may go again.
  milliseconds preferred_after{10'000};
  milliseconds read_again{500};  ///< a record that the coordinator did not answer
  milliseconds try_again{1'000}; ///< anything else that has failed, or is not possible yet

  std::uint64_t message_bytes = 1u << 20; ///< of entries in one message, beyond the first entry
  std::uint64_t replay_bytes = 4u << 20;  ///< of one read of entries to apply
  /// The commit index waits for a replica that lacks so few entries, so that it can join the set.
  std::uint64_t near_entries = 64;
  follower_stream::options stream{};
};

/// Another node, as this node has heard of it.
struct peer_sight {
  std::string node;
  process_id process;
  peer_state now = peer_state::lost;
};

/// A leader's call to a replica: it is to follow.
struct follow_wish {
  epoch leading;
  epoch forced; ///< the newest epoch whose leader a person made
  /// The copy has lost something, or holds what a leader by force did without: it is to end.
  bool begin_anew = false;
  std::vector<epoch_begin> written{}; ///< with `begin_anew`: the epochs of the leader's log
};

/// Where a replica stands, with the leader's epoch promised on its disk.
struct replica_stand {
  replica_name who;
  log_position last;
  log_position committed; ///< as far as the replica knows
  /// The messages and dead letters that the replica keeps, if its disk is full; else 0.
  std::uint64_t held_on_full_disk = 0;
};

/// Gets the answer to a call that another node, a client or a person has made.
template <class T>
using answer_to = std::function<void(const result<T>&)>;

} // namespace waybill
