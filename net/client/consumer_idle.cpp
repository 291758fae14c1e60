// Decides when a consumer is idle: every partition's leader was there during the whole silence. The
// node is asked at the start and at the end of a silence. A partition with a new leader may have
// messages that could not be delivered before.
#include "net/client/consumer_impl.hpp"

#include "net/client/wire_values.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace waybill {

using client_parts::steady_clock;

namespace {

/// Between two questions while a partition has no leader.
constexpr milliseconds ask_again_after{1'000};
/// No partition has so many messages: its leader says so at once.
constexpr auto no_offset = std::numeric_limits<std::uint64_t>::max();

/// A restarted node is back within this time.
constexpr milliseconds patience_when_alone{3'000};

} // namespace

bool consumer::impl::is_idle(milliseconds span) {
  const auto now = steady_clock::now();
  const auto patience = std::max(span, core_->options.call_timeout);
  const std::lock_guard lock{mutex_};
  if (!worked_on_.empty() || is_closed_ || final_)
    return false;
  auto& l = leaders_;
  if (!subscribed_at_) {
    l.asked = {};
    l.complete.reset();
    l.lacking.reset();
    const auto alone_for = alone_since_ ? now - std::max(gone_at_, *alone_since_) : milliseconds{0};
    is_given_up_ = alone_since_ && alone_for >= std::max(span, std::min(core_->options.call_timeout,
                                                                        patience_when_alone));
    if (!is_given_up_ && now - gone_at_ < patience)
      return false;
    throw client_error{{gone_why_.code == ec::none ? ec::unreachable : gone_why_.code,
                        "no node has responded for topic '" + topic_ + "' for " +
                            client_parts::span_text(now - gone_at_) +
                            ", so it is unknown whether messages are waiting in it" +
                            (gone_why_.detail.empty() ? "" : ": " + gone_why_.detail)}};
  }
  if (!queue_.empty())
    return false;
  const auto since = std::max(*subscribed_at_, last_message_);
  if (l.lacking && now - std::max(since, *l.lacking) >= patience)
    throw client_error{{ec::partition_offline,
                        "a partition of topic '" + topic_ + "' has had no leader for " +
                            client_parts::span_text(now - *l.lacking) +
                            ", so it is unknown whether messages are waiting in it: " + l.missing}};
  const auto quiet = std::max(since, l.complete.value_or(now));
  const bool is_over = now - quiet >= span;
  if (is_over && l.asked >= quiet + span)
    return true;
  const bool is_due =
      l.asked == steady_time{} || is_over || (!l.complete && now - l.asked >= ask_again_after);
  if (is_due && !std::exchange(l.is_asking, true))
    core_->post([self = shared_from_this()] { self->ask_leaders(); });
  return false;
}

void consumer::impl::ask_leaders() {
  auto* net = over();
  if (!net || is_finished_) {
    const std::lock_guard lock{mutex_};
    leaders_.is_asking = false;
    return;
  }
  auto request = net->session().describeTopicRequest();
  request.setName(topic_);
  core_->net()->tasks().add(request.send().then(
      [self = shared_from_this(), asked = steady_clock::now()](auto&& response) {
        self->leaders_told(asked, response.getOutcome());
      },
      [self = shared_from_this()](kj::Exception&&) { // the connection is gone
        const std::lock_guard lock{self->mutex_};
        self->leaders_.is_asking = false;
      }));
}

/// A partition that is out of service until a person acts is not waited for. A question for its
/// leader reveals that state.
void consumer::impl::leaders_told(steady_time asked, wire::TopicOutcome::Reader outcome) {
  auto* net = over();
  if (outcome.which() != wire::TopicOutcome::OK || !net)
    return leaders_known(asked, {}, "the node has no information about it now");
  std::vector<std::uint64_t> epochs;
  kj::Vector<kj::Promise<std::string>> absent;
  for (const auto each : outcome.getOk().getPartitions()) {
    const bool leads = each.getState() == "leading";
    epochs.push_back(leads ? each.getEpoch() : 0);
    if (leads)
      continue;
    auto request = net->session().traceMessageRequest();
    request.setTopic(topic_);
    request.setPartition(each.getNumber());
    request.setOffset(no_offset);
    absent.add(request.send().then([](auto&& response) -> std::string {
      const wire::TraceOutcome::Reader told = response.getOutcome();
      if (told.which() != wire::TraceOutcome::ERROR)
        return {};
      const auto why = client_parts::to_failure(told.getError()).why;
      return why.code == ec::damaged || why.code == ec::not_found ? std::string{} : why.detail;
    }));
  }
  core_->net()->tasks().add(
      kj::joinPromises(absent.releaseAsArray())
          .then(
              [self = shared_from_this(), asked, epochs](kj::Array<std::string>&& missing) {
                const auto first =
                    std::ranges::find_if(missing, [](const auto& why) { return !why.empty(); });
                self->leaders_known(asked, epochs, first == missing.end() ? std::string{} : *first);
              },
              [self = shared_from_this(), asked](kj::Exception&& e) {
                self->leaders_known(asked, {}, client_parts::to_failure(e).detail);
              }));
}

/// @param missing empty: no leader is missing
void consumer::impl::leaders_known(steady_time asked, std::vector<std::uint64_t> epochs,
                                   const std::string& missing) {
  const std::lock_guard lock{mutex_};
  const auto now = steady_clock::now();
  auto& l = leaders_;
  l.is_asking = false;
  l.asked = asked;
  if (!missing.empty()) {
    l.complete.reset();
    l.missing = missing;
    if (!l.lacking)
      l.lacking = now;
    return;
  }
  l.lacking.reset();
  if (!l.complete || l.epochs != epochs)
    l.complete = now;
  l.epochs = std::move(epochs);
}

} // namespace waybill
