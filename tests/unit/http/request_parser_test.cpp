// Requests that arrive in pieces of any size.
#include "net/http/request_parser.hpp"

#include <catch2/catch.hpp>

using namespace waybill;

TEST_CASE("a request reads the same wherever it is cut, and the next one is left", "[http]") {
  const std::string next = "GET / HTTP/1.1\r\n\r\n";
  const std::string framed = GENERATE(
      "Content-Length: 9\r\n\r\ntwo boxes",
      "Transfer-Encoding: Chunked\r\n\r\n3;a=b\r\ntwo\r\n06\r\n boxes\r\n0\r\nA: z\r\n\r\n");
  const auto bytes =
      "\r\nPUT http://depot:7413?q HTTP/1.1\r\nHost: b\r\nA: x\r\na:\ty \r\n" + framed + next;
  for (std::size_t step = 1; step <= bytes.size(); ++step) {
    http::request_parser parser;
    std::string body;
    std::size_t consumed = 0;
    while (!parser.is_complete() && !parser.error() && consumed < bytes.size()) {
      auto input = std::string_view{bytes}.substr(consumed, step);
      consumed += input.size();
      parser.read_head(input);
      if (parser.has_head())
        parser.read_body(input, body);
      consumed -= input.size();
    }
    REQUIRE(parser.is_complete());
    CHECK(bytes.substr(consumed) == next);
    CHECK(body == "two boxes");
    const auto& head = parser.head();
    CHECK(head.method + " " + head.path + " " + head.query == "PUT / q");
    CHECK(head.header("host") == "depot:7413");
    CHECK(head.header("a") == "x, y");
  }
}
