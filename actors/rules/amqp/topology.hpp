// The exchanges, queues and bindings that a node knows, and where a message goes. Only the
// coordinator's records change it. Source: docs/amqp.md.
#pragma once

#include "actors/rules/amqp/matching.hpp"

namespace waybill::amqp {

/// Where a message goes.
struct route {
  std::vector<queue_ptr> queues{}; ///< each once, however many bindings lead there
  bool is_delayed = false;         ///< it has passed an exchange that heeds `x-delay`
};

class topology {
public:
  /// Has the predeclared exchanges.
  topology();
  topology(const topology&) = delete;
  topology& operator=(const topology&) = delete;

  /// A record is new, has changed, or is gone (version 0). @returns its queue, if it is one now
  queue_ptr take(const std::string& key, std::uint64_t version, std::string_view text);
  /// 0: there is no such record.
  [[nodiscard]] std::uint64_t version_of(const std::string& key) const;
  [[nodiscard]] std::vector<std::string> keys() const;

  // Null: there is none. A queue may be in any stage.
  [[nodiscard]] exchange_ptr find_exchange(std::string_view name) const;
  [[nodiscard]] exchange_ptr find_exchange(entity_id which) const;
  [[nodiscard]] queue_ptr find_queue(std::string_view name) const;
  [[nodiscard]] queue_ptr queue_of_topic(std::string_view topic) const;
  template <class T>
  using by_name = std::map<std::string, T, std::less<>>;
  [[nodiscard]] const by_name<exchange_ptr>& exchanges() const { return exchanges_; }
  [[nodiscard]] const by_name<queue_ptr>& queues() const { return queues_; }

  [[nodiscard]] std::vector<binding_record> bindings_from(entity_id source) const;
  [[nodiscard]] std::vector<binding_record> bindings_to(entity_id destination) const;
  /// Without the predeclared exchanges.
  [[nodiscard]] std::size_t exchange_count() const;
  [[nodiscard]] std::size_t binding_count() const { return by_source_.size(); }

  /// Each exchange is passed once, so bindings may form a cycle. Only ready queues are found.
  /// @param keys the routing key, and those of `CC` and `BCC` @param headers a table
  [[nodiscard]] route route_of(const exchange_record& from, std::span<const std::string_view> keys,
                               std::string_view headers) const;

private:
  struct known_record {
    std::uint64_t version = 0;
    std::variant<std::monostate, exchange_ptr, queue_ptr, binding_record> what{};
  };
  using binding_ends = std::set<std::pair<entity_id, const binding_record*>>;
  void add(const exchange_ptr& what);
  void forget(const known_record& what);
  void add_queue_named(std::string_view name, route& into) const;
  /// @returns the exchanges that the message goes on to
  std::vector<exchange_ptr> pass(const exchange_record& through,
                                 std::span<const std::string_view> keys, std::string_view headers,
                                 route& into) const;
  [[nodiscard]] static std::vector<binding_record> bindings_at(const binding_ends& ends,
                                                               entity_id which);

  std::map<std::string, known_record> records_; ///< by key
  by_name<exchange_ptr> exchanges_;
  by_name<queue_ptr> queues_, queues_by_topic_;
  std::map<entity_id, exchange_ptr> exchanges_by_id_;
  std::map<entity_id, queue_ptr> queues_by_id_;
  std::map<entity_id, binding_index> indexes_; ///< by source
  binding_ends by_source_, by_destination_;
};

} // namespace waybill::amqp
