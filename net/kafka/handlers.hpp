// The handlers of all APIs but Produce, the groups' and the login's, and what they share. They run
// on the client's loop, and their arguments outlive them.
#pragma once

#include "net/kafka/broker_registry.hpp"
#include "net/kafka/group_service.hpp"
#include "net/kafka/rules/log_messages.hpp"
#include "net/kafka/topic_names.hpp"

namespace waybill::kafka {

/// One for the node. It outlives all connections.
struct gateway_state {
  gateway_state(frontend::loop& home, const gateway_options& given)
      : options{given}, brokers{home, given}, groups{home, brokers} {}
  const gateway_options options;
  broker_registry brokers;
  group_service groups;
  std::atomic<std::uint64_t> last_connection{0};
};

struct response_body {
  std::vector<shared_bytes> pieces{};
  std::vector<std::shared_ptr<void>> memory{}; ///< counts fetched batches until they are written
};

/// What a connection has fetched by id.
using names_by_id = std::map<topic_id, std::string>;

/// One request on its way through a handler. A malformed one leaves `in` failed, and has no effect.
struct exchange {
  gateway_state& gateway;
  const request& asked;
  names_by_id& fetched_topics;
  response_body& body; ///< what `out` holds at the end is added
  frontend::client_context& client = *asked.client;
  reader in{asked.body.view(), asked.format, topics_of(client.node())};
  writer out{asked.format};
  /// Why the connection closes instead, so that the client asks another node; empty: it does not.
  std::string unanswerable{};
};

/// @returns false: the request is malformed
frontend::task<bool> handle_request(exchange& call);

frontend::task<> handle_fetch(exchange& call);
frontend::task<> handle_list_offsets(exchange& call);
frontend::task<> handle_epoch_ends(exchange& call);
frontend::task<> handle_delete_records(exchange& call);

frontend::task<> handle_init_producer_id(exchange& call);
frontend::task<> handle_add_partitions(exchange& call);
frontend::task<> handle_add_offsets(exchange& call);
frontend::task<> handle_end_transaction(exchange& call);
frontend::task<> handle_list_transactions(exchange& call);
frontend::task<> handle_describe_transactions(exchange& call);
frontend::task<> handle_metadata(exchange& call);
frontend::task<> handle_describe_cluster(exchange& call);
frontend::task<> handle_create_topics(exchange& call);
frontend::task<> handle_delete_topics(exchange& call);
frontend::task<> handle_create_partitions(exchange& call);
frontend::task<> handle_describe_configs(exchange& call);
frontend::task<> handle_alter_configs(exchange& call, alteration how);
frontend::task<> handle_describe_log_dirs(exchange& call);
frontend::task<> handle_describe_producers(exchange& call);
frontend::task<> handle_describe_acls(exchange& call);
frontend::task<> handle_change_acls(exchange& call);

/// The data directory, or "/" for a user who may not oversee the nodes.
[[nodiscard]] std::string log_directory_for(const frontend::client_context& client);
/// Waits a few seconds for a node that has just started to become a broker.
frontend::task<> await_registration(exchange& call);
/// Afterwards `client_context::may` is up to date for these, and a refusal is logged.
frontend::task<> refresh_grants(frontend::client_context& client, std::vector<need> needs);
/// A call is refused as a whole, and a response has an error for each topic.
frontend::task<> refuse_topics_without(need::kind what, frontend::client_context& client,
                                       log_topics& topics);

/// Administrative calls, of which a limited number are under way at a time.
class call_batch {
public:
  explicit call_batch(frontend::client_context& client) : client_{client} {}
  /// @param then gets the `model::response<Request>`
  template <class Request, class Then>
  void add(Request request, Then then) {
    enqueue(model::erased(std::move(request)), model::expecting<Request>(std::move(then)));
  }
  /// Makes the calls added so far, and passes on their answers in that order.
  frontend::task<> run();

private:
  struct queued_call {
    model::any_request call;
    model::answer_handler then;
    frontend::pending<model::any_answer> answer;
  };
  void enqueue(model::any_request call, model::answer_handler then);

  frontend::client_context& client_;
  std::deque<queued_call> calls_;
};

} // namespace waybill::kafka
