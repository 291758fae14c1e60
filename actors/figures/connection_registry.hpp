// The logged-in connections of a node and their subscriptions, of all protocols. It never
// changes for a single message. The listeners' own limits bound its size.
#pragma once

#include "actors/figures/client_info.hpp"

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

namespace waybill {

/// The members of one of Kafka's groups. They have no subscriptions at the leaders.
struct group_members {
  std::map<std::string, std::uint32_t> counts{}; ///< by topic; every node has them
  std::vector<consumer_info> listed{};           ///< only on the group's coordinator
  std::string_view state{};                      ///< a constant
};

/// The registry calls these under its lock, on any thread. Either may be empty.
struct connection_controls {
  /// The bytes received and sent so far.
  std::function<std::optional<std::pair<std::uint64_t, std::uint64_t>>()> count_bytes{};
  /// Must not wait for the connection to end.
  std::function<void(const std::string& reason)> close{};
};

/// Any thread.
class connection_registry {
public:
  connection_registry();

  /// Without traffic and channels.
  [[nodiscard]] std::vector<connection_info> connections() const;
  /// Adds the traffic, with the mean rates since an earlier call or since the connection opened.
  void add_traffic(std::vector<connection_info>& to, wall_time now);
  /// @returns false: there are more than `most`, and some are left out
  bool add_channels(std::vector<connection_info>& to, std::size_t most) const;
  /// The AMQP connections, and their channels.
  [[nodiscard]] std::pair<std::uint64_t, std::uint64_t> count_amqp() const;
  /// Starts to close it, if `can_close`. None: there is no such connection.
  std::optional<connection_info> close(std::uint64_t id, const std::string& reason);
  /// One for each subscription, without what only the leaders know.
  [[nodiscard]] std::vector<consumer_info> consumers() const;
  [[nodiscard]] std::uint64_t size() const;

  void set_members(const std::string& group, group_members members);
  /// @param state a constant
  void set_group_state(const std::string& group, std::string_view state);
  [[nodiscard]] std::vector<std::string> groups_with_members(const std::string& topic) const;
  [[nodiscard]] std::uint32_t member_count(const std::string& topic,
                                           const std::string& group) const;

private:
  friend class registered_connection;
  struct traffic_sample {
    wall_time at;
    std::uint64_t received = 0, sent = 0;
  };
  struct entry {
    connection_info info;
    traffic_sample older, newer;
    connection_controls controls{};
    std::vector<channel_info> channels{};
    std::map<std::uint64_t, consumer_info> subscriptions{};
  };
  mutable std::mutex guard_;
  std::map<std::uint64_t, entry> entries_;
  std::map<std::string, group_members> members_;
  std::uint64_t last_id_;
};

/// Lists a connection for as long as this object lives. Any thread.
class registered_connection {
public:
  /// Sets `id` and `opened`, and shortens a long `client`.
  registered_connection(std::shared_ptr<connection_registry> registry, connection_info info);
  ~registered_connection();
  registered_connection(const registered_connection&) = delete;
  registered_connection& operator=(const registered_connection&) = delete;

  void set_controls(connection_controls controls);
  void set_login(std::string login);
  /// Sets `channel_count`.
  void set_amqp(amqp_connection_info amqp);
  /// @param key chosen by the caller @param consumer its topic, group, name and prefetch
  void subscribe(std::uint64_t key, consumer_info consumer);
  /// An unknown key is ignored.
  void unsubscribe(std::uint64_t key);

private:
  const std::shared_ptr<connection_registry> registry_;
  std::uint64_t id_ = 0;
};

} // namespace waybill
