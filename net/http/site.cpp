// Checks HTTP requests, hands them to their routes, and sends the answers.
#include "net/http/site.hpp"

#include "net/http/host_names.hpp"

#include <algorithm>

namespace waybill::http {

namespace {

constexpr auto answer_patience = 30 * kj::SECONDS; ///< for a route that has to ask first
/// For a slow reader, which holds the whole answer.
constexpr auto send_patience = 60 * kj::SECONDS;

kj::StringPtr words_of(unsigned status) {
  switch (status) {
  case 200:
    return "OK";
  case 400:
    return "Bad Request";
  case 404:
    return "Not Found";
  case 405:
    return "Method Not Allowed";
  case 421:
    return "Misdirected Request";
  case 500:
    return "Internal Server Error";
  case 501:
    return "Not Implemented";
  case 503:
    return "Service Unavailable";
  default:
    return "Answer";
  }
}

kj::StringPtr zero_ended(std::string_view constant) { return {constant.data(), constant.size()}; }

/// A peer's text, made safe for an answer.
std::string shown(std::string_view text) {
  constexpr std::size_t bytes_max = 100;
  std::string plain{text.substr(0, bytes_max)};
  std::ranges::replace_if(
      plain, [](char c) { return c < 0x20 || c > 0x7e; }, '?');
  return text.size() > bytes_max ? plain + "..." : plain;
}

} // namespace

site::site(const server_options& options, std::shared_ptr<rpc::outbox> out, kj::Timer& timer)
    : options_{options}, out_{std::move(out)}, timer_{timer}, accept_{building_.add("Accept")},
      allow_{building_.add("Allow")}, cache_{building_.add("Cache-Control")},
      sniff_{building_.add("X-Content-Type-Options")}, table_{building_.build()} {}

const route* site::find(std::string_view path) const {
  const auto found = std::ranges::find(options_.routes, path, &route::path);
  return found == options_.routes.end() ? nullptr : &*found;
}

std::string site::nothing_at(std::string_view path) const {
  std::string text = "There is nothing at " + shown(path) + ". This node answers at:\n";
  for (const auto& each : options_.routes)
    text += each.path + "\n";
  return text;
}

kj::Promise<void> site::request(kj::HttpMethod method, kj::StringPtr url,
                                const kj::HttpHeaders& headers, kj::AsyncInputStream& /*body*/,
                                Response& response) {
  KJ_IF_MAYBE (host, headers.get(kj::HttpHeaderId::HOST))
    if (!is_known_host(host->cStr(), options_.names))
      return refuse(response, 421,
                    "This node is not known as " + shown(host->cStr()) +
                        ": ask it by an address in digits, or name it in http.hosts.\n");
  const std::string_view whole{url.begin(), url.size()};
  const auto mark = std::min(whole.find('?'), whole.size());
  http::request what{std::string{whole.substr(0, mark)},
                     std::string{whole.substr(std::min(mark + 1, whole.size()))},
                     {}};
  const auto* const found = find(what.path);
  if (!found)
    return refuse(response, 404, nothing_at(what.path));
  if (method != kj::HttpMethod::GET && method != kj::HttpMethod::HEAD)
    return refuse(response, 405, "Only GET and HEAD are answered here.\n");
  KJ_IF_MAYBE (accept, headers.get(accept_))
    what.accept = accept->cStr();
  const auto how = method == kj::HttpMethod::HEAD ? sends_body::no : sends_body::yes;
  const auto asked = std::chrono::steady_clock::now();
  return ask(*found, what).then([this, &response, found, how, asked](answer&& told) {
    options_.took(std::chrono::duration_cast<std::chrono::microseconds>(
        std::chrono::steady_clock::now() - asked));
    options_.answered(found->path, told.status);
    return send(response, kj::mv(told), how);
  });
}

/// A route may answer from any thread, even after the peer has gone.
kj::Promise<answer> site::ask(const route& whom, const http::request& what) {
  auto waiting = kj::newPromiseAndFulfiller<answer>();
  const auto number = ++asked_;
  waiting_.emplace(number, kj::mv(waiting.fulfiller));
  whom.serve(what, [this, number, out = out_](answer told) {
    out->push([this, number, told = std::move(told)] {
      if (const auto asked = waiting_.extract(number))
        asked.mapped()->fulfill(answer{told});
    });
  });
  auto late = timer_.afterDelay(answer_patience).then([] {
    return answer{503, shared_bytes{std::string{"No answer in time; ask again.\n"}}};
  });
  return waiting.promise.exclusiveJoin(kj::mv(late));
}

kj::Promise<void> site::send(Response& to, answer what, sends_body how) {
  kj::HttpHeaders headers{*table_};
  headers.set(kj::HttpHeaderId::CONTENT_TYPE, zero_ended(what.type));
  headers.set(cache_, "no-store");
  headers.set(sniff_, "nosniff");
  if (what.status == 405)
    headers.set(allow_, "GET, HEAD");
  auto stream = to.send(what.status, words_of(what.status), headers, what.body.size());
  if (how == sends_body::no || what.body.size() == 0)
    return kj::READY_NOW;
  const auto bytes = what.body.view();
  auto written = stream->write(bytes.data(), bytes.size());
  return timer_.timeoutAfter(send_patience, kj::mv(written)).attach(kj::mv(stream), kj::mv(what));
}

kj::Promise<void> site::refuse(Response& to, unsigned status, std::string why) {
  options_.answered("other", status);
  return send(to, {status, shared_bytes{std::move(why)}});
}

kj::Promise<void> site::handleClientProtocolError(kj::HttpHeaders::ProtocolError why,
                                                  kj::HttpService::Response& response) {
  return refuse(
      response, why.statusCode,
      "This is no request that is understood here: " + std::string{why.description.cStr()} + "\n");
}

kj::Promise<void> site::handleApplicationError(kj::Exception why,
                                               kj::Maybe<kj::HttpService::Response&> response) {
  if (why.getType() == kj::Exception::Type::DISCONNECTED)
    return kj::READY_NOW;
  KJ_IF_MAYBE (to, response) {
    options_.log("a request over HTTP failed: " + std::string{why.getDescription().cStr()});
    return refuse(*to, 500, "The node could not answer; its log says why.\n");
  }
  return kj::READY_NOW; // the answer was on its way, and the peer reads too slowly
}

kj::Promise<void> site::handleNoResponse(kj::HttpService::Response& response) {
  return refuse(response, 500, "The node has no answer to this.\n");
}

} // namespace waybill::http
