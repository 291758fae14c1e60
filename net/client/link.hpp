// A connection: finds a server, logs in, notices that it is lost, finds the next. Or one to a
// single node, which is there or not. Loop thread only.
#pragma once

#include "net/client/core.hpp"
#include "net/client/traffic.hpp"
#include "net/tls/stream.hpp"
#include "net/waybill.capnp.h"

#include <capnp/rpc-twoparty.h>
#include <kj/async-io.h>

#include <cstdint>
#include <functional>
#include <set>
#include <string>

namespace waybill::client_parts {

/// The node to ask is, or will be, another one: that is looking for a leader, and no attempt.
[[nodiscard]] constexpr bool is_searching(ec code) {
  return code == ec::not_leader || code == ec::partition_offline || code == ec::stopping ||
         code == ec::unreachable;
}
/// Before that, or a resend in order. It stays as short: a new leader is there within a moment.
inline constexpr milliseconds look_again{50};

/// What the node takes, from `login`; made sane.
struct node_limits {
  std::uint32_t message_bytes_max = 1u << 20;
  std::uint32_t batch_bytes_max = 4u << 20;
  std::uint32_t batch_messages_max = 10'000;
  std::uint32_t in_flight_max = 1'000;
  std::uint32_t remembered_batches = 1'024;
  std::uint64_t connection_bytes_max = 64u << 20; ///< of calls without an answer
};

/// Who needs a session. Told of every change, from an event of its own (never from within a call to
/// the link).
class link_user {
public:
  virtual ~link_user() = default;
  virtual void session_up() = 0;
  /// All that was asked in that session will get no answer.
  virtual void session_down(const failure& why) = 0;
  /// A server is there and refuses us for good.
  virtual void refused(const failure& why) = 0;
  /// Whether an answer is due. Then a node that hangs is found out soonest.
  [[nodiscard]] virtual bool is_waiting() const { return false; }
};

/// Where a link leads.
struct destination {
  std::vector<server_address> servers; ///< each in turn, for as long as somebody is here
  /// Else this node alone, at the first of them. What fails is not tried again: users are
  /// `refused`, or hear `session_down`, and leave.
  std::string node{};
  std::function<void()> unused{}; ///< the last user has left
};

/// Every session has a number: what was asked in one is nothing to the next.
class link : private kj::TaskSet::ErrorHandler {
public:
  link(core& owner, kj::Network& network, kj::Timer& timer, destination to);
  ~link() noexcept;
  KJ_DISALLOW_COPY(link);

  /// Looks for a server as long as somebody is here. `user` hears `session_up` (soon, if there is
  /// one). It is held until it is removed.
  void add(const std::shared_ptr<link_user>& user);
  void remove(link_user& user);
  [[nodiscard]] bool has_users() const noexcept { return !users_.empty(); }
  /// One to a single node: it failed, or was lost.
  [[nodiscard]] bool has_ended() const noexcept { return has_ended_; }
  [[nodiscard]] bool was_up() const noexcept { return was_up_; }

  [[nodiscard]] bool is_up() const noexcept { return session_.get() != nullptr; }
  /// @pre is_up()
  [[nodiscard]] wire::Session::Client session() { return session_->session; }
  /// The name of the node that answers. @pre is_up()
  [[nodiscard]] const std::string& node() const { return session_->node; }
  [[nodiscard]] const node_limits& limits() const noexcept { return limits_; }
  /// Bytes of the batches that are under way over it, of all producers. Whoever sends one keeps
  /// this, and takes the batch off when it has an answer or none can come.
  [[nodiscard]] const std::shared_ptr<std::uint64_t>& load() const noexcept { return load_; }
  /// Whether such a batch may go now. With so much under way that the node stops reading, it would
  /// hear no ping either, and be taken for dead.
  [[nodiscard]] bool has_room_for(std::uint64_t bytes) const noexcept {
    return *load_ == 0 || *load_ + bytes <= limits_.connection_bytes_max / 2;
  }
  [[nodiscard]] kj::Timer& timer() noexcept { return timer_; }
  [[nodiscard]] kj::TaskSet& tasks() noexcept { return tasks_; }
  /// Why there is no session, for people; empty if nothing was tried yet.
  [[nodiscard]] const std::string& trouble() const noexcept { return trouble_; }

  /// The node answered something.
  void heard() noexcept;
  /// This node cannot help, and another one may: if there are others, they are tried, with pauses
  /// that grow while that is of no use either.
  void try_others(const std::string& why);
  /// Ends the session as if the connection were lost.
  void drop(const std::string& why);

private:
  struct session_parts;
  void taskFailed(kj::Exception&& e) override;
  void look();
  kj::Promise<void> connect_to(const server_address& server);
  kj::Promise<void> secure(const server_address& server, kj::Own<tls::stream> stream);
  kj::Promise<void> log_in(const server_address& server, kj::Own<tls::stream> stream);
  void tls_failed(const std::string& server, const tls::trouble& why);
  void login_refused(const session_parts& parts, wire::LoginOutcome::Reader outcome);
  /// This server will not do, whenever it is asked. When none of them will, that is final.
  void turned_away(const failure& why);
  kj::Promise<void> judge_login(kj::Own<session_parts> parts, wire::LoginOutcome::Reader outcome);
  void came_up(kj::Own<session_parts> parts, wire::LoginOutcome::Ok::Reader ok);
  void attempt_failed(const std::string& why);
  void refuse(const failure& why);
  void lost(std::uint64_t number, const std::string& why);
  /// Looks for signs of life for as long as this session lasts: the node may hang, or be cut off,
  /// and no system tells of that.
  void watch(std::uint64_t number);
  void look_for_signs();
  void probe();
  [[nodiscard]] milliseconds attempt_patience() const;
  template <class Tell>
  void tell(Tell how);

  [[nodiscard]] bool is_to_one_node() const noexcept { return !to_.node.empty(); }

  struct session_parts {
    std::string server, node;
    std::uint64_t number = 0;
    kj::Own<tls::stream> stream;
    kj::Own<capnp::TwoPartyVatNetwork> network;
    kj::Own<capnp::RpcSystem<capnp::rpc::twoparty::VatId>> rpc;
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
  bool told_trouble_ = false;   ///< one line for each time that no server is there
  bool tls_is_wanted_ = false;  ///< by a node, which has said so; until a handshake finds none
  std::size_t turned_away_ = 0; ///< servers in a row
  std::size_t next_server_ = 0;
  std::size_t failed_in_a_row_ = 0;
  milliseconds pause_;
  steady_time left_at_{}; ///< a node that could not help
  milliseconds stay_{};   ///< with the next one, at least
  std::string trouble_;
  milliseconds silent_for_{}; ///< as counted by looking, so that a pause of our own is none of it
  steady_time up_since_{};
};

} // namespace waybill::client_parts
