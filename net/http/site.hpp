// What the connections of one server share.
#pragma once

#include "net/frontend/loop_queue.hpp"
#include "net/http/http_server.hpp"

#include <kj/timer.h>

#include <map>

namespace waybill::http {

/// Lives on the loop, until the loop has ended.
class site {
public:
  /// @param options outlives the site
  /// @param out carries answers of other threads to the loop
  site(const server_options& options, std::shared_ptr<frontend::loop_queue> out, kj::Timer& timer)
      : options_{options}, out_{std::move(out)}, timer_{timer} {}
  [[nodiscard]] const server_options& options() const { return options_; }
  [[nodiscard]] kj::Timer& timer() const { return timer_; }

  /// One for all bodies: they are read before any login, and must leave room for other protocols.
  [[nodiscard]] const memory_account& bodies() const { return bodies_; }

  /// @param ask is given a function, to be called once from any thread, even after the peer has
  ///   gone
  template <class Told, class Ask>
  [[nodiscard]] kj::Promise<Told> await(Ask ask) {
    auto waiting = kj::newPromiseAndFulfiller<void>();
    const auto number = ++asked_;
    const auto place = std::make_shared<Told>();
    waiting_.emplace(number, kj::mv(waiting.fulfiller));
    ask([this, number, place, out = out_](Told told) {
      *place = std::move(told);
      out->push([this, number] {
        if (const auto asked = waiting_.extract(number))
          asked.mapped()->fulfill();
      });
    });
    return waiting.promise.then([place] { return std::move(*place); })
        .attach(kj::defer([this, number] { waiting_.erase(number); }));
  }

private:
  const server_options& options_;
  std::shared_ptr<frontend::loop_queue> out_;
  kj::Timer& timer_;
  const memory_account bodies_{options_.bodies};
  std::map<std::uint64_t, kj::Own<kj::PromiseFulfiller<void>>> waiting_; ///< for an answer
  std::uint64_t asked_ = 0;
};

} // namespace waybill::http
