// Recognises requests of Kafka's producers that may be late. Such a request names no transaction,
// so it could reach the next one (KAFKA-17754). But a client that gives up on a request drops its
// connection. Pure. Source: docs/internals/transactions.md.
#pragma once

#include "actors/rules/serving/transaction_requests.hpp"

#include <map>

namespace waybill {

inline constexpr const char* outdated_connection =
    "a transactional request came on a connection that its producer may have given up, so the "
    "client has to reconnect";

class connection_order {
public:
  /// Until now producers may have used another node, so their earlier connections may be outdated.
  void begin_term(std::chrono::milliseconds now) {
    term_ = now;
    newest_.clear();
  }
  /// The producer's epoch has begun here, so it has given up no connection yet.
  void begin_epoch(const transaction_producer& producer, std::chrono::milliseconds now) {
    note(producer, 0, now);
  }
  /// @returns false: the request must not be served, and its connection has to be closed
  [[nodiscard]] bool admit(const transaction_producer& producer, const client_connection& over,
                           std::chrono::milliseconds now) {
    if (over.serial == 0)
      return true;
    const auto known = newest_.find({producer.id, producer.epoch});
    if (known != newest_.end() ? over.serial < known->second : over.opened <= term_)
      return false;
    note(producer, over.serial, now);
    return true;
  }

private:
  friend struct planted_mistakes; // of the simulation

  /// Beyond it all are forgotten, and each producer reconnects once.
  static constexpr std::size_t producers_max = 20'000;

  void note(const transaction_producer& producer, std::uint64_t serial,
            std::chrono::milliseconds now) {
    if (newest_.size() >= producers_max)
      begin_term(now);
    newest_[{producer.id, producer.epoch}] = serial;
  }

  std::chrono::milliseconds term_ = std::chrono::milliseconds::min();
  std::map<std::pair<std::uint64_t, producer_epoch>, std::uint64_t> newest_;
};

} // namespace waybill
