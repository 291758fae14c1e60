// A sender's database and topic for one test, and a way to stop its relay at a chosen step.
#pragma once

#include "net/ends/outbox.hpp"
#include "net/ends/outbox_admin.hpp"
#include "net/ends/put.hpp"
#include "tests/ends/support.hpp"

#include <atomic>
#include <future>
#include <mutex>

namespace waybill::outbox_test {

using namespace std::chrono_literals;
using ends_test::comes_true;
using texts = std::vector<std::string>;

inline constexpr milliseconds patience = 30s;
inline const texts both{"sqlite", "postgresql"};

/// One of each for all tests. PostgreSQL writes a commit late unless the commit asks otherwise.
ends_test::node& the_node();
ends_test::postgresql_server& the_server();
[[nodiscard]] client connect();

/// "0", "1", …
[[nodiscard]] texts numbers(int count);

/// A new database with the tables and a table `orders`, and the name of a new topic.
class shop {
public:
  /// @param kind `sqlite` or `postgresql`
  explicit shop(const std::string& kind, std::uint32_t partitions = 1);

  /// Short spans; alarms go to `alarms()`.
  [[nodiscard]] outbox_options options();
  /// `+NAME` and `-NAME`, in order.
  [[nodiscard]] texts alarms() const;
  [[nodiscard]] bool hears(const std::string& word) const;

  /// An order and its message in one transaction. `before_commit` may be empty.
  void order(session& in, const std::string& text,
             const std::function<void()>& before_commit = {}) const;
  [[nodiscard]] texts orders() const;
  /// The bodies in the topic, in the order of their arrival.
  [[nodiscard]] texts arrived() const;
  [[nodiscard]] std::vector<browsed_message> messages() const;
  /// As if the lease of a relay that has died had run out.
  void end_lease() const;
  /// Runs a relay until nothing waits.
  outbox_state drain();

  /// Copies the database, to which nobody may be connected. @returns the copy
  database copy();
  void put_copy_back();

  const std::string topic;
  std::string name; ///< the file, or the database in the server
  database db;

private:
  ends_test::folder folder_;
  bool is_file_;
  std::string copy_;
  mutable std::mutex mutex_;
  texts alarms_;
};

/// `db`, but `at` hears each step of a relay: `leased`, `read`, `noting`, `noted`, `loaded`,
/// `sent`, `confirmed`, `deleting`, `deleted`, `holding`, `held`. A word in -ing comes before the
/// commit.
/// @param asked grows by the ids of each range that the relay asks for, less one
[[nodiscard]] database watched(database db, std::function<void(const std::string&)> at,
                               std::atomic<std::int64_t>* asked = nullptr);

/// Stops a relay when it first comes to a step, until `open`, or for `patience`.
class gate {
public:
  explicit gate(std::string step) : step_{std::move(step)} {}
  [[nodiscard]] database before(database db);
  [[nodiscard]] bool is_reached() const {
    return comes_true([this] { return is_reached_.load(); });
  }
  void open() { opened_.set_value(); }

private:
  std::string step_;
  std::atomic<bool> is_reached_{false};
  std::promise<void> opened_;
};

} // namespace waybill::outbox_test
