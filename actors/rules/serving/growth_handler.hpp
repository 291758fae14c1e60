// A leader's handler for a topic that has grown: its partition's birth, its splits, and the gates
// that keep each key's order. Source: docs/internals/growth.md.
#pragma once

#include "actors/rules/serving/sibling_groups.hpp"

namespace waybill {

class growth_host {
public:
  /// Asks the leader of that partition of the topic once. Answers later, and within a few seconds.
  virtual void ask_parent(std::uint32_t parent, const parent_request& request,
                          host_answer<parent_response> then) = 0;
  /// The latest time, up to `now`, at which another node's consumers could not reach this node.
  [[nodiscard]] virtual milliseconds unreachable_at(milliseconds now) const = 0;
  /// The partition serves clients from now on.
  virtual void born() = 0;
  /// The log has a higher count than the topic's record. Is repeated until the record has it.
  virtual void raise_counts(const count_history& counts) = 0;

protected:
  ~growth_host() = default;
};

class growth_handler final : public control_observer {
public:
  /// @param host null: the topic never grows
  growth_handler(desk_context& context, const sibling_groups& siblings, growth_host* host)
      : context_{context}, siblings_{siblings}, host_{host}, layout_{
                                                                 context.lead().terms().layout} {}

  void set(const topic_layout& layout) { layout_ = layout; }
  void answer_child(const parent_request& request, const answer_to<parent_response>& answer);
  /// A step of each turn, before deliveries.
  void look();
  /// Its producer names no count, so it needs a grace period to hear of a growth.
  void note_unrouted_batch() { has_unrouted_batch_ = true; }
  /// None: the group does not wait for another partition.
  [[nodiscard]] std::optional<closed_gate> gate_of(const std::string& group) const;

private:
  struct gate {
    std::uint64_t closing = 0; ///< an answer to an earlier question does not open it
    closed_gate why{};
  };

  void leads() override;
  void applied(const entry& e, const applied_entry& changes, const own_entry& known) override;
  void joined(const join_request& request) override;

  [[nodiscard]] const growth_state& state() const { return context_.lead().state().growth(); }
  [[nodiscard]] parent_request request_to(const partition_parent& parent) const;
  void ask(const partition_parent& parent, const parent_request& request,
           const answer_to<parent_response>& then);
  void be_born(const partition_parent& parent, const parent_response& told);
  void split(const count_history& counts, milliseconds grace);
  void look_at_counts();
  void look_at_gates(const partition_parent& parent);
  void reset_gate(const std::string& group);
  void take_gates(const std::vector<std::string>& asked, std::uint64_t closings,
                  const result<parent_response>& told);
  void end_grace(const partition_split& at);
  void answer_gates(const parent_request& request, const answer_to<parent_response>& answer);
  [[nodiscard]] std::optional<closed_gate> own_gate(const std::string& group,
                                                    const partition_split& at) const;

  desk_context& context_;
  const sibling_groups& siblings_;
  growth_host* host_;
  topic_layout layout_;
  std::map<std::string, gate> gates_; ///< the closed ones
  std::uint64_t closings_ = 0;
  std::map<std::uint32_t, milliseconds> grace_ends_; ///< by the split's count; monotonic
  milliseconds knows_producers_at_{};
  bool is_asking_ = false, is_ending_grace_ = false, has_unrouted_batch_ = false;
  milliseconds asks_at_{}, pause_{};
  std::optional<milliseconds> raises_at_;
};

} // namespace waybill
