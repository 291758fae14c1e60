// The library's transactions. The caller's thread forms the batches and repeats the request, and
// the loop only carries each attempt. Source: docs/internals/transactions.md.
#pragma once

#include "net/client/link.hpp"

#include <map>

namespace waybill::client_parts {

/// One request at a time uses it.
struct transaction_key {
  std::string name;
  std::uint64_t number = 0; ///< of its last request
};

struct output_topic {
  std::uint64_t id = 0;
  std::uint32_t partitions = 0;
  key_partitioner partitioner{};
  node_limits limits{};
  std::uint32_t turn = 0; ///< chooses the partition of a transaction's messages without a key
};

/// What a client keeps between its transactions. Any thread.
class transaction_cache {
public:
  /// Keys are used again, because the cluster remembers each of them for a day.
  [[nodiscard]] transaction_key take_key();
  /// @pre its last request has a known outcome
  void return_key(transaction_key key);
  /// Blocks, unless the topic is known.
  [[nodiscard]] result<output_topic> topic(const std::shared_ptr<core>& owner,
                                           const std::string& name);
  void forget_topics();

private:
  static constexpr std::size_t topics_max = 10'000;

  std::mutex mutex_;
  std::vector<transaction_key> keys_;
  std::map<std::string, output_topic> topics_;
};

/// The messages that a transaction acknowledges, and the way to their leases.
struct transaction_acks {
  struct route {
    link* net;
    wire::Subscription::Client subscription;
  };
  std::map<std::uint32_t, std::vector<offset_range>> ranges{}; ///< by partition
  /// Is asked on the loop, for each attempt. Empty: there are no acks.
  std::function<result<route>()> find_route{};
};

/// One attempt of a request, as in `wire::Transaction`.
struct transaction_attempt {
  struct batch {
    std::string topic;
    std::uint64_t topic_id = 0;
    std::uint32_t partition = 0;
    std::string bytes{};
    std::uint32_t routed_by = 0;
  };
  const transaction_acks& acks;
  transaction_options options;
  transaction_key key;
  std::uint64_t attempt = 0;
  std::vector<batch> batches{};
};

/// Of a transaction that no node has begun.
inline transaction_result refused_transaction(const failure& why) {
  return {.why = not_applied(why), .holds_inputs = true};
}

/// Blocks until the answer, or the deadline. The receipts are those of each batch's first message.
/// @errors the attempt has surely not reached a node that could run it
[[nodiscard]] result<transaction_result>
send_attempt(core& owner, const transaction_attempt& request, steady_time deadline);

/// Blocks, and enters the outputs of a commit in the client's own books. The caller holds a
/// lifeline.
transaction_result transact(const std::shared_ptr<core>& owner, const transaction_acks& acks,
                            const std::vector<topic_message>& outputs,
                            const transaction_options& options);

} // namespace waybill::client_parts
