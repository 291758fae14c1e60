// Mirrors the records below a prefix: which are known, which must be read, and which have changed.
// This is the bookkeeping for ZooKeeper's watches, each of which fires only once.
#pragma once

#include "actors/coordination/zookeeper_session.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

/// Keys are as in `coordinator_actor`. A node without a value is no record, but has records below
/// it; a record has none below it.
///
/// Invariant: every known node has a read wanted or under way, or a watch that its last read set.
/// So no change is missed.
class record_mirror {
public:
  struct read {
    enum class of : std::uint8_t {
      value,
      names,   ///< of the nodes right below
      presence ///< whether the node exists; a watch reports its coming
    };
    of what = of::value;
    std::string key;
  };

  /// @pre `prefix` ends with a slash, or is empty
  explicit record_mirror(std::string prefix);

  /// The reads to make now, with watches. One of the next four functions answers each.
  [[nodiscard]] std::vector<read> take_reads(std::size_t most);
  void on_value(const std::string& key, const zookeeper_answer& told);
  void on_names(const std::string& key, const zookeeper_answer& told);
  void on_presence(const std::string& key, const zookeeper_answer& told);
  void on_lost(const read& which);

  /// A watch on this key has fired.
  void on_fired(const std::string& key);
  /// Watches and reads under way have ended with the session.
  void on_new_session();

  /// Whether nothing is left to read.
  [[nodiscard]] bool is_complete() const noexcept { return open_ == 0; }
  [[nodiscard]] const std::string& prefix() const noexcept { return prefix_; }
  [[nodiscard]] const std::map<std::string, zookeeper_node>& records() const noexcept {
    return records_;
  }
  /// Keys of records that came, changed or went since the last call.
  [[nodiscard]] std::set<std::string> take_changes() { return std::exchange(changes_, {}); }
  /// The bytes needed to name all watched nodes.
  /// @param around bytes that come with a key
  [[nodiscard]] std::size_t watched_bytes(std::size_t around) const;

private:
  enum class state : std::uint8_t { settled, wanted, under_way };
  using states = std::map<std::string, state>;

  void want(states& in, const std::string& key, read::of what);
  /// A read is answered.
  void end(states& in, const std::string& key);
  void forget(const std::string& key);

  std::string prefix_;
  std::string top_; ///< the node that the prefix names
  states values_;
  states names_;
  std::size_t open_ = 0; ///< reads wanted or under way
  std::deque<read> wanted_;
  std::map<std::string, zookeeper_node> records_;
  std::set<std::string> changes_;
};

} // namespace waybill
