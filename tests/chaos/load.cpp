// Producers and consumers at work on the lines of a file while a cluster suffers; told to stop by
// the end of its standard input, it waits until every group has settled every confirmed message,
// and compares the cluster's books with what it was told. Every operation goes into the history.
// Each second it writes a line, a JSON object with its counts; the last one has `violations`, as
// far as they are not to be seen in the history.
#include "tests/chaos/workload.hpp"

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include <iostream>
#include <thread>

namespace {

using namespace std::chrono_literals;
using namespace waybill::chaos;
using json = nlohmann::json;
using steady_clock = std::chrono::steady_clock;

/// A thread whose error is a violation, and not the end of the program.
template <class Work>
std::thread at_work(tally& counts, std::string who, Work work) {
  return std::thread{[&counts, who = std::move(who), work = std::move(work)] {
    try {
      work();
    } catch (const std::exception& e) {
      counts.violated(who + " ended: " + e.what());
    }
  }};
}

/// One line: how it stands.
void tell(const tally& counts, json more = json::object()) {
  more.update({{"confirmed", counts.confirmed_count()}, {"settled", counts.settled_count()}});
  std::cout << more << std::endl;
}

/// What the cluster says is left to do, over all groups and partitions; nothing: no node says it.
std::optional<std::uint64_t> left(waybill::client& depot, const std::string& topic) {
  std::uint64_t sum = 0;
  try {
    for (const auto& group : depot.list_groups(topic))
      for (const auto& each : group.partitions)
        sum += each.ready + each.leased + each.delayed;
  } catch (const waybill::client_error&) {
    return std::nullopt;
  }
  return sum;
}

/// @returns whether everything was settled before nothing moved any more for `patience`
bool await_settled(const workload& work, waybill::client& depot, std::chrono::seconds patience) {
  std::optional<std::uint64_t> before;
  auto moved = steady_clock::now();
  while (steady_clock::now() - moved < patience) {
    if (const auto there = left(depot, work.options.topic)) {
      const auto open = work.counts.unsettled() + *there;
      if (open == 0)
        return true;
      if (open != before)
        moved = steady_clock::now();
      before = open;
    }
    std::this_thread::sleep_for(200ms);
  }
  return false;
}

/// @returns how many
std::uint64_t write_dead_letters(workload& work, waybill::client& depot, std::uint32_t partition,
                                 std::uint32_t group) {
  std::uint64_t count = 0;
  depot.list_dead_letters(
      work.options.topic, std::string{all_groups[group].name}, partition, {}, false,
      [&](const auto& found) {
        work.story.add(dead_letter{group, {partition, found.offset.value}, found.attempts});
        ++count;
        return true;
      });
  return count;
}

/// What one partition's leader has in its books, and what its groups' consumers were told.
void compare_groups(workload& work, waybill::client& depot, const waybill::partition_books& found) {
  const auto where = waybill::partition_text(work.options.topic, found.partition) + ": ";
  for (std::uint32_t group = 0; group < groups; ++group) {
    const auto books =
        std::ranges::find(found.groups, all_groups[group].name,
                          [](const auto& one) -> std::string_view { return one.group; });
    const auto dead = write_dead_letters(work, depot, found.partition, group);
    if (books == found.groups.end() || books->dead != dead ||
        books->acked + dead != found.confirmed)
      work.counts.violated(
          where + std::string{all_groups[group].name} + " has acknowledged " +
          (books == found.groups.end() ? "nothing" : std::to_string(books->acked)) + " of " +
          std::to_string(found.confirmed) + " messages, and has " + std::to_string(dead) +
          " dead letters");
  }
}

/// The cluster's own books: they balance on every node, and have what the producers and consumers
/// were told.
void audit(workload& work, waybill::client& depot) {
  const auto& topic = work.options.topic;
  std::uint64_t there = 0;
  for (const auto& each : depot.describe_topic(topic).partitions) {
    const auto leading = depot.audit(topic, each.number);
    there += leading.confirmed;
    compare_groups(work, depot, leading);
    for (const auto& node : each.replicas) {
      const auto where = waybill::partition_text(topic, each.number) + " on node " + node + ": ";
      const auto found = node == each.leader ? leading : depot.audit(topic, each.number, node);
      for (const auto& fault : found.faults)
        work.counts.violated(where + fault);
      if (!found.balances)
        work.counts.violated(where + "the books do not balance");
      if (found.confirmed != leading.confirmed)
        work.counts.violated(where + "the books have " + std::to_string(found.confirmed) +
                             " messages, the leader's " + std::to_string(leading.confirmed));
    }
  }
  if (there != work.counts.confirmed_count())
    work.counts.violated("the books have " + std::to_string(there) + " messages, producers hold " +
                         std::to_string(work.counts.confirmed_count()) + " receipts");
}

void make_groups(workload& work, waybill::client& depot) {
  for (std::uint32_t group = 0; group < groups; ++group) {
    const auto& each = all_groups[group];
    waybill::policy_change policy;
    policy.attempts_max = each.attempts_max;
    policy.lease = each.lease;
    policy.delay = redelivery_delay;
    policy.delay_max = redelivery_delay_max;
    policy.ordered = each.is_ordered;
    depot.set_group(work.options.topic, std::string{each.name}, policy);
    work.story.add(reading_group{group, each.attempts_max, each.lease, redelivery_delay_max,
                                 each.is_ordered, std::string{each.name}});
  }
}

void run(workload& work, std::chrono::seconds patience) {
  auto& counts = work.counts;
  auto depot = depot_of(work.options, "admin", 0);
  make_groups(work, depot);
  std::vector<std::thread> producers, others;
  for (std::uint32_t who = 0; who < work.options.producers; ++who)
    producers.push_back(
        at_work(counts, "producer " + std::to_string(who), [&work, who] { produce(work, who); }));
  for (std::uint32_t group = 0; group < groups; ++group)
    for (std::uint32_t who = 0; who < all_groups[group].consumers; ++who)
      others.push_back(at_work(counts, "a consumer of " + std::string{all_groups[group].name},
                               [&work, group, who] { consume(work, group, who); }));
  others.push_back(at_work(counts, "the watch", [&work] { watch_leaders(work); }));
  std::thread told{[&work] {
    for (std::string line; std::getline(std::cin, line);) {
    }
    work.producers_over = true;
  }};
  while (!work.producers_over) {
    tell(counts);
    std::this_thread::sleep_for(1s);
  }
  told.join();
  for (auto& each : producers)
    each.join();
  if (!await_settled(work, depot, patience)) {
    const auto there = left(depot, work.options.topic);
    counts.violated("consumers do not get on: " + std::to_string(counts.unsettled()) +
                    " confirmed messages never came to every group, " +
                    (there ? std::to_string(*there) + " are left by the cluster's count"
                           : "and no node says what is left"));
  }
  work.consumers_over = true;
  for (auto& each : others)
    each.join();
  const auto ended = work.story.now();
  audit(work, depot);
  work.story.add(closing{ended}); // only now: without its dead letters it would not be whole
}

std::vector<std::string> lines_of(const std::string& file) {
  std::ifstream in{file};
  std::vector<std::string> lines;
  for (std::string line; std::getline(in, line);)
    lines.push_back(std::move(line));
  if (lines.empty())
    throw std::runtime_error{file + " has no lines"};
  return lines;
}

} // namespace

