// The broker as one logged-in client sees it, in any protocol. Every call passes the user's grants,
// quotas and limits, and the access log. Source: docs/internals/architecture.md.
//
// Grants are checked when something is asked or opened, and again when users change. So a publish
// costs no check. A missing grant is confirmed with the coordinator before it causes a refusal.
#pragma once

#include "net/frontend/client_login.hpp"
#include "net/frontend/producer.hpp"
#include "net/frontend/protocol.hpp"
#include "net/frontend/requests.hpp"
#include "net/frontend/subscription.hpp"
#include "net/frontend/transaction_plan.hpp"

namespace waybill {
class registered_connection;
}

namespace waybill::frontend {

/// Of any name in a call. The sessions check further.
inline constexpr std::size_t name_bytes_max = 256;
/// @errors `bad_name`
[[nodiscard]] std::optional<failure> check_name_lengths(std::initializer_list<std::size_t> bytes);

/// Then a listing runs without its turn: the others may be waiting for a node that hangs, which is
/// when an operator needs it.
inline constexpr milliseconds listing_wait_max{3'000};

enum class client_kind : std::uint8_t {
  connection, ///< is listed, and counts against the user's limit of connections
  /// Lives for one request. Its use of a topic is written to the access log every ten minutes, and
  /// so is a refusal.
  request
};

struct client_options {
  std::string protocol; ///< for lists of connections
  std::string name;     ///< as the client describes itself
  client_kind kind = client_kind::connection;
  /// For `ask`; null: the loop's. Its owner closes it.
  std::shared_ptr<admin_client> admin{};
};

struct user_details {
  user record;
  visit_list visits; ///< to this node
};
struct user_list {
  std::vector<user_details> users;
  std::string authority;           ///< as in `tls::node_keys`
  std::vector<std::string> banned; ///< nodes; for administrators only
};
/// A change as received: its secrets are not hashed yet.
struct user_request {
  user_change change;
  secret password{};
  std::string logged{}; ///< as the command line would say it
  secret token{};       ///< the one that `change` adds, if any
};

/// The access log's line for a call under way. The line is always written, because a call may take
/// effect after its client has left.
class access_line {
public:
  access_line(access_log& log, access_event event);
  ~access_line();
  access_line(const access_line&) = delete;
  access_line& operator=(const access_line&) = delete;

  /// @param why null: the call succeeded
  void answered(const failure* why);

private:
  access_log& log_;
  std::optional<access_event> event_; ///< none: it is written
};

/// Created, used and destroyed on one loop. After `close`, pending callbacks are dropped.
class client_context final : public std::enable_shared_from_this<client_context> {
  struct private_tag {};

public:
  using pointer = std::shared_ptr<client_context>;
  /// @errors `limit_reached`: the user's connections; `overloaded`: the user has just been changed
  [[nodiscard]] static result<pointer> open(loop& on, client_login login, client_options options);
  client_context(private_tag, loop& on, client_login login, client_options options);
  ~client_context();
  client_context(const client_context&) = delete;
  client_context& operator=(const client_context&) = delete;

  /// The client has gone: its producers and subscriptions are told so.
  void close();
  [[nodiscard]] bool is_closed() const { return is_closed_; }
  /// Is called if the login ceases to be valid, and has to end the connection. Without it, the
  /// client's producers and subscriptions end.
  void on_login_revoked(std::function<void()> then) { login_revoked_ = std::move(then); }
  /// A node that has lost its lease may have missed a revocation, so it ends all its clients but
  /// its owner's. Ask before a message is taken or handed out. @returns false: this one is ending
  [[nodiscard]] bool is_served();
  /// The client has proved itself again, with another secret.
  /// @errors `not_allowed`: that is another user's
  [[nodiscard]] result<void> replace_login(identity who);
  /// Lists a long request among the node's connections, with its subscriptions.
  void list_as(std::string name);
  /// Null: the client is not listed.
  [[nodiscard]] registered_connection* listing() const { return listed_.get(); }

  [[nodiscard]] loop& on() const { return loop_; }
  [[nodiscard]] node_services& node() const { return loop_.node(); }
  [[nodiscard]] const identity& who() const { return login_.who; }
  [[nodiscard]] const std::string& address() const { return login_.address; }
  /// Of the messages that wait for their answers.
  [[nodiscard]] const memory_account& publishes() const { return publishes_; }
  /// Whether the user has a record, and is neither the owner nor anonymous.
  [[nodiscard]] bool has_name() const;
  /// The user, for the trash; empty: no login was needed.
  [[nodiscard]] std::string asker_name() const { return has_name() ? who().user : std::string{}; }

  // ---- Messages
  /// For batches that the caller numbers and repeats. `request.user` is set here.
  /// @returns the producer, usable once `then` has had its success; destroying it cancels the call
  [[nodiscard]] std::unique_ptr<producer> open_producer(open_producer_call request,
                                                        producer_options options,
                                                        callback<result<producer_info>> then);
  /// Batches, numbers and repeats for the caller, who hears of the commit. Messages of one
  /// partition keep their order. After `timed_out` the message may or may not be stored.
  void append(std::string topic, protocol_message message, callback<result<void>> then);
  /// `listener` outlives the result, and hears nothing before `then`. As `open_producer` otherwise.
  [[nodiscard]] std::unique_ptr<subscription> subscribe(subscribe_call request,
                                                        subscription_options options,
                                                        subscription_listener& listener,
                                                        callback<result<subscription_info>> then);
  /// Settles leases that have outlived their subscription, whichever node gave them out.
  /// @param how its kind, span, reason and transaction. Holds of one borrower in one partition
  /// share their outcome
  /// @param then gets an outcome for each lease, in their order, within ten seconds of the lookup
  void settle(std::string topic, std::string group, std::vector<detached_lease> leases,
              settle_request how, callback<result<std::vector<settle_outcome>>> then);
  /// Publishes and acknowledges all or nothing, and adds a commit to the edge counts. The plan's
  /// user and sender are set here. The protocol of a request holds its memory.
  void transact(transaction_plan plan, callback<transaction_report> then);

  // ---- Administration
  /// The answer holds only what the user may see.
  void ask(model::any_request request, model::answer_handler then);
  /// @param then gets the `model::response<Request>`
  template <model::request_struct Request, class Then>
  void ask(Request request, Then then) {
    ask(model::erased(std::move(request)), model::expecting<Request>(std::move(then)));
  }
  /// As `ask`, for a handler of `loop::add_call` that adds to the answer of an admin session.
  void ask_session(model::any_request request, model::answer_handler then);
  /// The size of a listing is known only afterwards, so listings take turns in half of the pool
  /// `calls`, where they hold up no publish. None: ask again in a moment.
  [[nodiscard]] std::optional<memory_reservation> reserve_listing() const;
  /// Others than administrators see only themselves.
  void list_users(callback<result<user_list>> then);
  /// Others than administrators may change only their own secrets.
  void change_user(user_request request, callback<result<user_details>> then);
  /// Whether the user has this password. For administrators.
  void compare_password(std::string name, secret password, callback<result<bool>> then);
  enum class node_ban : std::uint8_t { lifted, imposed };
  void ban_node(std::string name, node_ban ban, callback<result<void>> then);

  // ---- Grants, for what a protocol does beyond these calls
  /// Judges by the users as they are known now.
  [[nodiscard]] bool may(std::span<const need> needs) const;
  [[nodiscard]] bool may(const need& what) const { return may({&what, 1}); }
  [[nodiscard]] bool administers() const { return may(need{}); }
  /// As `may`, but asks the coordinator before it refuses. @errors `not_allowed`
  void authorize(std::vector<need> needs, callback<result<void>> then);
  /// Rises whenever the grants may have changed.
  [[nodiscard]] std::uint64_t reviews() const { return reviews_; }
  /// @param what as the command line would say it
  [[nodiscard]] std::shared_ptr<access_line> begin_line(const std::string& what) const;

  // ---- Quotas. `producer`, `append` and `subscription` charge by themselves.
  /// @returns how long the confirm has to wait
  [[nodiscard]] milliseconds charge_published(std::uint64_t bytes) {
    return traffic_.published.charge(bytes, publish_rate_);
  }
  void charge_delivered(std::uint64_t bytes) { traffic_.delivered.charge(bytes, deliver_rate_); }
  /// How long the next delivery has to wait.
  [[nodiscard]] milliseconds delivery_wait() const {
    return traffic_.delivered.wait(deliver_rate_);
  }

  /// For the loop: ends what has lost its grant.
  void review(const user_table& table, wall_time now);

private:
  friend class client_session;
  class append_queue;
  /// Null: the login is no longer valid.
  [[nodiscard]] const user* record_in(const user_table& table) const;
  [[nodiscard]] std::span<const grant> grants_in(const user_table& table) const;
  [[nodiscard]] user_store& users() const { return *node().access.users; }
  [[nodiscard]] access_event event_of(const std::string& what) const;
  [[nodiscard]] result<void> count_connection(const user& record);
  void take_login(const user& record);
  void take_limits(const user& record);
  /// Logs that the client begins to use a topic or a group.
  void note_use(const need& what);
  /// For a user with a name.
  void log_use(const std::string& what);
  /// Calls `granted`, perhaps at once, or else `refused`, later; neither after `close`.
  void if_granted(std::vector<need> needs, std::function<void()> granted,
                  callback<const failure&> refused);
  /// Calls `then` later, unless the client has been closed by then.
  void defer(std::function<void()> then);
  struct pending_call;
  using call_ptr = std::shared_ptr<pending_call>;
  [[nodiscard]] admin_caller as_caller() const;
  void list_in_turn(const call_ptr& call, milliseconds deadline);
  void log_call(const call_terms& terms);
  void check_quota(const call_ptr& call);
  void send(const call_ptr& call);
  /// Delays what a fetch or a backup has read until `deliver-bytes` allows it.
  void answer_within_rate(const call_ptr& call, const admin_answer& answer);
  void run_transaction(transaction_plan plan, const callback<transaction_report>& then);
  void apply_change(const user_request& request, callback<result<user_details>> then);

  loop& loop_;
  client_login login_;
  client_options options_;
  visit_key visit_;
  user_traffic& traffic_;
  const memory_account publishes_{node().memory().publishes};
  bytes_a_second publish_rate_, deliver_rate_;
  std::unique_ptr<registered_connection> listed_;     ///< null: not listed
  std::map<std::uint64_t, client_session*> sessions_; ///< open, or being opened
  std::uint64_t last_session_ = 0, reviews_ = 0;
  std::shared_ptr<append_queue> appends_; ///< null until the first `append`
  std::function<void()> login_revoked_;
  std::string browsed_; ///< the topic of the last browse: its pages share a line in the access log
  std::string decided_; ///< likewise, of the last decision
  bool has_backed_up_ = false; ///< a backup gets one line in the access log for each connection
  bool is_closed_ = false, is_counted_ = false, is_outdated_ = false;
};

} // namespace waybill::frontend
