// Sends answers: whole, piece by piece, or over a WebSocket.
#include "net/http/site.hpp"

#include <kj/debug.h>

#include <algorithm>

namespace waybill::http {

namespace {

/// For a slow reader, which holds a whole answer or one piece.
constexpr auto send_patience = 60 * kj::SECONDS;
constexpr std::size_t heard_bytes_max = 64u << 10;
constexpr std::uint16_t normal_closure = 1'000;

/// No page runs or loads anything but this node's files, and no other site frames one.
constexpr const char* content_policy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

kj::StringPtr zero_ended(std::string_view constant) { return {constant.data(), constant.size()}; }

} // namespace

kj::HttpHeaders site::headers_of(const answer& what) const {
  kj::HttpHeaders headers{table_};
  headers.set(kj::HttpHeaderId::CONTENT_TYPE, zero_ended(what.type));
  headers.add("X-Content-Type-Options", "nosniff");
  headers.add("Content-Security-Policy", content_policy);
  headers.add("Cross-Origin-Resource-Policy", "same-origin");
  headers.add("Referrer-Policy", "same-origin");
  for (const auto& [name, value] : what.headers)
    headers.add(kj::str(name.c_str()), kj::str(value.c_str()));
  if (std::ranges::none_of(what.headers,
                           [](const auto& each) { return each.first == "Cache-Control"; }))
    headers.add("Cache-Control", "no-store");
  return headers;
}

kj::Promise<void> site::send(response& to, answer what, sent_as how,
                             const std::function<void()>& cut) {
  const auto headers = headers_of(what);
  if (what.more && how == sent_as::websocket) {
    auto socket = to.acceptWebSocket(headers);
    auto& line = *socket;
    return pour(*what.more,
                [&line](std::string_view text) {
                  return line.send(kj::arrayPtr(text.data(), text.size()));
                })
        .then([this, &line] {
          return timer_.timeoutAfter(send_patience, line.close(normal_closure, ""));
        })
        .exclusiveJoin(listen(line, *what.more))
        .attach(kj::mv(socket), kj::mv(what));
  }
  const auto size = what.more ? kj::Maybe<std::uint64_t>{} : what.body.size();
  auto stream = to.send(what.status, zero_ended(words_of(what.status)), headers, size);
  if (how == sent_as::head || (!what.more && what.body.size() == 0))
    return kj::READY_NOW;
  const writer write = [&line = *stream](std::string_view bytes) {
    return line.write(bytes.data(), bytes.size());
  };
  if (!what.more)
    return timer_.timeoutAfter(send_patience, write(what.body.view()))
        .attach(kj::mv(stream), kj::mv(what));
  // The stream's end writes the last chunk, which a broken answer must not have.
  return pour(*what.more, write)
      .catch_([cut](kj::Exception&& e) {
        cut();
        kj::throwFatalException(kj::mv(e));
      })
      .attach(kj::mv(stream), kj::mv(what));
}

kj::Promise<void> site::pour(const feed& from, writer write) {
  return await<piece>(std::cref(from.next))
      .then([this, &from, write](piece&& told) -> kj::Promise<void> {
        if (told.then == piece::kind::broken)
          return KJ_EXCEPTION(DISCONNECTED, "the answer broke off");
        auto held = kj::heap<piece>(kj::mv(told));
        auto written = held->bytes.empty() ? kj::READY_NOW
                                           : timer_.timeoutAfter(send_patience, write(held->bytes));
        if (held->then == piece::kind::last)
          return written.attach(kj::mv(held));
        const auto pause = held->pause.count() * kj::MILLISECONDS;
        return written.attach(kj::mv(held))
            .then([this, pause] { return timer_.afterDelay(pause); })
            .then([this, &from, write] { return pour(from, write); });
      });
}

kj::Promise<void> site::listen(kj::WebSocket& to, const feed& whose) {
  return to.receive(heard_bytes_max)
      .then([this, &to, &whose](kj::WebSocket::Message&& heard) -> kj::Promise<void> {
        if (!heard.is<kj::String>())
          return kj::READY_NOW;
        whose.hear(heard.get<kj::String>().cStr());
        return listen(to, whose);
      });
}

kj::Promise<void> site::refuse(response& to, unsigned status, std::string why) {
  options_.answered("other", status);
  answer told{status, shared_bytes{std::move(why)}};
  if (status == 405)
    told.headers.emplace_back("Allow", "GET, HEAD");
  return send(to, std::move(told));
}

kj::Promise<void> site::handleClientProtocolError(kj::HttpHeaders::ProtocolError why,
                                                  response& to) {
  return refuse(
      to, why.statusCode,
      "This is no request that is understood here: " + std::string{why.description.cStr()} + "\n");
}

kj::Promise<void> site::handleApplicationError(kj::Exception why, kj::Maybe<response&> to) {
  if (why.getType() == kj::Exception::Type::DISCONNECTED)
    return kj::READY_NOW;
  KJ_IF_MAYBE (unsent, to) {
    options_.log("a request over HTTP failed: " + std::string{why.getDescription().cStr()});
    return refuse(*unsent, 500, "The node could not answer; its log says why.\n");
  }
  return kj::READY_NOW; // the answer was on its way, and the peer reads too slowly
}

kj::Promise<void> site::handleNoResponse(response& to) {
  return refuse(to, 500, "The node has no answer to this.\n");
}

} // namespace waybill::http
