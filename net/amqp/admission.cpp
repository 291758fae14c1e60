// Grants, waiting in line, and the one exemption.
#include "net/amqp/admission.hpp"

namespace waybill::amqp {

namespace {

/// A waiting connection repeats its request a few times within this.
constexpr milliseconds exhaustion_lasts{1'000};

} // namespace

void admission_queue::admit_waiting() {
  while (!waiting_.empty()) {
    auto& first = *waiting_.front();
    if (!first.try_grant())
      return;
    first.wake_();
  }
}

bool admission_queue::is_exhausted() const {
  return exhausted_at_ && bridge_.on().now() - *exhausted_at_ < exhaustion_lasts;
}

admission::admission(admission_queue& among, std::function<void()> wake)
    : queue_{among}, memory_{*among.bridge_.node().figures->memory}, wake_{std::move(wake)},
      account_{memory_.publishes} {}

bool admission::try_grant() {
  granted_ = memory_reservation{account_};
  if (!granted_.try_resize(wanted_))
    return false;
  stop_waiting();
  return true;
}

/// What the last exemption has added must be gone first. It is after `amqp.confirm-timeout`.
bool admission::may_be_exempt() const {
  if (queue_.exempt_)
    return is_exempt();
  const auto& bridge = queue_.bridge_;
  return account_.pool().used <= account_.pool().limit ||
         (waits_since_ &&
          bridge.on().now() - *waits_since_ >= bridge.node().bounds.amqp.confirm_timeout);
}

bool admission::request(std::uint64_t bytes, holdings has) {
  wanted_ = bytes;
  if (granted_.bytes() > 0 || try_grant())
    return true;
  if (has.has_unfinished && !has.has_in_flight && may_be_exempt()) {
    queue_.exempt_ = this;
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
    queue_.exhausted_at_ = now;
  if (!place_ && account_.held() == 0) // else its own share may stop it, and all behind it
    place_ = queue_.waiting_.insert(queue_.waiting_.end(), this);
  return false;
}

void admission::stop_waiting() {
  if (std::exchange(waits_since_, std::nullopt))
    --memory_.blocked_connections;
  if (const auto place = std::exchange(place_, std::nullopt))
    queue_.waiting_.erase(*place);
}

void admission::end_exemption() {
  if (is_exempt())
    queue_.exempt_ = nullptr;
}

void admission::withdraw() {
  stop_waiting();
  end_exemption();
  granted_ = {};
}

} // namespace waybill::amqp
