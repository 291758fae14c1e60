// One call at a time, repeated while a retry can help.
#include "net/client/alarm_teller.hpp"

#include "net/client/wire_values.hpp"

#include <algorithm>

namespace waybill::client_parts {

namespace {

constexpr std::size_t untold_max = 1'000; ///< a node keeps no more; the log has every alarm anyway
constexpr std::size_t told_source_bytes = 128;
constexpr milliseconds tell_again{1'000};
constexpr milliseconds last_words_patience{500};
constexpr milliseconds last_words_look{2};

} // namespace

void alarm_teller::tell(std::string source, told_alarm what, milliseconds stays) {
  if (source.size() > told_source_bytes) // the end of a path says most
    source.erase(0, source.size() - told_source_bytes);
  key which{std::move(source), what.name};
  if (untold_.size() >= untold_max && !untold_.contains(which))
    return;
  if (untold_.empty())
    link_.add(shared_from_this());
  untold_[std::move(which)] = {std::move(what), stays, ++last_number_};
  send();
}

void alarm_teller::refused(const failure& /*why*/) {
  untold_.clear();
  link_.remove(*this);
}

void alarm_teller::send() {
  if (untold_.empty() || under_way_ != 0 || !link_.is_up())
    return;
  const auto& [which, told] =
      *std::ranges::min_element(untold_, {}, [](const auto& each) { return each.second.number; });
  auto request = link_.session().tellAlarmsRequest();
  request.setSource(which.first);
  request.setStaysMs(static_cast<std::uint64_t>(std::max(told.stays, milliseconds{1}).count()));
  auto alarm = request.initAlarms(1)[0];
  alarm.setName(told.what.name);
  alarm.setDetail(told.what.detail);
  alarm.setRaised(told.what.raised);
  const auto then = [self = shared_from_this(), call = under_way_ = ++calls_, sent = key{which},
                     number = told.number](const std::optional<failure>& why) {
    if (self->under_way_ == call)
      self->answered(sent, number, why);
  };
  link_.tasks().add(link_.timer()
                        .timeoutAfter(to_kj(core_.options.call_timeout), request.send())
                        .then(
                            [then](auto&& response) {
                              const auto outcome = response.getOutcome();
                              then(outcome.isError()
                                       ? std::optional{to_failure(outcome.getError()).why}
                                       : std::nullopt);
                            },
                            [then](kj::Exception&& e) { then(to_failure(e)); }));
}

void alarm_teller::answered(const key& which, std::uint64_t number,
                            const std::optional<failure>& why) {
  under_way_ = 0;
  if (why && retry_can_help(why->code))
    return link_.tasks().add(
        link_.timer().afterDelay(to_kj(tell_again)).then([self = shared_from_this()] {
          self->send();
        }));
  if (why && !std::exchange(was_refused_, true))
    core_.log("the node did not accept the alarm " + which.second + ": " + why->detail);
  if (const auto found = untold_.find(which);
      found != untold_.end() && found->second.number == number)
    untold_.erase(found);
  if (untold_.empty())
    link_.remove(*this);
  send();
}

kj::Promise<void> alarm_teller::last_words() {
  if (under_way_ == 0)
    return kj::READY_NOW;
  return link_.timer()
      .afterDelay(to_kj(last_words_look))
      .then([this] { return last_words(); })
      .exclusiveJoin(link_.timer().afterDelay(to_kj(last_words_patience)));
}

} // namespace waybill::client_parts
