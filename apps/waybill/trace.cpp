// `waybill trace`: what happened to a message?
#include "apps/waybill/command.hpp"
#include "apps/waybill/output.hpp"
#include "apps/waybill/text.hpp"
#include "apps/waybill/trace_text.hpp"
#include "net/admin/letter_id.hpp"

namespace waybill::cli {

namespace {

constexpr const char* trace_explanation =
    R"(Example:
  waybill trace orders/0/17
  waybill trace orders --key order-17 --max 3

When it was received and from whom, on which nodes' disks it was and when, when it was committed; for each
group when it was delivered to whom, and how that ended; and where it went as a dead letter. Times are the
leader's. A receipt names a message as well.
It is read from the log of the message's partition. What every group has settled stays there for a while:
storage.history-bytes of the node. What is no longer recorded, or never was, is said to be so: a leader
writes down every few seconds what it sees, and what it had not written when it died is gone. Groups that
were deleted are told of as far as the log had to be read.
With --key: the newest messages with that key, in the partition that the client libraries choose for it;
if there is none, in the others, for a producer may choose the partition itself.
With --json a message is one object a line, its "steps" in order of time.
Exit status: 0 it is told; 1 there is no such message, or the node could not be asked.)";

struct trace_settings {
  std::string what;
  std::optional<std::string> key;
  std::uint32_t most = 10;
};

void show(const context& c, client& depot, const message_place& of) {
  const auto story = depot.trace(of.topic, of.id.partition, of.id.offset);
  print(c.json_wanted ? json_line(trace_json(of.topic, of.id.partition, story))
                      : trace_text(of.topic, of.id.partition, story));
}

status trace_key(context& c, client& depot, const trace_settings& s) {
  const auto looking = [&](std::uint32_t partition, wall_time before) {
    if (c.err.shows_progress())
      c.err.show("looking at what came before " + iso_time(before) + " in " +
                 partition_text(s.what, partition));
    return true;
  };
  const auto tell = [&](std::uint32_t partition, const key_search& found) {
    c.err.clear();
    for (const auto offset : found.newest) {
      show(c, depot, {s.what, {partition, offset}});
      if (!c.json_wanted)
        print("\n");
    }
    for (const auto& each : left_out(partition_text(s.what, partition), found, "--max"))
      c.err.note(each);
  };
  if (find_key(depot, {s.what, *s.key, s.most}, looking, tell))
    return status::done;
  c.err.note("The log of " + printable(s.what, 200) + " holds no message with this key.");
  return status::failed;
}

status trace(context& c, const trace_settings& s) {
  const auto place = parse_place(s.what);
  if (s.key ? !is_valid_name(s.what) : !place)
    throw usage_error{s.key ? "With --key, name a topic."
                            : "Name a message as TOPIC/PARTITION/OFFSET, or a topic and --key."};
  client depot = c.connect();
  if (s.key)
    return trace_key(c, depot, s);
  show(c, depot, *place);
  return status::done;
}

} // namespace

void add_trace_command(CLI::App& app, context& c) {
  auto* command = app.add_subcommand("trace", "Tell what happened to a message, and when");
  auto s = std::make_shared<trace_settings>();
  command->add_option("MESSAGE", s->what, "TOPIC/PARTITION/OFFSET, or with --key a topic")
      ->required();
  command->add_option("-k,--key", s->key, "The newest messages with this key")->type_name("KEY");
  command->add_option("-n,--max,--most", s->most, "With --key: so many")
      ->type_name("N")
      ->check(whole_number(1, 1'000))
      ->capture_default_str();
  command->footer(trace_explanation);
  command->callback([s, &c] { c.run = [s, &c] { return trace(c, *s); }; });
}

} // namespace waybill::cli
