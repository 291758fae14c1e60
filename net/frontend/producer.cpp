// A batch's way to its session: the memory bound, and the user's quota.
#include "net/frontend/producer.hpp"

#include "actors/access/reserved_producers.hpp"
#include "actors/metadata/metadata_client.hpp"
#include "config/lent_thread.hpp"
#include "net/frontend/client_context.hpp"
#include "storage/kafka/record_batch.hpp"
#include "storage/model/compression.hpp"
#include "storage/model/peer_failure.hpp"
#include "storage/model/request_names.hpp"

namespace waybill::frontend {

producer::producer(std::shared_ptr<client_context> client, open_producer_call request,
                   producer_options options, callback<result<producer_info>> then)
    : client_session{std::move(client), {need::kind::publish, request.topic}, options.timeout},
      is_memory_reserved_{options.is_memory_reserved}, is_kafka_{request.name == kafka_producer} {
  auto refusal = check_name_lengths({request.topic.size(), request.name.size()});
  if (!refusal && !options.has_node_name)
    refusal = reserved_producer(request.name);
  open(
      std::move(refusal),
      [client = client_.get(), request = std::move(request), options](session& to) mutable {
        request.user = options.has_node_name || client->administers() ? "" : client->who().user;
        request.transaction_owner = client->who().user;
        request.sender = client->administers() ? "" : client->who().user;
        to.open(std::move(request));
      },
      [then = std::move(then)](session_answer&& answer) {
        if (const auto* const why = failure_in(answer))
          then(*why);
        else
          then(std::get<producer_info>(std::move(answer)));
      });
}

producer::~producer() { session_->abandon(); }

session::reply producer::reply_to(callback<result<publish_outcome>>&& then,
                                  milliseconds not_before) {
  return [this, then = std::move(then), not_before](session_answer&& answer) {
    auto* const outcome = std::get_if<publish_outcome>(&answer);
    auto told = outcome ? result<publish_outcome>{std::move(*outcome)}
                        : with_truthful_code(std::get<failure>(answer));
    auto& on = client_->on();
    if (not_before == milliseconds{} || not_before <= on.now())
      return then(std::move(told));
    on.after(not_before - on.now(),
             [this, alive = std::weak_ptr{is_alive_}, then, told = std::move(told)] {
               if (!alive.expired() && !client_->is_closed())
                 then(told);
             });
  };
}

void producer::publish(numbered_batch batch, callback<result<publish_outcome>> then) {
  const auto bytes = batch.bytes.view();
  if (!client_->is_served())
    return session_->fail(node_outdated(), reply_to(std::move(then), {}));
  memory_reservation memory{client_->publishes()};
  // Refused instead of left unread, so that the connection's acks get by.
  if (is_open() && !is_memory_reserved_ && !memory.try_resize(bytes.size()))
    return session_->fail({ec::overloaded,
                           "the messages waiting in this node's memory have reached what "
                           "memory.bytes-max allows; try again later",
                           request_effect::not_applied, failure_remedy::wait},
                          reply_to(std::move(then), {}));
  const auto wait = client_->charge_published(is_open() && !batch.is_probe ? bytes.size() : 0);
  auto answered =
      reply_to(std::move(then), wait.count() > 0 ? client_->on().now() + wait : milliseconds{});
  std::optional<lent_thread> here;
  // A compressed batch may unpack to megabytes.
  if (!(is_kafka_ ? kafka::has_compression(bytes) : is_compressed(bytes)))
    here.emplace(bytes.size());
  session_->publish({batch.partition, batch.number, batch.previous, std::move(batch.bytes),
                     batch.is_prepared, batch.routed_by},
                    std::move(answered), std::move(memory));
}

void producer::close(std::function<void()> then) {
  release();
  session_->close({ec::unknown_producer, "this producer was closed: open it again"},
                  [then = std::move(then)](session_answer&&) { then(); });
}

} // namespace waybill::frontend
