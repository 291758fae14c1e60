// One session with ZooKeeper: its C client with types, without waiting, and with whoever owns it
// told everything in one place. Source: zookeeper/zookeeper.h of ZooKeeper 3.8.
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
  /// Whether, with a login, records are closed to everybody else. Not while other nodes may lack
  /// it.
  bool closes_records = true;
};

/// What became of a call.
enum class zookeeper_code : std::uint8_t {
  done,
  absent,        ///< no such node; to create one: none above it
  present,       ///< there is such a node already
  other_version, ///< the node has another one than was named
  not_allowed,   ///< the node belongs to another user or secret
  lost,          ///< nobody knows whether it took effect, or still will
  refused        ///< for another reason: `detail` has it
};

struct zookeeper_node {
  std::string value;
  std::uint64_t version = 0; ///< of the value, counted from 1
  std::int64_t created =
      0; ///< the number of the write that did it: each has another, and a higher one
  std::int64_t changed = 0; ///< likewise
  std::int64_t owner = 0;   ///< the session with which the node ends; 0: none
};

struct zookeeper_answer {
  zookeeper_code code = zookeeper_code::done;
  zookeeper_node node{};            ///< of `get`; of `create` and `set` without its value
  std::vector<std::string> names{}; ///< of `names`
  std::string detail{};
  bool is_open = false, has_children = false; ///< of `access_to`
};

/// What ZooKeeper's threads have to tell.
struct zookeeper_news {
  enum class kind : std::uint8_t {
    up,      ///< connected: `session` is its number
    down,    ///< not connected; what was not answered is lost
    expired, ///< over, with all that is bound to it: only another one helps
    refused, ///< likewise, since the login failed: so will that of the next one, for now
    fired,   ///< something has changed at `path`; what watched it does so no more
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
/// calls. Watches of one session outlast its connections, and tell what changed between two of
/// them.
class zookeeper_session {
public:
  /// Called on threads of ZooKeeper's, which must not be held up, and now and then on the owner's.
  using outbox = std::function<void(zookeeper_news_ptr)>;
  using then = std::function<void(const zookeeper_answer&)>;
  enum class watch : std::uint8_t { no, yes };
  enum class lifetime : std::uint8_t { lasting, session };

  /// Begins to connect. Looks names of servers up, which may take seconds.
  /// @errors `unreachable`: none of the servers has an address, or the first one refused before the
  /// login was handed over
  [[nodiscard]] static result<std::unique_ptr<zookeeper_session>>
  open(const zookeeper_options& options, outbox tell);
  /// Ends the session, so that what is bound to it goes at once. May take seconds; what was not
  /// answered never is. Not on a thread of ZooKeeper's.
  ~zookeeper_session();
  zookeeper_session(const zookeeper_session&) = delete;
  zookeeper_session& operator=(const zookeeper_session&) = delete;

  /// As with a login in the options. @returns false: only another session helps
  [[nodiscard]] bool log_in(const zookeeper_options& options);
  /// Whether the node is open to the world.
  void access_to(const std::string& path, then what);
  /// From now on for this session's login alone.
  void close_node(const std::string& path, then what);

  void get(const std::string& path, watch how, then what);
  /// Of the nodes right below that one.
  void names(const std::string& path, watch how, then what);
  /// Watches for a node that is not there as well.
  void exists(const std::string& path, then what);
  void create(const std::string& path, const std::string& value, lifetime how, then what);
  void set(const std::string& path, const std::string& value, std::uint64_t version, then what);
  /// @param version 0: whichever it has. A node with others below it stays: `refused`.
  void remove(const std::string& path, std::uint64_t version, then what);
  /// Has the server catch up with the one that leads the others. What is read afterwards is hardly
  /// ever older than this moment; only a compare-and-set proves it.
  void catch_up();

  /// News of the kind `answer`, on the owner's thread: hands it to whom it is for.
  void take(const zookeeper_news& news);
  [[nodiscard]] std::size_t unanswered() const noexcept;

private:
  struct impl; // the only place that knows the C client
  explicit zookeeper_session(std::unique_ptr<impl> opened);
  std::unique_ptr<impl> impl_;
};

} // namespace waybill
