// The client library: publish with confirms, consume with acknowledgement after the work,
// administer. Needs KJ and OpenSSL only. Every object may be used from any thread; calls block
// unless their name says otherwise. Source: docs/cpp.md, docs/publishing.md, docs/audit.md; the
// contract: net/waybill.capnp.
#pragma once

#include "net/client/administration.hpp"
#include "net/client/browsing.hpp"
#include "net/client/client_options.hpp"
#include "net/client/users.hpp"
#include "storage/model/error.hpp"
#include "storage/model/filter_verdict.hpp"
#include "storage/model/types.hpp"

#include <chrono>
#include <concepts>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <span>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace waybill {

using std::chrono::milliseconds;
using headers = std::vector<std::pair<std::string, std::string>>;

struct outgoing_message {
  std::string key{}; ///< chooses the partition; empty: batches go to the partitions in turn
  waybill::headers headers{};
  std::string body{};
  /// Overrides the key's choice. Must exist.
  std::optional<std::uint32_t> partition{};
  /// The message is not delivered before this time, or before this delay has passed. The delay
  /// starts when the node takes the message, by the node's clock. Set one of the two at most.
  std::optional<wall_time> deliver_at{};
  std::optional<milliseconds> delay{};
  /// The message is not delivered from this time on; a span counts as above. Every group that has
  /// not acknowledged the message by then gets it as a dead letter, `expired`.
  std::optional<wall_time> expires{};
  std::optional<milliseconds> time_to_live{};
  /// For the filters of groups. It is sent as the header `tag`, and replaces any header of that
  /// name.
  std::string tag{};
  [[nodiscard]] bool has_times() const { return deliver_at || delay || expires || time_to_live; }
};

/// A message that could not be confirmed; `message` is what was given to `send`.
class unconfirmed_error : public client_error {
public:
  unconfirmed_error(failure why, outgoing_message m)
      : client_error{std::move(why)}, message{std::move(m)} {}
  outgoing_message message;
};

/// A commit or rollback that failed. With `already_decided` the opposite holds: a message whose
/// commit has lost is never delivered, and must be published again if it is still wanted.
class decision_error : public client_error {
public:
  decision_error(failure why, waybill::receipt r, std::optional<outgoing_message> m)
      : client_error{std::move(why)}, receipt{std::move(r)}, message{std::move(m)} {}
  waybill::receipt receipt;
  std::optional<outgoing_message> message; ///< if the producer still had it: see `prepare`
};

/// Thrown by a handler of `consume` that has not begun its work: the message is given back, and no
/// attempt is counted.
class not_worked_on : public std::runtime_error {
public:
  using runtime_error::runtime_error;
};

/// Thrown by a handler of `consume` whose work can never succeed. The message becomes a dead letter
/// at once, with the exception's text as its reason. See `consumer::bury`.
class never_again : public std::runtime_error {
public:
  using runtime_error::runtime_error;
};

