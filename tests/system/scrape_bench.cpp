// What a scrape costs: fills a board as the leaders of many topics do, serves it over HTTP, and
// tells the processor time of the thread that answers, kernel's share and sending included. Exits
// with 1 if the median is beyond a bound.
#include "actors/figures/figures_board.hpp"
#include "actors/figures/metrics_page.hpp"
#include "net/http/http_server.hpp"
#include "tests/support/http_peer.hpp"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <cstdio>
#include <ctime>

namespace {

using namespace waybill;

struct house_plan {
  std::uint32_t topics = 1'000, partitions = 4, groups = 2;
};

double milliseconds_of_this_thread() {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return static_cast<double>(used.tv_sec) * 1e3 + static_cast<double>(used.tv_nsec) / 1e6;
}

partition_figures figures(const std::string& topic, const house_plan& plan, std::uint64_t seed) {
  partition_figures made;
  made.topic = topic;
  made.counted = {seed * 7'919, seed * 1'048'573, seed * 613, seed % 7};
  for (std::uint32_t g = 0; g < plan.groups; ++g) {
    group_figures group;
    group.counted.first = group.counted.acknowledged = seed * 7'919;
    group.ready = seed % 1'000;
    group.oldest = wall_time{milliseconds{1'797'731'505'453 + static_cast<std::int64_t>(seed)}};
    made.groups.emplace_back("group-" + std::to_string(g), group);
  }
  return made;
}

std::vector<std::unique_ptr<leader_place>> fill(const std::shared_ptr<figures_board>& board,
                                                const house_plan& plan) {
  std::vector<std::unique_ptr<leader_place>> places;
  for (std::uint32_t t = 0; t < plan.topics; ++t) {
    const auto topic = "orders-" + std::to_string(100'000 + t);
    for (std::uint32_t number = 0; number < plan.partitions; ++number) {
      places.push_back(
          std::make_unique<leader_place>(board, partition_id{topic_id{t + 1}, number}, topic));
      places.back()->put(figures(topic, plan, places.size()));
    }
  }
  return places;
}

/// The time that the answering thread had used at each request; the sizes of the pages are told
/// too.
std::vector<double> scrape(const std::shared_ptr<figures_board>& board, const metrics_frame& frame,
                           std::uint32_t scrapes, std::size_t& bytes) {
  std::vector<double> used;
  http::server_options options;
  options.listen = "127.0.0.1:0";
  options.routes = {
      {"/metrics", [&](const http::request&, const http::answerer& then) {
         used.push_back(milliseconds_of_this_thread());
         then({200, shared_bytes{metrics_page(*board, frame, text_form::prometheus)}});
       }}};
  options.log = [](const std::string& line) { std::fprintf(stderr, "%s\n", line.c_str()); };
  options.connections = [](std::uint64_t) {};
  options.answered = [](const std::string&, unsigned) {};
  auto server = http::http_server::start(std::move(options));
  if (!server)
    throw std::runtime_error{server.error().detail};
  for (std::uint32_t i = 0; i <= scrapes; ++i) // the last one tells what the one before has cost
    bytes = test::ask_http((*server)->port(), "GET /metrics").body.size();
  server->reset();
  return used;
}

} // namespace

int main(int argc, char** argv) {
  house_plan plan;
  std::uint32_t scrapes = 100;
  double ms_max = 10;
  CLI::App app{"Processor time of a scrape of /metrics.\n"
               "Example: waybill-scrape-bench --topics 1000 --groups 2"};
  app.add_option("--topics", plan.topics, "Topics that the node leads")->capture_default_str();
  app.add_option("--partitions", plan.partitions, "Partitions of each")->capture_default_str();
  app.add_option("--groups", plan.groups, "Groups of each")->capture_default_str();
  app.add_option("--scrapes", scrapes, "How many are measured")
      ->capture_default_str()
      ->check(CLI::PositiveNumber);
  app.add_option("--at-most-ms", ms_max, "What the median may be; beyond it the exit status is 1")
      ->capture_default_str()
      ->check(CLI::PositiveNumber);
  CLI11_PARSE(app, argc, argv);

  const auto board = std::make_shared<figures_board>();
  const auto places = fill(board, plan);
  metrics_frame frame;
  frame.bounds.http.metrics_topics_max = plan.topics;
  frame.bytes = 8u << 20;
  std::size_t bytes = 0;
  const auto used = scrape(board, frame, scrapes, bytes);
  std::vector<double> each;
  for (std::size_t i = 1; i < used.size(); ++i)
    each.push_back(used[i] - used[i - 1]);
  std::ranges::sort(each);
  const auto median = each[each.size() / 2];
  std::printf("%u topics, %u partitions and %u groups each: %.1f MB a scrape\n"
              "processor time of a scrape: median %.1f ms, 9 of 10 below %.1f ms\n",
              plan.topics, plan.partitions, plan.groups, static_cast<double>(bytes) / 1e6, median,
              each[each.size() * 9 / 10]);
  if (median <= ms_max)
    return 0;
  std::fprintf(stderr, "that is more than %.1f ms\n", ms_max);
  return 1;
}
