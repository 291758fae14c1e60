// Gathers entries, records, promises and checkpoints into synced writes, and watches the disk.
#include "actors/node/storage_writer.hpp"

#include "actors/figures/figures_board.hpp"
#include "actors/node/disk_monitor.hpp"
#include "actors/node/filling_writer.hpp"
#include "actors/node/lost_survey.hpp"
#include "config/lent_thread.hpp"
#include "storage/model/assert.hpp"

#include <algorithm>
#include <span>

namespace waybill {

namespace {

using std::chrono::seconds;
constexpr auto tidy_interval = seconds{1};

std::uint64_t bytes_of(const entries& many) {
  std::uint64_t sum = 0;
  for (const auto& e : many)
    sum += entry_header_bytes + e.body.size();
  return sum;
}

/// Whether a failed truncation concerns only its own log, so that other logs can still be written.
bool concerns_one_log(ec code) {
  return code == ec::disk_full || code == ec::damaged || code == ec::overloaded;
}

} // namespace

struct storage_writer_state {
  static inline const char* name = "storage-writer";

  enum class write_size : std::uint8_t { group_commit, one_append };
  struct append_waiting {
    partition_id partition;
    entries what;
    std::uint64_t bytes = 0;
    caf::typed_response_promise<log_index> answer;
  };
  struct promise_waiting {
    partition_id partition;
    caf::typed_response_promise<recovered_ptr> answer;
  };
  struct checkpoint_waiting {
    partition_id partition;
    checkpoint_ptr what;
    caf::typed_response_promise<done> answer;
  };

  storage_writer_actor::stateful_pointer<storage_writer_state> self;
  context_ptr node;
  std::map<partition_id, epoch> promised; ///< also unwritten ones; ask `promised_of`
  /// Partitions with an entry that was not written, and why. Later entries would leave a hole. So
  /// none is taken until a new promise, whose answer says where the log ends.
  std::map<partition_id, failure> refused;
  std::vector<append_waiting> appends;
  std::vector<promise_waiting> promises;
  std::vector<caf::typed_response_promise<done>> records;
  std::vector<checkpoint_waiting> checkpoints;
  write_set gathered; ///< records and promises; entries stay in `appends` until they are written
  write_set together; ///< the entries of the commit at hand; a member, so that its memory is reused
  bool flush_armed = false;
  std::optional<disk_monitor> disk;
  std::optional<filling_writer> fillings;
  std::optional<failure> broken;

  void start(context_ptr n) {
    node = std::move(n);
    disk.emplace(*self, *node);
    fillings.emplace(*node);
    self->delayed_send(self, tidy_interval, atom::tidy_v);
  }

  void arm_flush() {
    if (!flush_armed) {
      flush_armed = true;
      self->send(self, atom::flush_v);
    }
  }

  /// A promise outlives the copy that it was made with.
  epoch& promised_of(partition_id partition) {
    const auto found = promised.find(partition);
    return found != promised.end()
               ? found->second
               : promised.emplace(partition, node->data->promised(partition)).first->second;
  }

  caf::error not_taken(std::uint64_t bytes, const failure& why) const {
    node->pending_bytes -= bytes;
    return to_error(why);
  }

  caf::result<log_index> append(entries& what) {
    WAYBILL_ASSERT(!what.empty());
    const auto partition = what.front().partition;
    if (what.front().written < promised_of(partition))
      return not_taken(bytes_of(what),
                       {ec::not_leader, "a later epoch of this partition has begun"});
    return add_to_commit(partition, what);
  }

  caf::result<log_index> add_to_commit(partition_id partition, entries& what) {
    const auto bytes = bytes_of(what);
    if (const auto full = refused.find(partition); full != refused.end())
      return not_taken(bytes, full->second);
    auto answer = self->make_response_promise<log_index>();
    appends.push_back({partition, std::move(what), bytes, answer});
    if (self->mailbox().empty()) // nothing could join this commit
      flush();
    else
      arm_flush();
    return answer;
  }

