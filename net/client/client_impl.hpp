// A client's inside: the thread that it shares with its producers and consumers, and the
// calls that `stop` must reach.
#pragma once

#include "net/client/consumer_impl.hpp"
#include "net/client/core.hpp"

#include <condition_variable>
#include <memory>
#include <mutex>
#include <set>

namespace waybill {

struct client::impl {
  /// @returns the error that has ended it, or null
  using consume_loop = std::function<std::exception_ptr(consumer::impl&, waybill::consumer&)>;
  /// Runs the loop over a new subscription. @returns how many messages were acknowledged
  std::uint64_t consume(const std::string& topic, const std::string& group, consume_options options,
                        const consume_loop& run);

  std::shared_ptr<client_parts::core> core;
  std::shared_ptr<client_parts::lifeline> line;
  std::mutex mutex;
  std::set<std::shared_ptr<consumer::impl>> consuming; ///< under the mutex
  bool is_stopped = false;                             ///< under the mutex; never reset
  std::condition_variable stopped;
};

} // namespace waybill
