// A simulated node's disk and its way to the coordinator, as the rules are given them.
#pragma once

#include "actors/rules/replication/hosts.hpp"
#include "actors/rules/serving/requests.hpp"
#include "lifetime.hpp"
#include "scene.hpp"

#include <functional>
#include <string>

namespace waybill::simulation {

/// Little of everything, so that all of it happens within a second.
[[nodiscard]] const replication_pace& small_pace();

/// The rules know node 2 as "2".
[[nodiscard]] inline std::string node_name(std::uint64_t number) { return std::to_string(number); }
[[nodiscard]] std::uint64_t number_of(const std::string& node);

/// A `host_answer` as an answer that arrives in a node's process.
template <class T>
[[nodiscard]] answer_to<T> timed(const lifetime& asker, host& at, host_answer<T> then) {
  return asker.if_alive(
      [&at, then = std::move(then)](const result<T>& answer) { then(answer, at.now()); });
}

inline constexpr milliseconds request_patience{60};

/// A request to another node: `work` runs at the other node, and is given the way back. `then` gets
/// one answer, which is `timed_out` if the request or its answer was lost.
template <class T>
void ask(scene& s, host& from, std::uint64_t to, std::function<void(node&, answer_to<T>)> work,
         answer_to<T> then) {
  const auto open = std::make_shared<answer_to<T>>(std::move(then));
  const auto once = [open](const result<T>& answer) {
    if (*open)
      std::exchange(*open, nullptr)(answer);
  };
  from.soon(request_patience, [once] { once(failure{ec::timed_out, "no answer"}); });
  const auto back = [&s, own = from.number, to, once](const result<T>& answer) {
    s.send(
        to, own, [once, answer] { once(answer); }, wire::single);
  };
  s.send(
      from.number, to,
      [&other = s.node(to), work = std::move(work), back] { work(*other.process, back); },
      wire::single);
}

/// Stands for the storage writer and the storage reader.
class node_disk final : public disk_host {
public:
  /// @param asker gets answers as long as it lives
  node_disk(scene& s, host& at, const lifetime& asker) : scene_{s}, at_{at}, asker_{asker} {}

  [[nodiscard]] const store& data() const override { return *at_.disk; }
  [[nodiscard]] bool is_full() const override { return at_.is_disk_full(); }
  [[nodiscard]] bool is_nearly_full() const override {
    const auto size = at_.disk->small_bytes;
    return is_full() || (size > 0 && at_.disk->used_bytes() >= size / 4 * 3);
  }
  void read(log_index from, std::uint64_t bytes_max, host_answer<entry_list> then) override;
  void promise(epoch leading, host_answer<recovered_partition> then) override;
  void append(entries what, host_answer<log_index> then) override;
  void replicate(follower_write write, host_answer<log_index> then) override;
  void write_checkpoint(checkpoint made, host_answer<void> then) override;
  void write_letters(letter_changes letters) override;
  void rewind_letters() override;
  void list_lost(lost_tail tail) override;
  void begin_copy(host_answer<copy_id> then) override;
  void end_copy(host_answer<void> then) override;

  /// The replica is to be replaced, and the witness has seen that.
  void mark_given_up() { is_given_up_ = true; }
  /// Reads those of the dead letters that are there, behind all writes that were handed over.
  void read_letters(const std::string& group, std::vector<message_offset> offsets,
                    answer_to<letter_list> then);

private:
  /// Answers `value` once the write is synced. A hasty disk answers at once.
  void write_log(host::writing write, log_index value, bool is_hasty, host_answer<log_index> then);

  scene& scene_;
  host& at_;
  const lifetime& asker_;
  bool has_listed_ = false; ///< lost messages, since the last write
  bool is_given_up_ = false;
};

class record_line : public record_host {
public:
  record_line(scene& s, host& at, const lifetime& asker) : scene_{s}, at_{at}, asker_{asker} {}

  [[nodiscard]] bool is_up() const override { return scene_.is_coordinator_near(at_); }
  void read(host_answer<seen_record> then) override;
  void write(std::uint64_t version, const partition_record& next,
             host_answer<seen_record> then) override;
  void was_topic_deleted(host_answer<bool> then) override;

private:
  void ask(std::optional<facts> write, host_answer<seen_record> then);

  scene& scene_;
  host& at_;
  const lifetime& asker_;
};

} // namespace waybill::simulation
