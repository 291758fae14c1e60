// A consumer's credit among the partitions it reads: all of them get some, never more than the
// whole.
#include "actors/rules/delivery/credit_shares.hpp"

#include "net/client/credit_pace.hpp"

#include <catch2/catch.hpp>

#include <algorithm>
#include <numeric>
#include <set>

namespace waybill::test::credit {
namespace {

/// Partitions that take what they are told, and a consumer that takes a while for each message.
struct scene {
  credit_shares shares;
  std::vector<std::uint32_t> ready; ///< messages that wait, of each partition
  std::vector<std::uint32_t> out = std::vector<std::uint32_t>(ready.size());
  std::set<std::size_t> served{};

  /// One look at the shares, and whatever follows from it.
  void round() {
    for (const auto& change : shares.rebalance())
      shares.confirmed(change.partition);
    for (std::size_t i = 0; i < ready.size(); ++i) {
      const auto told = shares.share(i).messages;
      const auto sent = std::min(ready[i], told > out[i] ? told - out[i] : 0);
      if (sent == 0)
        continue;
      ready[i] -= sent;
      out[i] += sent;
      shares.delivered(i, sent);
      served.insert(i);
    }
  }
  void settle_all() {
    for (std::size_t i = 0; i < out.size(); ++i)
      shares.released(i, std::exchange(out[i], 0));
  }
};

TEST_CASE("every partition gets credit in its turn, however little there is", "[credit]") {
  for (std::uint32_t partitions = 1; partitions <= 9; ++partitions)
    for (std::uint32_t messages = 1; messages <= 12; ++messages) {
      INFO(partitions << " partitions, credit for " << messages);
      scene s{credit_shares{partitions, messages, 1'000},
              std::vector<std::uint32_t>(partitions, 1)};
      for (std::uint32_t i = 0; i < 4 * partitions; ++i, s.settle_all())
        s.round();
      CHECK(s.served.size() == partitions);
    }
}

TEST_CASE("partitions that always have messages do not keep the credit of others", "[credit]") {
  for (std::uint32_t partitions = 2; partitions <= 9; ++partitions)
    for (std::uint32_t messages = 1; messages <= 12; ++messages)
      for (std::size_t quiet = 0; quiet < partitions; ++quiet) {
        INFO(partitions << " partitions, credit for " << messages << ", one message in " << quiet);
        scene s{credit_shares{partitions, messages, 1'000},
                std::vector<std::uint32_t>(partitions, 1'000'000)};
        s.ready[quiet] = 0;
        for (std::uint32_t i = 0; i < 8 * partitions; ++i) {
          if (i == 4 * partitions)
            s.ready[quiet] = 1;
          s.settle_all(); // the next message is there before anybody looks
          for (std::size_t p = 0; p < partitions; ++p)
            if (p != quiet && s.shares.share(p).messages > 0) {
              s.out[p] = s.shares.share(p).messages;
              s.shares.delivered(p, s.out[p]);
            }
          s.round();
          CHECK(s.shares.out() <= messages);
        }
        CHECK(s.ready[quiet] == 0);
      }
}

TEST_CASE("long work from one partition leaves the credit to another", "[credit]") {
  scene s{credit_shares{2, 16, 1'000}, {1'000, 0}};
  for (int i = 0; i < 5; ++i)
    s.round();
  REQUIRE(s.out[0] == 15);
  s.shares.released(0, 14); // one takes long
  s.out[0] = 1;
  s.ready = {0, 1'000};
  for (int i = 0; i < 5; ++i)
    s.round();
  CHECK(s.out[1] == 14);
}

TEST_CASE("large messages get the bytes that nobody else wants", "[credit]") {
  constexpr std::uint64_t size = 1'000'000;
  credit_shares shares{4, 1'000, 16 * size};
  std::uint64_t out = 0;
  for (int round = 0; round < 10; ++round) {
    for (const auto& change : shares.rebalance())
      shares.confirmed(change.partition);
    for (; (out + 1) * size <= shares.share(0).bytes; ++out)
      shares.delivered(0, 1, size);
  }
  CHECK(out == 15);
}

TEST_CASE("a consumer that wants more gets more, wherever it waits", "[credit]") {
  constexpr std::uint32_t most = 500;
  for (std::uint32_t partitions = 1; partitions <= 40; ++partitions)
    for (std::uint32_t others = 0; others <= 3; ++others) {
      INFO(partitions << " partitions, " << others << " messages in each but the first");
      client_parts::credit_pace pace{most, 4};
      pace.reads(partitions);
      scene s{credit_shares{partitions, pace.asked(), 1'000},
              std::vector<std::uint32_t>(partitions, others)};
      s.ready[0] = 1'000;
      const auto held = [&] { return std::accumulate(s.out.begin(), s.out.end(), 0u); };
      // It settles nothing: a batch is being gathered, or each of many workers has long work.
      for (int i = 0; i < 200; ++i) {
        s.round();
        if (pace.ran_dry(held()))
          s.shares.resize(pace.asked(), 1'000);
      }
      CHECK(s.shares.out() <= most);
      CHECK(held() + (others + 1) * partitions + 1 >= most);
    }
}

TEST_CASE("a single partition always has the whole credit", "[credit]") {
  credit_shares shares{1, 16, 1'000};
  shares.delivered(0, 12);
  for (const std::uint32_t messages : {32u, 1'000u, 5u, 64u}) {
    shares.resize(messages, 1'000);
    CHECK(shares.rebalance().empty());
    CHECK(shares.share(0) == credit_share{messages, 1'000});
  }
}

} // namespace
} // namespace waybill::test::credit

TEST_CASE("a share without messages keeps a byte, which tells it from a pause", "[credit]") {
  const credit_shares shares{2, 1, 1'000};
  CHECK(shares.share(0) == credit_share{1, 1'000});
  CHECK(shares.share(1) == credit_share{0, 1});
}
