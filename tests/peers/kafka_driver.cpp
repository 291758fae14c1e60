// The load of tests/peers/kafka: an idempotent librdkafka producer, a group's member, or both.
// Usage: kafka_driver publish|end-to-end|replay|transact SERVERS TOPIC SIZE WINDOW SECONDS RECORDS
//        [PARTITIONS], to which `publish` sends its records in turn
// It ends after the seconds or the records, and prints a row as `waybill bench --json` does.
// `transact` commits WINDOW records at a time, over four partitions.
// With `mock` for SERVERS it uses librdkafka's mock cluster, which keeps records in memory.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <iostream>
#include <map>
#include <random>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <librdkafka/rdkafka.h>

namespace {

using steady = std::chrono::steady_clock;
using seconds = std::chrono::duration<double>;
using settings = std::map<std::string, std::string>;
constexpr int timeout_ms = 60'000;

struct options {
  std::string workload, servers, topic;
  std::size_t size = 0, window = 0;
  seconds duration{};
  std::size_t records = 0, partitions = 1;
};

void require(bool holds, const char* otherwise) {
  if (!holds) {
    std::cerr << "kafka_driver: " << otherwise << '\n';
    std::_Exit(1);
  }
}

void check(rd_kafka_resp_err_t error) {
  require(error == RD_KAFKA_RESP_ERR_NO_ERROR, rd_kafka_err2str(error));
}

void check(const rd_kafka_error_t* error) {
  require(error == nullptr, rd_kafka_error_string(error));
}

rd_kafka_t* open_client(rd_kafka_type_t type, const options& given, settings all) {
  all["socket.nagle.disable"] = "true";
  all["log_level"] = "4";
  if (given.workload == "transact")
    all["transactional.id"] = given.topic;
  if (given.servers == "mock")
    all["test.mock.num.brokers"] = "1";
  else
    all["bootstrap.servers"] = given.servers;
  auto* config = rd_kafka_conf_new();
  std::string error(512, '\0');
  for (const auto& [name, value] : all)
    require(rd_kafka_conf_set(config, name.c_str(), value.c_str(), error.data(), error.size()) ==
                RD_KAFKA_CONF_OK,
            error.c_str());
  rd_kafka_conf_set_events(config, RD_KAFKA_EVENT_DR);
  auto* client = rd_kafka_new(type, config, error.data(), error.size());
  require(client != nullptr, error.c_str());
  return client;
}

class producer {
public:
  /// Batches and linger are those of `waybill bench`.
  explicit producer(const options& given)
      : client_{open_client(
            RD_KAFKA_PRODUCER, given,
            {{"enable.idempotence", "true"},
             {"linger.ms", given.window == 1 ? "0" : "2"},
             {"batch.num.messages", std::to_string(std::clamp(given.window / 2, 1UL, 1'000UL))}})},
        topic_{rd_kafka_topic_new(client_, given.topic.c_str(), nullptr)},
        reports_{rd_kafka_queue_get_main(client_)}, body_(given.size, '\0') {
    std::ranges::generate(body_, std::minstd_rand{std::random_device{}()});
  }

  void send(std::int32_t partition = 0) {
    if (rd_kafka_produce(topic_, partition, 0, body_.data(), body_.size(), nullptr, 0, nullptr) !=
        0)
      check(rd_kafka_last_error());
    ++unconfirmed_;
  }

  void init_transactions() { check(rd_kafka_init_transactions(client_, timeout_ms)); }

  void transact(std::size_t records) {
    check(rd_kafka_begin_transaction(client_));
    for (std::size_t at = 0; at < records; ++at)
      send(static_cast<std::int32_t>(at % 4));
    await_fewer_than(1);
    check(rd_kafka_commit_transaction(client_, timeout_ms));
  }

  void await_fewer_than(std::size_t window) {
    while (unconfirmed_ >= window) {
      auto* event = rd_kafka_queue_poll(reports_, timeout_ms);
      require(event != nullptr, "no confirm came");
      check(rd_kafka_event_error(event));
      while (const auto* report = rd_kafka_event_message_next(event)) {
        check(report->err);
        --unconfirmed_;
      }
      rd_kafka_event_destroy(event);
    }
  }

private:
  rd_kafka_t* client_;
  rd_kafka_topic_t* topic_;
  rd_kafka_queue_t* reports_;
  std::string body_;
  std::size_t unconfirmed_ = 0;
};

class member {
public:
  /// librdkafka pauses for a second when its queue is full, so the queue is large.
  explicit member(const options& given)
      : client_{open_client(RD_KAFKA_CONSUMER, given,
                            {{"group.id", "driver-" + std::to_string(std::random_device{}())},
                             {"auto.offset.reset", "earliest"},
                             {"auto.commit.interval.ms", "100"},
                             {"queued.min.messages", "1000000"},
                             {"queued.max.messages.kbytes", "1000000"}})} {
    auto* topics = rd_kafka_topic_partition_list_new(1);
    rd_kafka_topic_partition_list_add(topics, given.topic.c_str(), RD_KAFKA_PARTITION_UA);
    check(rd_kafka_subscribe(client_, topics));
    rd_kafka_topic_partition_list_destroy(topics);
  }

  /// Reads up to the offset `end`, which another thread may lower, and commits.
  void read(const std::atomic<std::size_t>& end) {
    constexpr int poll_ms = 5;
    auto* queue = rd_kafka_queue_get_consumer(client_);
    std::vector<rd_kafka_message_t*> records(1'000);
    for (int idle_ms = 0; next_ < end; idle_ms += poll_ms) {
      require(idle_ms < timeout_ms, "no record came");
      const auto count =
          rd_kafka_consume_batch_queue(queue, poll_ms, records.data(), records.size());
      std::for_each_n(records.begin(), count, [&](auto* record) {
        check(record->err);
        require(static_cast<std::size_t>(record->offset) == next_++, "a record is out of order");
        rd_kafka_message_destroy(record);
        idle_ms = 0;
      });
    }
    rd_kafka_queue_destroy(queue);
    if (const auto error = rd_kafka_commit(client_, nullptr, 0);
        error != RD_KAFKA_RESP_ERR__NO_OFFSET)
      check(error);
  }

private:
  rd_kafka_t* client_;
  std::size_t next_ = 0;
};

void print_row(std::size_t records, seconds duration, std::vector<seconds> latencies) {
  std::ranges::sort(latencies);
  std::cout << R"({"messages": )" << records << R"(, "msgs_per_s": )"
            << static_cast<double>(records) / duration.count();
  if (!latencies.empty())
    std::cout << R"(, "p50_ms": )" << latencies[latencies.size() / 2].count() * 1e3;
  std::cout << "}\n" << std::flush;
}

/// The clock starts after a first record, so connecting and joining are not measured.
void publish(const options& given) {
  const auto partitions = given.partitions > 0 ? given.partitions : 1;
  producer sender{given};
  for (std::size_t each = 0; each < partitions; ++each)
    sender.send(static_cast<std::int32_t>(each));
  sender.await_fewer_than(1);
  std::atomic<std::size_t> end = given.records;
  std::thread reading;
  if (given.workload == "end-to-end") {
    member reader{given};
    reader.read(1);
    reading = std::thread{[reader, &end]() mutable { reader.read(end); }};
  }
  std::vector<seconds> latencies;
  std::size_t sent = 1;
  const auto began = steady::now();
  for (auto now = began; now - began < given.duration && sent < given.records; ++sent) {
    sender.send(static_cast<std::int32_t>(sent % partitions));
    sender.await_fewer_than(given.window);
    const auto before = std::exchange(now, steady::now());
    if (given.window == 1)
      latencies.emplace_back(now - before);
  }
  end = sent;
  sender.await_fewer_than(1);
  if (reading.joinable())
    reading.join();
  print_row(sent - 1, steady::now() - began, std::move(latencies));
}

void transact(const options& given) {
  producer sender{given};
  sender.init_transactions();
  sender.transact(given.window);
  std::size_t sent = 0;
  const auto began = steady::now();
  for (; steady::now() - began < given.duration && sent < given.records; sent += given.window)
    sender.transact(given.window);
  print_row(sent, steady::now() - began, {});
}

void replay(const options& given) {
  const auto began = steady::now();
  member{given}.read(given.records);
  print_row(given.records, steady::now() - began, {});
}

} // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  require(words.size() == 7 || words.size() == 8,
          "expected WORKLOAD SERVERS TOPIC SIZE WINDOW SECONDS RECORDS [PARTITIONS]");
  const options given{words[0],
                      words[1],
                      words[2],
                      std::stoul(words[3]),
                      std::stoul(words[4]),
                      seconds{std::stod(words[5])},
                      std::stoul(words[6]),
                      words.size() > 7 ? std::stoul(words[7]) : 1};
  if (given.workload == "replay")
    replay(given);
  else if (given.workload == "transact")
    transact(given);
  else
    publish(given);
  std::_Exit(0); // librdkafka's threads still run
}
