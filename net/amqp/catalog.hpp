// This node's view of the AMQP records, and the way to change them. The coordinator's news alone
// changes the view, and a write is answered once its news has come. On the loop.
#pragma once

#include "actors/limit_gauge.hpp"
#include "actors/rules/amqp/refusal.hpp"
#include "actors/rules/amqp/topology.hpp"
#include "net/amqp/bridge.hpp"
#include "net/amqp/record_relay.hpp"

namespace waybill::amqp {

/// How many catch-ups had begun when something was read from a client.
using read_mark = tagged<struct read_mark_tag>;

/// Whether the view has all that was declared, on any node, before a mark.
enum class freshness : std::uint8_t {
  fresh,
  unknown, ///< a catch-up will tell
  doubtful ///< the coordinator has not answered
};

/// 404 for a queue or an exchange that the view lacks; but only a fresh view may say so.
[[nodiscard]] inline refusal missing(const std::string& what, freshness known) {
  if (known == freshness::fresh)
    return {reply::not_found, "no " + what};
  return {reply::connection_forced,
          "this node knows no " + what + ", and cannot ask the coordinator; repeat"};
}

class catalog {
public:
  /// @param changed hears of each queue whose record is new or has changed
  catalog(bridge& over, std::function<void(const queue_ptr&)> changed);
  ~catalog();
  catalog(const catalog&) = delete;
  catalog& operator=(const catalog&) = delete;

  [[nodiscard]] const topology& view() const { return view_; }
  [[nodiscard]] read_mark mark() const { return read_mark{begun_}; }
  [[nodiscard]] freshness freshness_at(read_mark when) const;
  /// Those who wait at one time share one question to the coordinator. A single node needs none.
  /// @returns `fresh` or `doubtful`
  [[nodiscard]] task<freshness> catch_up(read_mark when);
  [[nodiscard]] task<freshness> catch_up() { return catch_up(mark()); }
  void tick();

  /// Any record of the coordinator, as it is now.
  [[nodiscard]] pending<result<versioned_record>> get(std::string key);
  /// Writes over the version that the view has; an empty value removes the record.
  /// @returns false: the record was another by then, and the view has that now
  [[nodiscard]] task<result<bool>> write(std::string key, std::string value);
  /// For a new exchange or queue.
  [[nodiscard]] static entity_id draw_id();

private:
  [[nodiscard]] pending<result<versioned_record>> run(record_errand errand);
  void take(const versioned_list& records, news_kind kind);
  [[nodiscard]] task<> flush_while_wanted();
  [[nodiscard]] task<freshness> flush(read_mark when);

  bridge& bridge_;
  const std::function<void(const queue_ptr&)> changed_;
  topology view_;
  bool is_listed_ = false;
  std::uint64_t wanted_ = 0, begun_ = 0, ended_ = 0, succeeded_ = 0; ///< numbers of catch-ups
  signal flushed_;
  limit_gauge exchanges_, bindings_;
  record_relay_actor relay_;
  task<> flushing_;
};

} // namespace waybill::amqp
