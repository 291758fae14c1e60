// Work that waits for room among the requests under way.
#include "actors/rules/replication/request_window.hpp"

#include <catch2/catch.hpp>

#include <vector>

namespace waybill {
namespace {

/// Of five pieces of work, each with one request, two have begun.
struct full_window {
  full_window() {
    for (int each = 1; each <= 5; ++each)
      window.when_free([this, each] {
        begun.push_back(each);
        window.asked();
      });
    REQUIRE(begun == std::vector{1, 2});
  }

  request_window window{2};
  std::vector<int> begun;
};

TEST_CASE("each answer lets the oldest waiting work begin", "[window]") {
  full_window t;
  t.window.answered();
  CHECK(t.begun == std::vector{1, 2, 3});
}

TEST_CASE("work that has begun goes on before more begins", "[window]") {
  full_window t;
  t.window.asked(); // a read's answer has led to a write
  t.window.answered();
  CHECK(t.begun == std::vector{1, 2});
}

TEST_CASE("no work waits while the other side does not answer", "[window]") {
  full_window t;
  t.window.set_answering(false);
  CHECK(t.begun == std::vector{1, 2, 3, 4, 5});
  t.window.set_answering(true);
  t.window.when_free([&t] { t.begun.push_back(6); });
  CHECK(t.begun.size() == 5);
}

TEST_CASE("work that is added by work begins after that has ended", "[window]") {
  request_window window{1};
  std::vector<int> ended;
  window.when_free([&] {
    window.when_free([&] { ended.push_back(2); });
    ended.push_back(1);
  });
  CHECK(ended == std::vector{1, 2});
}

} // namespace
} // namespace waybill
