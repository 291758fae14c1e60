// Tells one listener on this node that a partition which the node leads may need looking after: its
// leader has begun, or it has new dead letters. The bell says nothing more; the leader has the
// facts.
#pragma once

#include "storage/model/types.hpp"

#include <functional>
#include <mutex>
#include <string>

namespace waybill {

/// Any thread.
class partition_bell {
public:
  /// Gets the topic's name, and an offset below which no dead letter is new.
  using listener_type = std::function<void(const std::string&, message_offset)>;

  /// @param listener is called on the leader's thread, and must not block; empty: none
  void listen(listener_type listener) {
    const std::lock_guard lock{guard_};
    listener_ = std::move(listener);
  }
  void ring(const std::string& topic, message_offset from) const {
    const std::lock_guard lock{guard_};
    if (listener_)
      listener_(topic, from);
  }

private:
  mutable std::mutex guard_;
  listener_type listener_;
};

} // namespace waybill
