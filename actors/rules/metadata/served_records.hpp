// A summary of the records by which a node serves clients, as its subscribers have them. Two nodes
// compare it to find out whether, and where, their records differ.
#pragma once

#include "actors/rules/metadata/row.hpp"

namespace waybill::metadata {

class served_records {
public:
  static constexpr std::size_t bucket_count = 256;

  [[nodiscard]] static std::size_t bucket_of(std::string_view key);

  /// @returns whether the record is another than before
  bool take(const std::string& key, const coordinator_record& now);
  /// Never 0.
  [[nodiscard]] std::uint64_t digest() const { return digest_ | 1U; }
  /// One for each bucket.
  [[nodiscard]] const std::vector<std::uint64_t>& digests() const { return digests_; }
  /// The hashes of its records, by key.
  [[nodiscard]] const std::map<std::string, std::uint64_t>& bucket(std::size_t number) const {
    return buckets_.at(number);
  }

private:
  std::vector<std::map<std::string, std::uint64_t>> buckets_{bucket_count};
  std::vector<std::uint64_t> digests_ = std::vector<std::uint64_t>(bucket_count);
  std::uint64_t digest_ = 0;
};

} // namespace waybill::metadata
