// The other nodes as the frontend reaches them, for data that no partition carries. The link
// supervisor and its `peer_relay` keep it. Bytes arrive in order, or their link ends.
#pragma once

#include "storage/model/types.hpp"

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace waybill {

/// Any thread.
class peer_board {
public:
  struct link {
    std::function<bool()> is_up;
    std::function<void(std::string)> send;
    /// For the other node's metadata actor. Empty: the link's version has no leases.
    std::function<void(std::string)> send_lease{};
  };
  struct peer {
    process_id process{};
    bool has_ended = false;               ///< that process
    std::shared_ptr<const link> latest{}; ///< null: there has been none to that process

    [[nodiscard]] bool is_up() const { return latest && latest->is_up(); }
  };
  /// Gets what another node has sent, and must not block. @returns the answer; empty: none
  using listener_type = std::function<std::string(std::string_view)>;

  /// Of a node that is not known: no process, and no link.
  [[nodiscard]] peer find(const std::string& node) const {
    const std::lock_guard lock{peers_guard_};
    const auto found = peers_.find(node);
    return found == peers_.end() ? peer{} : found->second;
  }
  [[nodiscard]] std::vector<std::string> nodes() const {
    const std::lock_guard lock{peers_guard_};
    std::vector<std::string> names;
    for (const auto& [name, each] : peers_)
      names.push_back(name);
    return names;
  }
  /// @param listener empty: none. An earlier one is not running any more when this returns.
  void listen(listener_type listener) {
    const std::lock_guard lock{listener_guard_};
    listener_ = std::move(listener);
  }

  // ---- For the actors
  /// News without a link changes nothing while one is up, since it may be older than that link.
  void update(const std::string& node, peer news) {
    const std::lock_guard lock{peers_guard_};
    if (auto& known = peers_[node]; news.latest || !known.is_up())
      std::swap(known, news);
  }
  /// Links refer to actors, and so must not outlive them.
  void clear() {
    const std::lock_guard lock{peers_guard_};
    peers_.clear();
  }
  [[nodiscard]] std::string receive(std::string_view bytes) const {
    const std::lock_guard lock{listener_guard_};
    return listener_ ? listener_(bytes) : std::string{};
  }

private:
  mutable std::mutex peers_guard_, listener_guard_;
  std::map<std::string, peer> peers_;
  listener_type listener_;
};

} // namespace waybill
