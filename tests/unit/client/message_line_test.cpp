// What both ends of a connection share: the line of RPC messages, over a socket and a clock of the
// test's own, and the signal that wakes a loop.
#include "net/message_line.hpp"
#include "net/wake_signal.hpp"
#include "tls/stream.hpp"

#include <catch2/catch.hpp>

#include <capnp/serialize.h>

#include <array>
#include <vector>

namespace {

using waybill::message_line;
using rpc_kind = capnp::rpc::Message::Which;
using line_side = capnp::rpc::twoparty::Side;

/// Keeps what is written, and gives out `coming` in pieces.
struct kept_socket final : kj::AsyncIoStream {
  kj::Promise<std::size_t> tryRead(void* into, std::size_t least, std::size_t most) override {
    ++reads;
    const auto count = coming.copy(static_cast<char*>(into), std::clamp(piece, least, most));
    coming.erase(0, count);
    return count;
  }
  kj::Promise<void> write(const void*, std::size_t) override { return kj::NEVER_DONE; }
  kj::Promise<void> write(kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>> pieces) override {
    auto& bytes = writes.emplace_back();
    for (const auto each : pieces)
      bytes.append(each.asChars().begin(), each.size());
    return std::exchange(next_write, kj::READY_NOW);
  }
  kj::Promise<void> whenWriteDisconnected() override { return kj::NEVER_DONE; }
  void shutdownWrite() override { writes.emplace_back("the end"); }

  std::string coming;
  std::size_t piece = 1u << 20, reads = 0;
  std::vector<std::string> writes;
  kj::Promise<void> next_write = kj::READY_NOW;
};

struct rpc_message {
  rpc_message(rpc_kind kind, std::uint32_t number, unsigned filling = 0) {
    auto root = built.initRoot<capnp::rpc::Message>();
    if (kind == rpc_kind::FINISH) {
      root.initFinish().setQuestionId(number);
    } else if (kind == rpc_kind::RETURN) {
      root.initReturn().setAnswerId(number);
    } else {
      auto call = root.initCall();
      call.setQuestionId(number);
      auto data = call.initParams().getContent().initAs<capnp::Data>(filling);
      for (auto& each : data)
        each = static_cast<kj::byte>(++number % 251);
    }
    const auto flat = capnp::messageToFlatArray(built);
    bytes.assign(flat.asChars().begin(), flat.asChars().size());
  }
  capnp::MallocMessageBuilder built;
  std::string bytes;
};

struct line_scene {
  explicit line_scene(line_side side = line_side::CLIENT) : line{plain, timer, side} {}
  kj::Promise<void> begin(rpc_message& m) { return stream().writeMessage(m.built); }
  void write(rpc_message& m) { begin(m).wait(scope); }
  void pass(kj::Duration span) {
    timer.advanceTo(timer.now() + span);
    scope.poll();
  }
  capnp::MessageStream& stream() { return line; }

  kj::EventLoop loop;
  kj::WaitScope scope{loop};
  kj::TimerImpl timer{kj::origin<kj::TimePoint>()};
  kept_socket socket;
  waybill::tls::stream plain{kj::Own<kj::AsyncIoStream>{&socket, kj::NullDisposer::instance}};
  message_line line;
  rpc_message finish{rpc_kind::FINISH, 1}, answer{rpc_kind::RETURN, 2}, call{rpc_kind::CALL, 3};
};

using written = std::vector<std::string>;

} // namespace

TEST_CASE("messages that nobody waits for go with the next call, in order", "[line]") {
  line_scene s;
  s.write(s.finish);
  s.write(s.answer);
  CHECK(s.socket.writes.empty());
  s.write(s.call);
  s.pass(message_line::held_span_max);
  CHECK(s.socket.writes == written{s.finish.bytes + s.answer.bytes + s.call.bytes});
}

TEST_CASE("messages that come as a list are held as single ones are", "[line]") {
  line_scene s;
  std::array<message_line::segments, 2> list{s.finish.built.getSegmentsForOutput(),
                                             s.answer.built.getSegmentsForOutput()};
  s.line.writeMessages(kj::arrayPtr(list.data(), list.size())).wait(s.scope);
  CHECK(s.socket.writes.empty());
  list[1] = s.call.built.getSegmentsForOutput();
  s.line.writeMessages(kj::arrayPtr(list.data(), list.size())).wait(s.scope);
  CHECK(s.socket.writes ==
        written{s.finish.bytes + s.answer.bytes + s.finish.bytes + s.call.bytes});
}

TEST_CASE("a node's answer is never held", "[line]") {
  line_scene s{line_side::SERVER};
  s.write(s.answer);
  CHECK(s.socket.writes == written{s.answer.bytes});
}