  /// Refuses a leader of a lower epoch, as `append` does. The current leader may send entries of
  /// earlier epochs.
  caf::result<log_index> replicate(follower_write& what) {
    if (what.sender != promised_of(what.partition))
      return not_taken(bytes_of(what.what),
                       {ec::not_leader, "another epoch of this partition was promised"});
    return what.drop_after ? replace(what) : add_to_commit(what.partition, what.what);
  }

  /// Replaces the end of a follower's log that differs from its leader's. That is rare, and gets a
  /// write of its own.
  caf::result<log_index> replace(const follower_write& what) {
    flush();
    node->pending_bytes -= bytes_of(what.what);
    if (broken)
      return to_error(*broken);
    if (const auto full = refused.find(what.partition); full != refused.end())
      return to_error(full->second);
    node->cache.forget(what.partition);
    const auto written = node->data->truncate(what.partition, *what.drop_after, what.what);
    if (!written && concerns_one_log(written.error().code))
      refused.emplace(what.partition, written.error());
    else if (!written)
      fail(written.error());
    if (!written)
      return to_error(written.error());
    return what.what.empty() ? *what.drop_after : what.what.back().index;
  }

  caf::result<done> install(partition_id partition, const install_piece& piece) {
    flush();
    if (broken)
      return to_error(*broken);
    auto answer = self->make_response_promise<done>();
    if (const auto fine = fillings->write(partition, piece, answer, now_of(*self).steady); !fine)
      fail(fine.error());
    return answer;
  }

  caf::result<recovered_ptr> promise(partition_id partition, epoch next) {
    auto& highest = promised_of(partition);
    if (next < highest)
      return to_error({ec::not_leader, "a higher epoch of this partition was promised"});
    if (next > highest) // else the promise is on the disk, or will be before the answer
      gathered.promises.emplace_back(partition, next);
    highest = next;
    auto answer = self->make_response_promise<recovered_ptr>();
    promises.push_back({partition, answer});
    arm_flush();
    return answer;
  }

  caf::result<done> record(record_list& what) {
    for (auto& each : what)
      gathered.records.push_back(std::move(each));
    auto answer = self->make_response_promise<done>();
    records.push_back(answer);
    arm_flush();
    return answer;
  }

  caf::result<done> checkpoint_later(partition_id partition, checkpoint_ptr what) {
    auto answer = self->make_response_promise<done>();
    checkpoints.push_back({partition, std::move(what), answer});
    arm_flush();
    return answer;
  }

  /// A waiting checkpoint goes first: the store keeps only the letters of written ones.
  void flush_checkpoint_of(partition_id partition) {
    if (std::ranges::find(checkpoints, partition, &checkpoint_waiting::partition) !=
        checkpoints.end())
      flush();
  }

  /// @pre all changes are of one partition
  void letters(const letter_changes& changes) {
    if (changes.empty())
      return;
    flush_checkpoint_of(std::visit([](const auto& each) { return each.partition; }, changes[0]));
    if (const auto written = node->data->write_dead_letters(changes); !written)
      fail(written.error());
  }

  void rewind_letters(partition_id partition) {
    flush_checkpoint_of(partition);
    node->data->rewind_dead_letters(partition);
  }

  caf::result<copy_id> begin_copy(partition_id partition) {
    flush();
    if (broken)
      return to_error(*broken);
    const auto there = node->data->current(partition);
    if (there)
      return there->copy;
    if (there.error().code !=
        ec::unknown_partition) // it exists, and only its partition is affected
      return to_error(there.error());
    fillings->abandon(partition);
    const auto copy = draw_copy_id();
    if (const auto half = node->data->abandon_filling(partition);
        !half && half.error().code != ec::unknown_partition) {
      fail(half.error());
      return to_error(half.error());
    }
    if (const auto begun = node->data->begin_copy(partition, copy); !begun) {
      fail(begun.error());
      return to_error(begun.error());
    }
    return copy;
  }

  caf::result<done> end_copy(partition_id partition) {
    flush();
    if (broken)
      return to_error(*broken);
    node->cache.forget(partition);
    if (const auto ended = node->data->end_copy(partition);
        !ended && ended.error().code != ec::unknown_partition) {
      fail(ended.error());
      return to_error(ended.error());
    }
    return done{};
  }

