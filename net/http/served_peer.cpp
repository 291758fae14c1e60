// A connection's loop: reads a request within its bounds, has it answered, and goes on or closes.
#include "net/http/served_peer.hpp"

#include "net/http/host_names.hpp"
#include "tls/keys.hpp"

#include <kj/debug.h>

#include <algorithm>

#include <poll.h>

namespace waybill::http {

namespace {

/// Longer than what Prometheus and load balancers leave between two requests.
constexpr auto idle_timeout = 90 * kj::SECONDS;
constexpr auto head_timeout = 15 * kj::SECONDS;
constexpr auto body_timeout = 60 * kj::SECONDS;
constexpr auto stall_timeout = 5 * kj::SECONDS;    ///< for a silent body, while memory is short
constexpr auto answer_patience = 30 * kj::SECONDS; ///< for a route that has to ask first
/// For the peer to close after a whole request. One that is still sending gets `body_timeout`,
/// because most clients read the answer only when they have sent everything.
constexpr auto close_timeout = 2 * kj::SECONDS;
/// So much of a body always has room, so that acks get through when publishers are held back.
constexpr std::size_t body_bytes_uncounted = 16u << 10;
constexpr std::uint64_t body_copies = 3; ///< as it came, as messages, and as batches
/// A connection has the larger buffer only while input is heavy.
constexpr std::size_t small_read_bytes = 4u << 10, large_read_bytes = 64u << 10;
constexpr std::string_view go_on = "HTTP/1.1 100 Continue\r\n\r\n";

answer refusal(unsigned status, std::string why) { return {status, shared_bytes{std::move(why)}}; }

/// The certificates may be replaced while the server runs.
bool is_certified_host(std::string_view header, const server_options& options) {
  if (!options.keys)
    return false;
  std::vector<std::string> names;
  const auto keys = options.keys->now();
  for (const auto& each : keys->needed)
    if (!each.is_authority)
      std::ranges::transform(each.facts.hosts, std::back_inserter(names), in_small_letters);
  return is_known_host(header, names);
}

} // namespace

struct served_peer::held_request {
  http::request what;
  memory_reservation memory;
};

served_peer::served_peer(site& at, tls::stream& line) : site_{at}, line_{line} {
  socket_->number = line.socket();
}

served_peer::~served_peer() {
  const std::lock_guard lock{socket_->guard};
  socket_->number = -1;
}

peer served_peer::describe() {
  if (!known_) {
    const auto& origin = line_.origin();
    known_ = {.address = origin.address,
              .is_here = origin.is_local,
              .has_tls = line_.secured() != nullptr,
              .is_private = origin.is_private,
              .system_user = line_.system_user(),
              .port = origin.port};
    known_->has_gone = [socket = socket_] {
      const std::lock_guard lock{socket->guard};
      pollfd watched{socket->number, POLLRDHUP, 0};
      return socket->number < 0 || ::poll(&watched, 1, 0) > 0;
    };
  }
  auto now = *known_;
  const auto* secured = line_.secured();
  if (!secured || !secured->peer())
    return now;
  if (const auto keys = site_.options().keys->now();
      keys->for_clients && keys->for_clients->trusts(secured->anchor())) {
    const auto& shown = *secured->peer();
    now.certificate = shown.hosts;
    now.certificate.insert(now.certificate.end(), shown.others.begin(), shown.others.end());
    now.certificate_ends = secured->peer_ends();
    now.certificate_lifetime = shown.lifetime();
  }
  return now;
}

std::string served_peer::nothing_at(std::string_view path) const {
  std::string text = "There is nothing at " + shown(path) + ". This node serves:\n";
  for (const auto& each : site_.options().routes)
    text += each.path + "\n";
  return text;
}

// ---- The connection -----------------------------------------------------------------------------

kj::Promise<void> served_peer::serve() {
  return serve_requests(head_timeout)
      .exclusiveJoin(line_.whenWriteDisconnected().then([]() -> kj::Promise<void> {
        return KJ_EXCEPTION(DISCONNECTED, "the peer has disconnected");
      }))
      .then([this] {
        const bool is_sending = parser_.error() || (parser_.has_head() && !parser_.is_complete());
        return line_.linger().exclusiveJoin(
            site_.timer().afterDelay(is_sending ? body_timeout : close_timeout));
      });
}

kj::Promise<void> served_peer::serve_requests(kj::Duration within) {
  parser_ = {};
  form_ = {};
  return await_request(within).then([this](bool has_come) -> kj::Promise<void> {
    if (!has_come)
      return kj::READY_NOW;
    return answer_request()
        .then([this](answer&& told) { return respond(kj::mv(told)); })
        .then([this]() -> kj::Promise<void> {
          if (!form_.keeps_alive)
            return kj::READY_NOW;
          return serve_requests(idle_timeout);
        });
  });
}

kj::Promise<void> served_peer::respond(answer what) {
  site_.options().answered(what.route, what.status);
  form_.is_http_1_1 = parser_.is_http_1_1();
  form_.keeps_alive = parser_.is_complete() && parser_.keeps_alive();
  const auto delay = what.delay.count() * kj::MILLISECONDS;
  auto due = what.delay.count() == 0 ? kj::READY_NOW : site_.timer().afterDelay(delay);
  auto writer = kj::heap<response_writer>(site_, line_, kj::mv(what), form_);
  form_.keeps_alive = writer->keeps_alive();
  auto sent = due.then([&own = *writer] { return own.send(); });
  return sent.attach(kj::mv(writer));
}

// ---- Reading ------------------------------------------------------------------------------------

kj::Promise<bool> served_peer::fill() {
  const bool is_heavy = parser_.has_head() && !parser_.is_complete();
  if (const auto size = is_heavy ? large_read_bytes : small_read_bytes; size != input_.size())
    input_ = std::vector<char>(size);
  return line_.tryRead(input_.data(), 1, input_.size()).then([this](std::size_t count) {
    unread_ = {input_.data(), count};
    return count > 0;
  });
}

kj::Promise<bool> served_peer::ends_before(kj::Promise<void> timeout, kj::Promise<void> read) {
  return read.then([] { return true; }).exclusiveJoin(timeout.then([] { return false; }));
}

kj::Promise<void> served_peer::await_stall(const held_request& of) {
  const auto& pool = site_.bodies().pool();
  return site_.timer()
      .afterDelay(stall_timeout)
      .then([this, &of, &pool, size = of.what.body.size(),
             denials = pool.denials.load()]() -> kj::Promise<void> {
        if (of.memory.bytes() > 0 && size == of.what.body.size() && denials != pool.denials)
          return kj::READY_NOW;
        return await_stall(of);
      });
}

/// Some clients send an empty line behind a body. That begins no request.
kj::Promise<bool> served_peer::await_request(kj::Duration within) {
  unread_.remove_prefix(std::min(unread_.find_first_not_of("\r\n"), unread_.size()));
  if (!unread_.empty())
    return true;
  const auto until = site_.timer().now() + within;
  return fill()
      .exclusiveJoin(site_.timer().atTime(until).then([] { return false; }))
      .then([this, until](bool has_more) -> kj::Promise<bool> {
        if (!has_more || site_.timer().now() >= until)
          return has_more;
        return await_request(until - site_.timer().now());
      });
}

kj::Promise<void> served_peer::read_head() {
  parser_.read_head(unread_);
  if (parser_.error() || parser_.has_head())
    return kj::READY_NOW;
  return fill().then([this](bool has_more) { return has_more ? read_head() : kj::READY_NOW; });
}

/// Room is taken as bytes come, so that a length alone costs nothing.
kj::Promise<void> served_peer::read_body(held_request& into) {
  auto& what = into.what;
  parser_.read_body(unread_, what.body);
  if (what.body.size() > body_bytes_uncounted &&
      !into.memory.try_resize(body_copies * (what.body.size() - body_bytes_uncounted)))
    what.body_state = body_is::without_room;
  if (const auto most = site_.options().body_bytes_max;
      what.body.size() > most || parser_.announced_bytes() > most - what.body.size())
    what.body_state = body_is::too_large;
  if (parser_.error() || parser_.is_complete() || what.body_state != body_is::whole)
    return kj::READY_NOW;
  return fill().then(
      [this, &into](bool has_more) { return has_more ? read_body(into) : kj::READY_NOW; });
}

// ---- Answering ----------------------------------------------------------------------------------

kj::Promise<answer> served_peer::answer_request() {
  return ends_before(site_.timer().afterDelay(head_timeout), read_head())
      .then([this](bool was_in_time) -> kj::Promise<answer> {
        form_.is_head = parser_.head().method == "HEAD";
        if (!parser_.has_head())
          return refuse_unreadable(was_in_time);
        return dispatch();
      })
      .catch_([this](kj::Exception&& why) {
        if (why.getType() == kj::Exception::Type::DISCONNECTED)
          kj::throwFatalException(kj::mv(why));
        site_.options().log("an HTTP request failed: " + std::string{why.getDescription().cStr()});
        return refusal(500, "The node could not answer; its log says why.\n");
      });
}

answer served_peer::refuse_unreadable(bool was_in_time) const {
  const auto why =
      parser_.error().value_or(was_in_time ? protocol_error{400, "it is incomplete"}
                                           : protocol_error{408, "it was sent too slowly"});
  return refusal(why.status, "The request is invalid: " + why.reason + ".\n");
}

kj::Promise<answer> served_peer::dispatch() {
  const auto& options = site_.options();
  auto what = std::move(parser_.head());
  if (kj::tryParseHttpMethod(what.method.c_str()) == nullptr)
    return refusal(501, "The method " + shown(what.method) + " is not supported.\n");
  if (what.headers.contains("host") && !is_known_host(what.header("host"), options.names) &&
      !is_certified_host(what.header("host"), options))
    return refusal(421, "This node is not known as " + shown(what.header("host")) +
                            ": use its IP address, or add the name to http.hosts.\n");
  const auto found = std::ranges::find(options.routes, what.path, &route::path);
  const bool has_route = found != options.routes.end();
  if (!has_route && !options.others)
    return refusal(404, nothing_at(what.path));
  if (has_route && found->is_post && what.method != "POST") {
    auto told = refusal(405, "Only POST is allowed here.\n");
    told.headers.emplace_back("Allow", "POST");
    return told;
  }
  if (has_route && !found->is_post && what.method != "GET" && what.method != "HEAD") {
    auto told = refusal(405, "Only GET and HEAD are allowed here.\n");
    told.headers.emplace_back("Allow", "GET, HEAD");
    return told;
  }
  if (auto refused = check_upgrade(what))
    return *std::move(refused);
  what.from = describe();
  const auto asked = std::chrono::steady_clock::now();
  auto answered = has_route ? ask(*found, what) : ask_others(std::move(what));
  return answered.then([&options, asked](answer&& told) {
    if (const auto make = std::move(told.deferred))
      told = make();
    options.took(std::chrono::duration_cast<std::chrono::microseconds>(
        std::chrono::steady_clock::now() - asked));
    return kj::mv(told);
  });
}

/// Leaves the key in a request only if that asks for a WebSocket.
std::optional<answer> served_peer::check_upgrade(request& what) {
  if (!lists_word(what.header("upgrade"), "websocket") || !parser_.is_http_1_1()) {
    what.headers.erase("sec-websocket-key");
    return std::nullopt;
  }
  if (what.method == "GET" && what.header("sec-websocket-version") == "13" &&
      !what.header("sec-websocket-key").empty() && parser_.is_complete() && unread_.empty()) {
    form_.websocket_key = what.header("sec-websocket-key");
    return std::nullopt;
  }
  auto told =
      refusal(400, "A WebSocket must begin with a GET that has Sec-WebSocket-Key and "
                   "Sec-WebSocket-Version: 13, and send nothing more until the response.\n");
  told.headers.emplace_back("Sec-WebSocket-Version", "13");
  return told;
}

kj::Promise<answer> served_peer::ask(const route& whom, const request& what) {
  auto late = site_.timer().afterDelay(answer_patience).then([] {
    return answer{503, shared_bytes{std::string{"The request timed out; try again.\n"}}};
  });
  return site_.await<answer>([&](answerer then) { whom.serve(what, std::move(then)); })
      .exclusiveJoin(kj::mv(late))
      .then([&whom](answer&& told) {
        told.route = whom.path;
        return kj::mv(told);
      });
}

kj::Promise<answer> served_peer::ask_others(request what) {
  const bool is_expected = parser_.is_http_1_1() && !parser_.is_complete() &&
                           parser_.announced_bytes() <= site_.options().body_bytes_max &&
                           lists_word(what.header("expect"), "100-continue");
  const auto held = std::make_shared<held_request>(
      held_request{std::move(what), memory_reservation{site_.bodies()}});
  auto invited = is_expected ? line_.write(go_on.data(), go_on.size()) : kj::READY_NOW;
  auto read = invited.then([this, held] { return read_body(*held).attach(kj::cp(held)); });
  auto late = site_.timer().afterDelay(body_timeout).exclusiveJoin(await_stall(*held));
  return ends_before(late.attach(kj::cp(held)), kj::mv(read))
      .then([this, held](bool was_in_time) -> kj::Promise<answer> {
        if (!parser_.is_complete() && held->what.body_state == body_is::whole)
          return refuse_unreadable(was_in_time);
        return site_.await<answer>([&](answerer then) {
          site_.options().others({held, &held->what}, std::move(then));
        });
      });
}

} // namespace waybill::http
