// The entry for libFuzzer. It writes the seeds into the folder that WAYBILL_FUZZ_SEEDS names.
#include "tests/kafka/fuzz/request_trial.hpp"

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <fstream>

// NOLINTBEGIN(readability-identifier-naming): libFuzzer chooses these names
extern "C" int LLVMFuzzerInitialize(int* /*count*/, char*** /*words*/) {
  const char* const folder = std::getenv("WAYBILL_FUZZ_SEEDS");
  if (!folder)
    return 0;
  for (int number = 0; const auto& each : waybill::kafka::fuzz::request_seeds())
    std::ofstream{std::string{folder} + "/seed-" + std::to_string(++number)} << each;
  return 0;
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  const auto told = waybill::kafka::fuzz::try_request({reinterpret_cast<const char*>(bytes), size});
  if (!told.broken.empty()) {
    std::fprintf(stderr, "not true: %s\n", told.broken.c_str());
    std::abort();
  }
  return 0;
}
// NOLINTEND(readability-identifier-naming)
