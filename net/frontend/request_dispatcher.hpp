// The frontend for a protocol that has threads of its own and logs in with each request. It runs a
// request on one of the loops, with a `client_context` that lasts as long as the request.
#pragma once

#include "net/frontend/client_login.hpp"
#include "net/frontend/requests.hpp"
#include "net/model/request.hpp"

namespace waybill {
// As in actors/figures/cluster_picture.hpp.
struct group_wish;
using picture_ptr = std::shared_ptr<const struct cluster_picture>;
using group_parts = std::map<std::string, std::shared_ptr<const struct group_part>>;
} // namespace waybill

namespace waybill::frontend {

class server;

/// By topic: the name of its AMQP queue, and the queue's virtual host.
using queues_by_topic = std::map<std::string, std::pair<std::string, std::string>>;

/// Any thread but a loop's. A handler is called once, on a loop, unless the server ends first.
class request_dispatcher {
public:
  /// It ends after the server, and before the actor system.
  /// @param protocol as in `client_options`
  request_dispatcher(const server& frontend, std::string protocol);
  ~request_dispatcher();
  request_dispatcher(const request_dispatcher&) = delete;
  request_dispatcher& operator=(const request_dispatcher&) = delete;

  /// Waits for a change of leaders, and repeats a batch where that is safe. The protocol holds the
  /// messages in `node_memory::publishes`, and counts their confirms.
  void publish(client_login login, request_to_publish request,
               std::function<void(publish_report)> handler);
  /// Messages that were delivered but not leased are returned without an attempt.
  void take(client_login login, request_to_take request,
            std::function<void(result<take_report>)> handler);
  /// @param handler gets an outcome for each lease, in their order
  void settle(client_login login, request_to_settle request,
              std::function<void(result<std::vector<settle_outcome>>)> handler);
  /// The protocol holds the messages in `node_memory::publishes`.
  void transact(client_login login, request_to_transact request,
                std::function<void(transact_report)> handler);
  /// One administrative call, without repeats. If it fails because this node stops, the handler is
  /// dropped, so that its caller does not repeat it.
  void ask(client_login login, model::any_request request, model::answer_handler handler);

  /// Blocks for about a second at most, until the node knows whether the user has a grant that it
  /// seems to lack.
  void confirm_grant(client_login login, need grant);

  // These three block for half a second at most, unless the node is overloaded. They check no
  // grants.
  /// The metrics of all nodes, requested no longer ago than `age_max`.
  [[nodiscard]] result<picture_ptr> cluster_metrics(milliseconds age_max) const;
  [[nodiscard]] result<group_parts> ask_nodes(group_wish request) const;
  /// Has only topics whose queue has another name, and none if the node does not answer in time.
  [[nodiscard]] queues_by_topic queues_of(std::vector<std::string> topics) const;

  /// The node is stopping: requests that wait or would be repeated fail soon.
  void stop();

private:
  struct impl;
  const std::unique_ptr<impl> impl_;
};

} // namespace waybill::frontend
