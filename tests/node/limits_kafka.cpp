// One connection sends the oldest version of each request, so responses have fixed layouts.
#include "tests/node/limits_kafka.hpp"

#include "net/kafka/rules/apis.hpp"
#include "storage/kafka/record_batch.hpp"
#include "tests/system/free_port.hpp"

#include <kj/async-io.h>

namespace waybill::test {

namespace {

class kafka_scene {
public:
  /// The topic `orders` is created over Kafka's protocol, with its defaults.
  explicit kafka_scene(const std::string& setting)
      : house{{.flags = {"--kafka.listen=127.0.0.1:" + std::to_string(port_), "--" + setting}}},
        stream_{address(port_)->connect().wait(io_.waitScope)} {
    auto out = begin(kafka::api::metadata, 0);
    out.count(1);
    out.text("orders");
    call(out);
  }

  [[nodiscard]] topic_info topic() { return house.admin().describe_topic("orders"); }

  kafka::error produce(const std::vector<std::string_view>& values) {
    const std::array all{offset_range{{}, {values.size()}}};
    const auto batch = kafka::encode_records(shared_bytes{batch_of_bodies(values)},
                                             {.visible = all, .bytes_max = 1'000 * kib});
    auto out = begin(kafka::api::produce, 3);
    out.nullable_text({});
    out.int16(-1);
    out.int32(20'000);
    write_partition(out);
    out.bytes(batch->bytes.view());
    auto in = call(out);
    return read_partition(in);
  }

  /// From offset 0, with the highest limits. @returns the bytes of the records
  std::size_t fetch() {
    auto out = begin(kafka::api::fetch, 4);
    for (const auto each : {-1, INT32_MAX, 1, INT32_MAX}) // replica, wait, least and most bytes
      out.int32(each);
    out.int8(0);
    write_partition(out);
    out.int64(0);
    out.int32(INT32_MAX);
    auto in = call(out);
    in.int32();
    REQUIRE(read_partition(in) == kafka::error::none);
    in.int64();
    in.int64();
    in.count();
    return in.bytes().size();
  }

  kafka::error join(std::string_view group) {
    return once_loaded([&] {
      auto out = begin(kafka::api::join_group, 0);
      out.text(group);
      out.int32(60'000);
      out.text("");
      out.text("workers");
      out.count(1);
      out.text("any");
      out.bytes("");
      return static_cast<kafka::error>(call(out).int16());
    });
  }

  /// A consumer of `orders` joins the group, and leaves without a commit.
  void visit(std::string_view group) {
    kafka::writer subscription{{0}};
    subscription.int16(0);
    subscription.count(1);
    subscription.text("orders");
    subscription.bytes("");
    const auto metadata = subscription.take();
    std::string member;
    const auto joined = once_loaded([&] {
      auto out = begin(kafka::api::join_group, 0);
      out.text(group);
      out.int32(60'000);
      out.text("");
      out.text("consumer");
      out.count(1);
      out.text("range");
      out.bytes(metadata);
      auto in = call(out);
      const auto code = static_cast<kafka::error>(in.int16());
      in.int32();
      for (int i = 0; i < 3; ++i) // the protocol, the leader, and the member
        member = in.text();
      return code;
    });
    REQUIRE(joined == kafka::error::none);
    auto out = begin(kafka::api::leave_group, 0);
    out.text(group);
    out.text(member);
    REQUIRE(call(out).int16() == 0);
  }

  kafka::error commit(std::string_view group) {
    return once_loaded([&] {
      auto out = begin(kafka::api::offset_commit, 2);
      out.text(group);
      out.int32(-1);
      out.text("");
      out.int64(-1);
      write_partition(out);
      out.int64(0);
      out.text("");
      auto in = call(out);
      return read_partition(in);
    });
  }

  kafka::error init_transactions(milliseconds timeout) {
    auto out = begin(kafka::api::init_producer_id, 0);
    out.text("shop");
    out.int32(static_cast<std::int32_t>(timeout.count()));
    auto in = call(out);
    in.int32();
    return static_cast<kafka::error>(in.int16());
  }

private:
  static kafka::writer begin(kafka::api key, std::int16_t version) {
    kafka::writer out{{version}};
    out.int16(static_cast<std::int16_t>(key));
    out.int16(version);
    out.int32(0);
    out.text("limits");
    return out;
  }
  static void write_partition(kafka::writer& out) {
    out.count(1);
    out.text("orders");
    out.count(1);
    out.int32(0);
  }
  static kafka::error read_partition(kafka::reader& in) {
    in.count();
    REQUIRE(in.text() == "orders");
    in.count();
    in.int32();
    return static_cast<kafka::error>(in.int16());
  }
  static kafka::error once_loaded(const std::function<kafka::error()>& request) {
    auto code = kafka::error::none;
    REQUIRE(comes_true(patience, [&] {
      code = request();
      return code < kafka::error::coordinator_load_in_progress ||
             code > kafka::error::not_coordinator;
    }));
    return code;
  }

  kj::Own<kj::NetworkAddress> address(unsigned port) {
    return io_.provider->getNetwork().parseAddress("127.0.0.1", port).wait(io_.waitScope);
  }
  kafka::reader receive(std::size_t bytes) {
    response_.resize(bytes);
    io_.provider->getTimer()
        .timeoutAfter(20 * kj::SECONDS, stream_->read(response_.data(), bytes))
        .wait(io_.waitScope);
    return {response_, {}};
  }
  /// @throws kj::Exception if the connection ends, or nothing comes in time
  kafka::reader call(kafka::writer& request) {
    request.bytes(request.take());
    const auto frame = request.take();
    stream_->write(frame.data(), frame.size()).wait(io_.waitScope);
    auto in = receive(static_cast<std::size_t>(receive(4).int32()));
    in.int32();
    return in;
  }

  kj::AsyncIoContext io_ = kj::setupAsyncIo();
  unsigned port_ = system_test::free_port(); ///< the node must know what to advertise
  std::string response_;

public:
  small_house house;

private:
  kj::Own<kj::AsyncIoStream> stream_;
};

/// @param setting `KEY=VALUE`, a literal
void add_kafka_driver(limit_drivers& to, std::string_view setting, void (*drive)(kafka_scene&)) {
  to[setting.substr(0, setting.find('='))] = [setting, drive] {
    kafka_scene s{std::string{setting}};
    drive(s);
    s.house.finish();
  };
}

} // namespace

void add_kafka_drivers(limit_drivers& to) {
  using std::chrono::steady_clock;
  add_kafka_driver(to, "kafka.partitions=3",
                   [](kafka_scene& s) { CHECK(s.topic().partitions.size() == 3); });
  add_kafka_driver(to, "kafka.retain-age=90s",
                   [](kafka_scene& s) { CHECK(s.topic().retention.age == 90s); });
  add_kafka_driver(to, "kafka.group-expiry=1s", [](kafka_scene& s) {
    REQUIRE(s.commit("billing") == kafka::error::none);
    CHECK(comes_true(patience, [&] { return s.house.admin().list_groups("orders").empty(); }));
  });
  add_kafka_driver(to, "kafka.group-grace=3s", [](kafka_scene& s) {
    const auto began = steady_clock::now();
    s.visit("billing");
    CHECK(comes_true(patience, [&] { return s.house.admin().list_groups("orders").empty(); }));
    CHECK(steady_clock::now() - began > 3s);
  });
  add_kafka_driver(to, "kafka.rebalance-delay=1500ms", [](kafka_scene& s) {
    const auto began = steady_clock::now();
    CHECK(s.join("billing") == kafka::error::none);
    CHECK(steady_clock::now() - began > 1s);
  });
  add_kafka_driver(to, "kafka.request-bytes-max=16384", [](kafka_scene& s) {
    CHECK(s.produce({std::string(15 * kib, 'x')}) == kafka::error::none);
    CHECK_THROWS_AS(s.produce({std::string(16 * kib, 'x')}), kj::Exception);
    CHECK(s.house.node().has_said("kafka.request-bytes-max"));
  });
  add_kafka_driver(to, "kafka.batch-records-max=2", [](kafka_scene& s) {
    CHECK(s.produce({"a", "b", "c"}) == kafka::error::message_too_large);
    CHECK(s.produce({"a", "b"}) == kafka::error::none);
  });
  add_kafka_driver(to, "kafka.fetch-bytes-max=1024", [](kafka_scene& s) {
    const std::string value(2 * kib, 'x');
    REQUIRE(s.produce({value, value, value}) == kafka::error::none);
    CHECK(s.fetch() / value.size() == 1);
  });
  add_kafka_driver(to, "kafka.fetch-wait-max=50ms", [](kafka_scene& s) { CHECK(s.fetch() == 0); });
  add_kafka_driver(to, "kafka.transaction-timeout-max=2h", [](kafka_scene& s) {
    CHECK(comes_true(patience, [&s] { return s.init_transactions(2h) == kafka::error::none; }));
    CHECK(s.init_transactions(2h + 1ms) == kafka::error::invalid_transaction_timeout);
    CHECK(s.house.node().has_said("kafka.transaction-timeout-max"));
  });
  add_kafka_driver(to, "kafka.members-max=1", [](kafka_scene& s) {
    CHECK(s.join("billing") == kafka::error::none);
    CHECK(s.join("billing") == kafka::error::group_max_size_reached);
    s.house.expect_near("kafka.members-max");
  });
  add_kafka_driver(to, "kafka.groups-max=1", [](kafka_scene& s) {
    CHECK(s.commit("idle") == kafka::error::none);
    CHECK(s.join("billing") == kafka::error::none);
    CHECK(s.join("shipping") == kafka::error::policy_violation);
    s.house.expect_near("kafka.groups-max");
  });
}

} // namespace waybill::test
