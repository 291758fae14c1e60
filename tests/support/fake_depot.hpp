// A depot for tests of clients: speaks the contract over a real port of 127.0.0.1, keeps everything
// in memory, de-duplicates and leases as a node does, and misbehaves as it is told. Its state
// outlives its connections, as a node's disk does.
#pragma once

#include "storage/model/error.hpp"
#include "storage/model/types.hpp"

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <vector>

namespace waybill::testing {

using std::chrono::milliseconds;

/// What happens to one call.
struct reaction {
  enum class kind {
    proper,       ///< as a node does
    refuse,       ///< answers `code`, and does nothing else
    drop_before,  ///< closes the connection, and does nothing else
    drop_after,   ///< does what was asked, and closes the connection instead of answering
    silent,       ///< never answers, and does nothing else
    silent_after, ///< does what was asked, and never answers
    late,         ///< does what was asked, and answers after `delay`
    held,         ///< does what was asked, and answers at `release_held`
    fault,        ///< answers that the call has failed
    nonsense,     ///< answers with an error of no known code
    empty,        ///< answers without an outcome, and does nothing else
    malformed,    ///< answers with bytes in place of an outcome, and does nothing else
    forget,       ///< forgets all producers first, then as a node does
    opened_late   ///< first takes an old request of the holder to take over, then as a node does
  };
  kind what = kind::proper;
  ec code = ec::overloaded;
  bool retry = true;
  milliseconds delay{20};
};

/// One publish as it arrived, whatever became of it.
struct publish_call {
  std::uint32_t partition = 0;
  std::uint64_t number = 0;
  std::uint64_t previous = 0;
  std::uint64_t bytes_hash = 0;
  std::string producer;
  std::string node; ///< where it came in
};

struct fake_options {
  std::map<std::string, std::uint32_t> topics; ///< name and partitions
  milliseconds lease{30'000};
  std::uint32_t attempts_max = 16;
  std::uint32_t remembered = 1'024;
  std::uint32_t message_bytes_max = 1u << 20;
  std::uint32_t in_flight_max = 1'000;
  std::uint32_t excess_deliveries = 0; ///< so many more than the credit allows
  std::uint64_t topic_id = 1;          ///< of all of its topics
  std::uint16_t port = 0;
};

class fake_depot {
public:
  explicit fake_depot(fake_options options); ///< node "1"
  /// A further node of a cluster: it has the same memory, and every one answers for every
  /// partition.
  fake_depot(const fake_depot& cluster, std::string node);
  ~fake_depot();
  fake_depot(const fake_depot&) = delete;
  fake_depot& operator=(const fake_depot&) = delete;

  [[nodiscard]] std::string address() const; ///< HOST:PORT; the same after every start
  void stop();                               ///< closes the port and every connection
  void start();                              ///< again, on the same port
  void drop_connections();
  /// Until what is returned goes, the node does nothing, while its system still takes connections
  /// and bytes: as one that was stopped with SIGSTOP.
  class hanging;
  [[nodiscard]] std::unique_ptr<hanging> hang();
  /// The partition's last batches are gone, as after a change of leader where confirms do not wait
  /// for followers.
  void lose_last(const std::string& topic, std::uint32_t partition, std::size_t batches);
  /// This node leads the partition from now on. Until one does, the node that is asked does.
  void lead(const std::string& topic, std::uint32_t partition);
  /// Nobody leads the partition now, or whoever did so before does again: as the node describes it.
  void describe_leaderless(const std::string& topic, std::uint32_t partition, bool on);
  /// The partition describes itself as waiting, for this reason. What it does is another matter.
  void tell_waiting(const std::string& topic, std::uint32_t partition, const std::string& why);
  /// Where clients are told to look for this node.
  void tell_address(const std::string& address);

  // ---- misbehaviour: the next calls' reactions, in their order; then all is proper ----
  void at_login(std::vector<reaction> next);
  void at_open(std::vector<reaction> next);
  void at_publish(std::vector<reaction> next);
  void at_ack(std::vector<reaction> next);
  /// Decides for every publish, before the list is looked at.
  void decide_publish(std::function<reaction(const publish_call&)> decide);
  void send_garbage(bool on);  ///< instead of speaking the protocol, to new connections
  void spoil_batches(bool on); ///< deliver bytes that are no batch
  void release_held();
  /// As when the partition's leader ends, and no other one is there yet: subscriptions are told,
  /// and nothing of what they held can be settled. Returns when they have answered.
  void end_leases(const std::string& topic, std::uint32_t partition);

  // ---- what it has seen -----------------------------------------------------------------------
  [[nodiscard]] std::vector<std::string> log(const std::string& topic,
                                             std::uint32_t partition) const;  ///< the bodies
  [[nodiscard]] std::vector<std::string> log(const std::string& topic) const; ///< of all partitions
  [[nodiscard]] std::vector<publish_call> publishes() const;
  [[nodiscard]] std::size_t acked(const std::string& topic, const std::string& group) const;
  [[nodiscard]] std::vector<std::string> dead_reasons(const std::string& topic,
                                                      const std::string& group) const;
  [[nodiscard]] std::size_t leased(const std::string& topic, const std::string& group) const;
  [[nodiscard]] std::size_t held_most() const; ///< by one subscription at once
  [[nodiscard]] std::size_t ack_calls() const;
  [[nodiscard]] std::size_t given_back() const;
  [[nodiscard]] std::size_t extended() const;
  [[nodiscard]] std::size_t logins() const;
  [[nodiscard]] std::size_t pings() const;
  [[nodiscard]] std::size_t verify_calls() const;
  [[nodiscard]] std::size_t subscriptions() const; ///< at this node, now
  /// Publishes bodies by itself, each as a batch.
  void put(const std::string& topic, std::uint32_t partition,
           const std::vector<std::string>& bodies);
  /// Blocks until `is_true`, which is asked after every change; false: not within half a minute.
  bool eventually(const std::function<bool()>& is_true) const;

  struct state;

private:
  struct server;
  std::shared_ptr<state> state_;
  std::unique_ptr<server> server_;
};

class fake_depot::hanging {
public:
  explicit hanging(server& whose);
  ~hanging();
  hanging(const hanging&) = delete;
  hanging& operator=(const hanging&) = delete;

private:
  std::promise<void> begun_, end_;
  std::thread holds_;
};

} // namespace waybill::testing
