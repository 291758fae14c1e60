// What both ends of a connection share: its output and input of messages, over a socket and a clock
// of the test's own, and the signal that wakes a loop.
#include "net/transport/message_input.hpp"
#include "net/transport/message_output.hpp"
#include "net/wake_signal.hpp"

#include <catch2/catch.hpp>

#include <capnp/any.h>
#include <capnp/serialize.h>

#include <vector>

namespace {

using waybill::message_output;
using written = std::vector<std::string>;
constexpr auto is_awaited = message_output::urgency::awaited;
constexpr auto may_be_held = message_output::urgency::may_wait;

struct recording_socket final : kj::AsyncIoStream {
  kj::Promise<std::size_t> tryRead(void*, std::size_t, std::size_t) override {
    return kj::NEVER_DONE;
  }
  kj::Promise<void> write(const void* bytes, std::size_t size) override {
    writes.emplace_back(static_cast<const char*>(bytes), size);
    return std::exchange(next_write, kj::READY_NOW);
  }
  kj::Promise<void> write(kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>>) override {
    return kj::NEVER_DONE;
  }
  kj::Promise<void> whenWriteDisconnected() override { return kj::NEVER_DONE; }
  void shutdownWrite() override {}

  written writes;
  kj::Promise<void> next_write = kj::READY_NOW;
};

/// Each large part has a segment of its own.
struct sample_message {
  explicit sample_message(unsigned part_bytes, unsigned parts = 1) {
    auto list = built.initRoot<capnp::AnyPointer>().initAs<capnp::List<capnp::Data>>(parts);
    for (unsigned i = 0, next = part_bytes; i < parts; ++i)
      for (auto& each : list.init(i, part_bytes))
        each = static_cast<kj::byte>(++next % 251);
    const auto flat = capnp::messageToFlatArray(built);
    bytes.assign(flat.asChars().begin(), flat.asChars().size());
  }
  capnp::MallocMessageBuilder built{32, capnp::AllocationStrategy::FIXED_SIZE};
  std::string bytes;
};

struct output_events final : message_output::listener {
  void drained() override { ++drains; }
  void failed(kj::Exception /*why*/) override { ++failures; }
  int drains = 0, failures = 0;
};

struct output_scene {
  void write(sample_message& m, message_output::urgency how) {
    output.write(m.built.getSegmentsForOutput(), how);
    scope.poll();
  }
  void pass(kj::Duration duration) {
    timer.advanceTo(timer.now() + duration);
    scope.poll();
  }

  kj::EventLoop loop;
  kj::WaitScope scope{loop};
  kj::TimerImpl timer{kj::origin<kj::TimePoint>()};
  recording_socket socket;
  output_events events;
  message_output output{{socket}, timer, events};
  sample_message finish{1}, answer{2}, call{3};
};

struct input_scene {
  std::optional<std::string_view> next(std::uint64_t bytes_max = UINT32_MAX) {
    for (;; ++reads) {
      if (const auto message = input.next(bytes_max); message || position == coming.size())
        return message;
      const auto room = input.room();
      const auto count = coming.copy(room.data(), std::min(piece, room.size()), position);
      position += count;
      input.received(count);
    }
  }

  waybill::message_input input;
  std::string coming;
  std::size_t position = 0, piece = 1u << 20, reads = 0;
};

} // namespace

TEST_CASE("messages that nobody waits for go with the next call, in order", "[line]") {
  output_scene s;
  s.write(s.finish, may_be_held);
  s.write(s.answer, may_be_held);
  CHECK(s.socket.writes.empty());
  s.write(s.call, is_awaited);
  CHECK(s.socket.writes.size() == 1);
  s.pass(message_output::held_duration_max);
  CHECK(s.socket.writes == written{s.finish.bytes + s.answer.bytes + s.call.bytes});
}

TEST_CASE("an output holds few messages, for a short time, and not beyond its end", "[line]") {
  output_scene s;
  s.write(s.answer, may_be_held);
  SECTION("few") {
    auto all = s.answer.bytes;
    for (unsigned i = 1; i < message_output::unhurried_max; ++i, all += s.answer.bytes)
      s.write(s.answer, may_be_held);
    CHECK(s.socket.writes == written{all});
  }
  SECTION("the time runs from the first") {
    s.pass(message_output::held_duration_max / 2);
    s.write(s.finish, may_be_held);
    s.pass(message_output::held_duration_max / 2);
    CHECK(s.socket.writes == written{s.answer.bytes + s.finish.bytes});
    s.write(s.finish, may_be_held);
    s.pass(message_output::held_duration_max);
    CHECK(s.socket.writes == written{s.answer.bytes + s.finish.bytes, s.finish.bytes});
  }
  SECTION("the end") {
    s.output.close();
    s.write(s.call, is_awaited);
    CHECK(s.socket.writes == written{s.answer.bytes});
  }
}

