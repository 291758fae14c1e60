// The client library's transactions, against the node that ack_and_publish_test.py has started.
// Usage: waybill-library-transactions SERVER LEDGER TOKEN, where TOKEN may only publish to `keyed`.
#include "net/client/client.hpp"

#include <iostream>

namespace {

using namespace std::chrono_literals;
using namespace waybill;

void must(const std::string& what, bool holds) {
  if (!holds)
    throw std::runtime_error{"not true: " + what};
}

std::vector<receipt> committed(const transaction_result& outcome) {
  must("it commits; " + outcome.why.detail,
       outcome.is_committed() && outcome.id && !outcome.holds_inputs);
  return outcome.receipts;
}

/// @returns whether the caller still holds the inputs
bool rolled_back(const transaction_result& outcome, ec code) {
  must("it is rolled back with " + std::string{to_string(code)} + "; " + outcome.why.detail,
       outcome.state == transaction_state::rolled_back && outcome.why.code == code &&
           outcome.why.effect == request_effect::not_applied && outcome.receipts.empty());
  return outcome.holds_inputs;
}

message next_of(consumer& from) { return from.next(60s).value(); }

void each_receipt_names_its_message(client& owner, client& publisher) {
  std::vector<topic_message> outputs(40, {"keyed", {}});
  for (std::size_t at = 0; at < outputs.size(); ++at) // several batches in each partition
    outputs[at].message = {.key = std::to_string(at), .body = std::string(200'000, 'x')};
  outputs[7].message.delay = 1ms;
  const auto receipts = committed(publisher.publish_atomically(outputs));
  auto reader = owner.subscribe("keyed", "reader");
  for (std::size_t count = 0; count < outputs.size(); ++count) {
    const auto m = next_of(reader);
    const auto& its = receipts.at(std::stoul(m.key()));
    must("the receipt is the message's",
         its.partition == m.partition() && its.offset == m.offset());
    must("the topic's partitioner applies",
         m.partition() == partition_of_key(m.key(), 4, key_partitioner::murmur2));
  }
  rolled_back(publisher.publish_atomically({{"keyed", {}}, {"out", {}}}), ec::not_allowed);
  outputs.resize(100, outputs.front());
  rolled_back(publisher.publish_atomically(outputs), ec::batch_too_large);
  rolled_back(publisher.publish_atomically({}), ec::bad_argument);
}

void a_new_topic_of_the_same_name_is_found(client& owner) {
  for (const std::uint32_t partitions : {1U, 3U, 2U}) {
    owner.create_topic("brief", partitions);
    committed(owner.publish_atomically({{"brief", {.partition = partitions - 1}}}));
    owner.delete_topic("brief");
  }
  rolled_back(owner.publish_atomically({{"brief", {}}}), ec::unknown_topic);
}

void an_input_is_acknowledged_once(client& owner) {
  committed(owner.publish_atomically({{"in", {}}}));
  auto from = owner.subscribe("in", "stage");
  auto m = next_of(from);
  const topic_message output{"out", {.body = "once"}};
  must("a refusal leaves the lease",
       rolled_back(from.ack_and_publish(m, {output, {"missing", {}}}), ec::unknown_topic));
  const std::vector<topic_message> blocked{output, {"full", {}}};
  must("so does a full queue, if the outputs go first",
       rolled_back(from.ack_and_publish(m, blocked, {.outputs_first = true}), ec::queue_full));
  must("but not otherwise", !rolled_back(from.ack_and_publish(m, blocked), ec::queue_full));
  m = next_of(from);
  must("only that has cost an attempt", m.attempt() == 2);
  committed(from.ack_and_publish(m, {output}));
  rolled_back(from.ack_and_publish(m, {output}), ec::lease_lost);
  from.close();
  rolled_back(from.ack_and_publish(m, {output}), ec::stopping);
}

void threads_have_a_transaction_each(client& owner) {
  std::vector<topic_message> inputs(200, {"in", {}});
  for (std::size_t at = 0; at < inputs.size(); ++at)
    inputs[at].message.key = std::to_string(at);
  committed(owner.publish_atomically(inputs));
  const auto pass_on = [](const message& m, consumer& from) {
    committed(from.ack_and_publish(m, {{"out", {.body = m.key()}}}));
  };
  must("all are acknowledged",
       owner.consume_manually("in", "stage", pass_on,
                              {.credit_messages = 16, .threads = 8, .messages_max = 200}) == 200);
}

} // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv + 1, argv + argc);
  try {
    client owner{words.at(0)}, with_ledger{words.at(0), {.ledger = words.at(1)}};
    client publisher{words.at(0), {.secret = words.at(2)}};
    each_receipt_names_its_message(owner, publisher);
    a_new_topic_of_the_same_name_is_found(owner);
    an_input_is_acknowledged_once(with_ledger);
    threads_have_a_transaction_each(with_ledger);
    return 0;
  } catch (const std::exception& e) {
    std::cerr << e.what() << '\n';
    return 1;
  }
}