  /// Must be called before a tail of the log is given up: afterwards the tail is gone.
  void list_lost(const lost_tail& what) {
    flush();
    if (broken)
      return;
    lost_survey survey{*node->data, what.partition,
                       lost_list{what.topic, what.partition.number, lost_list::kind::given_up},
                       first_given_up(*node->data, what)};
    while (survey.step()) {
    }
    tell_unlisted(*self, survey, node->node);
  }

  /// Writes all that has gathered: each write as large as a group commit may be.
  void flush() {
    flush_armed = false;
    write_gathered();
    std::size_t next = 0;
    while (!broken && next < appends.size())
      next = write_appends(next, write_size::group_commit);
    if (!broken)
      appends.clear();
    answer_records();
    write_checkpoints();
    if (!promises.empty())
      answer_promises();
  }

  /// Records and promises: before any entry that rests on them.
  void write_gathered() {
    if (broken || (gathered.records.empty() && gathered.promises.empty()))
      return;
    const auto written = node->data->write(gathered);
    gathered = {};
    if (!written)
      fail(written.error());
  }

  /// Answered after the entries: an audit uses this to learn that earlier entries are written.
  void answer_records() {
    if (broken)
      return;
    WAYBILL_ASSERT(gathered.records.empty() && appends.empty()); // the answer covers both
    for (auto& each : records)
      each.deliver(done{});
    records.clear();
  }

  result<void> write(const write_set& what) const {
    const auto began = std::chrono::steady_clock::now();
    auto written = node->data->write(what);
    node->figures->syncs.add(
        std::chrono::duration_cast<microseconds>(std::chrono::steady_clock::now() - began));
    return written;
  }

  /// @returns the first append that is not answered yet
  std::size_t write_appends(std::size_t first, write_size most) {
    WAYBILL_ASSERT(gathered.promises.empty()); // a promise is on the disk before its entries
    std::uint64_t bytes = 0;
    auto end = first;
    while (
        end < appends.size() &&
        (end == first || (most == write_size::group_commit &&
                          bytes + appends[end].bytes <= node->bounds.storage.group_commit_bytes))) {
      const auto& [partition, content, size, answer] = appends[end++];
      if (refused.contains(partition))
        continue;
      bytes += size;
      together.entries.insert(together.entries.end(), content.begin(), content.end());
    }
    const auto written = together.entries.empty() ? result<void>{} : write(together);
    together.entries.clear();
    if (!written && written.error().code != ec::disk_full) {
      fail(written.error());
      return end;
    }
    if (!written && end - first > 1) { // acknowledgements may find room where messages do not
      while (!broken && first < end)
        first = write_appends(first, write_size::one_append);
      return end;
    }
    if (written)
      disk->written(bytes);
    else
      disk->refused(written.error());
    std::optional<lent_thread> here;
    if (end == appends.size()) // else the rest of this flush comes first
      here.emplace(bytes);
    if (here && !self->mailbox().empty())
      here->delays_own_work();
    for (auto each = first; each < end; ++each) {
      auto& [partition, content, size, answer] = appends[each];
      node->pending_bytes -= size;
      if (!written)
        refused.try_emplace(partition, written.error());
      if (const auto full = refused.find(partition); full != refused.end())
        answer.deliver(to_error(full->second));
      else
        answer.deliver(content.empty() ? log_index{} : content.back().index);
    }
    return end;
  }

  void answer_promises() {
    if (broken)
      return;
    WAYBILL_ASSERT(gathered.promises.empty() && appends.empty()); // the log's end is final
    for (auto& each : promises) {
      refused.erase(each.partition);
      auto now = node->data->current(each.partition);
      if (now)
        each.answer.deliver(std::make_shared<const recovered_partition>(*std::move(now)));
      else
        each.answer.deliver(to_error(now.error()));
    }
    promises.clear();
  }

  /// A follower may have applied entries that then found no room: its checkpoint would be ahead of
  /// its log.
  void refuse_checkpoints() {
    std::erase_if(checkpoints, [this](checkpoint_waiting& each) {
      const auto full = refused.find(each.partition);
      if (full != refused.end())
        each.answer.deliver(to_error(full->second));
      return full != refused.end();
    });
  }

