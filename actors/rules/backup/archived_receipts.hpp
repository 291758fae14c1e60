// Judges receipts by the bases of an archive. Receipts of one entry that follow each other are kept
// as one, so millions of them take little memory. Pure. Source: docs/backup.md.
#pragma once

#include "actors/rules/backup/base_index.hpp"

#include <functional>
#include <tuple>

namespace waybill {

/// Ascending: of the findings in several bases, the highest counts.
enum class archive_verdict : std::uint8_t {
  not_in_backup,
  different, ///< another entry is at its position
  settled,   ///< its entry was deleted before the backup, as no group needed it
  in_backup
};

class archived_receipts {
public:
  void add(const receipt& claimed);
  [[nodiscard]] bool empty() const { return claims_.empty(); }

  /// An entry that was read from a base, and that a restore can reach.
  /// @param base outlives this object, as below
  void found(std::string_view base, const std::string& topic, const entry& there);
  /// The gaps of a partition before a valid state. @param epochs of that state
  void found_gaps(std::string_view base, const std::string& topic, std::uint32_t partition,
                  const dropped_books& gaps, std::span<const epoch_begin> epochs);

  /// Each receipt, in the order in which they were added, with the base that decided.
  void for_each(const std::function<void(const receipt&, archive_verdict, std::string_view base)>&
                    visit) const;

private:
  using entry_key = std::tuple<std::string, std::uint32_t, log_index>;
  using claims_by_entry = std::multimap<entry_key, std::size_t>;
  struct claim {
    claims_by_entry::const_iterator key;
    log_position entry;
    offset_range offsets;
    archive_verdict verdict = archive_verdict::not_in_backup;
    offset_range proved{}; ///< other offsets are `different`
    std::string_view base{};

    void improve(archive_verdict found, offset_range held, std::string_view in_base);
  };

  std::vector<claim> claims_;
  claims_by_entry by_entry_;
};

} // namespace waybill
