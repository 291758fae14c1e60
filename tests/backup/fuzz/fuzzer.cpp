// The entry for libFuzzer. It writes the seed into the folder that WAYBILL_FUZZ_SEEDS names.
#include "tests/backup/fuzz/archive_trial.hpp"

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <fstream>

// NOLINTBEGIN(readability-identifier-naming): libFuzzer chooses these names
extern "C" int LLVMFuzzerInitialize(int* /*count*/, char*** /*words*/) {
  if (const char* const folder = std::getenv("WAYBILL_FUZZ_SEEDS"))
    std::ofstream{std::string{folder} + "/seed"} << waybill::test::archive_seed();
  return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  const auto trial = waybill::test::try_archive_file({reinterpret_cast<const char*>(bytes), size},
                                                     waybill::test::checksums::repaired);
  if (!trial.broken.empty()) {
    std::fprintf(stderr, "not true: %s\n", trial.broken.c_str());
    std::abort();
  }
  return 0;
}
// NOLINTEND(readability-identifier-naming)
