// The logged-in connections of a node and their subscriptions, of all protocols. It changes when
// one opens or closes, and never for a message. The listeners' own limits bound its size.
#pragma once

#include "actors/figures/client_info.hpp"

#include <map>
#include <memory>
#include <mutex>
#include <vector>

namespace waybill {

/// The members of one of Kafka's groups. They have no subscriptions at the leaders.
struct group_members {
  std::map<std::string, std::uint32_t> counts{}; ///< by topic; every node has them
  std::vector<consumer_info> listed{};           ///< only on the group's coordinator
};

/// Any thread.
class connection_registry {
public:
  [[nodiscard]] std::vector<connection_info> connections() const;
  /// One for each subscription, without what only the leaders know.
  [[nodiscard]] std::vector<consumer_info> consumers() const;
  [[nodiscard]] std::uint64_t size() const;

  void set_members(const std::string& group, group_members members);
  [[nodiscard]] std::vector<std::string> groups_with_members(const std::string& topic) const;
  [[nodiscard]] std::uint32_t member_count(const std::string& topic,
                                           const std::string& group) const;

private:
  friend class registered_connection;
  struct entry {
    connection_info info;
    std::map<std::uint64_t, consumer_info> subscriptions{};
  };
  mutable std::mutex guard_;
  std::map<std::uint64_t, entry> entries_;
  std::map<std::string, group_members> members_;
  std::uint64_t last_id_ = 0;
};

/// Lists a connection for as long as this object lives. Any thread.
class registered_connection {
public:
  /// Sets `id` and `opened`, and shortens a long `client`.
  registered_connection(std::shared_ptr<connection_registry> registry, connection_info info);
  ~registered_connection();
  registered_connection(const registered_connection&) = delete;
  registered_connection& operator=(const registered_connection&) = delete;

  /// @param key chosen by the caller @param consumer its topic, group, name and prefetch
  void subscribe(std::uint64_t key, consumer_info consumer);
  /// An unknown key is ignored.
  void unsubscribe(std::uint64_t key);

private:
  const std::shared_ptr<connection_registry> registry_;
  std::uint64_t id_ = 0;
};

} // namespace waybill