TEST_CASE("a line holds few messages, for a short time, and not beyond its end", "[line]") {
  line_scene s;
  s.write(s.answer);
  SECTION("few") {
    auto all = s.answer.bytes;
    for (unsigned i = 1; i < message_line::unhurried_max; ++i, all += s.answer.bytes)
      s.write(s.answer);
    CHECK(s.socket.writes == written{all});
  }
  SECTION("the time runs from the first") {
    s.pass(message_line::held_span_max / 2);
    s.write(s.finish);
    s.pass(message_line::held_span_max / 2);
    CHECK(s.socket.writes == written{s.answer.bytes + s.finish.bytes});
    s.write(s.finish);
    s.pass(message_line::held_span_max);
    CHECK(s.socket.writes == written{s.answer.bytes + s.finish.bytes, s.finish.bytes});
  }
  SECTION("a line that is dropped") {
    {
      message_line other{s.plain, s.timer, line_side::CLIENT};
      static_cast<capnp::MessageStream&>(other).writeMessage(s.finish.built).wait(s.scope);
    }
    CHECK(s.socket.writes == written{s.finish.bytes});
  }
  SECTION("the end") {
    s.line.end().wait(s.scope);
    CHECK(s.socket.writes == written{s.answer.bytes, "the end"});
  }
}

TEST_CASE("a call waits for a slow write of held messages, and shares its fate", "[line]") {
  line_scene s;
  auto slow = kj::newPromiseAndFulfiller<void>();
  s.socket.next_write = kj::mv(slow.promise);
  s.write(s.finish);
  s.pass(message_line::held_span_max);
  auto calling = s.begin(s.call);
  CHECK_FALSE(calling.poll(s.scope));
  CHECK(s.socket.writes == written{s.finish.bytes});
  SECTION("it is taken") {
    slow.fulfiller->fulfill();
    calling.wait(s.scope);
    CHECK(s.socket.writes == written{s.finish.bytes, s.call.bytes});
  }
  SECTION("it fails") {
    slow.fulfiller->reject(kj::Exception{kj::Exception::Type::DISCONNECTED, __FILE__, __LINE__});
    CHECK_THROWS_AS(calling.wait(s.scope), kj::Exception);
    CHECK(s.socket.writes == written{s.finish.bytes});
  }
}

TEST_CASE("answers that wait in line are written together, up to a limit", "[line]") {
  line_scene s{line_side::SERVER};
  capnp::TwoPartyVatNetwork network{s.line, line_side::SERVER};
  s.line.serve(network);
  auto connection = network.accept().wait(s.scope);
  const auto count = GENERATE(3u, 2'000u);
  std::string all;
  for (std::uint32_t i = 0; i < count; ++i) {
    auto out = connection->newOutgoingMessage(0);
    out->getBody().initAs<capnp::rpc::Message>().initReturn().setAnswerId(i);
    out->send();
    all += rpc_message{rpc_kind::RETURN, i}.bytes;
  }
  s.scope.poll();
  CHECK(s.socket.writes.size() <= 1 + all.size() / message_line::held_bytes_max);
  std::string came;
  for (const auto& each : s.socket.writes) {
    if (CAPNP_VERSION_MAJOR < 1) // later versions hand over their whole queue, and nothing is held
      CHECK(each.size() <= message_line::held_bytes_max + s.answer.bytes.size());
    came += each;
  }
  CHECK(came == all);
}

TEST_CASE("messages of any size are read whole, however their bytes arrive", "[line]") {
  line_scene s;
  s.socket.piece = GENERATE(1u, 13u, 2'047u, 1u << 20);
  written sent;
  for (const unsigned size : {0u, 100u, 1'900u, 0u, 2'048u, 4'000u, 8u, 300'000u, 0u})
    s.socket.coming += sent.emplace_back(rpc_message{rpc_kind::CALL, size, size}.bytes);
  for (const auto& each : sent) {
    auto read = s.stream().readMessage().wait(s.scope);
    kj::Vector<kj::ArrayPtr<const capnp::word>> segments;
    while (read->getSegment(static_cast<unsigned>(segments.size())).size() > 0)
      segments.add(read->getSegment(static_cast<unsigned>(segments.size())));
    const auto flat = capnp::messageToFlatArray(segments.asPtr());
    CHECK(std::string_view{flat.asChars().begin(), flat.asChars().size()} == each);
  }
  const bool has_ended = s.stream().tryReadMessage().wait(s.scope) == nullptr;
  CHECK(has_ended);
}

TEST_CASE("small messages that came together cost one read, and a cut one is an error", "[line]") {
  line_scene s;
  s.socket.coming = s.finish.bytes + s.call.bytes + s.call.bytes.substr(0, 20);
  s.stream().readMessage().wait(s.scope);
  s.stream().readMessage().wait(s.scope);
  CHECK(s.socket.reads == 1);
  CHECK_THROWS_AS(s.stream().tryReadMessage().wait(s.scope), kj::Exception);
}

TEST_CASE("a loop looks after every signal: an early one, and one during a look", "[line]") {
  auto io = kj::setupAsyncIo();
  const waybill::wake_signal signal;
  int looks = 0;
  signal.raise();
  auto serving = signal.serve(io.unixEventPort, [&] {
    if (++looks == 2)
      signal.raise();
    return looks < 4;
  });
  CHECK_FALSE(serving.poll(io.waitScope));
  CHECK(looks == 1);
  signal.raise();
  CHECK_FALSE(serving.poll(io.waitScope));
  CHECK(looks == 3);
  signal.raise();
  CHECK(serving.poll(io.waitScope));
}
