// The main function of every Catch2 program. It evens out the defaults of Catch2 2 and 3.
#define CATCH_CONFIG_RUNNER
#include <catch2/catch.hpp>

int main(int argc, char** argv) {
  Catch::Session session;
  auto& config = session.configData();
  // The same on every machine, unless `--rng-seed N` or `--rng-seed time` says otherwise.
  config.rngSeed = 1;
  // A filter that matches no test case is a failure: ctest selects cases by their file's name.
#if CATCH_VERSION_MAJOR >= 3
  config.warnings = Catch::WarnAbout::UnmatchedTestSpec;
#else
  config.warnings = Catch::WarnAbout::NoTests;
#endif
  return session.run(argc, argv);
}
