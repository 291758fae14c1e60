// The names that clients know things by, where the node has another name for them.
#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace waybill {

/// By the node's own name. The limits on what is named bound its size. Any thread.
template <class Name>
class client_names {
public:
  using table = std::map<std::string, Name>;

  void set(const std::string& own, Name name) {
    const std::lock_guard lock{guard_};
    names_.insert_or_assign(own, std::move(name));
  }
  void erase(const std::string& own) {
    const std::lock_guard lock{guard_};
    names_.erase(own);
  }
  [[nodiscard]] std::optional<Name> find(const std::string& own) const {
    const std::lock_guard lock{guard_};
    const auto found = names_.find(own);
    return found == names_.end() ? std::nullopt : std::optional{found->second};
  }
  [[nodiscard]] table all() const {
    const std::lock_guard lock{guard_};
    return names_;
  }

private:
  mutable std::mutex guard_;
  table names_;
};

} // namespace waybill
