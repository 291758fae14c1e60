// Two ways to send the lines of a publish: as they come, or numbered. With numbers, the same
// command run again after a crash goes on where it stopped.
#pragma once

#include "apps/waybill/common/text.hpp"
#include "apps/waybill/publish/batch_cutter.hpp"
#include "apps/waybill/publish/batch_numbers.hpp"
#include "apps/waybill/publish/other_input.hpp"
#include "apps/waybill/publish/outcomes.hpp"
#include "net/client/client.hpp"

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace waybill::cli {

/// A failure that ends a publish before its input ends: sending more cannot succeed.
struct send_stop {
  ec code = ec::internal;
  std::string detail;
  std::optional<compared_batch> other{}; ///< the node's batch differs: this is another input
};

/// Lines given up on for one kind of reason.
struct given_up_lines {
  failure why;            ///< of the first line reported
  std::uint64_t line = 0; ///< that line's number
  std::uint64_t count = 0;
};

/// The state that the library's threads and the reading thread share; outlives the producer.
class send_state {
public:
  explicit send_state(outcome_log::files files) : log{std::move(files)} {}
  outcome_log log;

  /// Only the first stop is kept.
  void stop(send_stop why);
  [[nodiscard]] std::optional<send_stop> stopped() const;
  void give_up(numbered_line line, const failure& why);
  [[nodiscard]] std::vector<given_up_lines> failures() const;

private:
  mutable std::mutex mutex_;
  std::optional<send_stop> stop_;
  std::map<ec, given_up_lines> failures_;
};

/// The fields that each message carries besides its line.
struct envelope {
  std::string key;
  std::uint32_t key_field = 0; ///< 0: `key`; else the key is this field of the line, from 1 on
  char separator = '\t';
  headers extra;
  std::optional<when> deliver_at, expires; ///< spans stay spans, so that a repeat is alike
  /// Makes a line's message, always the same one, if the line is not the message itself. None: the
  /// line is the body.
  std::function<outgoing_message(std::string_view line)> read{};
  /// Empty: the line has no such field, or the field is empty.
  [[nodiscard]] std::string_view key_of(const numbered_line& line) const;
};

/// A size error is the fault of one message; its neighbours may well be taken.
[[nodiscard]] bool is_about_size(ec code);
[[nodiscard]] outgoing_message message_of(const envelope& e, numbered_line line);
/// The callback for the library that settles this line, or gives it up.
[[nodiscard]] std::function<void(result<receipt>, outgoing_message)>
settle_when_done(std::shared_ptr<send_state> state, const numbered_line& line);

class line_sender {
public:
  virtual ~line_sender() = default;
  /// Called at the first line of a text that is no message as it stands.
  /// @returns whether this and the following lines go as text. False: earlier runs sent them as
  ///   they stand, and so must this run
  [[nodiscard]] virtual bool begin_text(std::uint64_t) { return true; }
  /// Call after `outcome_log::begin` of the line's number. Blocks until there is room.
  virtual void send(numbered_line line) = 0;
  /// The input is silent: batches that wait for more lines leave now.
  virtual void idle() = 0;
  /// Sends the remaining lines, and returns when every line is settled. More lines may follow.
  virtual void finish() = 0;
  /// The input has ended, after `finish`.
  virtual void ended() {}
};

/// The library batches, numbers and chooses partitions.
class plain_sender final : public line_sender {
public:
  plain_sender(producer p, envelope e, std::shared_ptr<send_state> state);
  void send(numbered_line line) override;
  void idle() override {}
  void finish() override { producer_.flush(); }

private:
  producer producer_;
  envelope envelope_;
  std::shared_ptr<send_state> state_;
};

struct sent_batch;

/// Batches are numbered by their last line. Lines are dealt to partitions in blocks, by line number
/// alone, or each by its own key. A partition has one batch under way. So the node has all of a
/// partition's lines up to the last number, without a gap. A later run then knows exactly which
/// lines are missing. Each partition's last batch is sent once more. Another input under the same
/// name is noticed that way, since its bytes differ.
///
/// Each partition count that the runs have met is a *stage*, with a producer name of its own. Only
/// the last stage gets new lines, so the earlier ones tell every run alike which lines they have.
class numbered_sender final : public line_sender {
public:
  struct target {
    client& cluster;
    std::string topic;
    producer_options options;
    /// The producer of the stage with that number. @throws client_error
    [[nodiscard]] producer open(std::size_t growths) const;
  };

  /// `first`: of stage 0.
  /// `recorded`: how many lines have their receipt from an earlier run.
  /// @throws client_error `bad_argument` when earlier runs have made other messages of the lines
  numbered_sender(target to, producer first, envelope e, std::shared_ptr<send_state> state,
                  std::uint64_t recorded, sent_as how);
  /// For an input that a later run can read again: the lines of a partition that had no leader at
  /// the start are given up on at once, and the other partitions go on to the input's end.
  void pass_blocked_partitions() { passes_blocked_ = true; }
  [[nodiscard]] bool begin_text(std::uint64_t line) override;
  void send(numbered_line line) override;
  void idle() override;
  void finish() override;
  void ended() override;

private:
  using clock = std::chrono::steady_clock;
  enum class reason { is_next, is_compared };
  struct under_way;
  struct stage {
    producer sender;
    std::uint32_t first_lane = 0, count = 0;
  };
  /// One partition in one stage.
  struct lane {
    explicit lane(batch_cutter::options o) : cutter{o} {}
    std::size_t stage = 0;
    std::uint32_t partition = 0;
    std::uint64_t last = 0;          ///< the batch number that the node had at the start
    std::uint32_t last_messages = 0; ///< of that batch; 0: not known
    bool is_known = true; ///< false: the partition is out of service, and sends to it fail
    std::deque<numbered_line> tail; ///< lines that may be in that batch
    batch_cutter cutter;
    std::optional<clock::time_point> waits_since; ///< of the lines that the cutter holds
  };
  void add_stage(producer opened);
  void add_later_stages();
  void close_stage();
  void follow_growth();
  [[nodiscard]] std::uint32_t lane_of(const numbered_line& line, std::size_t first_stage);
  // `index` is that of a lane.
  void route(std::uint32_t index, numbered_line line);
  void send_all_that_waits();
  [[nodiscard]] bool was_elsewhere(const numbered_line& line, std::uint32_t index);
  void send_known(std::uint32_t index, numbered_line line);
  void cut(std::uint32_t index, numbered_line line);
  void send_what_waits(std::uint32_t index);
  void release_tail(std::uint32_t index, std::size_t but);
  [[nodiscard]] bool must_be_sent(std::uint32_t index, const line_batch& batch);
  void submit(std::uint32_t index, line_batch batch, reason why);
  void transmit(const std::shared_ptr<sent_batch>& sent);
  void settle_earlier(const line_batch& batch, fate how);

  target target_;
  std::vector<stage> stages_;
  envelope envelope_;
  std::shared_ptr<send_state> state_;
  std::uint64_t recorded_;
  batch_numbers numbers_;
  std::map<std::uint64_t, std::uint32_t> ends_; ///< the node's last batches: the lane by last line
  std::uint64_t lines_without_key_ = 0;
  std::uint64_t last_line_ = 0;
  bool passes_blocked_ = false;
  std::optional<failure> passed_; ///< why the first line of a blocked partition was given up on
  std::vector<lane> lanes_;       ///< by stage and partition
  std::shared_ptr<under_way> under_way_;
};

} // namespace waybill::cli
