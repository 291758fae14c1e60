// Keeps a client's own alarms until a node has heard them. On the loop.
#pragma once

#include "net/client/core.hpp"
#include "net/client/link.hpp"

#include <map>

namespace waybill::client_parts {

class alarm_teller final : public link_user, public std::enable_shared_from_this<alarm_teller> {
public:
  /// Both outlive every call.
  alarm_teller(const core& owner, link& over) : core_{owner}, link_{over} {}

  /// Replaces what is still untold of that source and name.
  void tell(std::string source, told_alarm what, milliseconds stays);
  /// For a client that ends: waits a moment for a node that is there to hear the rest.
  [[nodiscard]] kj::Promise<void> last_words();

private:
  using key = std::pair<std::string, std::string>; ///< source and name
  struct word {
    told_alarm what;
    milliseconds stays{};
    std::uint64_t number = 0;
  };
  void session_up() override { send(); }
  void session_down(const failure& /*why*/) override { under_way_ = 0; }
  void refused(const failure& why) override;
  void send();
  void answered(const key& which, std::uint64_t number, const std::optional<failure>& why);

  const core& core_;
  link& link_;
  std::map<key, word> untold_;
  std::uint64_t last_number_ = 0;
  std::uint64_t calls_ = 0, under_way_ = 0; ///< 0: no call is under way
  bool was_refused_ = false;                ///< the log says so once
};

} // namespace waybill::client_parts