int main(int argc, char** argv) {
  load_options o;
  std::string lines, story_file, receipts_file;
  std::uint32_t patience = 60;
  CLI::App app{"Load for tests/chaos/run: publishes and consumes until its standard input ends"};
  app.add_option("--servers", o.servers, "HOST:PORT, with commas between")
      ->delimiter(',')
      ->required();
  app.add_option("--file", lines, "Whose lines are published, again and again")->required();
  app.add_option("--history", story_file, "Where every operation is written")->required();
  app.add_option("--receipts", receipts_file, "Where every receipt is written")->required();
  app.add_option("--topic", o.topic, "Which is there, and empty")->required();
  app.add_option("--producers", o.producers);
  app.add_option("--rate", o.rate, "Messages a second, of all producers");
  app.add_option("--patience", patience, "Seconds without progress after which it gives up");
  CLI11_PARSE(app, argc, argv);
  tally counts;
  try {
    history_writer story{story_file};
    const std::unique_ptr<std::FILE, int (*)(std::FILE*)> receipts{
        std::fopen(receipts_file.c_str(), "w"), std::fclose};
    if (!receipts)
      throw std::runtime_error{receipts_file + " cannot be written"};
    workload work{.options = o,
                  .texts = bodies{lines_of(lines)},
                  .story = story,
                  .counts = counts,
                  .receipts = receipts.get()};
    run(work, std::chrono::seconds{patience});
    story.close();
  } catch (const std::exception& e) {
    counts.violated(e.what());
  }
  const auto found = counts.violations();
  tell(counts, {{"violations", found}});
  return found.empty() ? 0 : 1;
}
