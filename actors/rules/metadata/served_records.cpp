// A digest is the exclusive or of its records' hashes, so a change costs the same at any size.
#include "actors/rules/metadata/served_records.hpp"

#include "storage/model/entry.hpp"

#include <utility>

namespace waybill::metadata {

std::size_t served_records::bucket_of(std::string_view key) {
  return hash_of(key).low % bucket_count;
}

bool served_records::take(const std::string& key, const coordinator_record& now) {
  const auto number = bucket_of(key);
  auto& hashes = buckets_[number];
  const auto hash = now.version == 0 ? 0 : hash_of(key + '\n' + now.text).low;
  const auto difference = std::exchange(hashes[key], hash) ^ hash;
  if (now.version == 0)
    hashes.erase(key);
  digests_[number] ^= difference;
  digest_ ^= difference;
  return difference != 0;
}

} // namespace waybill::metadata
