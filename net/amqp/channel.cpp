// The order of a channel's work, and its two ways to close.
#include "net/amqp/channel.hpp"

#include "net/amqp/atomic_commit.hpp"

#include <list>

namespace waybill::amqp {

namespace {

/// What a kept frame costs beside its payload.
constexpr std::uint64_t kept_frame_bytes = 64;

/// Publishes on the connection's other channels are waited for so long. One queue that is stuck
/// must not stop every channel.
constexpr milliseconds others_awaited{50};

bool may_give_a_way(const frame& what) {
  const auto which = id_of(what);
  if (which != id::queue_declare)
    return which == id::queue_bind || which == id::exchange_bind || which == id::exchange_declare;
  const auto asked = read_method(what.payload);
  const auto* const declared = std::get_if<queue_declare>(&asked);
  return declared && !declared->passive;
}

/// RabbitMQ takes CR and LF out of the names in declarations, bindings and deletions. What exists
/// under the exact name, as the API or an older release has declared it, stays within reach.
/// @param kept owns the names that `what` then points to
void clean_names(const client_scope& client, method& what, std::list<std::string>& kept) {
  enum class kind : std::uint8_t { exchange, queue };
  const auto clean = [&](kind of, std::string_view& name) {
    if (name.find_first_of("\r\n") == std::string_view::npos)
      return;
    const auto view = client.all.view();
    if (of == kind::queue ? view->find_queue(client.vhost, name) != nullptr
                          : view->find_exchange(client.vhost, name) != nullptr)
      return;
    std::erase_if(kept.emplace_back(name), [](char each) { return each == '\r' || each == '\n'; });
    name = kept.back();
  };
  if (auto* const asked = std::get_if<exchange_declare>(&what))
    clean(kind::exchange, asked->name);
  if (auto* const asked = std::get_if<exchange_delete>(&what))
    clean(kind::exchange, asked->name);
  if (auto* const asked = std::get_if<queue_declare>(&what))
    clean(kind::queue, asked->name);
  if (auto* const asked = std::get_if<queue_delete>(&what))
    clean(kind::queue, asked->name);
  if (auto* const asked = std::get_if<binding_change>(&what)) {
    clean(kind::exchange, asked->source);
    clean(asked->is_to_queue ? kind::queue : kind::exchange, asked->destination);
  }
}

refusal not_transactional() { return {reply::precondition_failed, "channel is not transactional"}; }

} // namespace

// ---- Frames -------------------------------------------------------------------------------------

void channel::refuse_unless_fine(verdict why, method_id cause) {
  if (why)
    scope_.fail({*std::move(why), cause});
}

bool channel::serve_at_once(const frame& what, frame_place place, memory_reservation& admitted) {
  if (publishing_.expects_content()) {
    refuse_unless_fine(publishing_.take_content(what, admitted), id::basic_publish);
    if (!scope_.failed && !scope_.client.failed && publishing_.is_whole() &&
        !publishing_.send_at_once(place))
      unsent_ = place;
    return true;
  }
  if (what.type == frame_type::body && what.payload.empty())
    return true; // some clients send one for an empty body
  if (what.type != frame_type::method) {
    scope_.fail(
        {{reply::unexpected_frame, "expected method frame, got content without a publish"}});
    return true;
  }
  const auto which = id_of(what);
  const auto asked = read_method(what.payload);
  if (const auto* const publish = std::get_if<basic_publish>(&asked))
    refuse_unless_fine(publishing_.begin(*publish), which);
  else if (const auto* const settle = std::get_if<basic_settle>(&asked))
    refuse_unless_fine(consuming_.settle(*settle), which);
  else if (const auto* const why = std::get_if<refusal>(&asked))
    scope_.fail({*why, which});
  else
    return false;
  return true;
}

/// Both sides may close at once. Each then answers the other.
void channel::take_while_refused(const frame& what) {
  if (id_of(what) == id::channel_close)
    scope_.answer(id::channel_close_ok);
  if (id_of(what) == id::channel_close_ok) {
    state_ = state::closed;
    scope_.flush_soon();
  }
}

void channel::take(const frame& what, read_mark read, memory_reservation admitted) {
  if (state_ == state::refused)
    return take_while_refused(what);
  const frame_place place{read, scope_.client.declarations.mark_if_open()};
  if (worker_.is_running() || scope_.failed || !serve_at_once(what, place, admitted))
    keep(what, place, std::move(admitted));
  if (!backlog_.empty() || unsent_)
    wake_worker();
}

void channel::keep(const frame& what, frame_place place, memory_reservation admitted) {
  auto& kept = backlog_.emplace_back(
      kept_frame{what.type, std::string{what.payload}, place, std::move(admitted)});
  scope_.client.backlog_bytes += kept_frame_bytes + what.payload.size();
  if (may_give_a_way(what))
    kept.declaration = scope_.client.declarations.begin();
}

void channel::release(const kept_frame& what) {
  scope_.client.backlog_bytes -= kept_frame_bytes + what.payload.size();
  if (what.declaration)
    scope_.client.declarations.end(*what.declaration);
  scope_.client.wake(); // the connection may read again
}

void channel::drop_backlog() {
  for (const auto& each : std::exchange(backlog_, {}))
    release(each);
}

// ---- The worker ---------------------------------------------------------------------------------

void channel::wake_worker() {
  if (worker_.is_running())
    return;
  worker_ = work();
  worker_.start();
}

task<> channel::work() {
  while (state_ == state::open) {
    if (scope_.client.failed) {
      drop_backlog();
      unsent_.reset();
      scope_.failed.reset();
    }
    if (scope_.failed) {
      co_await close_for_fault();
    } else if (unsent_) {
      const auto place = *std::exchange(unsent_, std::nullopt);
      const auto why = co_await publishing_.send(place);
      refuse_unless_fine(why, id::basic_publish);
    } else if (!backlog_.empty()) {
      co_await serve_next();
    } else if (ending_) {
      co_await wind_up(*ending_);
      if (scope_.failed && !scope_.client.failed) // `close-ok` would say that all is stored
        scope_.client.failed = scope_.failed;
      state_ = state::closed;
    } else {
      break;
    }
  }
  if (ending_)
    state_ = state::closed;
  drop_backlog();
  scope_.flush_soon();
}

task<> channel::serve_next() {
  auto kept = std::move(backlog_.front());
  backlog_.pop_front();
  const frame what{kept.type, scope_.number, kept.payload};
  if (!serve_at_once(what, kept.place, kept.admitted)) {
    auto asked = read_method(what.payload);
    std::list<std::string> names;
    clean_names(scope_.client, asked, names);
    const auto why = co_await serve(asked);
    refuse_unless_fine(why, id_of(what));
  }
  release(kept);
  // Messages that were admitted as small ones grow with each queue that they are routed to.
  if (scope_.client.publishing_bytes >= scope_.all.bounds().net.connection_bytes_max)
    co_await drain();
}

task<> channel::drain() {
  consuming_.flush_acks();
  const auto acks = scope_.acks.mark();
  co_await drain_but_acks();
  co_await scope_.acks.ended_before(acks);
}

task<> channel::drain_but_acks() {
  consuming_.flush_settlements();
  co_await scope_.unanswered.ended_before(scope_.unanswered.mark());
  publishing_.flush();
}

// ---- Methods ------------------------------------------------------------------------------------

task<verdict> channel::serve(method what) {
  if (const auto* const plain = std::get_if<plain_method>(&what))
    co_return co_await serve_plain(plain->which);
  if (const auto* const asked = std::get_if<exchange_declare>(&what))
    co_return co_await declaring_.serve(*asked);
  if (const auto* const asked = std::get_if<exchange_delete>(&what))
    co_return co_await declaring_.serve(*asked);
  if (const auto* const asked = std::get_if<binding_change>(&what))
    co_return co_await declaring_.serve(*asked);
  if (const auto* const asked = std::get_if<confirm_select>(&what)) {
    if (scope_.is_transactional)
      co_return refusal{reply::precondition_failed, "cannot switch from tx to confirm mode"};
    publishing_.select_confirms();
    if (!asked->no_wait)
      scope_.answer(id::confirm_select_ok);
    co_return std::nullopt;
  }
  if (const auto* const asked = std::get_if<basic_qos>(&what)) {
    auto why = consuming_.set_prefetch(*asked);
    if (!why)
      scope_.answer(id::basic_qos_ok);
    co_return why;
  }
  if (!std::holds_alternative<basic_cancel>(what)) { // the answer tells of the queue's messages
    auto& publishes = scope_.client.publishes;
    const auto of_others = publishes.mark();
    const auto* const getting = std::get_if<basic_get>(&what);
    auto draining = getting && consuming_.queue_of_getter(std::string{getting->queue})
                        ? drain_but_acks()
                        : drain();
    co_await draining;
    co_await publishes.ended_before(of_others, others_awaited);
  }
  if (const auto* const asked = std::get_if<queue_declare>(&what))
    co_return co_await declaring_.serve(*asked);
  if (const auto* const asked = std::get_if<queue_purge>(&what))
    co_return co_await declaring_.serve(*asked);
  if (const auto* const asked = std::get_if<queue_delete>(&what))
    co_return co_await declaring_.serve(*asked);
  co_return co_await serve_consumer(what);
}

task<verdict> channel::serve_consumer(method what) {
  found_queue found;
  if (const auto* const asked = std::get_if<basic_consume>(&what)) {
    if (asked->queue == reply_queue)
      found = co_await declaring_.make_reply_queue(*asked);
    else
      found = co_await declaring_.find(asked->queue, need::kind::consume);
    if (!found.why)
      found.why = co_await consuming_.consume(*asked, found.queue);
  } else if (const auto* const getting = std::get_if<basic_get>(&what)) {
    found.queue = consuming_.queue_of_getter(std::string{getting->queue});
    if (!found.queue)
      found = co_await declaring_.find(getting->queue, need::kind::consume);
    if (!found.why)
      found.why = co_await consuming_.get(*getting, found.queue);
  } else if (const auto* const cancelling = std::get_if<basic_cancel>(&what)) {
    co_await cancel(*cancelling);
  } else if (const auto* const recovering = std::get_if<basic_recover>(&what)) {
    if (!recovering->requeue)
      co_return refusal{reply::not_implemented, "requeue=false"};
    consuming_.recover();
    if (!recovering->no_wait)
      scope_.answer(id::basic_recover_ok);
  } else if (const auto* const flow = std::get_if<channel_flow>(&what)) {
    if (!flow->active) // as in RabbitMQ; a paused consumer would not count as a user of its queue
      co_return refusal{reply::not_implemented, "active=false: cancel the consumers instead"};
    scope_.write(id::channel_flow_ok).u8(1);
  } else {
    co_return refusal{reply::command_invalid,
                      "a connection method was received on a channel other than 0"};
  }
  co_return found.why;
}

/// What the leaders have sent goes to the client first. Giving it back would mark it as
/// redelivered.
task<> channel::cancel(basic_cancel what) {
  consuming_.end_credit(what.tag);
  co_await drain();
  consuming_.flush();
  const auto queue = consuming_.cancel(what.tag);
  const auto left_at = scope_.all.on().now();
  co_await drain();
  co_await declaring_.consumer_left(queue, left_at);
  if (!what.no_wait)
    scope_.write(id::basic_cancel_ok).short_text(what.tag);
}

/// What is not part of the atomic commit follows it: publishes first, and then settlements. A crash
/// in between doubles work, and loses none.
task<verdict> channel::commit() {
  co_await drain();
  (void)co_await consuming_.forget_deleted_queues(consuming::suspected::ended);
  scope_.incomplete.reset();
  atomic_commit together{scope_, publishing_.commit(), consuming_};
  const bool is_atomic = together.is_needed(consuming_.uncommitted_count());
  if (is_atomic) {
    auto why = co_await together.run();
    if (why)
      co_return why;
    if (together.has_acks())
      consuming_.acks_committed();
  }
  together.send_rest();
  co_await drain();
  if (const auto& why = scope_.incomplete;
      why && why->effect == request_effect::unknown && retry_can_help(why->code))
    co_return unknown_outcome(*why);
  if (!scope_.incomplete) {
    const bool is_committed = is_atomic && consuming_.uncommitted_acks().empty();
    consuming_.commit();
    co_await drain();
    if (is_committed) // a rejection that comes too late only causes a redelivery
      scope_.incomplete.reset();
  }
  if (scope_.incomplete)
    co_return refusal{reply::precondition_failed,
                      "partial tx completion: " + scope_.incomplete->detail};
  scope_.answer(id::tx_commit_ok);
  co_return std::nullopt;
}

task<verdict> channel::serve_plain(method_id which) {
  if (which == id::channel_close) {
    co_await wind_up(leaving::closed);
    if (scope_.failed) // a publish or an ack has failed, and both sides close
      scope_.client.write_refusal(scope_.number, *scope_.failed);
    if (!scope_.client.failed)
      scope_.answer(id::channel_close_ok);
    state_ = state::closed;
  } else if (which == id::tx_select) {
    if (publishing_.is_confirming())
      co_return refusal{reply::precondition_failed, "cannot switch from confirm to tx mode"};
    co_await drain();
    scope_.is_transactional = true;
    scope_.answer(id::tx_select_ok);
  } else if (which == id::tx_commit || which == id::tx_rollback) {
    if (!scope_.is_transactional)
      co_return not_transactional();
    if (which == id::tx_commit)
      co_return co_await commit();
    publishing_.drop_gathered();
    consuming_.roll_back();
    scope_.answer(id::tx_rollback_ok);
  } else if (which == id::access_request) {
    scope_.write(id::access_request_ok).u16(1);
  } else if (which == id::channel_open) {
    co_return refusal{reply::channel_error, "second 'channel.open' seen"};
  } else if (which != id::channel_flow_ok && which != id::basic_cancel_ok &&
             which != id::channel_close_ok) {
    co_return refusal{reply::command_invalid,
                      "a connection method was received on a channel other than 0"};
  }
  co_return std::nullopt;
}

// ---- Closing ------------------------------------------------------------------------------------

task<> channel::wind_up(leaving how) {
  publishing_.drop_gathered();
  const auto consumed = consuming_.close(how);
  const auto left_at = ending_ ? ended_at_ : scope_.all.on().now();
  co_await drain();
  for (const auto& each : consumed)
    co_await declaring_.consumer_left(each, left_at);
  if (scope_.failed || scope_.client.failed || scope_.client.is_mute)
    co_return;
  const auto why = co_await scope_.ignored.check(scope_.all.sessions);
  refuse_unless_fine(why, id::basic_ack);
}

task<> channel::close_for_fault() {
  const auto what = *scope_.failed;
  unsent_.reset();
  co_await wind_up(what.consumers);
  scope_.client.write_refusal(scope_.number, what);
  state_ = state::refused;
  for (const auto& each : backlog_)
    take_while_refused({each.type, scope_.number, each.payload});
}

void channel::end(leaving how) {
  if (!std::exchange(ending_, how))
    ended_at_ = scope_.all.on().now();
  if (state_ == state::refused)
    state_ = state::closed;
  if (state_ == state::open)
    wake_worker();
}

void channel::flush() {
  scope_.is_due = false;
  if (state_ != state::open)
    return;
  publishing_.flush();
  consuming_.flush();
  if (scope_.failed)
    wake_worker();
}

channel_info channel::describe() const {
  return {scope_.number,
          consuming_.consumer_count(),
          consuming_.prefetch(),
          consuming_.shared_prefetch(),
          consuming_.unacked_count(),
          publishing_.is_confirming(),
          scope_.is_transactional};
}

void channel::tick(milliseconds now) { consuming_.tick(now); }

} // namespace waybill::amqp
