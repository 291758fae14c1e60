// What the two services in C++ share. Neither has code for a clean end: they may be killed at any
// moment, and the next process goes on from what the database holds.
#pragma once

#include "net/ends/inbox.hpp"
#include "net/ends/outbox.hpp"
#include "net/ends/postgresql.hpp"
#include "net/ends/sqlite.hpp"

#include <cstdlib>
#include <iostream>
#include <sstream>
#include <thread>

namespace orders {

using namespace std::chrono_literals;

/// So many messages or orders share a commit, if they are there at once.
inline constexpr std::uint32_t together = 64;
/// After this silence another process relays. Shorter than the default, so that a trial is quick.
inline constexpr auto relay_lease = 2s;

/// Travels as three numbers with spaces between: `17 4711 1999`.
struct order {
  std::int64_t number = 0, card = 0, cents = 0;

  /// @throws waybill::never_again no retry makes such a text an order
  static order from(const std::string& text) {
    order read;
    std::istringstream words{text};
    if (!(words >> read.number >> read.card >> read.cents) || !(words >> std::ws).eof())
      throw waybill::never_again{"`" + text.substr(0, 80) +
                                 "` is not an order: expected NUMBER CARD CENTS."};
    return read;
  }
  [[nodiscard]] waybill::outgoing_message as_message() const {
    const auto no = std::to_string(number);
    return {.key = "order-" + no,
            .body = no + ' ' + std::to_string(card) + ' ' + std::to_string(cents)};
  }
};

/// An SQLite file, or `postgresql:` and what libpq takes.
inline waybill::database database_at(const std::string& text) {
  constexpr std::string_view prefix = "postgresql:";
  if (text.starts_with(prefix))
    return waybill::postgresql{text.substr(prefix.size())};
  return waybill::sqlite{text};
}

/// Runs `work`. An error ends the whole process, and whoever looks after it starts it again.
inline void or_exit(const std::function<void()>& work) {
  try {
    work();
  } catch (const std::exception& e) {
    std::cerr << e.what() << '\n';
    std::_Exit(1);
  }
}

/// Writes a line to the log whenever the inbox has recognised repeats, until the result is gone.
[[nodiscard]] inline std::jthread log_repeats(const waybill::once_counts& counts) {
  return std::jthread{[&counts](const std::stop_token& is_over) {
    for (std::uint64_t told = 0; !is_over.stop_requested(); std::this_thread::sleep_for(50ms))
      if (const std::uint64_t now = counts.repeats; now > told) {
        std::cerr << "repeats recognised: " + std::to_string(now - told) + '\n';
        told = now;
      }
  }};
}

} // namespace orders
