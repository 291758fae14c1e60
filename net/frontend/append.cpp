// A client's appends. They wait in order while a topic's grant and partitions are looked up, and
// then go to the loop's appender.
#include "net/frontend/client_context.hpp"

#include "actors/admin/topic_requests.hpp"
#include "actors/session/user_id_check.hpp"
#include "net/frontend/appender.hpp"

namespace waybill::frontend {

namespace {

/// What a message costs beside its bytes, so that empty ones are bounded too.
constexpr std::uint64_t appended_message_overhead = 512;
constexpr std::size_t known_topics_max = 1'000; ///< of one client; beyond it all are looked up anew

std::uint64_t size_of(const protocol_message& message) {
  auto bytes = message.key.size() + message.body.size();
  for (const auto& [name, value] : message.headers)
    bytes += name.size() + value.size();
  return bytes;
}

task<> fail_for_deleted_topic(const std::string topic, publish_lane& lane) {
  lane.expire(milliseconds::max(), {ec::unknown_topic, "the topic " + topic + " was deleted"});
  co_return;
}

} // namespace

class client_context::append_queue : public std::enable_shared_from_this<append_queue> {
public:
  explicit append_queue(client_context& client) : client_{client} {}

  void add(std::string topic, protocol_message content, callback<result<void>> then) {
    const auto bytes = size_of(content);
    const auto most = client_.node().bounds().net.message_bytes_max;
    auto made =
        std::make_shared<message>(*this, std::move(topic), std::move(content), std::move(then));
    if (const auto why = check_name_lengths({made->topic.size()}))
      return made->failed(not_applied(*why));
    if (bytes > most)
      return made->failed({ec::message_too_large, "the message has " + std::to_string(bytes) +
                                                      " bytes, more than net.message-bytes-max (" +
                                                      std::to_string(most) +
                                                      ") allows: send a smaller one"});
    const auto& headers = made->content.headers;
    if (const auto why =
            check_user_id({{}, {headers.begin(), headers.end()}, {}}, client_.who().user);
        why && !client_.administers())
      return made->failed(not_applied(*why));
    if (!made->memory.try_resize(bytes + appended_message_overhead))
      return made->failed({ec::overloaded,
                           "the messages waiting in this node's memory have reached what "
                           "memory.bytes-max allows; try again later",
                           request_effect::not_applied, failure_remedy::wait});
    waiting_.push_back(std::move(made));
    if (!worker_.is_running()) {
      worker_ = send_waiting();
      worker_.start();
    }
  }

private:
  struct known_topic {
    topic_id id;
    std::uint32_t partitions = 1;
    std::uint64_t reviews = 0; ///< of the client, when its grant was checked
    key_partitioner partitioner = key_partitioner::fnv1a;
  };

  /// It may outlive its client.
  class message final : public publish_waiter {
  public:
    message(append_queue& of, std::string to, protocol_message what, callback<result<void>> then)
        : topic{std::move(to)}, content{std::move(what)}, memory{of.client_.publishes()},
          queue_{of.weak_from_this()}, loop_{of.client_.on()}, then_{std::move(then)} {}

    void stored() override {
      ++loop_.shared_appender().counts().confirmed;
      finish({});
    }
    void queue_gone() override {
      failed(perhaps_applied({ec::unknown_topic, "the topic " + topic + " was deleted"}));
    }
    void failed(const failure& why) override {
      if (const auto queue = queue_.lock(); queue && why.code == ec::unknown_topic)
        queue->topics_.erase(topic);
      finish(why);
    }

    const std::string topic;
    const protocol_message content;
    memory_reservation memory;
    milliseconds answer_at{}; ///< not earlier, for the quota

  private:
    void finish(result<void> outcome) {
      loop::work answer = [queue = queue_, then = std::move(then_), outcome = std::move(outcome)] {
        if (!queue.expired())
          then(outcome);
      };
      if (answer_at > loop_.now())
        loop_.after(answer_at - loop_.now(), std::move(answer));
      else
        loop_.later(std::move(answer));
    }

    const std::weak_ptr<append_queue> queue_; ///< it ends when its client is closed
    loop& loop_;
    callback<result<void>> then_;
  };

  task<result<known_topic>> look_up(std::string topic) {
    const auto reviews = client_.reviews();
    const need grant{need::kind::publish, topic};
    const pending<result<void>> permission{client_.on()};
    client_.authorize({grant}, permission.callback());
    const auto granted = co_await permission;
    if (!granted)
      co_return granted.error();
    const pending<result<resolved_ptr>> lookup{client_.on()};
    client_.ask(model::resolve_topic_request{topic}, lookup.callback());
    const auto answer = co_await lookup;
    if (!answer)
      co_return answer.error();
    const auto& view = **answer;
    if (!topics_.contains(topic))
      client_.note_use(grant);
    if (topics_.size() >= known_topics_max)
      topics_.clear();
    co_return topics_[topic] =
        known_topic{view.id, static_cast<std::uint32_t>(view.partitions.size()), reviews,
                    view.kafka.partitioner};
  }

  task<> send_waiting() {
    for (; !waiting_.empty(); waiting_.pop_front()) {
      const auto next = waiting_.front();
      if (const auto known = topics_.find(next->topic);
          known != topics_.end() && known->second.reviews == client_.reviews() &&
          client_.is_served()) {
        send(next, known->second);
        continue;
      }
      const auto found = co_await look_up(next->topic);
      if (found)
        send(next, *found);
      else
        next->failed(not_applied(found.error()));
    }
  }

  void send(const std::shared_ptr<message>& what, const known_topic& to) {
    const auto& content = what->content;
    if (const auto wait = client_.charge_published(size_of(content)); wait.count() > 0)
      what->answer_at = client_.on().now() + wait;
    auto& out = client_.on().shared_appender();
    const partition_id where{to.id,
                             transfer_partition(content.key, turns_++,
                                                client_.node().partitions_of(to.id, to.partitions),
                                                to.partitioner)};
    auto* writer = out.find(where);
    if (!writer)
      writer = &out.add(where, what->topic, std::bind_front(fail_for_deleted_topic, what->topic));
    writer->append(
        {what, {content.key, {content.headers.begin(), content.headers.end()}, content.body}});
  }

  client_context& client_;
  std::map<std::string, known_topic> topics_;
  std::deque<std::shared_ptr<message>> waiting_;
  std::uint32_t turns_ = 0; ///< messages without a key take the partitions in turn
  task<> worker_;
};

void client_context::append(std::string topic, protocol_message message,
                            callback<result<void>> then) {
  if (is_closed_)
    return;
  if (!appends_)
    appends_ = std::make_shared<append_queue>(*this);
  appends_->add(std::move(topic), std::move(message), std::move(then));
}

} // namespace waybill::frontend
