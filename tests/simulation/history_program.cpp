// The command line, the threads and the summary.
#include "history_program.hpp"

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include <atomic>
#include <iostream>
#include <mutex>
#include <random>
#include <thread>
#include <unistd.h>

namespace waybill::simulation {

namespace {

struct options {
  std::uint64_t seed = std::random_device{}(), histories = 1'000;
  unsigned jobs = std::max(1u, std::thread::hardware_concurrency());
  std::size_t planted = 0;
  bool is_traced = false, is_json = false;
};

struct totals {
  std::uint64_t histories = 0;
  std::map<std::string, std::uint64_t> sightings;
  std::map<std::uint64_t, std::string> broken; ///< by seed
};

totals search(const history_program& program, const options& o) {
  totals all;
  std::mutex guard;
  std::atomic<std::uint64_t> next = 0;
  const bool shows_progress = ::isatty(STDERR_FILENO) == 1;
  const auto work = [&] {
    for (auto number = next++; number < o.histories; number = next++) {
      const auto found = program.run({o.seed + number, o.planted, o.is_traced});
      const std::lock_guard lock{guard};
      if (++all.histories % 100 == 0 && shows_progress)
        std::cerr << all.histories << " histories\r" << std::flush;
      for (const auto& [name, times] : found.sightings)
        all.sightings[name] += times;
      if (found.broken) {
        all.broken[o.seed + number] = *found.broken;
        next = o.histories;
      }
    }
  };
  std::vector<std::jthread> threads;
  for (unsigned job = 0; job < o.jobs; ++job)
    threads.emplace_back(work);
  threads.clear(); // joins them
  return all;
}

void print(const totals& all, const options& o) {
  if (o.is_json) {
    std::cout << nlohmann::json{{"histories", all.histories},
                                {"seed", o.seed},
                                {"seen", all.sightings},
                                {"broken", all.broken}}
              << "\n";
    return;
  }
  for (const auto& [name, times] : all.sightings)
    std::cout << "  " << times << "  " << name << "\n";
  std::cout << all.histories << " histories from seed " << o.seed << ": "
            << (all.broken.empty() ? "every promise was kept" : "a promise was broken") << "\n";
  for (const auto& [seed, what] : all.broken)
    std::cout << "BROKEN with --seed " << seed << ": " << what << "\n";
}

int run(const history_program& program, int argc, char** argv) {
  options o;
  std::map<std::string, std::size_t> mistakes;
  for (std::size_t number = 0; number < program.mistakes.size(); ++number)
    mistakes.emplace(program.mistakes[number], number);
  std::string planted = "none";
  CLI::App app{program.summary};
  app.footer(program.explanation);
  app.add_option("--seed", o.seed, "Of the first history; random by default");
  app.add_option("--histories", o.histories, "How many")->capture_default_str();
  app.add_option("--jobs", o.jobs, "Processors to use")->check(CLI::PositiveNumber);
  app.add_option("--mistake", planted, "Plant this mistake")->check(CLI::IsMember(mistakes));
  app.add_flag("--trace", o.is_traced, "Print the history of --seed alone");
  app.add_flag("--json", o.is_json, "One line for programs");
  CLI11_PARSE(app, argc, argv);
  o.planted = mistakes.at(planted);
  o.histories = o.is_traced ? 1 : o.histories;
  const auto all = search(program, o);
  print(all, o);
  return all.broken.empty() ? 0 : 1;
}

} // namespace

int run_program(const history_program& program, int argc, char** argv) {
  try {
    return run(program, argc, argv);
  } catch (const std::exception& e) {
    std::cerr << program.name << ": " << e.what() << "\n";
    return 2;
  }
}

} // namespace waybill::simulation
