// One session with ZooKeeper: a typed, non-blocking wrapper of its C client. The owner gets all
// news in one place. Source: zookeeper/zookeeper.h of ZooKeeper 3.8.
#pragma once

#include "storage/model/error.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

struct zookeeper_options {
  std::string servers; ///< HOST:PORT, with commas between
  std::chrono::milliseconds session_timeout{4'000};
  std::string root = "/waybill"; ///< all records lie below it
  std::string user, secret;      ///< digest authentication; both or none
  /// Where there is no `user`: asked now and then, until it gives user and secret. Any thread.
  std::function<std::optional<std::pair<std::string, std::string>>()> later_login{};
  /// Whether a login closes the records to all other clients. False while other nodes may lack the
  /// login.
  bool closes_records = true;
};

/// What became of a call.
enum class zookeeper_code : std::uint8_t {
  done,
  absent,        ///< no such node; for `create`: no parent
  present,       ///< there is such a node already
  other_version, ///< the node has another version than was named
  not_allowed,   ///< the node belongs to another user or secret
  lost,          ///< nobody knows whether it took effect, or still will
  refused        ///< for another reason: `detail` has it
};

struct zookeeper_node {
  std::string value;
  std::uint64_t version = 0; ///< of the value, counted from 1
  /// The number of the write that made the node; each write has a higher one.
  std::int64_t created = 0;
  std::int64_t changed = 0; ///< the number of the write that changed it last
  std::int64_t owner = 0;   ///< the session with which the node ends; 0: none
};

struct zookeeper_answer {
  zookeeper_code code = zookeeper_code::done;
  zookeeper_node node{};            ///< of `get`; of `create` and `set` without its value
  std::vector<std::string> names{}; ///< of `names`
  std::string detail{};
  bool is_open = false, has_children = false; ///< of `access_to`
};

/// News from ZooKeeper's threads.
struct zookeeper_news {
  enum class kind : std::uint8_t {
    up,      ///< connected: `session` is its number
    down,    ///< not connected; unanswered calls are lost
    expired, ///< over, with all that is bound to it: open a new session
    refused, ///< over, as the login failed; so will the next login, for now
    fired,   ///< something has changed at `path`; its watch is used up
    answer   ///< for `take`
  };
  kind what = kind::down;
  std::int64_t session = 0;
  std::string path{};
  std::uint64_t call = 0;
  zookeeper_answer answer{};
};
using zookeeper_news_ptr = std::shared_ptr<const zookeeper_news>;

/// Used by one thread at a time. No call waits for an answer; answers come in the order of the
/// calls. A session's watches outlast its connections, and report changes made between two
/// connections.
class zookeeper_session {
public:
  /// Called on ZooKeeper's threads, which must not be held up, and now and then on the owner's
  /// thread.
  using outbox = std::function<void(zookeeper_news_ptr)>;
  using then = std::function<void(const zookeeper_answer&)>;
  enum class watch : std::uint8_t { no, yes };
  enum class lifetime : std::uint8_t { lasting, session };
  /// The arguments of a `set`.
  struct change {
    std::string path, value;
    std::uint64_t version = 0;
    then what;
  };

  /// Begins to connect. Looks names of servers up, which may take seconds.
  /// @errors `unreachable`: none of the servers has an address, or the first one refused before the
  /// login was handed over
  [[nodiscard]] static result<std::unique_ptr<zookeeper_session>>
  open(const zookeeper_options& options, outbox tell);
  /// Ends the session, so that the nodes bound to it go at once. May take seconds; open calls are
  /// never answered. Must not run on a thread of ZooKeeper's.
  ~zookeeper_session();
  zookeeper_session(const zookeeper_session&) = delete;
  zookeeper_session& operator=(const zookeeper_session&) = delete;

  /// Logs in as `open` does. @returns false: only a new session helps
  [[nodiscard]] bool log_in(const zookeeper_options& options);
  /// Whether the node is open to the world.
  void access_to(const std::string& path, then what);
  /// Restricts the node to this session's login.
  void close_node(const std::string& path, then what);

  void get(const std::string& path, watch how, then what);
  /// The names of the node's children.
  void names(const std::string& path, watch how, then what);
  /// Watches for a node that is not there as well.
  void exists(const std::string& path, then what);
  void create(const std::string& path, const std::string& value, lifetime how, then what);
  void set(const std::string& path, const std::string& value, std::uint64_t version, then what);
  /// As a `set` for each, in one call and one transaction. If ZooKeeper refuses any, each is made
  /// by itself, behind later calls. `after` runs when the one call is answered.
  void set_together(std::vector<change> changes, std::function<void()> after);
  /// @param version 0: whichever it has. A node with others below it stays: `refused`.
  void remove(const std::string& path, std::uint64_t version, then what);
  /// Makes the server catch up with ZooKeeper's leading server. Later reads are hardly ever older
  /// than this moment; only a compare-and-set proves it.
  void catch_up();

  /// Hands news of the kind `answer` to the call's callback. Runs on the owner's thread.
  void take(const zookeeper_news& news);
  [[nodiscard]] std::size_t unanswered() const noexcept;

private:
  struct impl; // the only place that knows the C client
  explicit zookeeper_session(std::unique_ptr<impl> opened);
  std::unique_ptr<impl> impl_;
};

} // namespace waybill
