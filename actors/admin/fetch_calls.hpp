// An admin session's fetches for one Kafka connection. It asks the partitions in turn, so that the
// byte limits are exact, encodes their entries, and waits until a leader wakes it.
#pragma once

#include "actors/admin/exchange.hpp"
#include "storage/model/memory_pool.hpp"

#include <deque>
#include <map>

namespace waybill {

using fetch_reply = reply_to<model::fetch_records_request>;

class fetch_calls {
public:
  explicit fetch_calls(admin_context& session) : session_{session} {}

  void fetch(const model::fetch_records_request& request, const fetch_reply& reply);
  /// The leader of that part has news.
  void wake(call_id call, std::uint32_t part);
  void tick();

private:
  struct part_state {
    message_offset next{};
    std::uint64_t key = 0; ///< in `history_`
    std::uint64_t bytes = 0;
    std::int32_t leader_epoch = -1; ///< of the last entry that was read
    bool is_queued = true;
    std::shared_ptr<const std::function<void()>> wake{};
  };
  struct partition_history {
    std::uint64_t served = 0;            ///< `answers_` when it last had records
    std::optional<message_offset> gap{}; ///< where the last empty batch began
  };
  struct active_fetch {
    fetch_reply reply;
    const model::fetch_records_request& request;
    std::uint64_t bytes_max; ///< within `kafka.fetch-bytes-max`
    milliseconds deadline;
    std::shared_ptr<memory_reservation> memory;
    std::vector<part_state> parts{};
    std::vector<fetched_partition> answer{};
    std::deque<std::uint32_t> queue{}; ///< parts to ask
    std::uint64_t bytes = 0;
    std::uint64_t read_bytes = UINT64_MAX; ///< if memory is short: what the last read may add
    bool is_asking = false;
    bool is_due = false; ///< a part has failed, is full or has a gap: waiting is of no use
  };

  void proceed();
  void enqueue(std::uint32_t part);
  void look_up(std::uint32_t part);
  void ask(std::uint32_t part, const topic_ptr& topic);
  [[nodiscard]] std::uint64_t room_for(std::uint32_t part) const;
  [[nodiscard]] std::uint64_t reserve_read(std::uint32_t part);
  void take(std::uint32_t part, const topic_view& topic, const fetch_result& found);
  void fail(std::uint32_t part, const failure& why);
  /// Whether the part's position can advance although it has no record.
  [[nodiscard]] bool has_only_gap(std::size_t part) const;
  void cover_gap(std::size_t part);
  void finish();
  [[nodiscard]] milliseconds now() const { return now_of(*session_.self).steady; }

  admin_context& session_;
  std::unique_ptr<active_fetch> active_; ///< null: none
  std::map<std::string, topic_ptr> topics_;
  milliseconds topics_expire_{};
  std::optional<milliseconds> next_tick_;
  std::uint64_t answers_ = 0;
  std::map<std::uint64_t, partition_history> history_; ///< of the last fetch's, by a hash
  std::optional<memory_account> memory_;
};

} // namespace waybill
