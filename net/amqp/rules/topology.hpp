// The virtual hosts, policies, exchanges, queues and bindings that a node knows, and where a
// message goes. Only the coordinator's records change it. Source: docs/amqp.md.
#pragma once

#include "net/amqp/rules/matching.hpp"
#include "storage/amqp/policies.hpp"
#include "storage/amqp/properties.hpp"

namespace waybill::amqp {

struct bound_topic {
  std::uint32_t partitions = 1;
  key_partitioner partitioner = key_partitioner::fnv1a;
};

/// Where a message goes.
struct route {
  std::vector<queue_ptr> queues{}; ///< each once, however many bindings lead there
  bool is_delayed = false;         ///< it has passed an exchange that heeds `x-delay`
  /// The topics that are bound. The publisher fills in how each is partitioned.
  std::map<std::string, bound_topic> topics{};
};

class topology {
public:
  /// Has the predeclared exchanges.
  topology();
  topology(const topology&) = delete;
  topology& operator=(const topology&) = delete;

  /// A record is new, has changed, or is gone (version 0).
  /// @returns its queue, if it is one now; for a policy, the queues whose policy has changed
  std::vector<queue_ptr> take(const std::string& key, std::uint64_t version, std::string_view text);
  /// 0: there is no such record.
  [[nodiscard]] std::uint64_t version_of(const std::string& key) const;
  [[nodiscard]] std::vector<std::string> keys() const;

  // Null: there is none. A queue may be in any stage.
  [[nodiscard]] exchange_ptr find_exchange(std::string_view vhost, std::string_view name) const;
  [[nodiscard]] exchange_ptr find_exchange(entity_id which) const;
  [[nodiscard]] queue_ptr find_queue(std::string_view vhost, std::string_view name) const;
  [[nodiscard]] queue_ptr queue_of_topic(std::string_view topic) const;
  /// 0: there is no such host. A host that is deleted and created again has another id.
  [[nodiscard]] entity_id find_vhost(std::string_view name) const;
  /// `classic` also if there is no such host.
  [[nodiscard]] std::string default_queue_type(std::string_view vhost) const;
  /// The policy that applies to a queue of that host, name and type.
  [[nodiscard]] policy_ptr policy_for(const queue_record& queue) const;

  struct name_order {
    using is_transparent = void;
    bool operator()(const scoped_name& a, const scoped_name& b) const { return a < b; }
  };
  /// By virtual host and name.
  template <class T>
  using by_name = std::map<std::pair<std::string, std::string>, T, name_order>;
  /// With `/`.
  [[nodiscard]] const std::map<std::string, entity_id, std::less<>>& vhosts() const {
    return vhosts_;
  }
  [[nodiscard]] const by_name<policy_matcher>& policies() const { return policies_; }
  [[nodiscard]] const by_name<exchange_ptr>& exchanges() const { return exchanges_; }
  [[nodiscard]] const by_name<queue_ptr>& queues() const { return queues_; }

  [[nodiscard]] std::vector<binding_record> bindings_from(entity_id source) const;
  [[nodiscard]] std::vector<binding_record> bindings_to(entity_id destination) const;
  /// Without the predeclared exchanges.
  [[nodiscard]] std::size_t exchange_count() const;
  [[nodiscard]] std::size_t binding_count() const { return by_source_.size(); }

  /// Each exchange is passed once, so bindings may form a cycle. Only ready queues are found.
  /// @param keys the routing key, and those of `CC` and `BCC` @param headers a table
  /// @param given for an exchange that hashes a property; null: the message has none
  [[nodiscard]] route route_of(const exchange_record& from, std::span<const std::string_view> keys,
                               std::string_view headers, const properties* given = nullptr) const;

private:
  struct known_record {
    std::uint64_t version = 0;
    std::variant<std::monostate, exchange_ptr, queue_ptr, binding_record, vhost_record, policy_ptr>
        what{};
  };
  struct routed_message {
    std::span<const std::string_view> keys;
    std::string_view headers;
    const properties* given = nullptr;
  };
  using binding_ends = std::set<std::pair<entity_id, const binding_record*>>;
  /// Both fill in the policy, and replace an earlier state of the record.
  exchange_ptr add(exchange_record what);
  queue_ptr add(queue_record what);
  void add(const vhost_record& what);
  template <class Record>
  [[nodiscard]] policy_ptr best_policy(const Record& of) const;
  /// After that policy has come or gone. @returns the queues whose policy has changed
  std::vector<queue_ptr> review(const policy_matcher& changed);
  void forget(const known_record& what);
  void add_queue_named(scoped_name which, route& into) const;
  /// @returns the exchanges that the message goes on to
  std::vector<exchange_ptr> pass(const exchange_record& through, const routed_message& message,
                                 route& into) const;
  [[nodiscard]] static std::vector<binding_record> bindings_at(const binding_ends& ends,
                                                               entity_id which);

  std::map<std::string, known_record> records_; ///< by key
  by_name<exchange_ptr> exchanges_;
  by_name<queue_ptr> queues_;
  by_name<policy_matcher> policies_;
  std::map<std::string, entity_id, std::less<>> vhosts_;
  std::map<std::string, std::string, std::less<>> default_queue_types_; ///< by virtual host
  std::map<std::string, queue_ptr, std::less<>> queues_by_topic_;
  std::map<entity_id, exchange_ptr> exchanges_by_id_;
  std::map<entity_id, queue_ptr> queues_by_id_;
  std::map<entity_id, binding_index> indexes_; ///< by source
  binding_ends by_source_, by_destination_;
};

} // namespace waybill::amqp
