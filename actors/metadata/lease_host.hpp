// The environment of `metadata::propagation` in the metadata actor: flushes, messages to other
// nodes, the requests that wait for a lease or for a change, and the alarm.
#pragma once

#include "actors/metadata/metadata_actor.hpp"
#include "actors/metadata/subscribers.hpp"
#include "actors/partition/actor_hosts.hpp"
#include "actors/rules/metadata/propagation.hpp"

namespace waybill {

class lease_host {
public:
  using flush = metadata::propagation::flush;
  using handler = metadata_client::answer_handler;
  /// The rest of the actor. All outlive this.
  struct parts {
    metadata::sync& rules;
    metadata_subscribers& subscribers;
    std::function<void()> flush;   ///< ends with `flush_is_over`
    std::function<void()> publish; ///< calls `take_news`, and then `work`
  };

  lease_host(metadata_actor::pointer self, context_ptr node, parts of);
  ~lease_host();
  lease_host(const lease_host&) = delete;
  lease_host& operator=(const lease_host&) = delete;

  [[nodiscard]] metadata::record_news take_news();
  /// Does what the rules ask for. Call it after each event, once its news is published.
  void work();

  // ---- The coordinator
  void connect() { rules_.connect(now()); }
  void interrupt() { rules_.interrupt(); }
  /// @param running the records of `node_prefix`
  void set_running(const versioned_list& running);
  /// Any flush of all rows and of `node_prefix` renews the lease.
  [[nodiscard]] flush begin_flush() { return rules_.begin_flush(now()); }
  void end_flush(const flush& which);
  /// The flush that `parts::flush` has begun is over, with or without `end_flush`.
  void flush_is_over();

  // ---- Requests, as in `metadata_request`
  void await_lease(handler then);
  void propagate(handler then);
  void resign();

  void receive(const std::string& bytes);

private:
  [[nodiscard]] milliseconds now() const { return now_of(*self_).steady; }
  /// Release 0.3.0 knows no leases, so until the upgrade is finalized every node serves.
  [[nodiscard]] bool has_leases() const;
  void when_applied(std::function<void()> then);
  void answer_changes();
  void send_messages();
  void report_lease();

  const metadata_actor::pointer self_;
  const context_ptr node_;
  const parts actor_;
  metadata::propagation rules_;
  std::map<std::string, process_id> listed_;
  bool is_flushing_ = false, has_flush_counted_ = false, is_working_ = false;
  milliseconds flushes_from_{};
  std::map<metadata::change_number, handler> changes_;
  std::vector<handler> awaiting_lease_;
  milliseconds served_at_; ///< when the node last held a lease, or started
  standing_alarm outdated_;
};

} // namespace waybill
