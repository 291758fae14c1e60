// What the outbox and the inbox cost, beside the same database alone. No test: a machine has its
// own pace.
#include "tests/ends/bench/figures.hpp"
#include "tests/ends/support.hpp"

#include <CLI/CLI.hpp>
#include <iomanip>
#include <iostream>
#include <unistd.h>

namespace waybill::ends_bench {

namespace {

constexpr const char* explanation =
    R"(Starts a node and PostgreSQL, with all files in $TMPDIR. In each round every figure is measured
for each database, right after what it is compared with. Numbers and ratios are medians of the rounds.
  outbox        a transaction for each order and its message of 100 bytes, until all are confirmed
  outbox-wake   the same, with `wake` after each commit
  once-N        `consume_once` with N together, until all acks are committed; the work is one insert
  send-N        `send` into a file from N threads, while the relay works
  relay         messages of 1 KiB from a full table, from the relay's start on
  delay         from a commit to its consumer, with commits 0 to 20 ms apart; also with `wake`
They are compared with:
  own           the same statements, with the outbox's or inbox's row, but without library, relay and
                broker, from one thread
  grouped       for send-64: one thread that commits 64 rows at once
  bare          the order or the work alone
  producer      a producer that sends as many messages, without a database
Example: waybill-ends-bench --rounds 5 --database postgresql --only outbox --only once-64)";

struct figure {
  std::string name;
  std::function<sample(const bench&)> measure;
  bool needs_file = false;
};

std::vector<figure> all_figures() {
  using enum waking;
  return {{"outbox", [](const bench& b) { return through_outbox(b, never); }},
          {"outbox-wake", [](const bench& b) { return through_outbox(b, after_each_commit); }},
          {"once-1", [](const bench& b) { return through_inbox(b, 1); }},
          {"once-64", [](const bench& b) { return through_inbox(b, 64); }},
          {"send-1", [](const bench& b) { return send_from_threads(b, 1); }, true},
          {"send-64", [](const bench& b) { return send_from_threads(b, 64); }, true},
          {"relay", relay_full_table},
          {"delay", [](const bench& b) { return commit_to_delivery(b, never); }},
          {"delay-wake", [](const bench& b) { return commit_to_delivery(b, after_each_commit); }}};
}

struct wishes {
  unsigned rounds = 3;
  double span_seconds = 1;
  std::string only_database;
  std::vector<std::string> only_figures;
  bool as_json = false;
};

/// One figure of one database, and each of its numbers in all rounds.
struct series {
  subject* db;
  figure what;
  std::map<std::string, std::vector<double>> rounds{};

