// Frames in, responses out, and the bounds between them.
#include "net/kafka/connection.hpp"

#include "actors/figures/kafka_metrics.hpp"

#include <cstring>

namespace waybill::kafka {

namespace {

constexpr std::size_t frame_size_bytes = 4;
constexpr std::size_t opening_request_bytes_max = 16u << 10;
/// A request's buffer grows by so much, and each step has `read_step_timeout`.
constexpr std::size_t read_step_bytes = 256u << 10;
constexpr auto read_step_timeout = 30 * kj::SECONDS;
constexpr milliseconds memory_retry_interval{20}, memory_wait_max{60'000};
/// No further Produce is read behind one that has waited this long. Bytes do not bound that wait,
/// since compressed ones can mean any amount of work, and a batch that waits too long is refused.
constexpr milliseconds pipelining_lag_max{500};
/// Estimates of the memory that a parsed request takes.
constexpr std::size_t memory_per_item = 512, memory_per_byte = 32;

/// A node that is cut off may still lead partitions that have no other replica. It must not be
/// the one that tells clients where to go.
bool is_served_when_cut_off(const request_header& header) {
  const auto kind = header.info ? header.info->kind : api_kind::opening;
  return kind == api_kind::pipelined || kind == api_kind::long_poll ||
         header.key == api::list_offsets || header.key == api::heartbeat;
}

} // namespace

connection::connection(gateway_state& gateway, frontend::accepted_socket socket)
    : frontend::connection{std::move(socket)}, gateway_{gateway}, metrics_{on().node().kafka()},
      admin_{std::make_shared<frontend::admin_client>(
          on(), frontend::call_timeout{on().node().bounds().kafka.fetch_wait_max +
                                       on().node().bounds().storage.request_timeout})},
      identity_{++gateway.last_connection, on().now()} {
  ++metrics_.connections;
}

connection::~connection() {
  *alive_ = nullptr;
  set_unblocked();
  admin_->close();
  --metrics_.connections;
}

/// What a client has sent before it left still takes effect: with `acks=0` it waits for nothing.
kj::Promise<void> connection::serve_protocol() {
  auto over = kj::newPromiseAndFulfiller<void>();
  over_ = kj::mv(over.fulfiller);
  auto reading = kj::evalNow([this] {
                   return read();
                 }).catch_([](kj::Exception&&) {
                   }).then([this]() -> kj::Promise<void> {
    is_closing_ = true;
    next_ = {};
    frame_ = std::string{};
    wake();
    return kj::NEVER_DONE;
  });
  return over.promise.exclusiveJoin(kj::mv(reading)).then([this] {
    *alive_ = nullptr;
    return writing_.empty() ? linger() : kj::READY_NOW;
  });
}

// ---- Reading ------------------------------------------------------------------------------------

kj::Promise<void> connection::read() {
  while (!is_closing_) {
    reader in{unread_, {}};
    const std::size_t size = static_cast<std::uint32_t>(in.int32());
    const auto head = in.rest().substr(0, size);
    const bool is_oversized = size > on().node().bounds().kafka.request_bytes_max;
    if (!in.good() || (!is_oversized && head.size() < std::min(size, header_peek_bytes)))
      return fill_input();
    if (stage_ != login_stage::done && !slots_.empty()) // they decide what this frame is
      return read_when_woken();
    next_.header = stage_ == login_stage::sasl_frames ? request_header{} : read_header(head);
    if (!check_next(size))
      break;
    if (!may_begin_next() || !reserve_next(size))
      return read_when_woken();
    frame_.reserve(size); // its pages stay untouched until their bytes come
    frame_.assign(head);
    unread_.remove_prefix(frame_size_bytes + head.size());
    if (frame_.size() < size)
      return read_rest(size);
    dispatch();
  }
  return kj::READY_NOW;
}

kj::Promise<void> connection::fill_input() {
  const auto kept = unread_.size();
  if (kept > 0)
    std::memmove(input_.data(), unread_.data(), kept);
  return stream_.tryRead(input_.data() + kept, 1, input_.size() - kept)
      .then([this, kept](std::size_t count) -> kj::Promise<void> {
        unread_ = {input_.data(), kept + count};
        return count == 0 ? kj::READY_NOW : read();
      });
}

kj::Promise<void> connection::read_when_woken() {
  auto woken = kj::newPromiseAndFulfiller<void>();
  may_read_ = kj::mv(woken.fulfiller);
  return woken.promise.then([this] { return read(); });
}

kj::Promise<void> connection::read_rest(std::size_t size) {
  const auto there = frame_.size(), step = std::min(size - there, read_step_bytes);
  frame_.resize(there + step);
  auto late = on().timer().afterDelay(read_step_timeout).then([this] {
    reject(next_, "has stalled for 30 s");
    return std::size_t{0};
  });
  return stream_.tryRead(frame_.data() + there, step, step)
      .exclusiveJoin(kj::mv(late))
      .then([this, size, step](std::size_t count) -> kj::Promise<void> {
        if (count < step || is_closing_)
          return kj::READY_NOW;
        if (frame_.size() < size)
          return read_rest(size);
        dispatch();
        return read();
      });
}

bool connection::check_next(std::size_t size) {
  const auto& node = on().node();
  const bool is_opening = next_.kind() == api_kind::opening;
  if (gateway_.brokers.is_cut_off() && !is_served_when_cut_off(next_.header)) {
    log_refusal("this node cannot reach most other nodes, so Kafka's clients have to use those");
    return false;
  }
  if (size > node.bounds().kafka.request_bytes_max)
    reject(next_, "has " + std::to_string(size) + " bytes, more than kafka.request-bytes-max");
  else if (stage_ != login_stage::sasl_frames && !next_.header.is_served())
    reject(next_, "is not supported");
  else if (is_opening && size > opening_request_bytes_max)
    reject(next_, "has more than 16 KiB");
  else if (!is_opening && stage_ == login_stage::sasl_requests)
    reject(next_, "came before the end of its SASL login");
  return !is_closing_;
}

bool connection::may_begin_next() {
  if (stage_ == login_stage::none) {
    client_name_ = next_.header.client_id;
    if (next_.kind() != api_kind::opening)
      log_in_implicitly();
  }
  if (stage_ == login_stage::implicit)
    return false;
  if (stage_ == login_stage::done && next_.header.key == api::produce) {
    if (const auto wait = client()->charge_published(0); wait.count() > 0) {
      retry_timer_ = on().start_timer(wait, [this] { wake(); });
      return false;
    }
  }
  return slots_.empty() ||
         (next_.kind() == api_kind::pipelined && slots_.back().kind() == api_kind::pipelined &&
          !slots_.back().is_joining && slots_.size() < on().node().bounds().net.in_flight_max &&
          on().now() - slots_.front().dispatched_at < pipelining_lag_max);
}

/// All of a request is reserved before it is read, so half-read requests cannot block each other.
bool connection::reserve_next(std::size_t size) {
  if (stage_ != login_stage::done)
    return true;
  if (next_.kind() == api_kind::listing && size <= input_.size())
    return reserve_listing();
  const auto& account = client()->publishes();
  const bool is_produce = next_.header.key == api::produce;
  const auto bytes =
      size +
      (is_produce ? 0 : std::min(size * memory_per_byte, request_items_max * memory_per_item));
  next_.memory = memory_reservation{account};
  // Heartbeats, commits and fetches go on while producers wait.
  const bool is_exempt = !is_produce && slots_.empty() && size <= input_.size();
  if (is_exempt || (account.held() < on().node().bounds().net.connection_bytes_max &&
                    next_.memory.try_resize(bytes))) {
    set_unblocked();
    return true;
  }
  if (!blocked_since_) {
    blocked_since_ = on().now();
    ++on().node().memory().blocked_connections;
  } else if (on().now() - *blocked_since_ > memory_wait_max) {
    log_refusal(next_.header.description() +
                " has waited a minute for memory (memory.bytes-max, net.connection-bytes-max)");
    close_after(next_);
  }
  retry_timer_ = on().start_timer(memory_retry_interval, [this] { wake(); });
  return false;
}

bool connection::reserve_listing() {
  auto memory = client()->reserve_listing();
  if (!listing_deadline_)
    listing_deadline_ = on().now() + frontend::listing_wait_max;
  if (!memory && on().now() < *listing_deadline_) {
    retry_timer_ = on().start_timer(memory_retry_interval, [this] { wake(); });
    return false;
  }
  listing_deadline_.reset();
  next_.memory =
      memory ? *std::move(memory) : memory_reservation{memory_account{on().node().memory().calls}};
  return true;
}

void connection::set_unblocked() {
  if (std::exchange(blocked_since_, std::nullopt))
    --on().node().memory().blocked_connections;
}

// ---- Handling -----------------------------------------------------------------------------------

void connection::dispatch() {
  ++metrics_.requests;
  auto& request = slots_.emplace_back(std::exchange(next_, {}));
  request.dispatched_at = on().now();
  const shared_bytes frame{std::exchange(frame_, {})};
  if (!request.header.info)
    return authenticate(request, frame.view());
  const auto body = body_of(frame.view(), request.header.format);
  if (!body)
    return reject(request, "is malformed");
  if (request.header.key == api::produce)
    return produce(request, frame.slice(*body));
  if (request.kind() == api_kind::opening)
    return handle_opening(request, *body);
  // A join waits for all other members' joins, which must find room too.
  if (request.header.key == api::join_group || request.header.key == api::sync_group)
    request.memory.resize(0);
  request.handler = run_handler(request, frame.slice(*body));
  request.handler.start();
}

void connection::produce(slot& request, const shared_bytes& body) {
  reader in{body.view(), request.header.format, topics_of(on().node())};
  auto message = read_produce(in);
  if (!in.good())
    return reject(request, "is malformed");
  auto bytes = body.size();
  for (const auto& each : message.topics)
    bytes += (each.partitions.size() + 1) * memory_per_item;
  request.memory.resize(bytes);
  const auto answer = [this, &request](const pending_produce& finished) {
    const auto& done = finished.message;
    is_closing_ |= finished.ends_connection;
    if (done.acks != 0) {
      writer out{request.header.format};
      write_produce(out, done.topics);
      return respond(request, out.take());
    }
    for (const auto& topic : done.topics)
      for (const auto& each : topic.partitions)
        is_closing_ |= !each.outcome.is_ok(); // the only way to tell the client
    complete(request);
  };
  request.is_joining = in.version() >= first_joining_produce && !message.transactional_id.empty() &&
                       joiner_.must_join(message);
  auto batches = std::make_shared<pending_produce>(
      pending_produce{body, std::move(message), std::move(request.memory), answer});
  if (!request.is_joining)
    return producers_->handle(batches);
  request.handler = join_and_produce(request, std::move(batches));
  request.handler.start();
}

frontend::task<> connection::join_and_produce(slot& request,
                                              std::shared_ptr<pending_produce> batches) {
  co_await joiner_.join(*client(), batches->message);
  request.is_joining = false;
  producers_->handle(batches);
  wake();
}

frontend::task<> connection::run_handler(slot& into, shared_bytes body) {
  const auto& header = into.header;
  const request asked{client(),        static_cast<std::int16_t>(header.key),
                      header.format,   header.client_id,
                      std::move(body), dialled_host_,
                      identity_,       names_software_};
  response_body answer;
  exchange call{gateway_, asked, fetched_topics_, answer};
  const bool is_well_formed = co_await handle_request(call);
  if (!is_well_formed) {
    reject(into, "is malformed");
  } else if (!call.unanswerable.empty()) {
    log_refusal(call.unanswerable);
    close_after(into);
  } else {
    std::size_t bytes = 0;
    for (const auto& each : answer.pieces)
      bytes += each.size();
    into.memory.resize(answer.memory.empty() ? bytes : 0);
    answer.pieces.emplace(answer.pieces.begin(), response_header(header, bytes));
    into.response = std::move(answer);
    complete(into);
  }
}

void connection::respond(slot& to, std::string_view body) {
  if (client()) {
    to.memory = memory_reservation{client()->publishes()};
    to.memory.resize(body.size());
  }
  auto frame = response_header(to.header, body.size());
  frame += body;
  to.response.pieces.emplace_back(std::move(frame));
  complete(to);
}

void connection::complete(slot& request) {
  request.is_done = true;
  wake();
}

void connection::reject(slot& request, const std::string& fault) {
  ++metrics_.bad_requests;
  const bool is_token = stage_ == login_stage::sasl_frames;
  log_refusal((is_token ? "its SASL token" : request.header.description()) + " " + fault);
  close_after(request);
}

void connection::close_after(slot& request) {
  is_closing_ = request.is_last = true;
  complete(request);
}

// ---- Writing ------------------------------------------------------------------------------------

/// The responses that become ready in one turn of the loop share a write.
void connection::wake() {
  if (!std::exchange(is_woken_, true))
    on().later([alive = alive_] {
      if (*alive)
        (*alive)->flush();
    });
}

void connection::flush() {
  is_woken_ = false;
  if (may_read_.get())
    std::exchange(may_read_, nullptr)->fulfill();
  if (!writing_.empty())
    return;
  for (; !slots_.empty() && slots_.front().is_done && slots_.front().response.pieces.empty();
       slots_.pop_front())
    if (slots_.front().is_last)
      return over_->fulfill();
  std::size_t ready = 0;
  for (const auto& each : slots_) {
    if (!each.is_done)
      break;
    ++ready;
    for (const auto& piece : each.response.pieces)
      writing_.push_back(kj::arrayPtr(piece.view().data(), piece.size()).asBytes());
    if (each.is_last)
      break;
  }
  if (ready == 0) {
    if (is_closing_ && (slots_.empty() || slots_.front().kind() == api_kind::long_poll))
      over_->fulfill();
    return;
  }
  // The socket's own timeout ends a client that does not read.
  write_ = kj::evalNow([this] {
             return stream_.write({writing_.data(), writing_.size()});
           })
               .then(
                   [this, ready] {
                     writing_.clear();
                     for (std::size_t i = 0; i < ready; ++i)
                       slots_[i].response = {};
                     wake();
                   },
                   [this](kj::Exception&&) { over_->fulfill(); })
               .eagerlyEvaluate(nullptr);
}

} // namespace waybill::kafka
