// Asks whether exactly the messages of receipts are in the log.
#pragma once

#include "net/admin/operation.hpp"

#include <atomic>
#include <set>

namespace waybill::admin {

struct receipt_verdict {
  std::string verdict;
  std::string detail;
  bool good = false;
  std::vector<replica_verdict> replicas{};
  transaction_state transaction = transaction_state::committed; ///< also of a plain message
};

struct verified_receipt {
  std::string_view receipt;
  const receipt_verdict* found = nullptr;
};
WAYBILL_HAS_TABLE(verified_receipt);
struct receipt_counts {
  std::uint64_t receipts = 0, proved = 0, not_proved = 0, not_asked = 0;
};
WAYBILL_HAS_TABLE(receipt_counts);

[[nodiscard]] json verdict_json(const std::string& text, const receipt_verdict& found);
/// The receipts in lines of text, without empty lines, notes (#), and white space and quotes.
[[nodiscard]] std::vector<std::string_view> receipts_in(std::string_view lines);

/// Counts over several calls. A partition that has not answered is not asked again.
class verifier {
public:
  using listener = std::function<void(const std::string& text, const receipt_verdict&)>;
  /// `tell` hears of each text in turn, and may throw to end the call.
  void verify(admin_api& depot, const std::vector<std::string>& texts, const listener& tell);
  /// Counts a verdict that was reached in another way.
  void count(const receipt_verdict& found);

  [[nodiscard]] std::uint64_t asked() const { return asked_; } ///< any thread
  [[nodiscard]] std::uint64_t proved() const { return good_; }
  [[nodiscard]] std::uint64_t unasked() const { return unasked_; }
  [[nodiscard]] json summary() const;

private:
  std::vector<std::optional<verification>>
  ask_all(admin_api& depot, const std::vector<std::optional<receipt>>& parsed) const;
  receipt_verdict ask(admin_api& depot, const std::optional<receipt>& parsed);

  std::atomic<std::uint64_t> asked_ = 0;
  std::uint64_t good_ = 0, unasked_ = 0;
  std::set<std::pair<std::string, std::uint32_t>> silent_;
};

} // namespace waybill::admin
