// Gathers a message's frames, routes it, and tells the client what became of it.
#include "net/amqp/publishing.hpp"

#include "actors/admin/topic_requests.hpp"
#include "actors/rules/delivery/redriven_batch.hpp"
#include "net/amqp/rules/publish_tally.hpp"
#include "storage/amqp/field_table.hpp"

namespace waybill::amqp {

namespace {

constexpr std::uint64_t further_queue_bytes = 400; ///< its place in the lane of each further queue

} // namespace

class publishing::publication final : public publish_waiter {
public:
  publication(const basic_publish& what, std::shared_ptr<channel_scope*> of)
      : message{what.exchange, what.routing_key}, is_mandatory_{what.mandatory}, scope_{std::move(
                                                                                     of)} {}

  /// @param confirms null: nothing is confirmed
  void expect(std::size_t queues, std::shared_ptr<confirm_window> confirms) {
    in_channel_ = (*scope_)->unanswered.begin();
    in_connection_ = (*scope_)->client.publishes.begin();
    (*scope_)->client.publishing_bytes += weight;
    confirms_ = std::move(confirms);
    if (confirms_)
      number_ = confirms_->begin();
    open_ = queues;
    tally_.routed(queues);
    if (open_ == 0)
      finish();
  }

  /// Before `expect`: the message goes nowhere, and its publisher is told so.
  void refuse(const failure& why) { why_ = why; }

  envelope message;
  std::optional<amqp::properties> given; ///< points into `message`; none before the header
  std::uint64_t body_bytes = 0, weight = 0;
  memory_reservation memory;
  bool is_doubtful = false; ///< this node may not know all bindings

private:
  void stored() override {
    is_stored_ = true;
    tally_.stored();
    one_less();
  }
  void queue_gone() override {
    tally_.queue_deleted();
    one_less();
  }
  void failed(const failure& why) override {
    if (!why_ || why_->code == ec::queue_full) // a full queue must not hide a graver failure
      why_ = why;
    one_less();
  }
  void overflowed() override {
    if (!why_)
      why_ = {ec::queue_full, "the queue is full, and the message has become a dead letter"};
    stored();
  }
  void one_less() {
    if (--open_ == 0)
      finish();
  }

  void finish() {
    auto* const scope = *scope_;
    if (!scope)
      return;
    if (!is_stored_ && !why_)
      found_no_queue(*scope);
    if (why_)
      ++scope->all.metrics().failed;
    else
      tally_.confirmed();
    if (why_ && confirms_)
      scope->client.socket->log_refusal("a message gets basic.nack: " + why_->detail);
    else if (why_ && scope->is_transactional)
      scope->incomplete = why_;
    else if (why_ && why_->code != ec::queue_full) // closing is the only word that it hears
      scope->fail({refusal_of(*why_), id::basic_publish});
    if (confirms_)
      confirms_->finish(number_,
                        why_ ? confirm_window::fate::failed : confirm_window::fate::stored);
    scope->client.publishing_bytes -= weight;
    scope->flush_soon();
    scope->unanswered.end(in_channel_);
    scope->client.publishes.end(in_connection_);
  }

  void found_no_queue(channel_scope& scope) {
    if (is_doubtful && (confirms_ || scope.is_transactional)) {
      why_ = {
          ec::unreachable,
          "this node knows no queue for it, and cannot reach the coordinator or the other nodes"};
    } else if (is_mandatory_) {
      tally_.returned();
      scope.write(id::basic_return)
          .u16(static_cast<std::uint16_t>(reply::no_route))
          .short_text("NO_ROUTE")
          .short_text(message.exchange())
          .short_text(message.routing_key());
      write_content(scope.client.out(), scope.number, {message.properties, message.body},
                    scope.client.frame_max);
    } else {
      scope.all.count_unroutable(scope.client.vhost, message.exchange());
    }
  }

