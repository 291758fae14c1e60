// The host of one leader in a `topic_world`. Its messages have content, and reads take time.
#pragma once

#include "tests/simulation/topic_world.hpp"

namespace waybill::simulation {

class topic_leader final : growth_host, compaction_host, public transaction_leader {
public:
  topic_leader(topic_world& in, simulated_partition& of)
      : transaction_leader{in.cluster, of, this, this}, world_{in}, number_{of.id.number} {}

  /// Has a consumer join the group, if that exists. It settles what it gets after a while.
  void consume(const std::string& group);
  /// Fetches up to the high watermark, and answers the offsets of what it has got.
  void fetch_all(message_offset from, const offset_set& so_far,
                 const answer_to<offset_set>& answer);

private:
  [[nodiscard]] const piece_summary* piece_at(message_offset offset);
  [[nodiscard]] result<std::vector<entry>> read_stored(const std::optional<piece_summary>& piece,
                                                       message_offset from,
                                                       std::uint64_t bytes_max);
  void read_later(message_offset from, std::uint64_t bytes_max,
                  const host_answer<entry_list>& then);
  [[nodiscard]] result<parent_response>
  tampered(std::uint32_t parent, const parent_request& request, result<parent_response> told);

  void ask_parent(std::uint32_t parent, const parent_request& request,
                  host_answer<parent_response> then) override;
  [[nodiscard]] milliseconds unreachable_at(milliseconds /*now*/) const override {
    return milliseconds::min();
  }
  void born() override {}
  void raise_counts(const count_history& counts) override;

  [[nodiscard]] bool is_busy() const override { return false; }
  [[nodiscard]] compaction_pass_ptr begin_pass(compaction_plan plan) override;
  void run(compaction_pass_ptr pass, wall_time now, host_answer<compaction_step> then) override;
  void pass_ended(const failure& why) override;

  void write_checkpoint(checkpoint made, host_answer<void> then) override;
  std::optional<message_facts> facts_of(message_offset offset, wants_key key) override;
  const message_view* view_of(message_offset offset) override;
  std::optional<message_offset> gap_end(message_offset offset) override;
  void read_message(message_offset offset, const host_answer<bool>& then) override;
  void find(wall_time stamp, host_answer<message_offset> then) override;
  void hand_out(const std::vector<delivery_order>& orders) override;
  void missing(message_offset /*offset*/) override { throw broken{"a needed message is missing"}; }

  topic_world& world_;
  std::uint32_t number_;
  std::map<log_index, offset_set> pieces_; ///< that were read, with what they carry
  std::map<message_offset, message_view> loaded_;
  std::vector<entry_list> reads_; ///< which `loaded_` points into
  std::vector<std::string> groups_of_consumers_;
};

} // namespace waybill::simulation
