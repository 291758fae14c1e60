// Creates a consumer's group and seeks it.
#include "net/amqp/stream_reading.hpp"

#include "net/amqp/queue_settings.hpp"
#include "storage/amqp/streams.hpp"
#include "tls/authority.hpp"

namespace waybill::amqp {

namespace {

constexpr std::uint32_t stream_attempts = 1'000'000; ///< a failover must not make dead letters

/// An offset beyond the end means the end, as in RabbitMQ.
seek_to stream_target(const stream_start& start, message_offset end) {
  using enum stream_start::kind;
  seek_to target{seek_to::kind::offset, end};
  if (start.where == first)
    target.where = seek_to::kind::earliest;
  if (start.where == last && end.value > 0)
    target.offset = message_offset{end.value - 1};
  if (start.where == offset)
    target.offset = std::min(start.offset, end);
  if (start.where == time) {
    target.where = seek_to::kind::time;
    target.at = start.at;
  }
  return target;
}

task<result<sought>> create_stream_group(broker& all, queue_ptr stream, stream_start start,
                                         std::string filter) {
  auto change = group_update_of({.attempts = stream_attempts}, all.bounds());
  change.expires = stream_group_expires;
  change.filter = std::move(filter);
  const model::configure_group_request making{stream->topic, stream->group, change};
  const auto made = co_await all.at_home(all.queues.ask(stream, making));
  if (!made)
    co_return made.error();
  auto end = co_await all.sessions.persist(end_query_of(*stream));
  if (!end)
    co_return end;
  const model::seek_group_request seeking{
      stream->topic, stream->group, 0, stream_target(start, end->offset), std::nullopt, true};
  co_return co_await all.sessions.persist(seeking);
}

} // namespace

task<found_queue> position_consumer(channel_scope& scope, basic_consume what, queue_ptr queue,
                                    std::uint32_t prefetch, std::string filter) {
  stream_start start;
  auto why = read_stream_start(what.arguments, *queue, wall_now(), start);
  if (why || !queue->terms.is_stream)
    co_return found_queue{queue, why};
  if (what.no_ack)
    co_return found_queue{
        nullptr,
        refusal{reply::not_implemented,
                "automatic acknowledgement not supported by stream queues " + named(*queue)}};
  if (prefetch == 0)
    co_return found_queue{
        nullptr, refusal{reply::precondition_failed,
                         "consumer prefetch count is not set for stream " + named(*queue)}};
  const auto own = std::make_shared<queue_record>(*queue);
  own->group = std::string{stream_group_prefix} +
               digest_text(tls::random_text(22)).substr(0, stream_group_digits);
  const need needed{need::kind::consume, own->topic, own->group};
  why = co_await scope.client.permit(needed);
  if (why)
    co_return found_queue{
        nullptr,
        refusal{why->code, "consuming a stream needs the grant consume '" + own->topic + "/*'"}};
  const auto told = co_await create_stream_group(scope.all, own, start, std::move(filter));
  if (told)
    co_return found_queue{own, {}};
  release_position(scope.all.sessions, *own);
  co_return found_queue{nullptr, refusal_of(told.error())};
}

void release_position(bridge& over, const queue_record& queue) {
  if (queue.terms.is_stream && queue.group != queue_group)
    over.admin()->ask(
        model::erased(model::delete_group_permanently_request{{queue.topic, queue.group}}),
        [](const model::any_answer& /*answer*/) {});
}

} // namespace waybill::amqp
