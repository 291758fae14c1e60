// Grants, waiting in line, and the one exemption.
#include "net/amqp/admission.hpp"

namespace waybill::amqp {

namespace {

/// A waiting connection repeats its request a few times within this.
constexpr milliseconds exhaustion_lasts{1'000};

} // namespace

admission_queue::admission_queue(bridge& over, admission_state& shared)
    : bridge_{over}, shared_{shared}, slot_{shared.loops.emplace_back()} {
  slot_.wake = [this, post = over.on().make_poster()] { post([this] { admit_own(); }); };
}

void admission_queue::admit_own() {
  while (!waiting_.empty()) {
    auto& first = *waiting_.front();
    if (!first.try_grant()) {
      slot_.has_waiting = true;
      return;
    }
    first.wake_();
  }
}

/// Memory that this loop has freed may be what another one waits for.
void admission_queue::admit_waiting() {
  admit_own();
  if (bridge_.on().node().memory().blocked_connections == 0)
    return;
  for (auto& each : shared_.loops)
    if (&each != &slot_ && each.has_waiting.exchange(false))
      each.wake();
}

bool admission_queue::is_exhausted() const {
  return bridge_.on().now() < shared_.exhausted_until.load();
}

admission::admission(admission_queue& among, std::function<void()> wake)
    : queue_{among}, memory_{among.bridge_.node().memory()}, wake_{std::move(wake)},
      account_{memory_.publishes} {}

bool admission::try_grant() {
  granted_ = memory_reservation{account_};
  if (!granted_.try_resize(wanted_))
    return false;
  stop_waiting();
  return true;
}

/// What the last exemption has added must be gone first. It is after `amqp.confirm-timeout`.
bool admission::try_exempt() {
  const auto& bridge = queue_.bridge_;
  const admission* nobody = nullptr;
  if (!is_exempt_ && (account_.pool().used <= account_.pool().limit ||
                      (waits_since_ && bridge.on().now() - *waits_since_ >=
                                           bridge.node().bounds().amqp.confirm_timeout)))
    is_exempt_ = queue_.shared_.exempt.compare_exchange_strong(nobody, this);
  return is_exempt_;
}

bool admission::request(std::uint64_t bytes, holdings has) {
  wanted_ = bytes;
  if (granted_.bytes() > 0 || try_grant())
    return true;
  if (has.has_unfinished && !has.has_in_flight && try_exempt()) {
    granted_.resize(bytes);
    stop_waiting();
    return true;
  }
  const auto now = queue_.bridge_.on().now();
  if (!waits_since_) {
    waits_since_ = now;
    ++memory_.blocked_connections;
  }
  if (!has.has_in_flight)
    queue_.shared_.exhausted_until = now + exhaustion_lasts;
  if (!place_ && account_.held() == 0) // else its own share may stop it, and all behind it
    place_ = queue_.waiting_.insert(queue_.waiting_.end(), this);
  if (place_)
    queue_.slot_.has_waiting = true;
  return false;
}

void admission::stop_waiting() {
  if (std::exchange(waits_since_, std::nullopt))
    --memory_.blocked_connections;
  if (const auto place = std::exchange(place_, std::nullopt))
    queue_.waiting_.erase(*place);
}

void admission::end_exemption() {
  if (std::exchange(is_exempt_, false))
    queue_.shared_.exempt = nullptr;
}

void admission::withdraw() {
  stop_waiting();
  end_exemption();
  granted_ = {};
}

} // namespace waybill::amqp
