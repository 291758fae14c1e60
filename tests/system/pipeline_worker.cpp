// One stage of pipeline_test.py, with the client library. pipeline_worker.py describes both.
#include "net/client/client.hpp"

#include <csignal>
#include <filesystem>
#include <iostream>
#include <sstream>

namespace {

using namespace std::chrono_literals;

void add_posting(const std::string& stage, const std::string& transfer,
                 std::vector<waybill::topic_message>& outputs) {
  std::string number, payer, payee, amount;
  std::istringstream{transfer} >> number >> payer >> payee >> amount;
  if (stage == "debit")
    outputs.push_back({"postings", {.key = payer, .body = number + " -" + amount}});
  else if (stage == "credit")
    outputs.push_back({"postings", {.key = payee, .body = number + " " + amount}});
}

} // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  const auto& stage = words.at(2);
  const auto batch = static_cast<std::uint32_t>(std::stoul(words.at(5)));
  waybill::client client{words.at(0)};
  auto source =
      client.subscribe(words.at(3), stage, {.name = words.at(1), .credit_messages = 4 * batch});
  for (;;) {
    std::vector<waybill::message> inputs;
    std::vector<waybill::topic_message> outputs;
    while (inputs.size() < batch) {
      const auto next = source.next(inputs.empty() ? 1h : 0h);
      if (!next)
        break;
      inputs.push_back(*next);
      outputs.push_back({words.at(4), {.key = next->id(), .body = next->body()}});
      add_posting(stage, next->body(), outputs);
    }
    if (std::filesystem::remove("pause-" + stage)) {
      std::cout << "paused" << std::endl;
      std::raise(SIGSTOP);
    }
    const auto outcome = source.ack_and_publish(inputs, outputs);
    std::cout << (outcome.is_committed() ? "committed" : "no commit: " + outcome.why.detail)
              << std::endl;
    if (outcome.holds_inputs)
      for (const auto& each : inputs)
        source.give_back(each);
  }
}
