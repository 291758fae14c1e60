// The node publishes the access log like any client. The lines have no timeout, because only a
// repeat of the same batch is recognised.
#include "net/frontend/access_topic.hpp"

#include "net/model/calls.hpp"
#include "tls/authority.hpp"

namespace waybill::frontend {

namespace {

constexpr std::uint64_t access_lines_waiting_max = 10'000;
constexpr std::uint64_t access_topic_bytes_max = 1u << 30; ///< strangers can cause lines
constexpr milliseconds access_tick_interval{250}, access_retry_delay_max{500};
constexpr milliseconds access_call_timeout{5'000};
/// Longer than the creation of the topic, or a change of its leader, usually takes.
constexpr milliseconds access_alarm_delay{3'000};
/// Whichever topic has the name: it may be deleted and created again.
constexpr partition_id access_partition{};

} // namespace

class access_topic_writer::line final : public publish_waiter {
public:
  line(access_topic_writer& of, std::string content) : text{std::move(content)}, writer_{of} {}
  void stored() override { writer_.finished(nullptr); }
  void queue_gone() override { failed({ec::unknown_topic, "the topic was deleted"}); }
  void failed(const failure& why) override { writer_.finished(&why); }

  const std::string text;

private:
  access_topic_writer& writer_;
};

access_topic_writer::access_topic_writer(loop& on)
    : loop_{on}, out_{on,
                      {.producer = "access-log-" + tls::random_text(22),
                       .named = naming::drawn,
                       .calls = {access_call_timeout, "the node did not respond in time"},
                       .retry_delay_max = access_retry_delay_max}},
      alarm_{on.node().alarms(), "access-log-behind", std::string{access_topic},
             alarm_level::warning},
      progress_at_{on.now()} {
  on.node().access.log->forward_to([this](std::string text) { add(std::move(text)); });
  on.after(access_tick_interval, [this] { tick(); });
}

access_topic_writer::~access_topic_writer() { loop_.node().access.log->forward_to({}); }

void access_topic_writer::add(std::string text) {
  const std::lock_guard lock{guard_};
  if (waiting_ == access_lines_waiting_max) {
    ++dropped_;
    return;
  }
  ++waiting_;
  loop_.post([this, text = std::move(text)] { send(text); });
}

void access_topic_writer::send(std::string text) {
  auto* writer = out_.find(access_partition);
  if (!writer)
    writer = &out_.add(access_partition, std::string{access_topic},
                       [this](publish_lane&) { return create_topic(); });
  const auto made = std::make_shared<line>(*this, std::move(text));
  writer->append({made, {{}, {}, made->text}});
}

void access_topic_writer::finished(const failure* why) {
  refusal_ = why ? why->detail : "";
  progress_at_ = loop_.now();
  const std::lock_guard lock{guard_};
  dropped_ += why ? 1 : 0;
  if (--waiting_ == 0)
    drained_.notify_all();
}

/// If this fails, the next opening finds no topic either.
task<> access_topic_writer::create_topic() {
  const model::create_topic_request request{
      std::string{access_topic}, 1, {.bytes = access_topic_bytes_max}, {}};
  const pending<model::any_answer> created{loop_};
  loop_.shared_admin()->ask(model::erased(request), created.callback());
  const auto answer = co_await created;
  if (!answer && answer.error().code != ec::topic_exists)
    refusal_ = answer.error().detail;
}

void access_topic_writer::flush(milliseconds timeout) {
  std::unique_lock lock{guard_};
  drained_.wait_for(lock, timeout, [this] { return waiting_ == 0; });
}

void access_topic_writer::tick() {
  loop_.after(access_tick_interval, [this] { tick(); });
  out_.tick();
  const std::lock_guard lock{guard_};
  if (waiting_ == 0)
    progress_at_ = loop_.now();
  const bool is_behind = loop_.now() - progress_at_ >= access_alarm_delay ||
                         (dropped_ > 0 && (waiting_ > 0 || !refusal_.empty()));
  const auto missing = waiting_ + dropped_;
  if (missing > 0 && (is_behind || (dropped_ > 0 && !alarm_.is_raised()))) {
    const auto* const writer = out_.find(access_partition);
    auto reason = refusal_.empty() && writer ? writer->last_error() : refusal_;
    if (std::exchange(reported_, missing) != missing)
      alarm_.raise("lines missing from the topic " + std::string{access_topic} + ": " +
                   std::to_string(missing) + " (" +
                   (reason.empty() ? "it is too slow" : std::move(reason)) + ")");
  } else if (alarm_.is_raised()) {
    reported_ = 0;
    alarm_.take_back("the topic accepts the access log again; " +
                     std::to_string(std::exchange(dropped_, 0)) +
                     " lines are only in the node's log");
  }
}

} // namespace waybill::frontend
