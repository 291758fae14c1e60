// This node's view of the AMQP records, and the way to change them. The metadata replica's news
// alone changes the view, and a write is answered once its news has come. On the first loop; the
// others read the view under a lock, so a change that was answered holds on every loop. The view
// does not change while the coordinator cannot be trusted.
#pragma once

#include "actors/limit_gauge.hpp"
#include "net/amqp/bridge.hpp"
#include "net/amqp/rules/topology.hpp"
#include "net/frontend/loop_metadata.hpp"
#include "storage/amqp/refusal.hpp"
#include "storage/model/assert.hpp"

#include <shared_mutex>

namespace waybill::amqp {

/// How many catch-ups had begun when something was read from a client.
using read_mark = tagged<struct read_mark_tag>;

/// Whether the view has all that was declared, on any node, before a mark.
enum class freshness : std::uint8_t {
  fresh,
  unknown, ///< a catch-up will tell
  doubtful ///< the coordinator has not answered, or has lost records
};

/// 404 for a queue or an exchange that the view lacks; but only a fresh view may say so.
[[nodiscard]] inline refusal missing(const std::string& what, freshness known) {
  if (known == freshness::fresh)
    return {reply::not_found, "no " + what};
  return {reply::connection_forced,
          "this node knows no " + what + ", and cannot reach the coordinator; try again"};
}

[[nodiscard]] inline failure no_vhost(std::string_view name) {
  return {ec::not_found,
          "vhost " + escaped(name) + " not found: create it with `waybill amqp vhost create`"};
}

/// What a write waits for.
enum class write_wait : std::uint8_t {
  view,   ///< a step on the way: no client is told of it
  replica ///< the change outlasts a loss of the coordinator's data
};

[[nodiscard]] inline wall_time wall_now() {
  return std::chrono::time_point_cast<milliseconds>(std::chrono::system_clock::now());
}

class catalog {
public:
  /// @param changed hears of each queue whose record is new or has changed, or whose policy has
  catalog(bridge& over, std::function<void(const queue_ptr&)> changed);
  catalog(const catalog&) = delete;
  catalog& operator=(const catalog&) = delete;

  /// How far the view can be trusted. It changes together with the view.
  struct view_status {
    /// The view may lack any route, even of a message for which it has some.
    bool may_lack_routes = false;
    /// A node that has not been heard since this one's start may know further routes.
    bool is_alone = false;
  };
  /// The view does not change while this lives. Hold one at a time, and never across a `co_await`.
  class locked_view {
  public:
    explicit locked_view(const catalog& of) : of_{of}, lock_{of.view_guard_} {}
    const topology* operator->() const { return &of_.view_; }
    const topology& operator*() const { return of_.view_; }
    [[nodiscard]] view_status status() const { return of_.status_; }

  private:
    const catalog& of_;
    std::shared_lock<std::shared_mutex> lock_;
  };

  // ---- Any loop
  [[nodiscard]] locked_view lock_view() const { return locked_view{*this}; }
  [[nodiscard]] read_mark mark() const { return read_mark{begun_}; }
  /// Whether the view has every change that any node has answered. Otherwise nothing is routed.
  [[nodiscard]] bool is_up_to_date() const { return bridge_.node().access.users->is_up_to_date(); }
  /// It speaks of a view that is locked now, or read later.
  [[nodiscard]] freshness freshness_at(read_mark when) const;

  // ---- The first loop, which alone changes the view and so needs no lock to read it
  [[nodiscard]] const topology& view() const {
    WAYBILL_ASSERT(bridge_.on().is_current());
    return view_;
  }
  /// Those who wait at one time share one question to the coordinator. A single node needs none.
  /// @returns `fresh` or `doubtful`
  [[nodiscard]] task<freshness> catch_up(read_mark when);
  [[nodiscard]] task<freshness> catch_up() { return catch_up(mark()); }
  /// Gives a node that is not up to date a moment to become so.
  [[nodiscard]] task<> await_lease();
  /// Answers when every node that routes has what this view has now.
  [[nodiscard]] task<result<void>> propagate();
  void tick();

  /// Whether the coordinator's records count: it is known to have lost none of this node's.
  [[nodiscard]] bool is_in_step() const { return !is_clustered() || replica_.is_in_step; }
  /// Whether a policy is known not to be outdated, so that it may be applied.
  [[nodiscard]] bool is_confirmed() const { return !is_clustered() || replica_.is_confirmed; }
  /// Whether a queue may be deleted because of a setting.
  [[nodiscard]] bool may_discard() const { return replica_.may_discard; }
  /// How long clients have been able to declare again, since the start or the last recovery.
  [[nodiscard]] milliseconds recovered_for() const {
    return is_clustered() ? bridge_.on().now() - recovering_at_ : milliseconds::max();
  }
  /// The answer to what cannot be done while the node is not in step.
  [[nodiscard]] static failure out_of_step();

  /// Any record of the coordinator, as it is now.
  [[nodiscard]] pending<result<versioned_record>> get(std::string key);
  /// Writes over the version that the view has; an empty value removes the record.
  /// @returns false: the record was another by then, and the view has that now
  [[nodiscard]] task<result<bool>> write(std::string key, std::string value,
                                         write_wait wait = write_wait::replica);
  /// Puts a record into this node's view alone, until a `write` replaces it. @param text empty: it
  /// goes
  void set_unrecorded(const std::string& key, std::string_view text);
  [[nodiscard]] bool is_unrecorded(const std::string& key) const;
  /// For a new exchange or queue.
  [[nodiscard]] static entity_id draw_id();

private:
  [[nodiscard]] bool is_clustered() const { return bridge_.node().is_clustered(); }
  void take(const metadata_news& news);
  void apply(const std::string& key, std::uint64_t version, std::string_view text);
  void look_at_gauges();
  [[nodiscard]] milliseconds request_timeout() const {
    return bridge_.node().bounds().amqp.confirm_timeout;
  }
  [[nodiscard]] task<> flush_while_wanted();
  [[nodiscard]] task<freshness> flush(read_mark when);

  bridge& bridge_;
  const std::function<void(const queue_ptr&)> changed_;
  mutable std::shared_mutex view_guard_; ///< is held to change the next two
  topology view_;
  view_status status_;
  std::atomic<bool> is_listed_{false}; ///< on a single node
  /// Numbers of catch-ups. `succeeded_` rises before `ended_`, and after the view has changed.
  std::atomic<std::uint64_t> begun_{0}, ended_{0}, succeeded_{0};
  std::uint64_t wanted_ = 0;
  signal flushed_;
  limit_gauge exchanges_, bindings_;
  metadata_status replica_;
  std::uint64_t interruptions_ = 0; ///< times that the node has ceased to be in step
  signal synced_;
  milliseconds recovering_at_{}; ///< when it was last seen so
  frontend::loop_metadata metadata_;
  task<> flushing_;
};

} // namespace waybill::amqp
