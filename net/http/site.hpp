// Handles a request: finds its route, or refuses the request before any route is asked.
#pragma once

#include "net/http/http_server.hpp"
#include "net/rpc/outbox.hpp"

#include <kj/compat/http.h>

#include <map>

namespace waybill::http {

/// Lives on the loop, until the loop has ended.
class site final : public kj::HttpService, public kj::HttpServerErrorHandler {
public:
  /// @param options outlives the site
  /// @param out carries answers of other threads to the loop
  site(const server_options& options, std::shared_ptr<rpc::outbox> out, kj::Timer& timer);
  [[nodiscard]] const kj::HttpHeaderTable& headers() const { return *table_; }

  kj::Promise<void> request(kj::HttpMethod method, kj::StringPtr url,
                            const kj::HttpHeaders& headers, kj::AsyncInputStream& body,
                            Response& response) override;

  // KJ's own handlers would print internal errors into the answer.
  kj::Promise<void> handleClientProtocolError(kj::HttpHeaders::ProtocolError why,
                                              kj::HttpService::Response& response) override;
  kj::Promise<void> handleApplicationError(kj::Exception why,
                                           kj::Maybe<kj::HttpService::Response&> response) override;
  kj::Promise<void> handleNoResponse(kj::HttpService::Response& response) override;

private:
  enum class sends_body : std::uint8_t { no, yes };
  [[nodiscard]] const route* find(std::string_view path) const;
  [[nodiscard]] std::string nothing_at(std::string_view path) const;
  kj::Promise<answer> ask(const route& whom, const http::request& what);
  kj::Promise<void> send(Response& to, answer what, sends_body how = sends_body::yes);
  kj::Promise<void> refuse(Response& to, unsigned status, std::string why);

  const server_options& options_;
  std::shared_ptr<rpc::outbox> out_;
  kj::Timer& timer_;
  kj::HttpHeaderTable::Builder building_;
  const kj::HttpHeaderId accept_, allow_, cache_, sniff_;
  kj::Own<kj::HttpHeaderTable> table_;
  std::map<std::uint64_t, kj::Own<kj::PromiseFulfiller<answer>>> waiting_; ///< for an answer
  std::uint64_t asked_ = 0;
};

} // namespace waybill::http
