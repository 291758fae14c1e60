// `waybill-simulate-metadata`: random histories of a cluster's metadata.
#include "metadata_history.hpp"

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include <atomic>
#include <iostream>
#include <mutex>
#include <random>
#include <thread>
#include <unistd.h>

namespace {

using namespace waybill::simulation;

constexpr const char* explanation =
    R"(Example:
  waybill-simulate-metadata --histories 100000
  waybill-simulate-metadata --seed 4711 --trace

In each history, clients change topics, users and the other records while ZooKeeper is emptied and
rolled back, and nodes stop, lose their disks, join and leave. The same seed gives the same history.
Exit status: 0 every promise was kept; 1 one was broken.)";

struct options {
  std::uint64_t seed = std::random_device{}(), histories = 1'000;
  unsigned jobs = std::max(1u, std::thread::hardware_concurrency());
  metadata_mistake planted = metadata_mistake::none;
  bool is_traced = false, is_json = false;
};

struct totals {
  std::uint64_t histories = 0;
  std::map<std::string, std::uint64_t> sightings;
  std::map<std::uint64_t, std::string> broken; ///< by seed
};

totals search(const options& o) {
  totals all;
  std::mutex guard;
  std::atomic<std::uint64_t> next = 0;
  const bool shows_progress = ::isatty(STDERR_FILENO) == 1;
  const auto work = [&] {
    for (auto number = next++; number < o.histories; number = next++) {
      const auto found =
          run_metadata_history(o.seed + number, o.planted, o.is_traced ? &std::cout : nullptr);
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

int run(int argc, char** argv) {
  options o;
  std::map<std::string, metadata_mistake> mistakes;
  for (std::size_t number = 0; number < metadata_mistake_names.size(); ++number)
    mistakes.emplace(metadata_mistake_names.at(number), static_cast<metadata_mistake>(number));
  std::string planted = "none";
  CLI::App app{"Simulates the metadata of clusters whose ZooKeeper loses its data"};
  app.footer(explanation);
  app.add_option("--seed", o.seed, "Of the first history; random by default");
  app.add_option("--histories", o.histories, "How many")->capture_default_str();
  app.add_option("--jobs", o.jobs, "Processors to use")->check(CLI::PositiveNumber);
  app.add_option("--mistake", planted, "Plant this mistake")->check(CLI::IsMember(mistakes));
  app.add_flag("--trace", o.is_traced, "Print the history of --seed alone");
  app.add_flag("--json", o.is_json, "One line for programs");
  CLI11_PARSE(app, argc, argv);
  o.planted = mistakes.at(planted);
  o.histories = o.is_traced ? 1 : o.histories;
  const auto all = search(o);
  print(all, o);
  return all.broken.empty() ? 0 : 1;
}

} // namespace

int main(int argc, char** argv) {
  try {
    return run(argc, argv);
  } catch (const std::exception& e) {
    std::cerr << "waybill-simulate-metadata: " << e.what() << "\n";
    return 2;
  }
}
