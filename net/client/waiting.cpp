// Asks a node what it is waiting for, and puts the answer into words.
#include "net/client/waiting.hpp"

#include "net/client/wire_values.hpp"

#include <future>
#include <utility>

namespace waybill::client_parts {

namespace {

constexpr milliseconds patience_with_reasons{2'000};

std::string text_of(const waiting_partitions& found) {
  if (found.empty())
    return {};
  const auto others = found.size() - 1;
  return found.begin()->second + (others == 0 ? ""
                                              : " (" + std::to_string(others) +
                                                    " more of the topic's partitions are waiting)");
}

} // namespace

kj::Promise<waiting_partitions> ask_who_waits(link& net, const std::string& topic,
                                              offline_partitions offline) {
  if (!net.is_up())
    return waiting_partitions{};
  auto request = net.session().describeTopicRequest();
  request.setName(topic);
  return net.timer()
      .timeoutAfter(to_kj(patience_with_reasons), request.send())
      .then(
          [offline](auto&& response) {
            waiting_partitions found;
            const auto outcome = response.getOutcome();
            if (outcome.which() == wire::TopicOutcome::OK)
              for (const auto each : outcome.getOk().getPartitions())
                if (each.getWaiting() ||
                    (offline == offline_partitions::included && each.getState() == "offline"))
                  found.emplace(each.getNumber(), to_text(each.getDetail()));
            return found;
          },
          [](kj::Exception&&) { return waiting_partitions{}; });
}

kj::Promise<std::string> ask_for_coordinator(link& net) {
  if (!net.is_up())
    return std::string{};
  return net.timer()
      .timeoutAfter(to_kj(patience_with_reasons), net.session().alarmsRequest().send())
      .then(
          [](auto&& response) {
            const auto outcome = response.getOutcome();
            if (outcome.which() == wire::AlarmsOutcome::OK)
              for (const auto each : outcome.getOk().getRaised())
                if (each.getName() == "coordinator-lost")
                  return to_text(each.getDetail());
            return std::string{};
          },
          [](kj::Exception&&) { return std::string{}; });
}

std::string why_it_waits(const std::shared_ptr<core>& owner, const std::string& topic) {
  const auto told = std::make_shared<std::promise<std::string>>();
  auto answer = told->get_future();
  owner->post([owner, topic, told] {
    if (auto* net = owner->net())
      net->tasks().add(ask_who_waits(*net, topic).then([told](waiting_partitions&& found) {
        told->set_value(text_of(found));
      }));
    else
      told->set_value({});
  });
  if (answer.wait_for(2 * patience_with_reasons) != std::future_status::ready)
    return {};
  try {
    return answer.get();
  } catch (const std::future_error&) { // the loop has ended meanwhile
    return {};
  }
}

} // namespace waybill::client_parts
