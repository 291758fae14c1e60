// `waybill bench`: the workloads of tests/peers against a node, beside the floor of the disk in the
// same run.
#include "apps/waybill/bench/measurement.hpp"
#include "apps/waybill/common/signals.hpp"

namespace waybill::cli {

namespace {

using bench::plan;
using bench::workload;

/// A plan, and the options that still have to be put into it.
struct wanted {
  plan what;
  std::optional<milliseconds> span{}, warm_up{}, linger{};
  std::string floor_dir = ".";
  bool text = false;
};

status run(context& c, wanted w) {
  w.what.span = w.span.value_or(w.what.span);
  w.what.warm_up = w.warm_up.value_or(w.what.warm_up);
  w.what.linger = w.linger.value_or(w.what.linger);
  // Random bytes do not compress, so such a run would measure nothing.
  if (w.text || w.what.compress_level > 0)
    w.what.made_of = bench::bodies::text;
  const auto found = bench::measure(c, w.what, w.floor_dir);
  answer(c, bench::row_json(found.figures, WAYBILL_VERSION), bench::row_text(found.figures));
  for (const auto& doubt : bench::doubts(found.figures))
    c.err.note(doubt);
  for (const auto& fault : found.faults)
    report_error(c, stop_signal::requested() ? "stopping" : "unconfirmed", fault, true);
  return found.faults.empty() ? status::done : status::failed;
}

void add_number(command_spec& command, const char* name, std::uint32_t& target, std::uint64_t most,
                const char* about) {
  command.add_option(name, target, about)
      ->type_name("N")
      ->check(whole_number(1, most))
      ->capture_default_str();
}

/// The options that every workload has.
void add_common(command_spec& command, const std::shared_ptr<wanted>& w) {
  const bool is_stamped = bench::has_consumer(w->what.what);
  command.add_option("--size", w->what.size, "Message body size in bytes")
      ->type_name("N")
      ->check(whole_number(is_stamped ? bench::stamp_bytes : 0, 16u << 20))
      ->capture_default_str();
  auto* span = add_duration(command, "--seconds", w->span,
                            "How long to publish (" + to_string(w->what.span) + ")");
  command
      .add_option("-n,--messages", w->what.messages,
                  "Publish this many messages per producer instead")
      ->type_name("N")
      ->check(whole_number(1, 1'000'000'000'000))
      ->excludes(span);
  add_number(command, "-p,--partitions", w->what.partitions, 1'000,
             "Partitions of each benchmark topic");
  command.add_option("--idle", w->what.idle, "Number of additional idle producer sessions")
      ->type_name("N")
      ->check(whole_number(0, 1'000'000))
      ->capture_default_str();
  if (w->what.warm_up > milliseconds{0})
    add_duration(command, "--warm-up", w->warm_up,
                 "Warm-up time, which is not measured (" + to_string(w->what.warm_up) + ")");
  command
      .add_option("--floor-dir", w->floor_dir,
                  "Directory for the disk baseline; use the node's disk if possible")
      ->type_name("DIR")
      ->capture_default_str();
}

/// For the workloads in which several messages are under way together.
void add_window(command_spec& command, const std::shared_ptr<wanted>& w) {
  add_number(command, "--window", w->what.window, 10'000'000,
             "Maximum unconfirmed messages per producer");
  add_number(command, "--batch", w->what.batch, 10'000, "Maximum messages per batch");
  add_number(command, "--in-flight", w->what.in_flight, 10'000, "Maximum unconfirmed batches");
  command.add_flag("--text", w->text, "Use lines of text as bodies instead of random bytes");
  add_compress(command, w->what.compress_level);
  add_duration(command, "--linger", w->linger,
               "How long a batch waits for more messages (" + to_string(w->what.linger) + ")");
}

void add_transactional(command_spec& command, const std::shared_ptr<wanted>& w) {
  command.add_flag("--transactional", w->what.is_transactional,
                   "Prepare each message, and count it when it is committed");
}

struct about {
  const char* name;
  const char* description;
  const char* example;
};

command_spec& add(command_spec& app, context& c, const std::shared_ptr<wanted>& w, const about& a) {
  auto& command = *app.add_subcommand(a.name, a.description);
  add_common(command, w);
  command.footer(std::string{"Example: "} + a.example);
  command.callback([w, &c] { c.run = [w, &c] { return run(c, *w); }; });
  return command;
}

std::shared_ptr<wanted> usual(workload what) {
  return std::make_shared<wanted>(wanted{.what = bench::usual_plan(what)});
}

} // namespace

void add_bench_commands(command_spec& app, context& c) {
  auto& all = *app.add_subcommand("bench", "Benchmark a node and compare it with the raw disk");
  all.require_subcommand(1);
  all.footer("Each benchmark creates its own topics and deletes them afterwards. --json prints a "
             "row in the format of tests/peers, which measures other brokers in the same way. "
             "--compress implies --text, so compare it with a --text run to see what it saves.\n"
             "Example: waybill bench publish --floor-dir /var/lib/waybill");

  auto w = usual(workload::publish);
  auto* command = &add(all, c, w,
                       {"publish", "W1: publish throughput and cost per message",
                        "waybill bench publish --size 1024 --window 4000 --json"});
  add_window(*command, w);
  add_transactional(*command, w);
  w = usual(workload::latency);
  command = &add(all, c, w,
                 {"latency", "W2: confirm latency, one message at a time",
                  "waybill bench latency --floor-dir /var/lib/waybill"});
  add_transactional(*command, w);
  w = usual(workload::end_to_end);
  command = &add(all, c, w,
                 {"end-to-end", "W3: as W1, with a consumer that acknowledges each message",
                  "waybill bench end-to-end --seconds 20"});
  add_window(*command, w);
  add_number(*command, "--prefetch", w->what.prefetch, 1'000'000,
             "Maximum unacked messages of the consumer");
  w = usual(workload::paced);
  command = &add(all, c, w,
                 {"paced", "W3 at a fixed rate: latency from scheduled send to delivery",
                  "waybill bench paced --rate 5000"});
  add_number(*command, "--rate", w->what.rate, 10'000'000, "Messages per second");
  add_window(*command, w);
  add_number(*command, "--prefetch", w->what.prefetch, 1'000'000,
             "Maximum unacked messages of the consumer");
  w = usual(workload::fan_in);
  command = &add(all, c, w,
                 {"fan-in", "W4: several producers, each with its own topic and connection",
                  "waybill bench fan-in --producers 8"});
  add_number(*command, "--producers", w->what.producers, 1'000,
             "Number of producers, each with its own topic");
  add_window(*command, w);
  w = usual(workload::filter);
  command = &add(all, c, w,
                 {"filter", "How fast a tag filter that matches 1 % passes over a backlog",
                  "waybill bench filter --messages 1000000"});
  add_window(*command, w);
}

} // namespace waybill::cli
