// `waybill trace`: what happened to a message?
#include "apps/waybill/audit/trace_text.hpp"
#include "apps/waybill/command.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/queue_names.hpp"
#include "apps/waybill/common/text.hpp"
#include "net/admin/browsing.hpp"
#include "net/admin/letter_id.hpp"
#include "storage/amqp/names.hpp"

namespace waybill::cli {

namespace {

constexpr const char* trace_explanation =
    R"(Example:
  waybill trace orders/0/17
  waybill trace orders --key order-17 --max 3

Shows when a message was received and from which producer, when each node stored it, and when it was
committed. For each group, it shows every delivery with its consumer and outcome, and where the
message went as a dead letter. Times are those of the leader. A receipt can be used instead of a
message id.

The history is read from the partition's log. Messages that every group has settled stay there for a
while (the topic's --history, and the node setting storage.history-bytes). Gaps in the history are
reported: a leader records events every few seconds, and unrecorded events are lost if it crashes.
Deleted groups appear only in the part of the log that had to be read.

--key traces the newest messages with that key. It searches the partition that the client libraries
select for the key. If there is no match, it searches the others, because a producer may choose the
partition itself.

A message from an AMQP client is followed by its exchange, routing key, properties and headers, if
you may read it.

With --json, each message is one object per line, with its "steps" in chronological order.
Exit status: 0 success; 1 there is no such message, or the node is unreachable.)";

struct trace_settings {
  std::string what;
  std::optional<std::string> key;
  std::uint32_t most = 10;
};

/// Of a message that may have come over AMQP. None if the user may not read it, or it has gone.
headers traced_headers(client& depot, const admin::message_place& of, const message_trace& story) {
  if (!story.is_there ||
      (!story.producer.starts_with(amqp::producer_prefix) && story.came_from.empty()))
    return {};
  try {
    return std::move(look_at(depot, of).messages.front().headers);
  } catch (const client_error&) { // the history is told all the same
    return {};
  }
}

void show(const context& c, client& depot, const admin::message_place& of) {
  const auto story = depot.trace(of.topic, of.id.partition, of.id.offset);
  const auto stored = traced_headers(depot, of, story);
  auto object = trace_json(of.topic, of.id.partition, story);
  auto text = trace_text(of.topic, of.id.partition, story);
  if (const auto queue = queue_text(depot, of.topic); !queue.empty())
    text += "Queue       " + queue + "\n";
  if (const auto fields = amqp_view_of(stored)) {
    object["amqp"] = json_of(*fields);
    text += header_rows{stored}.text(12);
  }
  answer(c, object, text);
}

status trace_key(context& c, client& depot, const trace_settings& s) {
  const auto looking = [&](std::uint32_t partition, wall_time before) {
    if (c.err.shows_progress())
      c.err.show("searching before " + iso_time(before) + " in " +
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

status trace(context& c, trace_settings s) {
  const auto place = admin::parse_place(s.what);
  if (s.key.has_value() == place.has_value())
    throw usage_error{s.key ? "With --key, specify a topic."
                            : "Specify a message as TOPIC/PARTITION/OFFSET, or a topic and --key."};
  if (s.key)
    s.what = topic_meant(c, s.what);
  client depot = c.connect();
  if (s.key)
    return trace_key(c, depot, s);
  show(c, depot, *place);
  return status::done;
}

} // namespace

void add_trace_command(command_spec& app, context& c) {
  auto* command = app.add_subcommand("trace", "Show the history of a message");
  auto s = std::make_shared<trace_settings>();
  command
      ->add_option("MESSAGE", s->what, "TOPIC/PARTITION/OFFSET, or with --key a topic or a queue")
      ->required();
  add_queue_vhost_option(*command, c);
  command->add_option("-k,--key", s->key, "Trace the newest messages with this key")
      ->type_name("KEY");
  command->add_option("-n,--max,--most", s->most, "With --key, trace at most N messages")
      ->type_name("N")
      ->check(whole_number(1, 1'000))
      ->capture_default_str();
  command->footer(trace_explanation);
  command->callback([s, &c] { c.run = [s, &c] { return trace(c, *s); }; });
}

} // namespace waybill::cli
