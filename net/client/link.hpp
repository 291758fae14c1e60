// A connection: finds a server, logs in, notices a loss, finds the next server. A link to a single
// node tries only that node. Loop thread only.
#pragma once

#include "net/client/core.hpp"
#include "net/client/traffic.hpp"
#include "net/transport/rpc_connection.hpp"
#include "net/waybill.capnp.h"
#include "tls/stream.hpp"

#include <kj/async-io.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>

namespace waybill::client_parts {

/// True if another node must be asked, now or soon. Looking for a leader counts as no attempt.
[[nodiscard]] inline bool is_searching(const failure& why) {
  return why.remedy == failure_remedy::find_leader || why.remedy == failure_remedy::reconnect;
}
/// The pause before such a look, or a resend in order. It never grows: a new leader comes quickly.
inline constexpr milliseconds look_again{50};

/// The node's limits, from `login`; made sane.
struct node_limits {
  std::uint32_t message_bytes_max = 1u << 20;
  std::uint32_t batch_bytes_max = 4u << 20;
  std::uint32_t batch_messages_max = 10'000;
  std::uint32_t in_flight_max = 1'000;
  std::uint32_t remembered_batches = 1'024;
  std::uint64_t connection_bytes_max = 64u << 20; ///< of calls without an answer
};

/// An object that needs a session. Every change is told from a separate event, never from within a
/// call to the link.
class link_user {
public:
  virtual ~link_user() = default;
  virtual void session_up() = 0;
  /// No call of that session will get an answer.
  virtual void session_down(const failure& why) = 0;
  /// A server is there and refuses us for good.
  virtual void refused(const failure& why) = 0;
  /// True if an answer is due. The link then detects a hanging node sooner.
  [[nodiscard]] virtual bool is_waiting() const { return false; }
};

/// Where a link leads.
struct destination {
  std::vector<server_address> servers; ///< tried in turn while the link has users
  /// If set, only this node, at the first of `servers`. A failure is not retried: users are
  /// `refused`, or hear `session_down`, and leave.
  std::string node{};
  std::function<void()> unused{}; ///< the last user has left
};

class node_search;

/// Every session has a number, so that a call of one session never counts in the next.
class link : private kj::TaskSet::ErrorHandler {
public:
  link(core& owner, kj::Network& network, kj::Timer& timer, destination to);
  ~link() noexcept;
  KJ_DISALLOW_COPY(link);

  /// The link looks for a server while it has users. `user` hears `session_up` (soon, if a session
  /// exists), and is held until it is removed.
  void add(const std::shared_ptr<link_user>& user);
  void remove(link_user& user);
  [[nodiscard]] bool has_users() const noexcept { return !users_.empty(); }
  /// True if a link to a single node failed or was lost.
  [[nodiscard]] bool has_ended() const noexcept { return has_ended_; }
  [[nodiscard]] bool was_up() const noexcept { return was_up_; }

  [[nodiscard]] bool is_up() const noexcept { return session_.get() != nullptr; }
  /// @pre is_up()
  [[nodiscard]] wire::Session::Client session() { return session_->session; }
  /// The streamed calls of that session. @pre is_up()
  [[nodiscard]] const std::shared_ptr<call_stream>& calls() const { return session_->rpc->calls(); }
  /// The name of the node that answers. @pre is_up()
  [[nodiscard]] const std::string& node() const { return session_->node; }
  /// Whom that node takes the client for. @pre is_up()
  [[nodiscard]] const std::string& user() const { return session_->user; }
  [[nodiscard]] const node_limits& limits() const noexcept { return limits_; }
  /// Bytes of all producers' batches under way on this link. A sender keeps this pointer, and
  /// subtracts its batch when the answer has come or cannot come.
  [[nodiscard]] const std::shared_ptr<std::uint64_t>& load() const noexcept { return load_; }
  /// True if such a batch may go now. With too much under way the node stops reading, misses the
  /// ping, and is taken for dead.
  [[nodiscard]] bool has_room_for(std::uint64_t bytes) const noexcept {
    return *load_ == 0 || *load_ + bytes <= limits_.connection_bytes_max / 2;
  }
  [[nodiscard]] kj::Timer& timer() noexcept { return timer_; }
  [[nodiscard]] kj::TaskSet& tasks() noexcept { return tasks_; }
  /// Why there is no session, for people; empty if nothing was tried yet.
  [[nodiscard]] const std::string& trouble() const noexcept { return trouble_; }

