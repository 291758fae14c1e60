// What the handlers of administrative calls work with: the session, the way to topics and leaders,
// and the reply. Source: docs/internals/calls.md.
#pragma once

#include "actors/admin/admin_session.hpp"
#include "actors/admin/views.hpp"

#include <map>
#include <set>

namespace waybill {

class fetch_calls;
class transaction_calls;

/// A leader or a node answers some requests from memory. One that has not by then has ended.
inline constexpr milliseconds memory_answer_timeout{3'000};

/// The state of one admin session.
struct admin_context {
  admin_actor::pointer self = nullptr;
  admin_session_args args;
  transaction_calls* transactions = nullptr;
  fetch_calls* fetches = nullptr;
  std::map<call_id, caf::actor_addr> awaited{}; ///< calls that fail when their leader ends
  std::set<caf::actor_addr> watched{};
  std::vector<std::function<void()>> retries{}; ///< they run at the next tick

  [[nodiscard]] milliseconds timeout() const { return args.node->bounds.storage.request_timeout; }
  /// A change of a topic or the cluster takes several requests to the coordinator.
  [[nodiscard]] milliseconds change_timeout() const { return timeout() * 4; }
  [[nodiscard]] milliseconds short_timeout() const {
    return std::min(timeout(), memory_answer_timeout);
  }
  [[nodiscard]] partition_supervisor_actor partitions() const;

  /// Fails the call as soon as the leader ends. One whose node is gone never responds.
  void watch(call_id call, const partition_leader_actor& leader);
  void leader_down(const caf::actor_addr& which);
  void retry_soon(std::function<void()> step);
  void quit();
};

[[nodiscard]] failure no_partition(const topic_view& topic, std::uint32_t partition);

/// One call until its answer. A copy of it keeps the request alive, so a callback that holds one
/// may refer to the request.
class admin_exchange {
public:
  using topic_handler = std::function<void(const topic_view&)>;
  using leader_handler = std::function<void(const partition_leader_actor&)>;

  admin_exchange(admin_context& session, call_id call, admin_request_ptr request)
      : session_{&session}, call_{call}, request_{std::move(request)} {}

  [[nodiscard]] admin_context& session() const { return *session_; }
  [[nodiscard]] node_context& node() const { return *session_->args.node; }
  [[nodiscard]] call_id call() const { return call_; }
  [[nodiscard]] const admin_caller& caller() const { return request_->caller; }
  /// As in `admin_request`.
  [[nodiscard]] const topic_deletion* deletion() const { return request_->deletion.get(); }

  /// Before anything was asked to change.
  void refuse(failure why) const;
  /// With another actor's failure. One that may pass can come after a part of the work.
  void fail(failure why) const;

  /// These continue with `then`, or refuse.
  void with_topic(const std::string& topic, topic_handler then) const;
  void with_leader(const std::string& topic, std::uint32_t partition, leader_handler then) const;
  void with_leader(const topic_view& topic, std::uint32_t partition,
                   const leader_handler& then) const;

  /// A request to another actor, with the usual timeout.
  template <class Handle, class... Message>
  [[nodiscard]] auto request(const Handle& to, const Message&... message) const {
    return session_->self->request(to, session_->timeout(), message...);
  }
  /// A request that makes the partition supervisor change something.
  template <class... Message>
  [[nodiscard]] auto change(const Message&... message) const {
    return session_->self->request(session_->partitions(), session_->change_timeout(), message...);
  }
  /// Continues with the response, or fails.
  template <class Value, class Response>
  void await(Response response, std::type_identity_t<std::function<void(const Value&)>> then) const;

protected:
  /// @param value has the type that the request names
  void respond(std::shared_ptr<void> value, std::uint64_t shipped_bytes) const;
  [[nodiscard]] std::shared_ptr<void> new_answer() const {
    return request_->request.call->new_answer();
  }

private:
  template <class Value>
  struct on_value;
  struct on_error;

  admin_context* session_;
  call_id call_;
  admin_request_ptr request_;
};

// CAF compiles its handlers for each type, so these two are the same for all calls.
template <class Value>
struct admin_exchange::on_value {
  std::function<void(const Value&)> then;
  void operator()(const Value& value) const { then(value); }
};
struct admin_exchange::on_error {
  admin_exchange exchange;
  void operator()(const caf::error& why) const { exchange.fail(to_failure(why)); }
};

template <class Value, class Response>
void admin_exchange::await(Response response,
                           std::type_identity_t<std::function<void(const Value&)>> then) const {
  response.then(on_value<Value>{std::move(then)}, on_error{*this});
}

/// An exchange that knows the type of its answer.
template <class Answer>
class admin_reply : public admin_exchange {
public:
  explicit admin_reply(const admin_exchange& exchange) : admin_exchange{exchange} {}

  /// @param shipped_bytes as in `admin_answer`
  void send(Answer answer, std::uint64_t shipped_bytes = 0) const {
    auto value = new_answer();
    *static_cast<Answer*>(value.get()) = std::move(answer);
    respond(std::move(value), shipped_bytes);
  }

  /// Answers with another actor's response, or with its `to_model`.
  template <class Value, class Response>
  void relay(Response response) const {
    await<Value>(std::move(response), forwarder<Value>());
  }

  /// Likewise, but fails as soon as that leader ends.
  template <class Value, class Response>
  void relay_watched(const partition_leader_actor& leader, Response response) const {
    session().watch(call(), leader);
    relay<Value>(std::move(response));
  }

private:
  template <class Value>
  [[nodiscard]] std::function<void(const Value&)> forwarder() const {
    return [*this](const Value& value) {
      if constexpr (std::is_same_v<Value, Answer>)
        send(value);
      else
        send(to_model(value));
    };
  }
};

template <class Request>
using reply_to = admin_reply<typename Request::answer>;
using plain_reply = admin_reply<model::none>;

// ---- Rows ---------------------------------------------------------------------------------------

template <class Request, call_terms (*Terms)(const Request&, const admin_caller&),
          void (*Serve)(const Request&, const reply_to<Request>&)>
inline constexpr call_row row{&Request::call,
                              [](const void* request, const admin_caller& caller) {
                                return Terms(*static_cast<const Request*>(request), caller);
                              },
                              [](const void* request, const admin_exchange& exchange) {
                                Serve(*static_cast<const Request*>(request),
                                      reply_to<Request>{exchange});
                              }};

[[nodiscard]] std::span<const call_row> audit_rows();
[[nodiscard]] std::span<const call_row> backup_rows();
[[nodiscard]] std::span<const call_row> client_rows();
[[nodiscard]] std::span<const call_row> cluster_rows();
[[nodiscard]] std::span<const call_row> fetch_rows();
[[nodiscard]] std::span<const call_row> group_rows();
[[nodiscard]] std::span<const call_row> letter_rows();
[[nodiscard]] std::span<const call_row> topic_rows();
[[nodiscard]] std::span<const call_row> transaction_rows();
[[nodiscard]] std::span<const call_row> trash_rows();

// ---- Common terms -------------------------------------------------------------------------------

/// The answer shows only what the caller may see.
template <class Request>
call_terms open_to_all(const Request& /*request*/, const admin_caller& /*caller*/) {
  return {};
}
template <class Request>
call_terms node_only(const Request& /*request*/, const admin_caller& /*caller*/) {
  return {.refusal = failure{ec::not_allowed, "only the node itself makes this call"}};
}
template <need::kind Kind, class Request>
call_terms on_cluster(const Request& /*request*/, const admin_caller& /*caller*/) {
  return {{{Kind}}};
}
template <need::kind Kind, class Request>
call_terms on_topic(const Request& request, const admin_caller& /*caller*/) {
  return {{{Kind, request.topic}}};
}

/// Needs `manage`, and is logged as `VERB TOPIC REST`.
[[nodiscard]] call_terms managing(const std::string& topic, const char* verb,
                                  const std::string& rest = {});
/// For a dry run, which is not logged.
[[nodiscard]] call_terms unlogged(call_terms terms);
/// For `call_terms::logged`, like the next.
[[nodiscard]] std::string in_partition(std::uint32_t number);
[[nodiscard]] std::string permanence(disposal how);
[[nodiscard]] discard_options discarded_by(const admin_caller& caller, disposal how);

} // namespace waybill
