// Which request over HTTP is new, which is a repeat, and how long its key is remembered.
#include "actors/rules/delivery/request_keys.hpp"
#include "actors/rules/replication/replicated_state.hpp"
#include "storage/model/records_codec.hpp"
#include "storage/model/request_names.hpp"

#include <catch2/catch.hpp>

#include <random>

namespace waybill {
namespace {

using namespace std::chrono_literals;

request_claim request(std::uint64_t key, std::uint8_t digest = 1) { return {{7, key}, digest}; }

ec refusal_in(const batch_verdict& verdict) {
  const auto* const why = std::get_if<failure>(&verdict);
  return why ? why->code : ec::none;
}

/// A leader's state, and the entries that it has appended and not committed.
struct keyed_partition {
  explicit keyed_partition(std::uint64_t keys_max) {
    bounds.producers.request_keys_max = keys_max;
    state.emplace(bounds, partition_snapshot{}, 0ms);
  }
  request_keys& keys() { return state->requests(); }

  log_index append(entry_kind kind, shared_bytes body) {
    entry e;
    e.index = log_index{state->at().index.value + under_way.size() + 1};
    e.written = epoch{1};
    e.kind = kind;
    e.message_count = kind == entry_kind::messages ? 1 : 0;
    e.stamped = now;
    e.body = std::move(body);
    return under_way.emplace_back(std::move(e)).index;
  }
  log_index append_batch(const std::string& producer, batch_number number) {
    return append(entry_kind::messages,
                  encode_publish_body({producer, {}, number, {}, batch_of_bodies({"two boxes"})}));
  }
  batch_verdict publish(const request_claim& claim) {
    auto verdict = keys().judge(claim, now);
    if (std::holds_alternative<take_it>(verdict))
      keys().appended(claim,
                      append_batch(request_producer_of(claim.key), batch_number{claim.digest}));
    return verdict;
  }
  result<bool> claim(const request_claim& what) {
    auto is_new = keys().judge_claim(what, now);
    if (is_new && *is_new) {
      keys().appended(what);
      append(entry_kind::producer,
             shared_bytes{encode(producer_record{request_producer_of(what.key), {}, what.digest})});
    }
    return is_new;
  }
  void commit() {
    for (auto& e : std::exchange(under_way, {})) {
      e.first_offset = state->next_offset();
      e.previous = state->at().hash;
      e.hash = chain_hash(e);
      state->apply(e, {}, nullptr);
    }
  }
  /// What is not committed is lost, and the rest comes from the bytes of a checkpoint.
  void restart() {
    under_way.clear();
    const auto read = decode_partition_snapshot(encode(state->snapshot()));
    REQUIRE(read);
    REQUIRE(*read == state->snapshot());
    state.emplace(bounds, *read, 0ms);
  }
  bool remembers(const request_claim& claim) {
    return std::holds_alternative<already_committed>(keys().judge(claim, now));
  }