  void write_checkpoints() {
    if (!broken)
      refuse_checkpoints();
    if (broken || checkpoints.empty())
      return;
    if (!write_together(checkpoints)) // one that finds no room must not hold the others back
      for (std::size_t i = 0; i < checkpoints.size() && !broken; ++i)
        write_together({&checkpoints[i], 1});
    checkpoints.clear();
  }

  /// @returns whether they are answered: several that find no room are not
  bool write_together(std::span<checkpoint_waiting> some) {
    std::vector<std::pair<partition_id, checkpoint>> all;
    for (const auto& each : some)
      all.emplace_back(each.partition, *each.what);
    const auto written = node->data->write_checkpoints(all);
    if (!written && written.error().code != ec::disk_full)
      fail(written.error());
    else if (!written && some.size() > 1)
      return false;
    else
      for (auto& each : some)
        if (written)
          each.answer.deliver(done{});
        else
          each.answer.deliver(to_error(written.error()));
    return true;
  }

  void tidy() {
    flush();
    if (broken)
      return;
    disk->tick();
    const auto more = node->data->tidy();
    if (!more && more.error().code != ec::disk_full)
      return fail(more.error());
    if (more && *more)
      return self->send(self, atom::tidy_v); // behind the producers' writes
    if (const auto fine = fillings->retry(now_of(*self).steady); !fine)
      return fail(fine.error());
    self->delayed_send(self, tidy_interval, atom::tidy_v);
  }

  /// Fails all waiting callers: none may believe that its data is on the disk.
  void fail(const failure& why) {
    if (broken)
      return;
    broken = why;
    const auto error = to_error({ec::storage_failed, why.detail});
    for (auto& each : appends)
      if (each.answer.pending())
        each.answer.deliver(error);
    for (auto& each : promises)
      each.answer.deliver(error);
    for (auto& each : records)
      each.deliver(error);
    for (auto& each : checkpoints)
      if (each.answer.pending())
        each.answer.deliver(error);
    raise_alarm(*self, {"storage-failed", node->node, alarm_level::critical,
                        "the store failed and the node stops: " + why.detail, true});
    self->quit(error);
  }
};

static storage_writer_actor::behavior_type
storage_writer(storage_writer_actor::stateful_pointer<storage_writer_state> self,
               context_ptr node) {
  self->state.self = self;
#if CAF_LOG_LEVEL == CAF_LOG_LEVEL_QUIET
  // CAF's logger would note under a lock which actor this thread runs, though it logs nothing.
  if (self->getf(caf::abstract_actor::is_detached_flag))
    caf::logger::set_current_actor_system(nullptr);
#endif
  self->state.start(std::move(node));
  // A clean end writes the waiting data: its senders may have counted on that.
  self->set_exit_handler([self](const caf::exit_msg& m) {
    self->state.flush();
    self->quit(m.reason);
  });
  return {
      [self](atom::append, entries& what) { return self->state.append(what); },
      [self](atom::replicate, follower_write& what) { return self->state.replicate(what); },
      [self](atom::install, partition_id id, const install_piece& piece) {
        return self->state.install(id, piece);
      },
      [self](atom::promise, partition_id id, epoch next) { return self->state.promise(id, next); },
      [self](atom::record, record_list& what) { return self->state.record(what); },
      [self](atom::checkpoint, partition_id id, const checkpoint_ptr& what) {
        return self->state.checkpoint_later(id, what);
      },
      [self](atom::letters, const letter_changes& changes) { self->state.letters(changes); },
      [self](atom::letters, partition_id id) { self->state.rewind_letters(id); },
      [self](atom::copy, partition_id id) { return self->state.begin_copy(id); },
      [self](atom::end_copy, partition_id id) { return self->state.end_copy(id); },
      [self](atom::lost, const lost_tail& what) { self->state.list_lost(what); },
      [self](atom::flush) { self->state.flush(); },
      [self](atom::tidy) { self->state.tidy(); },
  };
}

storage_writer_actor spawn_storage_writer(caf::actor_system& system, context_ptr node) {
  return system.spawn<caf::detached>(storage_writer, std::move(node));
}

} // namespace waybill
