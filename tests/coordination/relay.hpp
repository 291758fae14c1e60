// Stands between a client and its ZooKeeper server, and does what networks do.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace waybill::test {

/// Passes on what it gets, on a thread of its own, until it is told otherwise.
class zookeeper_relay {
public:
  /// Kinds of requests, with ZooKeeper's numbers.
  enum class request : std::int32_t { none = 0, remove = 2, set = 5, several = 14, create = 15 };
  enum class loses : std::uint8_t {
    request, ///< the server never gets it
    answer   ///< the server has done it
  };

  explicit zookeeper_relay(std::uint16_t server);
  ~zookeeper_relay();
  zookeeper_relay(const zookeeper_relay&) = delete;
  zookeeper_relay& operator=(const zookeeper_relay&) = delete;
  [[nodiscard]] std::string address() const { return "127.0.0.1:" + std::to_string(port_); }

  /// Connections stand, and nothing comes through from now on.
  void hold();
  void go_on();
  /// Ends every connection; new ones are taken.
  void cut();
  /// Cuts the connection at the next request of that kind.
  void lose(loses what, request of);
  /// How many were lost so far.
  [[nodiscard]] unsigned lost() const { return lost_; }

private:
  struct stream {
    int from = -1, to = -1;
    std::string gathered; ///< not passed on yet
    bool greeted = false; ///< the first frame of each side is of another kind
  };
  struct connection {
    stream asks, answers;
    std::int32_t doomed = 0; ///< the number of the request whose answer is lost
  };

  void run();
  void accept_one();
  /// False: the connection is over.
  bool pass_on(connection& c, stream& s);
  bool passes(connection& c, const stream& s, const std::string& frame);

  int listener_ = -1;
  std::uint16_t port_ = 0, server_;
  std::atomic<bool> ends_{false};
  std::atomic<unsigned> lost_{0};
  std::mutex mutex_;              ///< of the next four, and of what passes
  std::atomic<bool> held_{false}; ///< also read without it, to wait for less
  bool cuts_ = false;
  request next_ = request::none;
  loses how_ = loses::request;
  std::vector<connection> connections_;
  std::thread thread_;
};

} // namespace waybill::test
