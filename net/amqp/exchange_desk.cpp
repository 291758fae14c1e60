// Each change is one record. A write that meets another's looks at the view again.
#include "net/amqp/exchange_desk.hpp"

#include <array>

namespace waybill::amqp {

namespace {

/// A client has so long to bind to an auto-delete exchange that it has declared again.
constexpr milliseconds redeclared_for{10'000};
/// Some clients declare before each publish. Their declarations share one write.
constexpr milliseconds redeclared_again{1'000};

failure too_many(const std::string& what, std::uint64_t most) {
  return {ec::limit_reached, "the number of " + what + " has reached what amqp." + what + "-max (" +
                                 std::to_string(most) + ") allows: delete some"};
}

} // namespace

task<result<exchange_ptr>> exchange_desk::create(exchange_record wish) {
  const auto most = bridge_.node().bounds().amqp.exchanges_max;
  const auto key = exchange_key(wish.vhost, wish.name);
  wish.id = catalog::draw_id();
  for (;;) {
    if (auto found = records_.view().find_exchange(wish.vhost, wish.name))
      co_return found;
    if (records_.view().find_vhost(wish.vhost) == entity_id{})
      co_return no_vhost(wish.vhost);
    if (records_.view().exchange_count() >= most)
      co_return too_many("exchanges", most);
    const auto written = co_await records_.write(key, to_text(wish));
    if (!written)
      co_return written.error();
  }
}

task<result<bool>> exchange_desk::note_use(entity_id which, wall_time redeclared) {
  while (const auto found = records_.view().find_exchange(which)) {
    auto next = *found;
    next.redeclared = redeclared;
    ++next.uses;
    auto written = co_await records_.write(exchange_key(next.vhost, next.name), to_text(next),
                                           write_wait::view);
    if (!written || *written)
      co_return written;
  }
  co_return false;
}

task<exchange_ptr> exchange_desk::redeclare(exchange_ptr which) {
  const auto now = wall_now();
  if (which->auto_delete && now - which->redeclared >= redeclared_again)
    (void)co_await note_use(which->id, now); // without the coordinator nothing is cleaned up either
  co_return records_.view().find_exchange(which->vhost, which->name);
}

/// The exchange goes before the bindings that begin at it. A message then meets all of them or no
/// exchange, and is never confirmed for a part of its queues.
task<result<void>> exchange_desk::remove(exchange_ptr which) {
  const std::string nothing;
  while (records_.view().find_exchange(which->id)) {
    const auto written = co_await records_.write(exchange_key(which->vhost, which->name), nothing);
    if (!written)
      co_return written.error();
  }
  co_return co_await unbind_both_ends(which->id, unbinding::requested);
}

/// Whoever binds writes the exchange's record after the binding's. So the removal fails, or the
/// catch-up has brought the binding, or the binder learns that the exchange is gone.
task<result<void>> exchange_desk::remove_if_unused(entity_id which, unbinding by) {
  const auto& view = records_.view();
  const auto is_unused = [&view, by](const exchange_ptr& found) {
    return found && found->auto_delete && view.bindings_from(found->id).empty() &&
           (by == unbinding::requested || wall_now() - found->redeclared >= redeclared_for);
  };
  const std::string nothing;
  for (auto found = view.find_exchange(which); is_unused(found);
       found = view.find_exchange(which)) {
    const auto known = co_await records_.catch_up();
    if (known != freshness::fresh)
      co_return catalog::out_of_step();
    if (view.find_exchange(which) != found || !is_unused(found))
      continue;
    const auto written = co_await records_.write(exchange_key(found->vhost, found->name), nothing);
    if (!written)
      co_return written.error();
    if (!*written)
      continue;
    bridge_.log("the auto-delete exchange '" + escaped(found->name) +
                "' is deleted: its last binding was removed");
    co_return co_await unbind_both_ends(which, by);
  }
  co_return result<void>{};
}

task<result<void>> exchange_desk::unbind_both_ends(entity_id exchange, unbinding by) {
  const auto bindings = records_.view().bindings_from(exchange);
  for (const auto& each : bindings) {
    auto gone = co_await unbind(each, unbinding::cleanup);
    if (!gone)
      co_return gone;
  }
  co_return co_await unbind_all(exchange, by);
}

std::string exchange_desk::key_in_view(const binding_record& what) const {
  for (auto& key : std::array{key_of(what), sharded_key_of(what)})
    if (records_.view().version_of(key) != 0)
      return std::move(key);
  return {};
}

task<result<void>> exchange_desk::bind(binding_record what) {
  const auto& view = records_.view();
  const auto most = bridge_.node().bounds().amqp.bindings_max;
  const bool is_new = key_in_view(what).empty();
  what.id = binding_id(wall_now(), catalog::draw_id());
  while (key_in_view(what).empty()) {
    if (view.binding_count() >= most)
      co_return too_many("bindings", most);
    const bool is_sharded = view.binding_count() >= unsharded_bindings_max;
    const auto key = is_sharded ? sharded_key_of(what) : key_of(what);
    const auto written = co_await records_.write(key, to_text(what));
    if (!written)
      co_return written.error();
  }
  const auto source = view.find_exchange(what.source);
  result<bool> has_source = source != nullptr;
  if (source && source->auto_delete && (is_new || source->redeclared != wall_time()))
    has_source = co_await note_use(what.source, wall_time());
  if (!has_source)
    co_return has_source.error();
  if (*has_source)
    co_return result<void>{};
  (void)co_await unbind(what); // it is void
  co_return failure{ec::not_found, "no exchange: it was deleted during the binding"};
}

task<result<void>> exchange_desk::unbind(binding_record what, unbinding by) {
  const auto wait = by == unbinding::requested ? write_wait::replica : write_wait::view;
  const std::string nothing;
  auto key = key_in_view(what);
  if (key.empty())
    co_return result<void>{};
  for (; !key.empty(); key = key_in_view(what)) {
    const auto written = co_await records_.write(key, nothing, wait);
    if (!written)
      co_return written.error();
  }
  co_return co_await remove_if_unused(what.source, by);
}

task<result<void>> exchange_desk::unbind_all(entity_id destination, unbinding by) {
  const auto bindings = records_.view().bindings_to(destination);
  for (const auto& each : bindings) {
    auto gone = co_await unbind(each, by);
    if (!gone)
      co_return gone;
  }
  co_return result<void>{};
}

} // namespace waybill::amqp