  const bool is_mandatory_;
  const std::shared_ptr<channel_scope*> scope_;
  publish_tally tally_{(*scope_)->all.out.counts()};
  std::shared_ptr<confirm_window> confirms_;
  std::uint64_t number_ = 0;
  open_calls::round in_channel_, in_connection_;
  std::size_t open_ = 0;
  bool is_stored_ = false;
  std::optional<failure> why_;
};

// ---- Frames -------------------------------------------------------------------------------------

verdict publishing::begin(const basic_publish& what) {
  if (what.immediate)
    return refusal{reply::not_implemented, "immediate=true"};
  current_ = std::make_shared<publication>(what, scope_.alive);
  return std::nullopt;
}

verdict publishing::take_header(std::string_view payload) {
  if (is_of_other_class(payload))
    return refusal{reply::unexpected_frame, "expected a content header of class 60, got another"};
  const auto header = read_content_header(payload);
  auto& message = current_->message;
  auto& given = current_->given;
  if (header) {
    message.properties = header->properties;
    given = properties::read(message.properties);
  }
  if (!given)
    return refusal{reply::syntax_error, "the content header of a message is malformed"};
  if (auto why = check_properties(*given, scope_.client.user_name))
    return why;
  if (auto why = message.exchange() == topics_exchange ? check_key(*given) : std::nullopt)
    return why;
  if ((*given)[property::reply_to] == reply_queue) {
    if (scope_.reply_to.empty())
      return refusal{reply::precondition_failed, "fast reply consumer does not exist"};
    (*given)[property::reply_to] = scope_.reply_to;
    message.properties = given->write();
    given = properties::read(message.properties);
  }
  const auto& bounds = scope_.all.bounds().net;
  const auto beside = message.properties.size() + message.overhead();
  const auto body_max = scope_.all.body_bytes_max();
  if (header->body_bytes > body_max ||
      header->body_bytes + beside > bounds.message_bytes_max + amqp_properties_bytes_max)
    return refusal{reply::precondition_failed,
                   "message size " + std::to_string(header->body_bytes) + " with " +
                       std::to_string(beside) + " bytes of properties is larger than configured " +
                       "max size " + std::to_string(body_max) + " (net.message-bytes-max)"};
  current_->body_bytes = header->body_bytes;
  current_->weight = publication_bytes + beside + header->body_bytes;
  scope_.client.gathered_bytes += current_->weight;
  if (scope_.client.gathered_bytes > std::max(bounds.connection_bytes_max, current_->weight))
    return refusal{reply::precondition_failed,
                   "this connection's uncommitted transactions and incomplete messages are larger "
                   "than net.connection-bytes-max allows: commit more often"};
  message.body.reserve(header->body_bytes);
  return std::nullopt;
}

verdict publishing::take_content(const frame& what, memory_reservation& admitted) {
  if (what.type != (current_->given ? frame_type::body : frame_type::header))
    return refusal{reply::unexpected_frame, current_->given
                                                ? "expected content body, got another frame"
                                                : "expected content header, got another frame"};
  if (what.type == frame_type::header) {
    current_->memory = std::move(admitted);
    return take_header(what.payload);
  }
  auto& body = current_->message.body;
  if (what.payload.size() > current_->body_bytes - body.size())
    return refusal{reply::frame_error, "a message's body is longer than its header says"};
  body.append(what.payload);
  return std::nullopt;
}

bool publishing::is_whole() const {
  return current_ && current_->given && current_->message.body.size() == current_->body_bytes;
}

// ---- Routing ------------------------------------------------------------------------------------

/// The default exchange and `waybill.topics` reach everything, so there the target counts.
std::vector<need> publishing::needs() const {
  const auto& message = current_->message;
  if (message.exchange() == topics_exchange)
    return {{need::kind::publish, plain_topic_of(scope_.client.vhost, message.routing_key())}};
  if (!message.exchange().empty())
    return {{need::kind::publish, topic_of(scope_.client.vhost, message.exchange())}};
  std::vector<need> all;
  for (const auto key : routing_keys(message.routing_key(), current_->given->headers()))
    all.push_back({need::kind::publish, topic_of(scope_.client.vhost, key)});
  return all;
}

bool publishing::is_permitted() {
  const auto& user = scope_.client.user();
  const auto asked = needs();
  if (asked.size() == 1 && permitted_at_ == user.reviews() && permitted_ == asked.front().topic)
    return true;
  if (!user.may(asked))
    return false;
  permitted_ = asked.front().topic;
  permitted_at_ = user.reviews();
  return true;
}

/// A generated name tells the node that has its queue in memory, before any record does.
void publishing::add_unrecorded(std::span<const std::string_view> names,
                                const catalog::locked_view& view,
                                std::vector<queue_ptr>& into) const {
  const auto& vhost = scope_.client.vhost;
  for (const auto name : names)
    if (!node_tag_in(name).empty() && !view->find_queue(vhost, name) &&
        std::ranges::none_of(into, [name](const queue_ptr& each) { return each->name == name; }))
      if (auto queue = scope_.all.queues.memory().locate(vhost, name))
        into.push_back(std::move(queue));
}

/// Where the default exchange finds no queue, a topic of that name takes the message. So a queue
/// still gets its messages after the coordinator has lost its record.
publishing::way publishing::way_from(const exchange_record& exchange,
                                     const catalog::locked_view& view) {
  const auto key = current_->message.routing_key();
  const auto headers = current_->given->headers();
  const bool is_to_topic = exchange.name == topics_exchange;
  way found;
  if (!is_to_topic)
    found = {view->route_of(exchange, routing_keys(key, headers), headers, &*current_->given)};
  found.unknown_topic = scope_.all.out.add_bound_topics(found);
  if (exchange.name.empty())
    add_unrecorded(routing_keys(key, headers), view, found.queues);
  if (!is_to_topic && (!found.queues.empty() || !exchange.name.empty() ||
                       view->find_queue(scope_.client.vhost, key)))
    return found;
  if (const auto* const topic =
          scope_.all.out.known_topic(is_to_topic ? plain_topic_of(scope_.client.vhost, key)
                                                 : topic_of(scope_.client.vhost, key))) {
    found.queues.push_back(topic->as_queue);
    found.partition =
        transfer_partition(current_->message.key(), turns_, topic->partitions, topic->partitioner);
  }
  return found;
}

/// After a loss of the coordinator's data, only a message for one named queue or topic is sure to
/// reach all that it should.
bool publishing::may_lack_routes(const exchange_record& exchange, const way& to,
                                 catalog::view_status status) const {
  if (!status.may_lack_routes || exchange.name == topics_exchange)
    return false;
  const auto keys = routing_keys(current_->message.routing_key(), current_->given->headers());
  return !exchange.name.empty() || keys.size() > 1 || to.queues.empty() ||
         !(to.queues.front()->is_declared() || to.queues.front()->in_memory);
}

bool publishing::has_no_way(const exchange_record& exchange) {
  return way_from(exchange, scope_.all.view()).queues.empty();
}

/// The route, and whether it can be trusted, come from one state of the view.
std::optional<publishing::way> publishing::sure_way(read_mark read) {
  if (!scope_.all.records.is_up_to_date())
    return std::nullopt;
  const auto view = scope_.all.view();
  const auto exchange = view->find_exchange(scope_.client.vhost, current_->message.exchange());
  if (!exchange || exchange->internal)
    return std::nullopt;
  auto to = way_from(*exchange, view);
  if (to.unknown_topic || may_lack_routes(*exchange, to, view.status()))
    return std::nullopt;
  const auto known = scope_.all.records.freshness_at(read);
  if (to.queues.empty() &&
      (known == freshness::unknown || exchange->name.empty() || exchange->name == topics_exchange))
    return std::nullopt;
  to.is_doubtful = known == freshness::doubtful || view.status().is_alone;
  return to;
}

bool publishing::send_at_once(frame_place place) {
  if (scope_.client.declarations.has_open_before(place.declarations) || !is_permitted())
    return false;
  auto to = sure_way(place.read);
  if (!to)
    return false;
  ship(*std::move(to));
  return true;
}

/// A mistyped topic is an error, where a mistyped routing key is none.
task<verdict> publishing::look_up_topic(exchange_ptr exchange) {
  const std::string key{current_->message.routing_key()};
  if (exchange->name.empty()) {
    const auto named_so =
        co_await scope_.all.at_home(scope_.all.queues.find(scope_.client.vhost, key));
    if (named_so && *named_so && !(*named_so)->is_declared())
      co_return refusal{reply::precondition_failed,
                        named("queue", key, scope_.client.vhost) +
                            " is a group of a topic: publish through the " + "exchange " +
                            std::string{topics_exchange} + ", or choose another name"};
    const model::resolve_topic_request request{topic_of(scope_.client.vhost, key)};
    const auto told = co_await scope_.all.sessions.ask(request);
    result<void> is_known;
    if (told)
      is_known = co_await scope_.all.out.look_up(topic_of(scope_.client.vhost, key));
    else if (told.error().code == ec::unknown_topic)
      is_known = co_await scope_.all.at_home(
          scope_.all.queues.check_not_lost(topic_of(scope_.client.vhost, key)));
    else
      is_known = told.error();
    if (!is_known && retry_can_help(is_known.error().code) && has_no_way(*exchange))
      current_->refuse(is_known.error());
    co_return std::nullopt;
  }
  result<void> found = failure{ec::unknown_topic, {}};
  const auto topic = plain_topic_of(scope_.client.vhost, key);
  if (is_valid_name(topic))
    found = co_await scope_.all.out.look_up(topic);
  if (found)
    co_return std::nullopt;
  if (found.error().code != ec::unknown_topic)
    co_return refusal_of(found.error());
  co_return refusal{
      reply::not_found,
      "no " + named("topic", topic, scope_.client.vhost) +
          ": create it with `waybill topic create`, or publish through another exchange"};
}

task<verdict> publishing::send(frame_place place) {
  co_await scope_.client.declarations.ended_before(place.declarations);
  if (!scope_.all.records.is_up_to_date())
    co_await scope_.all.at_home(scope_.all.records.await_lease());
  const auto asked = needs();
  for (const auto& each : asked) {
    auto why = co_await scope_.client.permit(each);
    if (why)
      co_return why;
  }
  const auto known = co_await scope_.all.catch_up(place.read);
  const auto name = current_->message.exchange();
  const auto exchange = scope_.all.view()->find_exchange(scope_.client.vhost, name);
  if (exchange && (name.empty() || name == topics_exchange) && has_no_way(*exchange)) {
    auto why = co_await look_up_topic(exchange);
    if (why)
      co_return why;
  }
  if (exchange) {
    const route to = way_from(*exchange, scope_.all.view());
    co_await scope_.all.out.look_up_bound_topics(to);
  }
  co_return route_and_ship(known);
}

/// The exchange and its bindings come from one state of the view.
verdict publishing::route_and_ship(freshness known) {
  const auto name = current_->message.exchange();
  // Before the view is read: a lease that comes later may bring changes.
  const bool is_outdated = name == topics_exchange ? !scope_.client.user().is_served()
                                                   : !scope_.all.records.is_up_to_date();
  way to;
  if (is_outdated) {
    current_->refuse(node_outdated());
  } else {
    const auto view = scope_.all.view();
    const auto exchange = view->find_exchange(scope_.client.vhost, name);
    if (!exchange)
      return missing(named("exchange", name, scope_.client.vhost), known);
    if (exchange->internal)
      return refusal{reply::access_refused,
                     "cannot publish to internal " + named("exchange", name, scope_.client.vhost)};
    to = way_from(*exchange, view);
    if (to.queues.empty() && name == topics_exchange)
      return refusal{reply::not_found,
                     "no " + named("topic", current_->message.routing_key(), scope_.client.vhost)};
    if (may_lack_routes(*exchange, to, view.status())) {
      current_->refuse(catalog::out_of_step());
      to.queues.clear();
    } else if (to.unknown_topic) {
      current_->refuse(bound_topic_missing(*to.unknown_topic));
      to.queues.clear();
    }
    to.is_doubtful = known == freshness::doubtful || view.status().is_alone;
  }
  ship(std::move(to));
  return std::nullopt;
}

void publishing::ship(way to) {
  if (auto why = to.is_delayed ? check_delay(*current_->given) : std::nullopt)
    return scope_.fail({*std::move(why), id::basic_publish});
  auto& client = scope_.client;
  const auto what = std::move(current_);
  if (to.queues.empty()) {
    what->is_doubtful = to.is_doubtful;
  } else if (const auto headers = what->given->headers(); find_field(headers, "BCC")) {
    const auto open_headers = without_field(headers, "BCC");
    (*what->given)[property::headers] = open_headers;
    what->message.properties = what->given->write();
    what->given = properties::read(what->message.properties);
  }
  const auto further = to.queues.empty() ? 0 : (to.queues.size() - 1) * further_queue_bytes;
  what->weight += further;
  what->memory.resize(what->weight);
  client.gathered_bytes += further;
  if (const auto wait = client.user().charge_published(what->body_bytes); wait.count() > 0)
    client.reads_from = scope_.all.on().now() + wait;
  if (scope_.is_transactional)
    uncommitted_.emplace_back(what, std::move(to));
  else
    start(what, to, nullptr);
}

void publishing::start(const std::shared_ptr<publication>& what, const way& to,
                       std::vector<routed_message>* transaction) {
  scope_.client.gathered_bytes -= what->weight;
  ++scope_.all.metrics().published;
  what->expect(to.queues.size(), confirms_);
  if (to.queues.empty())
    flush(); // its confirm follows its return, before that of the next message
  const auto delay = to.is_delayed ? delay_of(*what->given) : milliseconds{0};
  for (const auto& each : to.queues) {
    const bool is_bound = !each->is_declared() && to.topics.contains(each->topic);
    auto content = is_bound ? what->message.stored_by_binding() : what->message.stored();
    const auto partition =
        is_bound ? partition_in(to.topics.at(each->topic), content.key, turns_) : to.partition;
    lane_message message{what, std::move(content), spans_of(*what->given, each->terms, delay),
                         transaction != nullptr ? scope_.all.last_transaction : 0};
    if (transaction != nullptr)
      transaction->push_back({each, partition, std::move(message)});
    else
      scope_.all.out.send(each, partition, std::move(message));
  }
}

// ---- The channel --------------------------------------------------------------------------------

void publishing::select_confirms() {
  if (!confirms_)
    confirms_ = std::make_shared<confirm_window>();
}

std::vector<routed_message> publishing::commit() {
  ++scope_.all.last_transaction;
  std::vector<routed_message> all;
  for (const auto& [what, to] : std::exchange(uncommitted_, {}))
    start(what, to, &all);
  return all;
}

std::uint64_t publishing::gathered_bytes() const {
  auto bytes = current_ ? current_->weight : 0;
  for (const auto& [what, to] : uncommitted_)
    bytes += what->weight;
  return bytes;
}

void publishing::drop_gathered() {
  if (current_)
    scope_.client.gathered_bytes -= std::exchange(current_, nullptr)->weight;
  for (const auto& [what, to] : std::exchange(uncommitted_, {}))
    scope_.client.gathered_bytes -= what->weight;
}

void publishing::flush() {
  ++turns_;
  scope_.all.out.report_counts();
  if (confirms_)
    for (const auto& each : confirms_->take_answers())
      scope_.write(each.what == confirm_window::fate::stored ? id::basic_ack : id::basic_nack)
          .u64(each.number)
          .u8(each.multiple ? 1 : 0);
}

} // namespace waybill::amqp
