// The client library: publish with confirms, consume with acknowledgement after the work,
// administer. Needs KJ and OpenSSL only. Every object may be used from any thread; calls block
// unless their name says otherwise. Source: docs/design.md, sections 7 and 8; the contract:
// net/waybill.capnp.
#pragma once

#include "net/client/administration.hpp"
#include "net/client/browsing.hpp"
#include "net/client/users.hpp"
#include "storage/model/error.hpp"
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
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace waybill {

using std::chrono::milliseconds;
using headers = std::vector<std::pair<std::string, std::string>>;

/// What every call of the library throws.
class client_error : public std::runtime_error {
public:
  explicit client_error(failure why) : std::runtime_error{why.detail}, code_{why.code} {}
  /// For programs: which kind of trouble it is, and `retry_can_help(code())` whether it may pass.
  /// In a log it is a word: `to_string(code())`, or the code itself written to a stream.
  [[nodiscard]] ec code() const noexcept { return code_; }

private:
  ec code_;
};

struct outgoing_message {
  std::string key{}; ///< chooses the partition; empty: batches go to the partitions in turn
  waybill::headers headers{};
  std::string body{};
  /// Overrides the key's choice. Must exist.
  std::optional<std::uint32_t> partition{};
  /// Not delivered before: a time, or a span from the moment at which the node takes the message,
  /// by the node's clock. One of the two at most.
  std::optional<wall_time> deliver_at{};
  std::optional<milliseconds> delay{};
  /// Not delivered from here on: every group that has not acknowledged it by then gets it as a dead
  /// letter, `expired`. A time, or a span likewise.
  std::optional<wall_time> expires{};
  std::optional<milliseconds> time_to_live{};
  [[nodiscard]] bool has_times() const { return deliver_at || delay || expires || time_to_live; }
};

/// A message that could not be confirmed; `message` is what was given to `send`.
class unconfirmed_error : public client_error {
public:
  unconfirmed_error(failure why, outgoing_message m)
      : client_error{std::move(why)}, message{std::move(m)} {}
  outgoing_message message;
};

/// Thrown by a handler of `consume` that has not begun its work: the message is given back, and no
/// attempt is counted.
class not_worked_on : public std::runtime_error {
public:
  using runtime_error::runtime_error;
};

/// Thrown by a handler of `consume` that knows that the work will never succeed: the message is a
/// dead letter at once, with these words as its reason. See `consumer::bury`.
class never_again : public std::runtime_error {
public:
  using runtime_error::runtime_error;
};

struct retry_policy {
  std::uint32_t retries = 3; ///< after the first send
  milliseconds interval{1'000};
  milliseconds attempt_timeout{10'000};  ///< one send without an answer
  milliseconds delivery_timeout{30'000}; ///< for all of it, looking for a server included
};

enum class tls_use : std::uint8_t {
  /// Wherever a CA or a certificate is named; to other machines wherever there is a secret; and
  /// wherever the node insists on it.
  automatic,
  always,
  never ///< for closed networks; no secret is sent to another machine then
};

struct client_options {
  std::string user{};                  ///< not needed with a token or a certificate
  std::string secret{};                ///< a password or a token
  std::string name = "waybill-client"; ///< for the node's logs
  milliseconds connect_timeout{5'000};
  milliseconds call_timeout{30'000}; ///< of administrative calls, looking for a server included
  /// A file that gets this client's own side of the books: which messages it has receipts for, and
  /// which it has acknowledged, as sums. `waybill audit --with FILE` compares it with the broker's.
  /// An existing one is continued; while a client uses it another is refused, by FILE.lock. Repeats
  /// of batches that a producer of this name had sent before do not count: they may be in it
  /// already. Empty: none.
  std::string ledger{};
  /// Lines for people: connections lost and found, messages given up. Default: stderr.
  std::function<void(const std::string&)> log{};

  // Files are read again for each connection, so that new ones need no restart.
  /// Has the secret, in one line; not for everybody to read. Where no secret is given in any way,
  /// `WAYBILL_SECRET_FILE` and `WAYBILL_USER` count.
  std::string secret_file{};
  /// Who may have signed the nodes' certificates (PEM). Else the fingerprint in a URL,
  /// `WAYBILL_CA`, /etc/waybill/tls/ca.crt, or the system's list: the first that is there.
  std::string ca_file{};
  std::string certificate_file{}, key_file{}; ///< of a user that logs in by its certificate (PEM)
  tls_use tls = tls_use::automatic;
};

enum class compression : std::uint8_t { none, zstd };

struct producer_options {
  std::string name{}; ///< empty: random, for this object's life
  retry_policy retry{};
  /// How long a batch waits for more messages. 0 with `batches_in_flight_max` 1: the first goes at
  /// once, and what comes meanwhile goes together as soon as that is confirmed.
  milliseconds linger{2};
  std::size_t batch_bytes_max = 256 * 1024; ///< before it is compressed
  std::uint32_t batch_messages_max = 1'000;
  /// Whether batches are compressed: once, in the library's thread; the node stores and delivers
  /// them as they are. One that would not get smaller goes plain, and so do all that the caller
  /// numbers: another process, that repeats one, must send the same bytes, and another version of
  /// zstd would make others.
  waybill::compression compression = compression::none;
  int compression_level = 3;             ///< of zstd: from 1, the fastest, to 19, the smallest
  std::size_t compress_from_bytes = 512; ///< batches of fewer bytes go plain
  std::size_t waiting_bytes_max = 64 * 1024 * 1024; ///< sends block beyond it
  std::uint32_t waiting_messages_max = 4'000;       ///< not yet confirmed; sends block beyond it
  std::uint32_t batches_in_flight_max = 8;          ///< per partition, in order
  /// Called once for each message that is given up, with why; besides the error and the log line.
  std::function<void(const outgoing_message&, const failure&)> alarm{};
};

/// How a message stands when its producer is closed.
enum class send_state : std::uint8_t {
  confirmed, ///< it has its receipt
  not_sent,  ///< it never left this process
  unknown    ///< it was sent and not answered: it may or may not be in the log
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
  /// A body alone. A template, so that a message in braces is never taken for a text.
  template <std::convertible_to<std::string> Text>
  receipt send(Text body) {
    return send(outgoing_message{.body = std::move(body)});
  }
  /// Returns once there is room; the future becomes the receipt, or an unconfirmed_error.
  std::future<receipt> send_async(outgoing_message m);
  /// As `send_async`; `done` is called from the library's thread and must not block.
  void send_async(outgoing_message m, std::function<void(result<receipt>, outgoing_message)> done);
  /// Messages of one batch under a number of the caller's own, for producers that resume: to one
  /// partition, numbers grow. Blocks for room. `done` as above, with one receipt per message.
  void send_numbered(std::uint32_t partition, batch_number number,
                     std::vector<outgoing_message> batch,
                     std::function<void(result<std::vector<receipt>>)> done);
  /// Per partition, the batch with the highest number that the node had when this producer was
  /// opened; number 0: none. Of one that is out of service nothing is known: sends to it end with
  /// `partition_offline`.
  [[nodiscard]] std::vector<last_batch> last_batches() const;
  [[nodiscard]] std::uint32_t partitions() const;
  /// Sends what lingers; returns when every message so far is confirmed or given up.
  void flush();
  /// Takes no more, waits up to `patience` for confirms, and hands back what has none.
  std::vector<leftover> close(milliseconds patience);

  struct impl;
  explicit producer(std::shared_ptr<impl> i);

private:
  std::shared_ptr<impl> impl_;
};

/// A message that was delivered; a value, alive as long as one likes.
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
  [[nodiscard]] const std::string& body() const noexcept { return body_; }
  [[nodiscard]] std::uint32_t attempt() const noexcept { return attempt_; } ///< 1: the first
  [[nodiscard]] wall_time published() const noexcept { return published_; }
  /// The times that it was published with; the clock's epoch: none.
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
  wall_time published_{};
  wall_time deliver_at_{}, expires_{};
};

struct consume_options {
  std::string name{};                    ///< for people; empty: host and process id
  std::uint32_t credit_messages = 1'000; ///< held unsettled at once
  std::size_t credit_bytes = 16 * 1024 * 1024;
  std::uint32_t threads = 1; ///< `consume` only: handlers at once
  /// `consume` only: return after so long without a message, while every partition was there to
  /// deliver. When no node was there for as long, or a partition had no leader for as long and for
  /// the client's `call_timeout`, `consume` throws: whether messages wait is not known then.
  std::optional<milliseconds> idle_exit{};
  std::optional<std::uint64_t> messages_max{}; ///< `consume` only: return after so many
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
  /// The work is done. Pipelined: gathered, sent at once, not waited for.
  void ack(const message& m);
  /// Returns when the ack is committed: the group never sees the message again.
  /// @throws client_error `lease_lost` when another consumer holds it by now
  void ack_and_wait(const message& m);
  /// The work failed; no delay given: as the group's policy says.
  void nack(const message& m, const std::string& reason,
            std::optional<milliseconds> delay = std::nullopt);
  /// The work failed, and always will: the message is a dead letter at once, whatever attempts are
  /// left. A node that is older than this takes it for a nack.
  void bury(const message& m, const std::string& reason);
  void extend(const message& m, milliseconds lease = milliseconds{0});
  /// Its lease is kept from now on, until it is settled.
  void keep(const message& m);
  /// Not worked on: somebody else gets it, no attempt is counted.
  void give_back(const message& m);
  /// Whether no message has come for so long, while every partition was there to deliver, and none
  /// is in hand that is kept. Does not wait: it asks the node meanwhile, so call it now and then.
  /// @throws client_error `unreachable`, when no node was there for as long (three seconds at the
  /// least); `partition_offline`, or what the node last answered, when a partition had no leader
  /// for as long, and for the client's `call_timeout`
  [[nodiscard]] bool is_idle(milliseconds span);
  /// Returns when every ack so far is committed. @returns how many of all acks came too late
  std::uint64_t flush();
  /// Commits what was acked, gives back what is held, ends.
  void close();

  struct impl;
  explicit consumer(std::shared_ptr<impl> i);

private:
  std::shared_ptr<impl> impl_;
};

class client {
public:
  /// `servers`: HOST:PORT, several with commas between; without a port it is 7411. Or `unix:/PATH`;
  /// or a URL as `waybill user add --url` prints it. Does not connect yet.
  explicit client(std::string servers, client_options options = {});
  client(client&&) noexcept;
  ~client();

  /// Returns when a node has opened the producer. While none can, it blocks: for
  /// `retry.delivery_timeout` at the most, or the client's `call_timeout` if that is shorter.
  /// @throws client_error, also when the topic does not exist
  waybill::producer producer(const std::string& topic, producer_options options = {});
  waybill::consumer subscribe(const std::string& topic, const std::string& group,
                              consume_options options = {});
  /// Calls `handler` for each message: it returns: acknowledged; it throws: nack with the
  /// exception's words, a dead letter at once for `never_again`, or given back for `not_worked_on`.
  /// Blocks until `stop`, `idle_exit` or `messages_max`; what it returns from is committed.
  /// @returns how many were acknowledged
  std::uint64_t consume(const std::string& topic, const std::string& group,
                        std::function<void(const message&)> handler, consume_options options = {});
  /// Ends every `consume` of this client, from any thread, and for good: one that begins later
  /// returns at once. Takes a lock, so a signal handler must not call it: a thread that waits for
  /// the signal does, as in examples/consumer.cpp.
  void stop();
  /// Once it returns, `client_options::ledger` has all that was confirmed or acknowledged before,
  /// and lasts: it is written by itself too, but then nobody hears of a full disk but `log`.
  /// @throws client_error
  void save_ledger();

  void create_topic(const std::string& name, std::uint32_t partitions,
                    const retention_change& retention = {}, const replication_choice& kept = {});
  void set_topic(const std::string& name, const retention_change& change);
  /// How many replicas each partition should have. Returns when it is recorded, and which nodes are
  /// to have them; `describe_topic` tells how far that is.
  /// @param allow_single else one replica is refused in a cluster
  void set_replicas(const std::string& name, std::uint32_t replicas, bool allow_single = false);
  std::vector<topic_info> list_topics();
  topic_info describe_topic(const std::string& name);
  void delete_topic(const std::string& name);
  std::vector<group_info> list_groups(const std::string& topic);
  void set_group(const std::string& topic, const std::string& group, const policy_change& change);
  void delete_group(const std::string& topic, const std::string& group);
  /// A person knows what the topic's retention has dropped unread of this group.
  void saw_dropped(const std::string& topic, const std::string& group);
  /// From there on the group reads one partition (again). What every group had settled may be gone,
  /// and does not come again; what the seek skips unread does, for a day at the least, when the
  /// group seeks back. A call that got no answer is repeated, and does the same once more.
  sought seek_group(const std::string& topic, const std::string& group, std::uint32_t partition,
                    const seek_to& target);
  /// Of each partition the first reason that fits.
  std::vector<group_finding> explain_group(const std::string& topic, const std::string& group);
  /// Settles what waits in one partition, for good: all but what a consumer has in hand, and dead
  /// letters.
  purged purge_topic(const std::string& topic, std::uint32_t partition, const purge_choice& what);
  /// All of one partition's from `from` on, in pages; `page` returns false to end early.
  void list_dead_letters(const std::string& topic, const std::string& group,
                         std::uint32_t partition, message_offset from, bool with_bodies,
                         const std::function<bool(const dead_letter_info&)>& page);
  redriven redrive_dead_letters(const std::string& topic, const std::string& group,
                                std::uint32_t partition, std::span<const message_offset> offsets);
  redriven purge_dead_letters(const std::string& topic, const std::string& group,
                              std::uint32_t partition, std::span<const message_offset> offsets);
  /// To `to_topic`, as messages for all of its groups; without a partition each by its key. Answers
  /// when it is known what became of each. None is lost and none arrives twice; a call without an
  /// answer goes on all the same, and is repeated: what it had moved by then is passed over, so
  /// that where that went is in the messages' headers alone.
  transferred transfer_dead_letters(const std::string& topic, const std::string& group,
                                    std::uint32_t partition,
                                    std::span<const message_offset> offsets,
                                    const std::string& to_topic,
                                    std::optional<std::uint32_t> to_partition = {});
  /// Gives up the transfers that these are in: all of their dead letters, the ones answered, are
  /// ordinary ones again, whether or not they arrived.
  std::vector<message_offset> release_dead_letters(const std::string& topic,
                                                   const std::string& group,
                                                   std::uint32_t partition,
                                                   std::span<const message_offset> offsets);
  /// `node`: whose replica is read; empty: the leader's. Takes as long as it takes, and the call
  /// time-out is for each sign of life: `told` hears then how far it is.
  partition_books audit(const std::string& topic, std::uint32_t partition,
                        const std::string& node = {},
                        const std::function<void(const audit_progress&)>& told = {});
  verification verify(const receipt& r);
  /// Many at once, in their order. Absent: the node could not tell, or refused: ask `verify` why.
  std::vector<std::optional<verification>> verify_all(std::span<const receipt> all);
  /// What happened to a message, as far as its partition's log still tells it.
  /// @throws client_error `not_found`: there is none yet with that offset
  message_trace trace(const std::string& topic, std::uint32_t partition, message_offset offset);
  /// Messages that a partition's log still has, 1,000 at most. Which one a key is in:
  /// `partition_of_key`. `before`: to go on where an answer had to end, its `reached`.
  key_search find_messages(const std::string& topic, std::uint32_t partition,
                           const std::string& key, std::uint32_t most, log_index before = {});
  /// Messages as the log has them, also those that every group has settled: without a group, a
  /// lease, or anything that stays behind. `seen` gets them by the time at which they were
  /// published, of all partitions together, and returns false to end early. Blocks. @returns how
  /// many it got
  std::uint64_t browse(const std::string& topic, const browse_options& what,
                       const std::function<bool(const browsed_message&)>& seen);
  /// One bounded look at one partition, for who puts them together himself.
  browsed_page browse_page(const std::string& topic, std::uint32_t partition,
                           const browse_question& what);
  std::vector<node_info> list_nodes();
  /// From now on these nodes are to have the partition's replicas, the preferred leader first.
  /// Returns when that is recorded; `describe_topic` tells how far it is. The same call again
  /// hurries whoever has not heard of it.
  void move_partition(const std::string& topic, std::uint32_t partition,
                      const std::vector<std::string>& nodes);
  /// Makes a replica the leader that is not in sync. What was confirmed and is not in its log is
  /// lost. @throws client_error `not_allowed`: a leader is there, or the replica is in sync
  forced_info force_leader(const std::string& topic, std::uint32_t partition,
                           const std::string& node);
  /// Takes copies in again that no node serves, since the coordinator has lost its records of them.
  /// Returns when it has records; they lead soon after.
  adoption_info adopt_copies(const adoption_wish& wish);
  /// All for an administrator; for anybody else that user alone.
  user_list list_users();
  /// These three return when the coordinator has the change; all nodes go by it within a second.
  /// @throws client_error `not_allowed`: for administrators; or it would leave none
  updated_user add_user(const std::string& name, const user_update& with);
  updated_user set_user(const std::string& name, const user_update& change);
  void remove_user(const std::string& name);
  /// No node keeps or makes a link with one that is banned, or has a certificate with its name.
  void set_node_standing(const std::string& node, node_standing how);
  alarm_list alarms();
  /// Waits for news behind `known`, `patience` at the most (and no longer than half of the call
  /// time-out). After a restart of the node: all that is remembered, without waiting.
  alarm_list alarms_after(const alarm_list& known, milliseconds patience);
  /// `reset`: for whoever asks later, the peak counts from this answer on.
  node_stats stats(memory_peak peak = memory_peak::keep);

private:
  struct impl;
  std::shared_ptr<impl> impl_;
};

} // namespace waybill
