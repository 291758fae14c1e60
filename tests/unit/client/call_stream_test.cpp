// Streamed calls between two RPC systems: answers, order, bounds, and the end of the connection.
#include "net/call_stream.hpp"

#include <catch2/catch.hpp>

#include <optional>
#include <vector>

namespace {

using waybill::call_stream;
using stream_frame = waybill::wire::StreamFrame;
using stream_side = capnp::rpc::twoparty::Side;
using batch_numbers = std::vector<std::uint64_t>;

constexpr std::uint64_t two_small_calls = 2'048;

struct stream_end {
  stream_end(kj::AsyncIoStream& socket, stream_side side) : plain{socket}, network{*calls, side} {}
  capnp::AsyncIoMessageStream plain;
  std::shared_ptr<call_stream> calls = std::make_shared<call_stream>(plain, two_small_calls);
  capnp::TwoPartyVatNetwork network;
  std::shared_ptr<void> connected = calls->connect(network);
};

class recording_producer final : public waybill::wire::Producer::Server {
public:
  explicit recording_producer(batch_numbers& arrived) : arrived_{arrived} {}
  kj::Promise<void> publish(PublishContext context) override {
    arrived_.push_back(context.getParams().getNumber());
    return kj::READY_NOW;
  }

private:
  batch_numbers& arrived_;
};

struct stream_scene {
  stream_scene() {
    capnp::MallocMessageBuilder id;
    producer = asking.bootstrap(id.initRoot<capnp::rpc::twoparty::VatId>())
                   .castAs<waybill::wire::Producer>();
    producer.whenResolved().wait(scope);
  }
  kj::Promise<call_stream::response> publish(std::uint64_t number) const {
    return remote.call(8, [&](stream_frame::Builder to) { to.initPublish().setNumber(number); });
  }
  void confirm(std::size_t at) {
    scope.poll();
    held.at(at)->answer(
        [&](stream_frame::Builder to) { to.initConfirm().initOk().setFirstOffset(at); });
  }
  std::optional<kj::Exception::Type> failure_of(kj::Promise<call_stream::response> answer) {
    std::optional<kj::Exception::Type> found;
    answer.ignoreResult().catch_([&](kj::Exception&& e) { found = e.getType(); }).wait(scope);
    return found;
  }

  kj::EventLoop loop;
  kj::WaitScope scope{loop};
  kj::TwoWayPipe pipe = kj::newTwoWayPipe();
  batch_numbers arrived;
  stream_end node{*pipe.ends[0], stream_side::SERVER}, client{*pipe.ends[1], stream_side::CLIENT};
  capnp::RpcSystem<capnp::rpc::twoparty::VatId> serving =
      capnp::makeRpcServer(node.network, kj::heap<recording_producer>(arrived));
  capnp::RpcSystem<capnp::rpc::twoparty::VatId> asking = capnp::makeRpcClient(client.network);
  waybill::wire::Producer::Client producer = nullptr;
  std::vector<std::shared_ptr<call_stream::responder>> held;
  call_stream::target target{node.calls, [this](stream_frame::Reader frame, auto to) {
                               arrived.push_back(frame.getPublish().getNumber());
                               held.push_back(std::move(to));
                             }};
  call_stream::remote remote{client.calls, target.id()};
};

} // namespace

TEST_CASE("a streamed call gets its own answer, in any order", "[stream]") {
  stream_scene s;
  auto first = s.publish(1), second = s.publish(2);
  s.confirm(1);
  CHECK(second.wait(s.scope).frame.getConfirm().getOk().getFirstOffset() == 1);
  CHECK_FALSE(first.poll(s.scope));
  s.confirm(0);
  CHECK(first.wait(s.scope).frame.getConfirm().getOk().getFirstOffset() == 0);
}

TEST_CASE("streamed calls and RPC calls take effect in the order of sending", "[stream]") {
  stream_scene s;
  const auto first = s.publish(1);
  auto request = s.producer.publishRequest();
  request.setNumber(2);
  const auto second = request.send();
  const auto third = s.publish(3);
  s.scope.poll();
  CHECK(s.arrived == batch_numbers{1, 2, 3});
}

TEST_CASE("nothing is read while too many streamed calls lack their answers", "[stream]") {
  stream_scene s;
  for (std::uint64_t number = 1; number <= 9; ++number)
    static_cast<void>(s.publish(number));
  s.scope.poll();
  CHECK(s.arrived.size() == 3);
  s.confirm(0);
  s.scope.poll();
  CHECK(s.arrived.size() == 4);
}

TEST_CASE("a streamed publish without a confirm fails", "[stream]") {
  stream_scene s;
  auto answer = s.publish(1);
  s.scope.poll();
  auto expected = kj::Exception::Type::FAILED;
  SECTION("the node drops it") { s.held.clear(); }
  SECTION("the answer is of another kind") {
    s.held.at(0)->answer([](stream_frame::Builder to) { to.initSettled(); });
  }
  SECTION("the connection ends") {
    s.client.connected.reset();
    expected = kj::Exception::Type::DISCONNECTED;
    CHECK(s.failure_of(s.publish(2)) == expected);
  }
  CHECK(s.failure_of(kj::mv(answer)) == expected);
}

TEST_CASE("a frame for an unknown target or call closes the connection", "[stream]") {
  stream_scene s;
  s.remote.id = GENERATE(0, 99);
  const auto answer = s.publish(1);
  CHECK(s.node.network.onDisconnect().poll(s.scope));
  CHECK(s.arrived.empty());
}
