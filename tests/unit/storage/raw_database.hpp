// A closed store's databases, as they lie on the disk: for tests that damage them by hand.
#pragma once

#include "storage/model/entry.hpp"

#include <catch2/catch.hpp>
#include <leveldb/db.h>

#include <filesystem>
#include <memory>
#include <string>

namespace waybill::test {

inline std::unique_ptr<leveldb::DB> raw(const std::filesystem::path& path) {
  leveldb::DB* database = nullptr;
  const auto status = leveldb::DB::Open({}, path.string(), &database);
  INFO(status.ToString());
  REQUIRE(status.ok());
  return std::unique_ptr<leveldb::DB>{database};
}

/// Of an entry in a generation.
inline std::string key_of(std::uint64_t sequence) {
  std::string key;
  for (int i = 7; i >= 0; --i)
    key.push_back(static_cast<char>(sequence >> (8 * i)));
  return key;
}

inline std::string encoded(const entry& e) {
  std::string bytes;
  encode_entry(e, bytes);
  return bytes;
}

} // namespace waybill::test
