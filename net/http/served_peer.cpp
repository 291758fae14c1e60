// Turns what KJ has read into a plain request, with a body within its bounds.
#include "net/http/served_peer.hpp"

#include "net/http/host_names.hpp"
#include "net/tls/keys.hpp"
#include "net/tls/socket_peer.hpp"

#include <kj/debug.h>

#include <algorithm>

#include <poll.h>

namespace waybill::http {

namespace {

constexpr auto answer_patience = 30 * kj::SECONDS; ///< for a route that has to ask first
constexpr auto body_patience = 60 * kj::SECONDS;
constexpr std::uint64_t bodies_bytes_max = 256u << 20; ///< of all requests together
constexpr std::size_t read_bytes = 64u << 10;
/// KJ does not send this, and curl waits a second for it before a large body.
constexpr std::string_view go_on = "HTTP/1.1 100 Continue\r\n\r\n";

request plain_request(kj::HttpMethod method, kj::StringPtr url, const kj::HttpHeaders& headers) {
  const std::string_view whole{url.begin(), url.size()};
  const auto mark = std::min(whole.find('?'), whole.size());
  request made{std::string{whole.substr(0, mark)},
               std::string{whole.substr(std::min(mark + 1, whole.size()))},
               {},
               kj::str(method).cStr()};
  headers.forEach([&made](kj::StringPtr name, kj::StringPtr value) {
    auto& text = made.headers[in_small_letters(name.cStr())];
    text += (text.empty() ? "" : ", ") + std::string{value.cStr()};
  });
  made.accept = made.header("accept");
  return made;
}

} // namespace

struct served_peer::held_request {
  held_request(http::request asked, std::shared_ptr<std::atomic<std::uint64_t>> among)
      : what{std::move(asked)}, all{std::move(among)} {}
  ~held_request() { *all -= counted; }
  held_request(const held_request&) = delete;
  held_request& operator=(const held_request&) = delete;

  http::request what;
  std::shared_ptr<std::atomic<std::uint64_t>> all;
  std::uint64_t counted = 0;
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
    const auto found = tls::peer_of(line_.socket());
    known_ = {found.address, found.is_here, line_.secured() != nullptr,
              tls::system_user_at(line_.socket())};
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
    now.certificate_ends = shown.ends;
  }
  return now;
}

std::string served_peer::nothing_at(std::string_view path) const {
  std::string text = "There is nothing at " + shown(path) + ". This node answers at:\n";
  for (const auto& each : site_.options().routes)
    text += each.path + "\n";
  return text;
}

kj::Promise<void> served_peer::request(kj::HttpMethod method, kj::StringPtr url,
                                       const kj::HttpHeaders& headers, kj::AsyncInputStream& body,
                                       Response& response) {
  const auto& options = site_.options();
  KJ_IF_MAYBE (host, headers.get(kj::HttpHeaderId::HOST))
    if (!is_known_host(host->cStr(), options.names))
      return site_.refuse(response, 421,
                          "This node is not known as " + shown(host->cStr()) +
                              ": ask it by an address in digits, or name it in http.hosts.\n");
  auto what = plain_request(method, url, headers);
  const auto found = std::ranges::find(options.routes, what.path, &route::path);
  const bool has_route = found != options.routes.end();
  if (!has_route && !options.others)
    return site_.refuse(response, 404, nothing_at(what.path));
  if (has_route && method != kj::HttpMethod::GET && method != kj::HttpMethod::HEAD)
    return site_.refuse(response, 405, "Only GET and HEAD are answered here.\n");
  what.from = describe();
  if (!headers.isWebSocket())
    what.headers.erase("sec-websocket-key");
  const auto how = method == kj::HttpMethod::HEAD ? site::sent_as::head
                   : what.is_websocket()          ? site::sent_as::websocket
                                                  : site::sent_as::whole;
  const auto asked = std::chrono::steady_clock::now();
  auto answered = has_route ? ask(*found, what) : ask_others(std::move(what), body);
  return answered.then([this, &response, &options, how, asked](answer&& told) {
    options.took(std::chrono::duration_cast<std::chrono::microseconds>(
        std::chrono::steady_clock::now() - asked));
    options.answered(told.route, told.status);
    auto due = told.delay.count() == 0
                   ? kj::READY_NOW
                   : site_.timer().afterDelay(told.delay.count() * kj::MILLISECONDS);
    return due.then([this, &response, how, told = kj::mv(told)]() mutable {
      return site_.send(response, kj::mv(told), how, [this] { line_.shutdownWrite(); });
    });
  });
}

kj::Promise<answer> served_peer::ask(const route& whom, const http::request& what) {
  auto late = site_.timer().afterDelay(answer_patience).then([] {
    return answer{503, shared_bytes{std::string{"No answer in time; ask again.\n"}}};
  });
  return site_.await<answer>([&](answerer then) { whom.serve(what, std::move(then)); })
      .exclusiveJoin(kj::mv(late))
      .then([&whom](answer&& told) {
        told.route = whom.path;
        return kj::mv(told);
      });
}

kj::Promise<answer> served_peer::ask_others(http::request what, kj::AsyncInputStream& body) {
  const auto held = std::make_shared<held_request>(std::move(what), site_.body_bytes());
  const auto length = body.tryGetLength().orDefault(1);
  kj::Promise<void> read = kj::READY_NOW;
  if (length > site_.options().body_bytes_max) {
    held->what.body_state = body_is::too_large;
  } else if (length > 0) {
    if (in_small_letters(held->what.header("expect")) == "100-continue")
      read = line_.write(go_on.data(), go_on.size());
    read =
        read.then([this, held, &body] { return read_body(*held, body).attach(kj::cp(held)); })
            .exclusiveJoin(site_.timer().afterDelay(body_patience).then([]() -> kj::Promise<void> {
              return KJ_EXCEPTION(DISCONNECTED, "the body came too slowly");
            }));
  }
  return read.then([this, held] {
    return site_.await<answer>([&](answerer then) {
      site_.options().others({held, &held->what}, std::move(then));
    });
  });
}

/// Room is taken as bytes come, so that a length alone costs nothing.
kj::Promise<void> served_peer::read_body(held_request& into, kj::AsyncInputStream& body) {
  auto& what = into.what;
  const auto there = what.body.size();
  const auto wanted =
      std::clamp<std::size_t>(body.tryGetLength().orDefault(read_bytes), 1, read_bytes);
  what.body.resize(there + wanted);
  return body.tryRead(what.body.data() + there, wanted, wanted)
      .then([this, &into, &what, &body, there, wanted](std::size_t count) -> kj::Promise<void> {
        what.body.resize(there + count);
        into.counted += count;
        if ((*into.all += count) > bodies_bytes_max)
          what.body_state = body_is::without_room;
        if (what.body.size() > site_.options().body_bytes_max)
          what.body_state = body_is::too_large;
        if (count < wanted || what.body_state != body_is::whole)
          return kj::READY_NOW;
        return read_body(into, body);
      });
}

} // namespace waybill::http