TEST_CASE("a call waits for a slow write of held messages, and shares its fate", "[line]") {
  output_scene s;
  auto slow = kj::newPromiseAndFulfiller<void>();
  s.socket.next_write = kj::mv(slow.promise);
  s.write(s.finish, may_be_held);
  s.pass(message_output::held_duration_max);
  s.write(s.call, is_awaited);
  CHECK(s.output.has_backlog());
  CHECK(s.socket.writes == written{s.finish.bytes});
  SECTION("it is taken") {
    slow.fulfiller->fulfill();
    s.scope.poll();
    CHECK(s.events.drains == 1);
    CHECK(s.socket.writes == written{s.finish.bytes, s.call.bytes});
  }
  SECTION("it fails") {
    slow.fulfiller->reject(kj::Exception{kj::Exception::Type::DISCONNECTED, __FILE__, __LINE__});
    s.write(s.call, is_awaited);
    CHECK(s.events.failures == 1);
    CHECK(s.socket.writes == written{s.finish.bytes});
  }
  CHECK_FALSE(s.output.has_backlog());
}

TEST_CASE("the answers of one turn are written together, up to a limit", "[line]") {
  output_scene s;
  std::string all, came;
  for (auto left = GENERATE(3u, 2'000u); left > 0; --left) {
    sample_message each{1 + left % 8};
    s.output.write(each.built.getSegmentsForOutput(), is_awaited);
    all += each.bytes;
  }
  s.scope.poll();
  CHECK(s.socket.writes.size() <= 1 + all.size() / message_output::held_bytes_max);
  for (const auto& each : s.socket.writes) {
    CHECK(each.size() <= message_output::held_bytes_max + s.answer.bytes.size());
    came += each;
  }
  CHECK(came == all);
}

TEST_CASE("what a real socket does not take at once follows in order", "[line]") {
  auto io = kj::setupAsyncIo();
  auto pipe = io.provider->newTwoWayPipe();
  output_events events;
  message_output output{
      {*pipe.ends[0], pipe.ends[0]->getFd().orDefault(-1)}, io.provider->getTimer(), events};
  const auto parts = GENERATE(1u, 20u);
  std::string all;
  for (const unsigned bytes : {20u, 20'000u, 20u, 3'000'000u, 20u, 40'000u}) {
    sample_message each{bytes / parts, parts};
    output.write(each.built.getSegmentsForOutput(), is_awaited);
    all += each.bytes;
  }
  CHECK(output.has_backlog());
  std::string came(all.size(), '\0');
  pipe.ends[1]->read(came.data(), came.size()).wait(io.waitScope);
  CHECK((came == all));
}

TEST_CASE("messages of any size are read whole, however their bytes arrive", "[line]") {
  input_scene s;
  s.piece = GENERATE(1u, 13u, 4'095u, 1u << 20);
  written sent;
  for (const unsigned size : {0u, 100u, 1'900u, 0u, 4'048u, 4'056u, 4'064u, 8u, 400'000u, 0u})
    s.coming += sent.emplace_back(sample_message{size}.bytes);
  s.coming += sent.emplace_back(sample_message{300, 500}.bytes);
  for (const auto& each : sent)
    CHECK((s.next() == each));
  CHECK_FALSE(s.next());
  CHECK_FALSE(s.input.is_amid_message());
}

TEST_CASE("small messages that came together cost one read, and a cut one is noticed", "[line]") {
  input_scene s;
  const sample_message call{3};
  s.coming = call.bytes + call.bytes + call.bytes.substr(0, 20);
  CHECK(s.next());
  CHECK(s.next());
  CHECK(s.reads == 1);
  CHECK_FALSE(s.next());
  CHECK(s.input.is_amid_message());
}

TEST_CASE("another protocol or an oversized message is refused by its first bytes", "[line]") {
  input_scene s;
  s.coming = GENERATE(std::string{"GET / HTTP/1.1"}, std::string(8, '\xff'),
                      sample_message{20'000}.bytes.substr(0, 16));
  CHECK_THROWS_AS(s.next(16'384), kj::Exception);
}

TEST_CASE("a batch keeps the memory of its message only if it is nearly all of it", "[line]") {
  input_scene s;
  const sample_message first{GENERATE(1'000u, 100'000u)}, second{100'001};
  s.coming = first.bytes + second.bytes;
  const auto skipped = GENERATE_REF(std::size_t{64}, first.bytes.size() / 2);
  const auto part = s.next()->substr(skipped);
  const auto kept = s.input.take(part);
  CHECK((kept.view().data() == part.data()) == (part.size() > 90'000));
  CHECK((s.next() == second.bytes));
  CHECK((kept.view() == first.bytes.substr(skipped)));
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
