// A user's program with a node of its own in it, and a client beside it.
// Usage: user_program DIRECTORY
#include "storage/types.hpp"

#include <waybill/actors/context.hpp>
#include <waybill/apps/node/node.hpp>
#include <waybill/net/client/client.hpp>

#include <future>
#include <iostream>

namespace {

/// Through the actors, and not over the client library.
std::size_t topics_of(waybill::node& running) {
  using namespace waybill;
  std::size_t count = 0;
  caf::scoped_actor asker{running.system()};
  const auto topics =
      find_role<partition_supervisor_actor>(running.system(), role::partition_supervisor);
  asker->request(topics, std::chrono::seconds{30}, atom::list_v)
      .receive([&count](const topic_list& all) { count = all.size(); }, [](const caf::error&) {});
  return count;
}

/// A connection as a program for 0.2.0 has it. It keeps the first answer.
class first_answer final : public waybill::client_port {
public:
  void answer(waybill::call_id /*call*/, waybill::client_answer what) override {
    std::call_once(once_, [&] { promised_.set_value(std::move(what)); });
  }
  void deliver(waybill::subscription_id /*to*/, waybill::chunks /*what*/) override {}
  void settled(waybill::subscription_id /*to*/, std::uint32_t /*partition*/,
               std::vector<waybill::offset_range> /*messages*/) override {}
  void leases_ended(waybill::subscription_id /*to*/, std::uint32_t /*partition*/) override {}
  void session_ended(caf::actor_addr /*session*/, waybill::failure why) override {
    const auto& [code, detail] = why;
    answer({}, waybill::failure{code, detail});
  }
  waybill::client_answer get() {
    auto answered = promised_.get_future();
    if (answered.wait_for(std::chrono::seconds{30}) != std::future_status::ready)
      return waybill::failure{waybill::ec::timed_out, "no answer"};
    return answered.get();
  }

private:
  std::once_flag once_;
  std::promise<waybill::client_answer> promised_;
};

bool opens_producer_by_port(waybill::node& running) {
  using namespace waybill;
  const auto first = std::make_shared<first_answer>();
  caf::anon_send(find_role<session_supervisor_actor>(running.system(), role::session_supervisor),
                 atom::open_v, port_ptr{first}, call_id{1},
                 open_producer_call{"orders", "by-port", 1, true});
  const auto answer = first->get();
  const auto* const opened = std::get_if<opened_producer>(&answer);
  return opened != nullptr && opened->partitions.size() == 1;
}

int run(const std::string& directory) {
  waybill::node_config config;
  const std::vector<std::string> flags{"--node.data-dir=" + directory, "--net.listen=127.0.0.1:0",
                                       "--storage.disk-free-min=0"};
  if (const auto read = config.read(flags); !read) {
    std::cerr << read.error().detail << '\n';
    return 1;
  }
  auto started = waybill::node::start(
      config, {[](waybill::log_level, const std::string& line) { std::cerr << line << '\n'; }});
  if (!started) {
    std::cerr << started.error().detail << '\n';
    return 1;
  }
  auto& running = **started;
  waybill::client depot{"127.0.0.1:" + std::to_string(running.port())};
  depot.create_topic("orders", 1);
  const auto receipt = depot.producer("orders").send({.key = "order-17", .body = user::greeting});
  std::string body;
  depot.consume("orders", "billing", [&body](const waybill::message& m) { body = m.body(); },
                {.messages_max = 1});
  const auto topics = topics_of(running);
  const bool has_opened = opens_producer_by_port(running);
  running.stop();
  std::cout << to_string(receipt) << ": " << body << ", of " << topics << " topic\n";
  return body == user::greeting && topics == 1 && has_opened ? 0 : 1;
}

} // namespace

int main(int argc, char** argv) {
  if (argc != 2)
    return 2;
  try {
    return run(argv[1]);
  } catch (const waybill::client_error& e) {
    std::cerr << e.what() << '\n';
    return 1;
  }
}
