// A catalog's bytes: each key and its value as a text, in the order of the keys.
#include "actors/rules/backup/catalog.hpp"

#include "storage/kafka/group_state.hpp"
#include "storage/model/bytes.hpp"

namespace waybill {

std::string encode_catalog(const catalog_records& records) {
  std::string bytes;
  byte_writer out{bytes};
  for (const auto& [key, value] : records) {
    out.text(key);
    out.text(key.starts_with(kafka::group_prefix) ? kafka::group_for_backup(value) : value);
  }
  return bytes;
}

result<catalog_records> decode_catalog(std::string_view bytes) {
  catalog_records records;
  for (byte_reader in{bytes}; !in.whole();) {
    const auto key = in.text();
    const auto value = in.text();
    if (!in.good() || (!records.empty() && key <= records.rbegin()->first))
      return failure{ec::damaged, "record " + std::to_string(records.size() + 1) +
                                      " of the catalog is truncated or out of order"};
    records.emplace_hint(records.end(), key, value);
  }
  return records;
}

} // namespace waybill
