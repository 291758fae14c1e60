// A take's arguments, and its messages as JSON.
#include "net/api/messages/operations.hpp"
#include "storage/model/records_codec.hpp"

#include "net/admin/requests.hpp"
#include "net/api/answers/answers.hpp"

namespace waybill::api {

namespace {

constexpr std::uint64_t message_fields_bytes = 200; ///< about

milliseconds wait_of(const call& c) {
  const auto wait = c.span("wait").value_or(milliseconds{0});
  if (const auto most = c.node().bounds.http.wait_max; wait > most)
    throw bad_argument("`wait` must be at most " + to_string(limit_value{most}) +
                       " (http.wait-max): use a shorter wait, and poll again");
  return wait;
}

std::string take_filter(const call& c) {
  admin::filter_request request;
  c.read(admin::filter_arguments(request));
  return admin::filter_of(request).value_or("");
}

/// The node cannot know which instance asks, so the client puts that in the group's name. Instances
/// that shared a name would each get only a part of the messages.
void read_broadcast(const call& c, frontend::request_to_take& request) {
  request.is_broadcast = c.flag("broadcast").value_or(false);
  const auto& group = request.group;
  if (request.is_broadcast && (group.find('.') == std::string::npos || group.ends_with('.')))
    throw bad_argument("with `broadcast`, each instance needs a group of its own: name it "
                       "GROUP.INSTANCE, such as " +
                       group.substr(0, group.find('.')) + ".web-1");
  if (c.has("expires") && !request.is_broadcast)
    throw bad_argument("`expires` goes with `broadcast`; for another group, set it with PATCH");
  request.expires = c.span("expires").value_or(milliseconds{0});
}

/// Reads a batch once for all its messages.
class batch_reader {
public:
  /// `what` outlives the reader.
  browsed_message read(const frontend::leased_message& what) {
    if (const auto batch = what.batch.view(); std::exchange(start_, batch.data()) != batch.data()) {
      messages_ = value_of(read_batch(batch));
      times_ = value_of(times_of(batch, message_offset{}, what.published));
    }
    const auto& m = messages_.at(what.position);
    const auto times = times_[message_offset{what.position}];
    return {what.lease.partition,
            what.lease.offset,
            what.published,
            std::string{m.key},
            {m.headers.begin(), m.headers.end()},
            std::string{m.body},
            times.not_before,
            times.expires};
  }

private:
  const char* start_ = nullptr; ///< of the batch that was read last
  std::vector<message_view> messages_;
  timed_messages times_;
};

reply format_messages(const std::string& topic, const frontend::take_report& report) {
  auto messages = json::array();
  batch_reader reader;
  for (const auto& each : report.messages) {
    const auto& message = reader.read(each);
    leased_message leased{admin::view_of(topic, message), lease_text(each.lease), report.expires};
    leased.message.attempt = each.attempt;
    messages.push_back(json_of(leased));
  }
  return json_of(taken_messages{{std::move(messages)}, report.created});
}

} // namespace

void take_messages(request_limit& limit, const call& c, responder respond) {
  const need on{need::kind::consume, c.name("topic"), c.name("group")};
  c.by()->require(on);
  if (!c.node().shows_bodies)
    throw problem{
        {ec::not_allowed,
         "this node shows no messages over HTTP (http.bodies = false): consume with a client"}};
  const auto& login = c.by()->login();
  frontend::request_to_take request{
      .topic = on.topic,
      .group = on.group,
      .consumer =
          c.text("consumer").value_or(login.who.user + " at " + login.address + " over HTTP"),
      .messages_max = c.count("max"),
      .wait = wait_of(c),
      .lease = lease_span(c, "lease"),
      .has_gone = c.request().from.has_gone,
      .filter = take_filter(c)};
  read_broadcast(c, request);
  c.node().requests->take(
      login, std::move(request),
      [&node = c.node(), who = login.who, topic = on.topic,
       respond = limit.admit(std::move(respond))](result<frontend::take_report> report) {
        if (!report) {
          const auto ended = login_error(node, who);
          return respond(0, [ended, why = report.error()]() -> reply {
            throw ended ? login_problem(*ended) : problem{why};
          });
        }
        std::uint64_t bytes = 0;
        for (const auto& each : report->messages)
          bytes += each.bytes + message_fields_bytes;
        respond(bytes,
                [topic, taken = *std::move(report)] { return format_messages(topic, taken); });
      });
}

} // namespace waybill::api
