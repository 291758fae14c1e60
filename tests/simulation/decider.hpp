// The application behind prepared messages: its database, the decisions that it sends, and a
// checker that answers for the transactions whose decision never arrived.
#pragma once

#include "scene.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace waybill::simulation {

/// Its decisions are lost, late and doubled, and some are opposed, as by a checker that guesses.
class decider {
public:
  static constexpr const char* producer_group = "shop";

  explicit decider(scene& s) : scene_{s} {}
  /// A producer has its receipt.
  void prepared(const prepared_receipt& receipt);
  void tick();
  /// After the troubles the checker leaves one transaction undecided, until this call.
  void decide_last() { decides_all_ = true; }

private:
  struct decision {
    prepared_receipt receipt;
    choice what;
  };
  [[nodiscard]] choice look_up(const std::string& id);
  void send_after(std::uint64_t milliseconds_max, decision what);
  void send(std::vector<decision> decisions);
  void list(message_offset from);
  void check(const prepared_receipt& receipt);

  scene& scene_;
  std::map<std::string, choice> database_; ///< by id
  std::vector<decision> due_;              ///< they go out together
  milliseconds lists_at_{};
  std::optional<std::string> left_undecided_; ///< its id
  bool decides_all_ = false;
};

} // namespace waybill::simulation