struct retry_policy {
  std::uint32_t retries = 3; ///< after the first send
  milliseconds interval{1'000};
  milliseconds attempt_timeout{10'000};  ///< one send without an answer
  milliseconds delivery_timeout{30'000}; ///< for all sends, looking for a server included
};

enum class compression : std::uint8_t { none, zstd };

struct producer_options {
  std::string name{}; ///< empty: random, for this object's life
  retry_policy retry{};
  /// How long a batch waits for more messages. With 0 and `batches_in_flight_max` 1, the first
  /// message goes at once. Later messages go together as soon as the first is confirmed.
  milliseconds linger{2};
  std::size_t batch_bytes_max = 256 * 1024; ///< before it is compressed
  std::uint32_t batch_messages_max = 1'000;
  /// Batches are compressed once, in the library's thread; the node stores and delivers them
  /// unchanged. A batch that would not get smaller goes plain. So does a batch that the caller
  /// numbers: another process must repeat the same bytes, and zstd's output varies by version.
  waybill::compression compression = compression::none;
  int compression_level = 3;             ///< of zstd: from 1, the fastest, to 19, the smallest
  std::size_t compress_from_bytes = 512; ///< batches of fewer bytes go plain
  std::size_t waiting_bytes_max = 64 * 1024 * 1024; ///< sends block beyond it
  std::uint32_t waiting_messages_max = 4'000;       ///< not yet confirmed; sends block beyond it
  std::uint32_t batches_in_flight_max = 8;          ///< per partition, in order
  /// Called once, with the reason, for each message that is given up. The error and the log line
  /// come as well, and the broker's alarm `producer-gave-up` as soon as a node answers.
  std::function<void(const outgoing_message&, const failure&)> alarm{};
  /// The first batch that fails ends the producer, and so does a node that has forgotten its name.
  /// No later batch overtakes a failed one, so the node's last number vouches for all lower ones.
  /// The failed batch hears its own reason first; the others hear `stopping`. For a caller that
  /// keeps its messages and sends them again, so there is no `producer-gave-up`.
  bool ends_at_failure = false;
  /// Once a stop is requested, `client::producer` waits no longer, and throws `stopping`.
  std::stop_token stop_opening{};
  /// For `send_numbered` in a topic that grows. False: a name keeps the partition count of its
  /// first opening. True: it has the current count, and the next growth ends it with
  /// `partitions_changed`.
  bool follows_growth = false;
};

/// A message's state when its producer is closed.
enum class send_state : std::uint8_t {
  confirmed, ///< the message has its receipt
  not_sent,  ///< the message never left this process
  unknown    ///< sent and not answered: the message may or may not be in the log
};
struct leftover {
  outgoing_message message;
  send_state state = send_state::unknown;
};

class producer {
public:
  producer(producer&&) noexcept;
  producer& operator=(producer&&) noexcept;
  ~producer(); ///< as `close(0ms)`, without the answer

  /// Returns when the message is safe. @throws unconfirmed_error after the last retry, or when the
  /// node refuses it for good
  receipt send(outgoing_message m);
  /// Sends only a body. A template, so that a message in braces is never taken for a text.
  template <std::convertible_to<std::string> Text>
  receipt send(Text body) {
    return send(outgoing_message{.body = std::move(body)});
  }
  /// Returns once there is room; the future becomes the receipt, or an unconfirmed_error.
  std::future<receipt> send_async(outgoing_message m);
  /// As `send_async`; `done` is called from the library's thread and must not block.
  void send_async(outgoing_message m, std::function<void(result<receipt>, outgoing_message)> done);
  /// Sends one batch under the caller's own number, for producers that resume. Numbers must grow
  /// within a partition. Blocks for room. `done` as above, with one receipt per message.
  void send_numbered(std::uint32_t partition, batch_number number,
                     std::vector<outgoing_message> batch,
                     std::function<void(result<std::vector<receipt>>)> done);

  /// As `send`, but no group gets the message before its receipt is committed, and no timeout
  /// decides: run `client::check_back` too. The message must have no times. For a `decision_error`
  /// the producer keeps those of its newest 10,000 prepared messages that are undecided, within
  /// `waiting_bytes_max`.
  /// @param name has a group and an id, each 1 to 128 bytes of UTF-8 without control characters;
  /// the group has no slash
  receipt prepare(transaction_name name, outgoing_message m);
  std::future<receipt> prepare_async(transaction_name name, outgoing_message m);
  /// `done` gets the message, so the producer does not keep it.
  void prepare_async(transaction_name name, outgoing_message m,
                     std::function<void(result<receipt>, outgoing_message)> done);
  /// Returns when the decision about a prepared message of this topic is safe. It is repeated until
  /// `retry.delivery_timeout` has passed. The first decision wins, and repeating it succeeds.
  /// @throws decision_error, with the codes of `admin_api::decide`
  void commit(const receipt& prepared);
  void rollback(const receipt& prepared);
  /// These never block, so `done` of `prepare_async` may call them. Decisions that wait for the
  /// same partition share a call. Beyond 100,000 that wait, they fail with `overloaded`.
  std::future<void> commit_async(const receipt& prepared);
  std::future<void> rollback_async(const receipt& prepared);
  /// `done` is called from the library's thread, or at once, and must not block.
  void commit_async(const receipt& prepared, std::function<void(result<void>)> done);
  void rollback_async(const receipt& prepared, std::function<void(result<void>)> done);

  /// Per partition, the highest-numbered batch that the node had when this producer was opened;
  /// number 0: none. Nothing is known of a partition that is out of service: sends to it end with
  /// `partition_offline`.
  [[nodiscard]] std::vector<last_batch> last_batches() const;
  /// Per partition, as at the opening: a number that changes when the partition forgets this name,
  /// and only then. 0: the partition was not open then.
  [[nodiscard]] std::vector<std::uint64_t> known_since() const;
  /// Another one if the topic is deleted and made again.
  [[nodiscard]] std::uint64_t topic_id() const;
  /// For `send_numbered`: see `producer_options::follows_growth`. It never changes.
  [[nodiscard]] std::uint32_t partitions() const;
  /// The count at the name's first opening, also with `follows_growth`. 0: a partition that may
  /// know a lower one had no leader.
  [[nodiscard]] std::uint32_t pinned_partitions() const;
  /// The count that the topic was created with.
  [[nodiscard]] std::uint32_t first_partitions() const;
  /// The topic's, for `partition_of_key`.
  [[nodiscard]] key_partitioner partitioner() const;
  /// Sends lingering batches; returns when every message and decision so far is confirmed or given
  /// up.
  void flush();
  /// Takes no more messages, waits up to `patience` for confirms, and hands back the unconfirmed.
  std::vector<leftover> close(milliseconds patience);

  struct impl;
  explicit producer(std::shared_ptr<impl> i);

private:
  std::shared_ptr<impl> impl_;
};

/// A delivered message. It is a value, and may be kept for any time.
class message {
public:
  [[nodiscard]] const std::string& topic() const noexcept { return topic_; }
  [[nodiscard]] std::uint32_t partition() const noexcept { return partition_; }
  [[nodiscard]] message_offset offset() const noexcept { return offset_; }
  [[nodiscard]] std::string id() const { return message_id(topic_, partition_, offset_); }
  [[nodiscard]] const std::string& key() const noexcept { return key_; }
  [[nodiscard]] const waybill::headers& headers() const noexcept { return headers_; }
  /// The value of the first header of that name, which lives as long as this message.
  [[nodiscard]] std::optional<std::string_view> header(std::string_view name) const noexcept {
    for (const auto& [each, value] : headers_)
      if (each == name)
        return value;
    return std::nullopt;
  }
  /// The header `tag`; empty: none.
  [[nodiscard]] std::string_view tag() const noexcept { return header(tag_header).value_or(""); }
  [[nodiscard]] const std::string& body() const noexcept { return body_; }
  [[nodiscard]] std::uint32_t attempt() const noexcept { return attempt_; } ///< 1: the first
  /// True if no consumer of the group can have had the message. A first attempt may lack this: the
  /// message was given back, a seek opened it again, or an earlier leader may have sent it.
  [[nodiscard]] bool is_first_delivery() const noexcept { return is_first_delivery_; }
  /// `log` and `place` name the message for good, which `id` does not: they stay the same over
  /// redrives, and never come again after a restore or in a topic that is made again.
  [[nodiscard]] const std::string& log() const noexcept;
  [[nodiscard]] message_offset place() const noexcept { return place_; }
  /// True if the message was a dead letter. Only then did a node write its headers
  /// `waybill-original-id`, `waybill-redrives` and `waybill-redriven-from`.
  [[nodiscard]] bool is_redriven() const noexcept { return is_redriven_; }
  [[nodiscard]] wall_time published() const noexcept { return published_; }
  /// The times that the message was published with; the clock's epoch: none.
  [[nodiscard]] wall_time deliver_at() const noexcept { return deliver_at_; }
  [[nodiscard]] wall_time expires() const noexcept { return expires_; }

private:
  friend struct consumer_impl;
  std::string topic_;
  std::uint32_t partition_ = 0;
  message_offset offset_;
  std::string key_;
  waybill::headers headers_;
  std::string body_;
  std::uint32_t attempt_ = 1;
  bool is_first_delivery_ = false, is_redriven_ = false;
  std::shared_ptr<const std::string> log_; ///< shared by the messages of a batch
  message_offset place_;
  wall_time published_{};
  wall_time deliver_at_{}, expires_{};
};

struct consume_options {
  std::string name{};                    ///< for people; empty: host and process id
  std::uint32_t credit_messages = 1'000; ///< held unsettled at once
  std::size_t credit_bytes = 16 * 1024 * 1024;
  std::uint32_t threads = 1; ///< `consume` only: handlers at once
  /// `consume` only: return after this long without a message, while every partition could deliver.
  /// `consume` throws when it cannot know whether messages wait. That happens when no node was
  /// there for this long, or a partition had no leader for this long and for the client's
  /// `call_timeout`.
  std::optional<milliseconds> idle_exit{};
  std::optional<std::uint64_t> messages_max{}; ///< `consume` only: return after so many
  /// `subscribe` only: the node sends nothing ahead, and messages come by `consumer::take` alone.
  bool on_request = false;
  /// Nothing is pushed to another consumer of the group while this one is subscribed. Whichever of
  /// two comes later gets `not_allowed`. Not with `on_request`.
  bool exclusive = false;
  /// `consume` only: while further messages are at hand, acks gather for so long, and until the
  /// handler returns next. The node then syncs less often, and more comes again after a crash.
  milliseconds ack_linger{0};
  /// A new group gets this filter (docs/filters.md), which `tag_filter` writes for tags. If the
  /// group has another, or none, subscribing fails with `bad_argument`. Empty: whichever the group
  /// has.
  std::string filter{};
  /// Every instance gets every message, in a group of its own: see `broadcast_group`. That group
  /// starts behind the last message. The consumer is `exclusive`, unless it is `on_request`.
  bool broadcast = false;
  std::string instance{}; ///< for `broadcast`; empty: the host's name
  /// A new group is deleted after this long without a consumer; 0: never. None: one hour for
  /// `broadcast`, else never.
  std::optional<milliseconds> expires{};
  /// With `filter`, `broadcast` or `expires`: called with the partitions in which the group had to
  /// be created, also after a reconnect. An instance that has run before has missed messages there.
  /// Called from the library's thread, and must not block.
  std::function<void(const std::vector<std::uint32_t>& partitions)> group_created{};
  /// The consumer gets messages only while no consumer of a higher priority has credit left. In a
  /// group with a single active consumer, the highest one is active.
  std::int32_t priority = 0;
};

/// The group of one instance of a broadcast, `GROUP.INSTANCE`. An empty instance stands for the
/// host's name.
[[nodiscard]] std::string broadcast_group(const std::string& group,
                                          const std::string& instance = {});

/// A message that a transaction publishes. Those without a key or partition share one partition.
struct topic_message {
  std::string topic;
  outgoing_message message;
};

struct transaction_options {
  /// Uses the leases only once the outputs are stored, so that a refused output, as by a full
  /// queue, costs the inputs no attempt. Takes five commits instead of three.
  bool outputs_first = false;
};

struct [[nodiscard]] transaction_result {
  /// `committed`, `rolled_back` or `unknown`. Unknown is no failure: all of it may still take
  /// effect. If not, the inputs are delivered again.
  transaction_state state = transaction_state::rolled_back;
  failure why{ec::none, {}};       ///< unless it is committed
  std::optional<receipt> id{};     ///< the transaction's own; none: no node has reported one
  std::vector<receipt> receipts{}; ///< of a commit: one for each output, in their order
  /// After a rollback: the caller still holds the inputs, and must settle them or try again.
  /// Otherwise they are delivered again, as after a nack.
  bool holds_inputs = false;
  [[nodiscard]] bool is_committed() const { return state == transaction_state::committed; }
};

/// One subscription, settled by hand.
class consumer {
public:
  consumer(consumer&&) noexcept;
  consumer& operator=(consumer&&) noexcept;
  ~consumer(); ///< as `close`

  /// The next message, or none after `patience`. Reconnects by itself.
  /// @throws client_error when the node refuses for good
  std::optional<message> next(milliseconds patience);
  /// One ready message, or none if every partition's leader says that it has none. Waits for no
  /// message to be published, but for a node or a leader that is missing. The message is leased and
  /// settled like any other.
  /// @throws client_error when the node refuses for good, or after the client's `call_timeout`. A
  /// message that comes after all is the next call's
  std::optional<message> take();
  /// The work is done. Pipelined: gathered, sent at once, not waited for.
  void ack(const message& m);
  /// Returns when the ack is committed: the group never sees the message again.
  /// @throws client_error `lease_lost` when another consumer holds the message by now
  void ack_and_wait(const message& m);
  /// Acknowledges the inputs and publishes the outputs, all or nothing, as in
  /// `client::publish_atomically`. An input whose lease has ended causes a rollback, `lease_lost`.
  transaction_result ack_and_publish(std::span<const message> inputs,
                                     const std::vector<topic_message>& outputs,
                                     const transaction_options& options = {});
  transaction_result ack_and_publish(const message& input,
                                     const std::vector<topic_message>& outputs,
                                     const transaction_options& options = {}) {
    return ack_and_publish({&input, 1}, outputs, options);
  }
  /// The work failed; no delay given: as the group's policy says.
  void nack(const message& m, const std::string& reason,
            std::optional<milliseconds> delay = std::nullopt);
  /// The work failed, and always will: the message is a dead letter at once, whatever attempts are
  /// left.
  void bury(const message& m, const std::string& reason);
  void extend(const message& m, milliseconds lease = milliseconds{0});
  /// Keeps the message's lease alive until the message is settled.
  void keep(const message& m);
  /// Returns a message that was not worked on: another consumer gets it, and no attempt is counted.
  void give_back(const message& m);
  /// True if no message came for `span` while every partition could deliver, and no kept message is
  /// in hand. Does not wait: the node is asked in the background, so call this now and then.
  /// @throws client_error `unreachable` when no node was there for `span` (three seconds at least).
  /// `partition_offline`, or the node's last answer, when a partition had no leader for `span` and
  /// for the client's `call_timeout`
  [[nodiscard]] bool is_idle(milliseconds span);
  /// If this consumer has created its group: so many earlier messages are in the topic's history.
  /// The group gets them only by a seek.
  [[nodiscard]] std::uint64_t history_left() const;
  /// Returns when every ack so far is committed. @returns how many of all acks came too late
  std::uint64_t flush();
  /// Commits the acks, gives back held messages, and ends the subscription.
  void close();

  struct impl;
  explicit consumer(std::shared_ptr<impl> i);

private:
  std::shared_ptr<impl> impl_;
};

/// An alarm of a program's outbox or inbox; docs/alarms.md has the names.
struct told_alarm {
  std::string name, detail;
  bool raised = true; ///< false: it is over
};

/// The administrative calls are those of `admin_api`.
class client : public admin_api {
public:
  /// `servers`: HOST:PORT, several with commas between; without a port it is 7411. Or `unix:/PATH`;
  /// or a URL as `waybill user add --url` prints it. Does not connect yet.
  explicit client(std::string servers, client_options options = {});
  client(client&&) noexcept;
  ~client() override;

  /// Returns when a node has opened the producer. Blocks for at most the shorter of
  /// `retry.delivery_timeout` and the client's `call_timeout`.
  /// @throws client_error, also when the topic does not exist
  waybill::producer producer(const std::string& topic, producer_options options = {});
  waybill::consumer subscribe(const std::string& topic, const std::string& group,
                              consume_options options = {});
  /// Calls `handler` for each message. A return acknowledges the message; an exception nacks it
  /// with the exception's text. `never_again` makes a dead letter at once, and `not_worked_on`
  /// gives the message back. Blocks until `stop`, `idle_exit` or `messages_max`; the acks are
  /// committed on return.
  /// @returns how many messages were acknowledged
  std::uint64_t consume(const std::string& topic, const std::string& group,
                        std::function<void(const message&)> handler, consume_options options = {});
  /// Gets messages, and returns for each what its work threw, or null.
  using together_handler = std::function<std::vector<std::exception_ptr>(std::span<const message>)>;
  /// As `consume`, but `handler` gets up to `most` messages, if so many are there. An exception of
  /// `handler` itself gives them all back, and ends the call.
  std::uint64_t consume_together(const std::string& topic, const std::string& group,
                                 std::uint32_t most, const together_handler& handler,
                                 consume_options options = {});
  /// As `consume`, but a return acknowledges nothing: `handler` settles the message through the
  /// consumer, as with `ack_and_publish`, or throws.
  std::uint64_t
  consume_manually(const std::string& topic, const std::string& group,
                   const std::function<void(const message&, waybill::consumer&)>& handler,
                   const consume_options& options = {});
  /// Publishes all of the messages or none, within the node's `net.batch-bytes-max`. After a lost
  /// answer it asks again, for the client's `call_timeout`. Threads may have a transaction each.
  /// Refusals are results too.
  transaction_result publish_atomically(const std::vector<topic_message>& outputs);
  /// Decides what producers have left undecided: lists the transactions of a producer group again
  /// and again, asks `checker` about each in the caller's thread, and sends its answers. Several
  /// processes may do so at once. Blocks until `stop`, and outlasts nodes that are away.
  /// @throws client_error when a node refuses for good; with `once`, also after a pass that could
  /// not list every partition
  check_back_counts check_back(const std::string& topic, const std::string& group,
                               const transaction_checker& checker,
                               const check_back_options& options = {});
  /// Ends every `consume` and `check_back` of this client for good: later ones return at once. Any
  /// thread. Takes a lock, so a signal handler must not call it. Use a thread that waits for the
  /// signal, as in examples/consumer.cpp.
  void stop();
  /// On return, `client_options::ledger` durably holds all earlier confirms and acks. The file is
  /// also written automatically, but then only `log` hears of a full disk.
  /// @throws client_error
  void save_ledger();

  /// Shows messages as the log has them, even those that every group has settled. Uses no group or
  /// lease, and leaves no trace. `seen` gets the messages of all partitions in order of
  /// publication, and returns false to end early. Blocks. @returns how many messages `seen` got
  std::uint64_t browse(const std::string& topic, const browse_options& what,
                       const std::function<bool(const browsed_message&)>& seen);
  /// The nodes that this client would turn to, for `client_options::cluster`. Needs no grant.
  known_cluster cluster();
  /// Tells a node of these alarms as soon as one answers, each by its newest word. Never blocks.
  /// @param source what they are about, in 128 bytes at most
  /// @param stays an alarm that is not told again within this span is over
  void tell_alarms(const std::string& source, const std::vector<told_alarm>& alarms,
                   milliseconds stays);
  /// Waits for news after `known`, for at most `patience` and at most half of the call time-out.
  /// After a restart of the node, returns all remembered news without waiting.
  alarm_list alarms_after(const alarm_list& known, milliseconds patience);

  model::call_outcome send(const model::any_request& request) override;
  std::vector<std::shared_ptr<void>>
  send_all(const std::vector<model::any_request>& requests) override;

private:
  struct impl;
  std::shared_ptr<impl> impl_;
};

} // namespace waybill
