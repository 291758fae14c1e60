// Streamed calls between two RPC systems: answers, order, bounds, and the end of the connection.
#include "net/transport/rpc_connection.hpp"

#include <catch2/catch.hpp>

#include <optional>
#include <vector>

namespace {

using waybill::call_stream;
using stream_frame = waybill::wire::StreamFrame;
using batch_numbers = std::vector<std::uint64_t>;

constexpr std::uint64_t two_small_calls = 2'048;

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
    node.serve(kj::heap<recording_producer>(arrived));
    producer = client.bootstrap().castAs<waybill::wire::Producer>();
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
  kj::TimerImpl timer{kj::origin<kj::TimePoint>()};
  waybill::rpc_connection node{{*pipe.ends[0]}, timer, {nullptr, two_small_calls}};
  waybill::rpc_connection client{{*pipe.ends[1]}, timer, {}};
  waybill::wire::Producer::Client producer = nullptr;
  std::vector<std::shared_ptr<call_stream::responder>> held;
  call_stream::target target{node.calls(), [this](stream_frame::Reader frame, auto to) {
                               arrived.push_back(frame.getPublish().getNumber());
                               held.push_back(std::move(to));
                             }};
  call_stream::remote remote{client.calls(), target.id()};
};

} // namespace

TEST_CASE("a streamed call gets its own answer, in any order", "[stream]") {
  stream_scene s;
  auto first = s.publish(1), second = s.publish(2);
  s.confirm(1);
  CHECK(second.wait(s.scope)->getConfirm().getOk().getFirstOffset() == 1);
  CHECK_FALSE(first.poll(s.scope));
  s.confirm(0);
  CHECK(first.wait(s.scope)->getConfirm().getOk().getFirstOffset() == 0);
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
    s.client.close();
    expected = kj::Exception::Type::DISCONNECTED;
    CHECK(s.failure_of(s.publish(2)) == expected);
  }
  CHECK(s.failure_of(kj::mv(answer)) == expected);
}

TEST_CASE("a frame for an unknown target or call closes the connection", "[stream]") {
  stream_scene s;
  s.remote.id = GENERATE(0, 99);
  const auto answer = s.publish(1);
  CHECK(s.node.on_disconnect().poll(s.scope));
  CHECK(s.arrived.empty());
}

TEST_CASE("a node's answer is never held, and a client's Finish is", "[stream]") {
  kj::EventLoop loop;
  kj::WaitScope scope{loop};
  kj::TimerImpl timer{kj::origin<kj::TimePoint>()};
  auto pipe = kj::newTwoWayPipe();
  SECTION("a node, with Cap'n Proto's own client") {
    batch_numbers arrived;
    waybill::rpc_connection node{{*pipe.ends[0]}, timer, {nullptr, two_small_calls}};
    node.serve(kj::heap<recording_producer>(arrived));
    capnp::TwoPartyClient client{*pipe.ends[1]};
    CHECK(client.bootstrap().castAs<waybill::wire::Producer>().publishRequest().send().poll(scope));
  }
  SECTION("a client") {
    waybill::rpc_connection client{{*pipe.ends[0]}, timer, {}};
    auto offered = client.bootstrap();
    CHECK(capnp::readMessage(*pipe.ends[1])
              .wait(scope)
              ->getRoot<capnp::rpc::Message>()
              .isBootstrap());
    offered = nullptr;
    auto next = capnp::readMessage(*pipe.ends[1]);
    CHECK_FALSE(next.poll(scope));
    timer.advanceTo(timer.now() + waybill::message_output::held_duration_max);
    CHECK(next.wait(scope)->getRoot<capnp::rpc::Message>().isFinish());
  }
}

TEST_CASE("a connection ends when its peer closes, also in the middle of a message", "[stream]") {
  stream_scene s;
  s.scope.poll();
  if (GENERATE(false, true))
    s.pipe.ends[1]->write("\0\0\0\0\2\0\0\0half", 12).wait(s.scope);
  CHECK_FALSE(s.node.on_disconnect().poll(s.scope));
  s.pipe.ends[1]->shutdownWrite();
  CHECK(s.node.on_disconnect().poll(s.scope));
  CHECK(s.client.on_disconnect().poll(s.scope));
}

TEST_CASE("the empty answer to a delivery completes its call", "[stream]") {
  stream_scene s;
  const call_stream::target receiver{s.client.calls(), [](stream_frame::Reader, const auto& to) {
                                       to->answer(
                                           [](stream_frame::Builder made) { made.setDelivered(); });
                                     }};
  bool is_answered = false;
  auto answer = call_stream::remote{s.node.calls(), receiver.id()}
                    .call(8, [](stream_frame::Builder to) { to.initDeliver(0); })
                    .then([&](call_stream::response&&) { is_answered = true; })
                    .eagerlyEvaluate(nullptr);
  s.scope.poll();
  s.timer.advanceTo(s.timer.now() + waybill::message_output::held_duration_max);
  s.scope.poll();
  CHECK(is_answered);
}

TEST_CASE("a malformed confirm ends its call with the connection", "[stream]") {
  stream_scene s;
  auto answer = s.publish(1);
  s.scope.poll();
  s.held.at(0)->answer([](stream_frame::Builder to) {
    to.initConfirm();
    capnp::AnyStruct::Builder{kj::mv(to)}.getPointerSection()[0].initAs<capnp::Data>(8);
  });
  CHECK(s.client.on_disconnect().poll(s.scope));
  s.client.close();
  const auto failure = s.failure_of(kj::mv(answer));
  CHECK(failure == kj::Exception::Type::DISCONNECTED);
}
