// Names that one part of a node keeps up to date, and others look up.
#pragma once

#include <mutex>
#include <set>
#include <shared_mutex>
#include <string>

namespace waybill {

/// Any thread.
class name_set {
public:
  void insert(const std::string& name) {
    const std::lock_guard lock{guard_};
    names_.insert(name);
  }
  void erase(const std::string& name) {
    const std::lock_guard lock{guard_};
    names_.erase(name);
  }
  [[nodiscard]] bool contains(std::string_view name) const {
    const std::shared_lock lock{guard_};
    return names_.contains(name);
  }

private:
  mutable std::shared_mutex guard_;
  std::set<std::string, std::less<>> names_;
};

} // namespace waybill
