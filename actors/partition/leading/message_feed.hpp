// Feeds a leader's desks with messages: new ones from the node's cache, older ones from the disk.
#pragma once

#include "actors/partition/delivery_pump.hpp"
#include "actors/partition/leading/client_lines.hpp"
#include "actors/partition/leading/figures_teller.hpp"
#include "actors/rules/serving/served_partition.hpp"

namespace waybill {

class message_feed final : public message_host, public partition_observer {
public:
  message_feed(const leader_scope& scope, client_lines& clients, figures_teller& figures,
               served_partition& served)
      : scope_{scope}, clients_{clients}, figures_{figures}, served_{served},
        pump_{scope.partition, scope.node->cache, scope.node->plain} {}

private:
  std::optional<message_facts> facts_of(message_offset offset, wants_key key) override;
  std::optional<whole_message> message_at(message_offset offset) override;
  const message_view* view_of(message_offset offset) override { return pump_.view_of(offset); }
  std::optional<message_offset> gap_end(message_offset offset) override;
  void read(message_offset offset, host_answer<bool> then) override;
  void hand_out(const std::vector<delivery_order>& orders) override;
  void find(wall_time stamp, host_answer<message_offset> then) override;
  void read_letters(const std::string& group, const std::vector<message_offset>& offsets,
                    host_answer<letter_list> then) override;
  void read_trashed_letters(const std::string& group, const std::vector<message_offset>& offsets,
                            host_answer<letter_list> then) override;

  void applied(const entry& e, const applied_entry& changes, const own_entry& known) override;
  void turned() override;
  [[nodiscard]] const piece_summary* piece_at(message_offset offset) const {
    return piece_with(served_.lead().state().groups().compaction().pieces, offset);
  }
  void read_piece(const piece_summary& piece, host_answer<bool> then);
  [[nodiscard]] delivery_pump::epoch_list epochs() const { return served_.lead().state().epochs(); }

  const leader_scope& scope_;
  client_lines& clients_;
  figures_teller& figures_;
  served_partition& served_;
  delivery_pump pump_;
  memory_reservation ahead_memory_{memory_account{scope_.node->figures->memory->read_ahead}};
  milliseconds ahead_used_at_{};
};

} // namespace waybill
