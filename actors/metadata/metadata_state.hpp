// The state shared by the parts of the metadata actor: news and requests (metadata_actor.cpp), and
// the steps of its rules (metadata_steps.cpp).
#pragma once

#include "actors/metadata/lease_host.hpp"
#include "actors/metadata/metadata_actor.hpp"
#include "actors/metadata/subscribers.hpp"
#include "actors/partition/actor_hosts.hpp"

namespace waybill {

/// What a node's store has of the metadata when the node starts.
struct metadata_start {
  metadata::sync rules;
  wall_time paused_until{};            ///< automatic discards, after `waybill restore`
  metadata::stored_lines pause_line{}; ///< to store, so that a restart does not end the pause
  restored_directory restored{};
};
[[nodiscard]] metadata_start read_metadata(const node_context& node);

class metadata_state {
public:
  static inline const char* name = "metadata";

  metadata_state(metadata_actor::pointer self, context_ptr node, metadata_start start);
  ~metadata_state();
  metadata_state(const metadata_state&) = delete;
  metadata_state& operator=(const metadata_state&) = delete;

  // ---- The coordinator
  void tick();
  void lose(const caf::actor_addr& who);
  void changed(const std::string& prefix, versioned_list records);
  void session(coordinator_session now);

  // ---- The node's other parts
  void follow(const record_follower_actor& who, const std::string& prefix);
  void announce(const std::string& key, std::string value);
  void call(const metadata_call& what);
  /// Unlike `call`, these two wait for a coordinator that is away.
  void ask(const metadata_request& request, answer_to<versioned_record> then);
  void list(const std::string& prefix, answer_to<versioned_list> then);
  /// As long as the ZooKeeper coordinator lets a request wait.
  [[nodiscard]] milliseconds request_timeout() const { return step_timeout() * 2 / 3; }

  /// From another node.
  void receive(const std::string& bytes);

  /// Begins a step, unless one is under way.
  void begin_step();

private:
  struct open_request {
    metadata_request request;
    answer_to<versioned_record> then; ///< empty once it was called
    milliseconds deadline{};
    void answer(const result<versioned_record>& with);
  };
  using request_ptr = std::shared_ptr<open_request>;

  [[nodiscard]] milliseconds step_timeout() const { return node_->bounds.storage.request_timeout; }
  [[nodiscard]] bool is_clustered() const { return node_->cluster.is_clustered; }
  [[nodiscard]] metadata::replica& records() { return rules_.records(); }
  void find_coordinator();
  void subscribe_to(const std::string& prefix);
  void interrupt();
  [[nodiscard]] metadata_status status() const;
  [[nodiscard]] std::optional<versioned_list> listing(const std::string& prefix) const;
  /// Sends the subscribers what has changed in the replica, and these changes.
  void publish(versioned_list changes = {});
  void note_running();
  void run(const request_ptr& open);
  void put(const request_ptr& open);

  // ---- metadata_steps.cpp
  [[nodiscard]] bool has_work() const;
  /// @param then gets none if the flush has failed, or the session has broken
  void flush_all(std::function<void(const std::optional<lease_host::flush>&)> then);
  void renew_lease();
  void decide(const lease_host::flush& after);
  void send_requests(const std::shared_ptr<metadata::sync_requests>& all, std::size_t from);
  void store_step(std::vector<request_ptr> waiting);
  void end_step(bool goes_on);
  [[nodiscard]] bool has_room() const;
  void store(metadata::stored_lines lines, std::function<void()> then);
  void look_at_alarms();

  const metadata_actor::pointer self_;
  const context_ptr node_;
  metadata::sync rules_;
  const milliseconds paused_until_; ///< automatic discards, after a restore
  metadata::stored_lines pause_line_;
  metadata_subscribers subscribers_;
  lease_host leases_;
  relayed_records relayed_;
  std::map<caf::actor_addr, record_follower_actor> followers_; ///< they hear of the session
  std::map<std::string, std::string> announced_;

  coordinator_actor coordinator_;
  std::map<std::string, bool> prefixes_; ///< true: this coordinator has listed it
  bool is_up_ = false;
  bool is_listed_ = false;   ///< the replica has been compared with the coordinator once
  bool is_repaired_ = false; ///< and in this session the coordinator has got what it lacked
  bool could_discard_ = false;
  std::uint64_t interruptions_ = 0;

  std::vector<request_ptr> open_;     ///< for their deadlines
  std::vector<request_ptr> held_;     ///< until `is_repaired_`
  std::vector<request_ptr> unstored_; ///< they wait for the next step
  std::vector<request_ptr> storing_;  ///< they wait for this one
  bool is_stepping_ = false, is_step_due_ = false;
  std::uint64_t step_began_in_ = 0; ///< `interruptions_` then

  standing_alarm routes_lost_, unconfirmed_;
  std::string routes_lost_detail_, unconfirmed_detail_;
  std::optional<milliseconds> unconfirmed_since_;
};

} // namespace waybill