  /// The node answered something.
  void heard() noexcept;
  /// This node cannot help, but another may. Any other servers are tried, with pauses that grow
  /// while they cannot help either.
  void try_others(const std::string& why);
  /// Ends the session as if the connection were lost.
  void drop(const std::string& why);
  /// Takes over the session of `other`, which must not be used again. @pre only `other` is up
  void adopt(link& other);

private:
  struct session_parts;
  void taskFailed(kj::Exception&& e) override;
  void look();
  kj::Promise<void> connect_to(const server_address& server);
  kj::Promise<void> secure(const server_address& server, kj::Own<tls::stream> stream);
  kj::Promise<void> log_in(const server_address& server, kj::Own<tls::stream> stream);
  void tls_failed(const std::string& server, const tls::trouble& why);
  void login_refused(const session_parts& parts, wire::LoginOutcome::Reader outcome);
  /// This server refuses for good. When all servers do, the refusal is final.
  void turned_away(const failure& why);
  kj::Promise<void> judge_login(kj::Own<session_parts> parts, wire::LoginOutcome::Reader outcome);
  void came_up(kj::Own<session_parts> parts, wire::LoginOutcome::Ok::Reader ok);
  void begin_session(kj::Own<session_parts> parts);
  void learn_nodes();
  void attempt_failed(const std::string& why);
  void refuse(const failure& why);
  void lost(std::uint64_t number, const std::string& why);
  /// Looks for signs of life while this session lasts. The system does not report a node that hangs
  /// or is cut off.
  void watch(std::uint64_t number);
  void look_for_signs();
  void probe();
  [[nodiscard]] milliseconds attempt_patience() const;
  template <class Tell>
  void tell(Tell how);

  [[nodiscard]] bool is_to_one_node() const noexcept { return !to_.node.empty(); }

  struct session_parts {
    std::string server, node, user;
    bool is_learned = false; ///< at an address that the client was not given
    bool is_in_cluster = false;
    std::uint64_t number = 0;
    kj::Own<tls::stream> stream;
    kj::Own<rpc_connection> rpc;
    kj::Maybe<traffic> line;
    wire::Session::Client session = nullptr; // before `rpc` goes, so last
  };

  core& core_;
  kj::Network& network_;
  kj::Timer& timer_;
  kj::TaskSet tasks_;
  const destination to_;
  std::set<std::shared_ptr<link_user>> users_;
  kj::Own<session_parts> session_;
  node_limits limits_;
  std::shared_ptr<std::uint64_t> load_ = std::make_shared<std::uint64_t>(0);
  std::uint64_t sessions_ = 0;
  bool looking_ = false;
  bool probing_ = false;   ///< asked for a sign of life
  bool was_heard_ = false; ///< in this session
  bool has_ended_ = false;
  bool was_up_ = false;
  bool told_trouble_ = false;   ///< one log line per outage
  bool tls_is_wanted_ = false;  ///< a node asked for TLS; until a handshake finds none
  std::size_t turned_away_ = 0; ///< servers in a row
  std::size_t next_server_ = 0;
  std::size_t failed_in_a_row_ = 0;
  milliseconds pause_;
  steady_time left_at_{}; ///< when a node that could not help was left
  milliseconds stay_{};   ///< the least time to stay with the next node
  std::string trouble_;
  milliseconds silent_for_{}; ///< counted in looks, so that a pause of this process does not count
  steady_time up_since_{};
  steady_time learned_at_{};
  kj::Promise<void> attempt_ = nullptr; ///< at one of `to_.servers`
  std::unique_ptr<node_search> search_; ///< null: this link stays with its servers
};

} // namespace waybill::client_parts
