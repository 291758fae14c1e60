// Opening, sending and closing for the relay.
#include "net/ends/relay_producers.hpp"

#include <limits>

namespace waybill::relaying {

namespace {

producer_options options_for(const std::string& name) {
  producer_options options{.name = name};
  // After the time-out the rules open the topic again, and nothing is given up.
  options.retry = {.retries = 100,
                   .interval = milliseconds{250},
                   .attempt_timeout = milliseconds{5'000},
                   .delivery_timeout = milliseconds{10'000}};
  // The rules bound what is under way, and their thread must not wait for room.
  options.waiting_bytes_max = std::numeric_limits<std::size_t>::max() / 2;
  options.waiting_messages_max = std::numeric_limits<std::uint32_t>::max();
  options.ends_at_failure = true;
  return options;
}

result<producer> open_producer(client& depot, const std::string& topic, producer_options options) {
  try {
    return depot.producer(topic, std::move(options));
  } catch (const client_error& e) {
    return e.as_failure();
  } catch (const std::exception& e) {
    return failure{ec::internal, e.what()};
  }
}

result<opened_topic> facts_of(const producer& opened) {
  const auto last = opened.last_batches();
  const auto since = opened.known_since();
  opened_topic facts{
      topic_id{opened.topic_id()}, {}, opened.partitioner(), opened.first_partitions()};
  for (std::size_t p = 0; p < last.size(); ++p)
    facts.partitions.push_back({last[p].is_known && since.at(p) != 0, last[p].number, since.at(p)});
  return facts;
}

} // namespace

client_producers::~client_producers() {
  for (auto& [opening, thread] : openers_)
    thread.request_stop();
  openers_.clear();
  while (!topics_.empty())
    close(topics_.begin()->first);
}

void client_producers::open(ticket opening, const std::string& topic, const std::string& name) {
  topics_.emplace(opening, topic_producer{topic});
  openers_[opening] = std::jthread{[this, opening, topic, name](const std::stop_token& stop) {
    auto options = options_for(name);
    options.stop_opening = stop;
    options.follows_growth = true;
    auto outcome = std::make_shared<result<producer>>(open_producer(depot_, topic, options));
    post_([this, opening, outcome](relay_rules& rules, instant now) {
      take_opened(opening, *outcome, rules, now);
    });
  }};
}

void client_producers::take_opened(ticket opening, result<producer>& outcome, relay_rules& rules,
                                   instant now) {
  openers_.erase(opening);
  const auto found = topics_.find(opening);
  if (found == topics_.end())
    return;
  if (!outcome)
    return rules.opened(opening, outcome.error(), now);
  rules.opened(opening, facts_of(found->second.opened.emplace(std::move(*outcome))), now);
}

void client_producers::send(const sent_batch& batch, const std::vector<row_id>& ids) {
  auto& to = topics_.at(batch.opening);
  if (!to.opened)
    return;
  const auto answer = [post = post_, batch](const result<void>& outcome) {
    post(
        [batch, outcome](relay_rules& rules, instant now) { rules.answered(batch, outcome, now); });
  };
  auto messages = tables_.read_messages(to.topic, ids);
  if (!messages) { // no later batch may overtake this one
    answer(messages.error());
    (void)std::exchange(to.opened, std::nullopt)->close(milliseconds{0});
    return;
  }
  to.opened->send_numbered(batch.partition, batch.number, *std::move(messages),
                           [answer](const result<std::vector<receipt>>& outcome) {
                             answer(outcome ? result<void>{} : result<void>{outcome.error()});
                           });
}

void client_producers::close(ticket opening) {
  if (const auto opener = openers_.find(opening); opener != openers_.end())
    opener->second.request_stop();
  auto gone = topics_.extract(opening);
  if (gone && gone.mapped().opened)
    (void)gone.mapped().opened->close(milliseconds{0}); // the rows are still in the outbox
}

} // namespace waybill::relaying