  void add(const sample& round) {
    for (const auto& [name, value] : round) {
      rounds[name].push_back(value);
      if (name != "waybill" && round.contains("waybill"))
        rounds["of_" + name].push_back(round.at("waybill") / value);
    }
  }
};

void print_json(const series& s) {
  std::cout << R"({"database":")" << s.db->name << R"(","figure":")" << s.what.name << '"';
  for (const auto& [name, values] : s.rounds) {
    std::cout << ",\"" << name << R"(":{"median":)" << percentile(values, 0.5) << R"(,"rounds":[)";
    for (std::size_t i = 0; i < values.size(); ++i)
      std::cout << (i == 0 ? "" : ",") << values[i];
    std::cout << "]}";
  }
  std::cout << "}\n";
}

struct column {
  std::string number, title;
  int decimals;
};

/// The series that have the first column's number.
void print_table(const std::vector<series>& all, const std::string& title,
                 const std::vector<column>& columns) {
  bool has_title = false;
  for (const auto& each : all) {
    if (!each.rounds.contains(columns.front().number))
      continue;
    if (!std::exchange(has_title, true)) {
      std::cout << '\n' << std::left << std::setw(24) << title << std::right;
      for (const auto& c : columns)
        std::cout << std::setw(10) << c.title;
      std::cout << '\n';
    }
    std::cout << std::left << std::setw(12) << each.db->name << std::setw(12) << each.what.name
              << std::right << std::fixed;
    for (const auto& c : columns) {
      std::cout << std::setw(10) << std::setprecision(c.decimals);
      if (const auto found = each.rounds.find(c.number); found != each.rounds.end())
        std::cout << percentile(found->second, 0.5);
      else
        std::cout << '-';
    }
    std::cout << '\n';
  }
}

void print_tables(const std::vector<series>& all, const wishes& wanted) {
  std::cout << "Medians of " << wanted.rounds << (wanted.rounds == 1 ? " round" : " rounds") << ", "
            << wanted.span_seconds << " s for each part; --help explains the names.\n";
  print_table(all, "messages a second",
              {{"own", "own", 0},
               {"waybill", "waybill", 0},
               {"of_own", "of own", 2},
               {"bare", "bare", 0},
               {"of_bare", "of bare", 2}});
  print_table(
      all, "messages a second",
      {{"producer", "producer", 0}, {"waybill", "waybill", 0}, {"of_producer", "of it", 2}});
  print_table(all, "messages a second",
              {{"grouped", "grouped", 0}, {"waybill", "waybill", 0}, {"of_grouped", "of it", 2}});
  print_table(all, "milliseconds", {{"p50_ms", "p50", 1}, {"p99_ms", "p99", 1}});
}

void show_progress(const std::string& text) {
  if (::isatty(STDERR_FILENO) == 1)
    std::cerr << "\r\033[K" << text << std::flush;
}

void measure_all(const wishes& wanted) {
  show_progress("Starting the servers");
  const ends_test::node broker;
  const ends_test::folder files;
  std::optional<ends_test::postgresql_server> server;
  std::vector<subject> subjects;
  if (wanted.only_database != "postgresql")
    subjects.push_back(sqlite_subject(files / "bench.db"));
  if (wanted.only_database != "sqlite") {
    const auto name = server.emplace().make_database();
    subjects.push_back(postgresql_subject(server->connection(name)));
  }
  std::vector<series> all;
  for (auto& db : subjects)
    for (const auto& what : all_figures())
      if ((db.name == "sqlite" || !what.needs_file) &&
          (wanted.only_figures.empty() || std::ranges::count(wanted.only_figures, what.name) > 0))
        all.push_back({&db, what});
  if (all.empty())
    throw std::runtime_error{"`send` is measured for a file alone: leave out --database."};
  client depot{broker.address()};
  for (unsigned round = 1; round <= wanted.rounds; ++round)
    for (auto& each : all) {
      show_progress("Round " + std::to_string(round) + " of " + std::to_string(wanted.rounds) +
                    ": " + each.db->name + ", " + each.what.name);
      each.add(each.what.measure({depot, *each.db, seconds{wanted.span_seconds}}));
    }
  show_progress("");
  if (wanted.as_json)
    std::ranges::for_each(all, print_json);
  else
    print_tables(all, wanted);
}

} // namespace

} // namespace waybill::ends_bench

int main(int argc, char** argv) {
  using namespace waybill::ends_bench;
  wishes wanted;
  std::vector<std::string> names;
  for (const auto& each : all_figures())
    names.push_back(each.name);
  CLI::App app{"What the outbox and the inbox cost, beside the same database alone"};
  app.add_option("--rounds", wanted.rounds, "So many rounds (3)")->check(CLI::Range(1, 100));
  app.add_option("--seconds", wanted.span_seconds, "Of each timed part (1)")
      ->check(CLI::Range(0.05, 20.0));
  app.add_option("--database", wanted.only_database, "This one alone")
      ->check(CLI::IsMember({"sqlite", "postgresql"}));
  app.add_option("--only", wanted.only_figures, "These figures alone")->check(CLI::IsMember(names));
  app.add_flag("--json", wanted.as_json, "An object for each figure, with all rounds");
  app.footer(explanation);
  CLI11_PARSE(app, argc, argv);
  try {
    measure_all(wanted);
    return 0;
  } catch (const std::exception& e) {
    show_progress("");
    std::cerr << "waybill-ends-bench: " << e.what() << '\n';
    return 1;
  }
}
