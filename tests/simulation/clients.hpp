// Producers with retries, and consumers in groups: what the client library does, as far as the
// broker's rules rest on it.
#pragma once

#include "decider.hpp"
#include "hosted_leader.hpp"

#include <deque>
#include <map>
#include <string>

namespace waybill::simulation {

/// Numbers its batches, sends several at a time, repeats under the same number what has no answer,
/// and goes on under its name when its process was started again: its input tells it what it sent.
class producer {
public:
  /// @param decides gets the receipts of prepared messages
  producer(scene& s, std::string name, place at, decider& decides);
  void tick();
  /// Its process ends, and another one takes the name over.
  void restart();
  /// A batch goes out now, if the producer is open and idle.
  void send_one();
  [[nodiscard]] std::size_t unconfirmed() const { return batches_.size(); }
  /// Every batch has its receipt, but for those that a closed partition has refused.
  [[nodiscard]] bool is_done() const;

private:
  struct batch {
    batch_number number, previous;
    std::vector<std::string> messages;
    std::string bytes;
    std::optional<milliseconds> sent;
    bool is_prepared = false;
  };
  void make_batch();
  void open();
  void send(batch& b);
  void answered(batch_number number, const publish_outcome& answer);
  [[nodiscard]] bool begins_anew();
  void lose_session();

  scene& scene_;
  std::string name_;
  place at_;
  decider& decider_;
  std::uint64_t instance_ = 1, asked_ = 0; ///< answers to earlier questions mean nothing
  bool takes_over_ = true;                 ///< from the process that it was before
  producer_epoch opened_;                  ///< 0: it is not open
  milliseconds asked_at_{-1'000};
  std::uint64_t node_ = 1; ///< that it believes to lead
  batch_number last_, confirmed_;
  epoch forced_;              ///< the last leader by force that it knows of
  std::deque<batch> batches_; ///< without a receipt
};

enum class membership : std::uint8_t {
  shared,           ///< in a group with others
  instance,         ///< of a broadcast, alone in a group that expires
  retiring_instance ///< likewise, and gone for good after the troubles
};

/// Gets messages by credit or takes them one by one, works, and says how it went; now and then not,
/// or late, or it just goes.
class consumer {
public:
  consumer(scene& s, std::string group, place at, membership kind);
  void tick();

private:
  struct message {
    milliseconds since;
    bool is_answering = false;
  };
  void join();
  void go(leaving how);
  void receive(const std::vector<delivered>& what);
  void take();
  void finish(message_offset offset, message& m);
  void say_that_it_lives();
  template <class F>
  void tell_leader(F what, wire by = wire::once);

  scene& scene_;
  std::string group_;
  place at_;
  membership kind_;
  std::uint64_t node_ = 1;
  epoch leading_; ///< of the leader that it is with; 0: none
  consumer_id id_;
  milliseconds asked_at_{-1'000}, said_at_{};
  bool is_on_request_ = false;
  milliseconds takes_at_{}; ///< the next take, unless an answer comes first
  std::map<message_offset, message> held_;
};

/// The node that a client was told leads, perhaps long ago.
[[nodiscard]] std::uint64_t believed_leader(scene& s);
/// A batch of messages with these bodies.
[[nodiscard]] std::string batch_of(const std::vector<std::string>& bodies);

} // namespace waybill::simulation
