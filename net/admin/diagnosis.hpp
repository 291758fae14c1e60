// Why a group lags: the leaders' findings, gathered by cause. The command line prints this, and the
// console shows it.
#pragma once

#include "net/admin/open_transactions.hpp"

namespace waybill::admin {

/// The gravest first.
enum class cause_level : std::uint8_t { critical, warning, notice, good };

struct group_cause {
  std::string cause; ///< as in `group_finding`
  std::string_view title;
  cause_level level = cause_level::good;
  std::uint32_t partition = 0; ///< the one with most messages, which `says` is about
  std::uint32_t partitions = 0;
  std::uint64_t messages = 0;
  std::string says{}, command{};
  std::string first{};                          ///< a message id; empty: none
  std::vector<std::string> consumers{};         ///< at most `cause_details_max`, like the next
  std::vector<open_transaction> transactions{}; ///< that hold the group up
};
inline constexpr std::size_t cause_details_max = 10;

struct group_diagnosis {
  std::vector<group_cause> causes; ///< by level, and then by messages
};
WAYBILL_HAS_TABLE(group_diagnosis);

/// Without `transactions`. @param findings one for each partition
[[nodiscard]] group_diagnosis causes_of(const std::string& topic,
                                        const std::vector<group_finding>& findings);
/// With the transactions that the caller may see.
[[nodiscard]] group_diagnosis diagnosis_of(admin_api& cluster, const std::string& topic,
                                           const std::vector<group_finding>& findings);

} // namespace waybill::admin
