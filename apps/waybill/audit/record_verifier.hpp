// Verifies messages by position and content, for producers whose protocol has no receipts. Browsing
// gives a message and its entry, which together make a receipt that every replica checks.
#pragma once

#include "net/admin/letter_id.hpp"
#include "net/admin/verifying.hpp"

#include <map>
#include <span>

namespace waybill::cli {

/// Whether the line names the columns of a file of records.
[[nodiscard]] bool is_records_heading(std::string_view line);

/// A partition that has not answered is not asked again.
class record_verifier {
public:
  /// A verdict for each line, which is `TOPIC/PARTITION/OFFSET HASH`. @throws client_error
  [[nodiscard]] std::vector<admin::receipt_verdict> verify(admin_api& cluster,
                                                           const std::vector<std::string>& lines);

private:
  using partition_name = std::pair<std::string, std::uint32_t>;
  struct claim {
    message_offset offset;
    std::string hash;
    admin::receipt_verdict* verdict = nullptr;
  };

  /// @param claims ascending
  void verify_partition(admin_api& cluster, const partition_name& partition,
                        std::span<const claim> claims);
  /// @returns how many of the claims the page has covered: at least one
  std::size_t verify_page(admin_api& cluster, const partition_name& partition,
                          std::span<const claim> claims);

  admin::verifier replicas_;
  std::map<partition_name, admin::receipt_verdict> unavailable_;
};

} // namespace waybill::cli
