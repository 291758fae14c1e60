// A leader's handler for compaction: when a pass begins, how far it goes, and the entries of its
// pieces. Source: docs/internals/compaction.md.
#pragma once

#include "actors/rules/delivery/compaction_pass.hpp"
#include "actors/rules/delivery/groups_compaction.hpp"
#include "actors/rules/serving/idle_readers.hpp"

namespace waybill {

using compaction_pass_ptr = std::shared_ptr<compaction_pass>;

class compaction_host {
public:
  /// Whether another partition's pass has the node's memory for compaction.
  [[nodiscard]] virtual bool is_busy() const = 0;
  /// Sets the plan's sizes. Null: the node has become busy.
  [[nodiscard]] virtual compaction_pass_ptr begin_pass(compaction_plan plan) = 0;
  /// Runs the next step on another thread.
  virtual void run(compaction_pass_ptr pass, wall_time now, host_answer<compaction_step> then) = 0;
  /// @param why `none`: the pass is complete
  virtual void pass_ended(const failure& why) = 0;

protected:
  ~compaction_host() = default;
};

class compaction_handler {
public:
  /// @param host null: the topic is never compacted
  compaction_handler(const desk_context& context, const group_desk& groups, message_host& messages,
                     compaction_host* host)
      : context_{context}, messages_{messages}, host_{host}, idle_{context, groups, messages},
        settings_{context.lead().terms().layout.compaction} {}

  /// A change ends the running pass.
  void set(const std::optional<compaction_settings>& settings);
  /// A step of each turn.
  void look();
  /// What keeps the next pass from the log's end, for people; empty: nothing. @pre it leads
  [[nodiscard]] std::string holder() const;

private:
  [[nodiscard]] bool is_allowed() const;
  [[nodiscard]] bool lacks_space() const;
  [[nodiscard]] compaction_limit limit() const;
  [[nodiscard]] bool is_due(const compaction_settings& settings, offset_range dirty) const;
  [[nodiscard]] result<void> find_visible(compaction_plan& plan) const;
  void find_old_enough(milliseconds age);
  void begin(message_offset end);
  void run_step();
  void charge_reserve(const shared_bytes& piece);
  void take(const result<compaction_step>& step);
  void rest(milliseconds duration);
  void fail(const failure& why);

  const desk_context& context_;
  message_host& messages_;
  compaction_host* host_;
  idle_readers idle_;
  std::optional<compaction_settings> settings_;
  compaction_pass_ptr pass_;
  bool is_waiting_ = false; ///< for the host, or for a commit
  milliseconds next_at_{}, step_began_{};
  message_offset log_start_{}; ///< when the pass began
  /// What pieces have added on a full disk, less what they have saved.
  std::int64_t reserve_used_ = 0;
};

} // namespace waybill
