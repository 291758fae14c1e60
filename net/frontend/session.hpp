// The frontend's end of one session actor: its pending calls, and the port through which the actor
// answers. Protocols use `producer`, `subscription` and `admin_client` instead. On the loop.
#pragma once

#include "actors/admin/call_row.hpp"
#include "actors/rules/serving/requests.hpp"
#include "net/frontend/loop.hpp"
#include "storage/model/memory_pool.hpp"
#include "storage/model/spare_node.hpp"

namespace waybill::frontend {

/// A call without an answer after `duration` fails with `timed_out`.
struct call_timeout {
  milliseconds duration = milliseconds::max(); ///< checked five times a second
  const char* detail = "a partition did not respond in time: check that enough of its replicas are "
                       "in sync, and try again";
  [[nodiscard]] bool is_set() const { return duration != milliseconds::max(); }
};

/// Null: the answer is no failure.
[[nodiscard]] inline const failure* failure_in(const session_answer& answer) {
  return std::get_if<failure>(&answer);
}

class session final : public std::enable_shared_from_this<session> {
public:
  using reply = std::function<void(session_answer&&)>;

  /// Hears what an open session says beside its answers, as in `session_port`.
  class listener {
  public:
    virtual void delivered(chunks /*what*/) {}
    virtual void settled(std::uint32_t /*partition*/, const std::vector<offset_range>& /*ranges*/) {
    }
    virtual void leases_ended(std::uint32_t /*partition*/) {}
    virtual void group_created(std::uint32_t /*partition*/) {}
    /// Before the pending calls fail.
    virtual void ended(const failure& why) = 0;

  protected:
    ~listener() = default;
  };

  /// Use `std::make_shared`. `owner` calls `abandon` or `detach` before it ends.
  session(loop& on, call_timeout timeout, listener& owner);
  ~session();
  session(const session&) = delete;
  session& operator=(const session&) = delete;

  [[nodiscard]] bool is_open() const { return is_open_; }
  /// Why the session is over; null: it is open, or being opened.
  [[nodiscard]] const failure* ended() const { return ended_ ? &*ended_ : nullptr; }

  // ---- Opening: `begin`, and then one of the others
  void begin(reply then);
  void refuse(const failure& why);
  void open_admin();
  void open(open_producer_call request);
  void open(subscribe_call request);

  // ---- Calls. `then` gets one answer, later; it may be empty. Without an open session that answer
  // is a failure.
  void ask(admin_request request, reply then);
  /// @param memory is held until the answer
  void publish(routed_batch batch, reply then, memory_reservation memory = {});
  void write_part(const transaction_id& id, routed_batch batch, reply then);
  void settle(std::uint32_t partition, settle_request request, reply then);
  void set_credit(std::uint32_t messages, std::uint64_t bytes, reply then);
  void pause(reply then);
  void take(reply then);
  /// Answers a call that is not worth sending.
  void fail(const failure& why, reply then);

  // ---- The end. `why` is the answer to later calls.
  /// Pending calls are answered first. `then` is answered even if the session is over already.
  void close(const failure& why, reply then);
  /// Tells the actor that its client has vanished. Pending calls may still be answered.
  void vanish(const failure& why);
  /// As `vanish`, but nothing is answered or heard any more.
  void abandon();
  /// As `vanish`, but only the owner hears nothing: the loop keeps the pending calls.
  void detach();

  /// Fails calls that are late. @returns false: no further tick is needed
  [[nodiscard]] bool tick();

private:
  class port;
  struct handles;
  struct pending_call {
    reply then;
    milliseconds deadline;
    memory_reservation memory;
  };
  [[nodiscard]] const std::shared_ptr<port>& own_port();
  [[nodiscard]] call_id expect(reply then, memory_reservation memory = {});
  /// @returns false: the call has been failed instead
  [[nodiscard]] bool may_send(call_id call);
  /// Sends the message that opens the session, unless the opening is over or is refused now.
  template <class Verb, class... Request>
  void ask_supervisor(Verb verb, Request... request);
  /// Tells the actor, if there is one, and forgets it. @returns whether there was one
  template <class... Message>
  bool part_with(Message... message);
  void need_ticks();
  void answer(call_id call, session_answer&& what);
  void end(const failure& why);

  loop& loop_;
  const call_timeout timeout_;
  listener* const owner_; ///< is called only while the session is open
  std::shared_ptr<port> port_;
  const std::unique_ptr<handles> handles_;
  std::optional<failure> ended_;
  std::map<call_id, pending_call> calls_;
  spare_node<decltype(calls_)> spare_;
  call_id last_call_;
  bool is_open_ = false, is_watched_ = false;
  std::shared_ptr<session> detached_; ///< this, while its calls outlive its owner
};

/// The outcome of a request whose type was erased on the way.
template <class Answer>
task<result<Answer>> typed(task<model::any_answer> answer) {
  const auto outcome = co_await answer;
  co_return model::typed<Answer>(outcome);
}

/// Administrative calls over a session that is opened when needed, and again after it has failed.
/// It checks no grants: that is `client_context::ask`. On the loop.
class admin_client final : private session::listener {
public:
  explicit admin_client(loop& on, call_timeout timeout = {}) : loop_{on}, timeout_{timeout} {}
  ~admin_client() { close(); }
  admin_client(const admin_client&) = delete;
  admin_client& operator=(const admin_client&) = delete;

  /// Opens the session ahead of the first call. @errors `stopping`
  void connect(callback<result<void>> then);
  void send(admin_request request, session::reply then);
  /// In the node's own name. @param user for whom it asks, as the trash is to show
  void ask(model::any_request request, model::answer_handler then, std::string user = {});
  template <model::request_struct Request, class Then>
  void ask(Request request, Then then) {
    ask(model::erased(std::move(request)), model::expecting<Request>(std::move(then)));
  }
  /// Pending calls are never answered.
  void close();

private:
  void ended(const failure& /*why*/) override {}
  void open();

  loop& loop_;
  const call_timeout timeout_;
  std::shared_ptr<session> session_;
  std::vector<callback<result<void>>> connecting_;
};

} // namespace waybill::frontend