  limits bounds;
  wall_time now{1'000h};
  std::optional<replicated_state> state;
  std::vector<entry> under_way;
};

TEST_CASE("a request's key stands in its producer's name, and no other name is taken for one",
          "[request-keys]") {
  const hash128 key{0x00ab, UINT64_MAX};
  const auto name = request_producer_of(key);
  CHECK(is_valid_name(name));
  CHECK(request_key_in(name) == key);
  CHECK(is_request_producer(request_producer));
  for (const auto& other : {name + "0", name.substr(0, name.size() - 1) + "x",
                            name.substr(0, request_producer.size() + 1), std::string{"shop"}})
    CHECK_FALSE(is_request_producer(other));
}

TEST_CASE("a repeat waits for the first commit, and gets its receipt after a checkpoint too",
          "[request-keys]") {
  keyed_partition p{10};
  p.publish(request(9));
  REQUIRE(std::holds_alternative<take_it>(p.publish(request(1))));
  CHECK(std::get<already_appended>(p.publish(request(1))).entry == log_index{2});
  CHECK(refusal_in(p.publish(request(1, 2))) == ec::number_reused);
  p.commit();
  p.restart();
  const auto first = std::get<already_committed>(p.publish(request(1))).as;
  CHECK(first.entry == p.state->at());
  CHECK(first.first_offset == message_offset{1});
  CHECK(refusal_in(p.publish(request(1, 2))) == ec::number_reused);
}

TEST_CASE("a claim binds a key to its digest, and is answered only once it is committed",
          "[request-keys]") {
  keyed_partition p{10};
  CHECK(*p.claim(request(1)));
  CHECK(*p.claim(request(1)));
  CHECK(refusal_in(p.publish(request(1, 2))) == ec::number_reused);
  p.commit();
  p.restart();
  CHECK(p.keys().count() == 1);
  CHECK_FALSE(*p.claim(request(1)));
  CHECK(p.claim(request(1, 2)).error().code == ec::number_reused);
}

TEST_CASE("requests take no place among the producers", "[request-keys]") {
  keyed_partition p{10};
  p.publish(request(1));
  REQUIRE(p.claim(request(2)));
  p.append_batch(std::string{request_producer}, batch_number{1});
  p.commit();
  CHECK(p.state->senders().count() == 0);
  CHECK(p.keys().count() == 2);
}

TEST_CASE("a key stays ten minutes whatever comes, and a day while there is room",
          "[request-keys]") {
  keyed_partition p{2};
  p.publish(request(1));
  p.publish(request(2));
  CHECK(refusal_in(p.publish(request(3))) == ec::overloaded);
  p.commit();
  p.now += 10min - 1ms;
  CHECK(refusal_in(p.publish(request(3))) == ec::overloaded);
  CHECK(p.claim(request(3)).error().code == ec::overloaded);
  CHECK(p.remembers(request(1)));
  p.now += 1ms;
  p.publish(request(3));
  p.commit();
  CHECK_FALSE(p.remembers(request(1)));
  CHECK(p.remembers(request(2)));
  p.now += 24h;
  p.append(entry_kind::epoch_start, {});
  p.commit();
  CHECK(p.remembers(request(3)));
  CHECK(p.keys().count() == 1);
}

TEST_CASE("no history forgets a young key, or keeps more than the limit", "[request-keys]") {
  std::mt19937_64 random{Catch::rngSeed()};
  INFO("seed " << Catch::rngSeed());
  keyed_partition p{8};
  std::map<std::uint64_t, wall_time> taken, appended;
  std::size_t refused = 0;
  for (int step = 0; step < 5'000; ++step) {
    p.now += std::chrono::seconds{random() % 60};
    const auto key = random() % 40;
    const auto verdict = p.publish(request(key));
    refused += refusal_in(verdict) == ec::overloaded;
    if (std::holds_alternative<take_it>(verdict))
      appended[key] = p.now;
    if (random() % 4 == 0) {
      p.commit();
      for (const auto& [each, at] : std::exchange(appended, {}))
        taken[each] = at;
    } else if (random() % 20 == 0) {
      p.restart();
      appended.clear();
    }
    REQUIRE(p.keys().count() <= 8);
    for (const auto& [each, at] : taken)
      if (p.now < at + request_keys::kept_min)
        REQUIRE(p.remembers(request(each)));
  }
  CHECK(refused > 0);
}

TEST_CASE("a limit that was lowered takes no young key", "[request-keys]") {
  keyed_partition p{3};
  p.publish(request(1));
  p.now += 10min;
  p.publish(request(2));
  p.publish(request(3));
  p.commit();
  p.bounds.producers.request_keys_max = 1;
  p.restart();
  p.publish(request(4));
  p.commit();
  CHECK(refusal_in(p.publish(request(5))) == ec::overloaded);
  for (const auto key : {2u, 3u, 4u})
    CHECK(p.remembers(request(key)));
}

TEST_CASE("many keys make checkpoints rarer", "[request-keys]") {
  keyed_partition p{100'000};
  for (std::uint64_t key = 0; key < 20'000; ++key)
    p.publish(request(key));
  p.commit();
  CHECK(p.state->next_checkpoint() == 3 * p.bounds.partitions.checkpoint_interval);
}

} // namespace
} // namespace waybill
