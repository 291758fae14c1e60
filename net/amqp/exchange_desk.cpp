// Each change is one record. A write that meets another's looks at the view again.
#include "net/amqp/exchange_desk.hpp"

namespace waybill::amqp {

namespace {

failure too_many(const std::string& what, std::uint64_t most) {
  return {ec::limit_reached, "there are as many " + what + " as amqp." + what + "-max (" +
                                 std::to_string(most) + ") allows: remove some"};
}

} // namespace

task<result<exchange_ptr>> exchange_desk::create(exchange_record wish) {
  const auto most = bridge_.node().bounds.amqp.exchanges_max;
  const auto key = exchange_key(wish.name);
  wish.id = catalog::draw_id();
  for (;;) {
    if (auto found = records_.view().find_exchange(wish.name))
      co_return found;
    if (records_.view().exchange_count() >= most)
      co_return too_many("exchanges", most);
    const auto written = co_await records_.write(key, to_text(wish));
    if (!written)
      co_return written.error();
  }
}

/// The exchange goes before the bindings that begin at it. A message then meets all of them or no
/// exchange, and is never confirmed for a part of its queues.
task<result<void>> exchange_desk::remove(exchange_ptr which) {
  const std::string nothing;
  while (records_.view().find_exchange(which->id)) {
    const auto written = co_await records_.write(exchange_key(which->name), nothing);
    if (!written)
      co_return written.error();
  }
  const auto bindings = records_.view().bindings_from(which->id);
  for (const auto& each : bindings) {
    auto gone = co_await unbind(each);
    if (!gone)
      co_return gone;
  }
  co_return co_await unbind_all(which->id);
}

task<result<void>> exchange_desk::bind(binding_record what) {
  const auto most = bridge_.node().bounds.amqp.bindings_max;
  const auto key = key_of(what);
  while (records_.view().version_of(key) == 0) {
    if (records_.view().binding_count() >= most)
      co_return too_many("bindings", most);
    const auto written = co_await records_.write(key, to_text(what));
    if (!written)
      co_return written.error();
  }
  co_return result<void>{};
}

task<result<void>> exchange_desk::unbind(binding_record what) {
  const auto& view = records_.view();
  const auto key = key_of(what);
  const std::string nothing;
  const bool was_bound = view.version_of(key) != 0;
  while (view.version_of(key) != 0) {
    const auto written = co_await records_.write(key, nothing);
    if (!written)
      co_return written.error();
  }
  const auto source = view.find_exchange(what.source);
  if (was_bound && source && source->auto_delete && view.bindings_from(source->id).empty())
    co_return co_await remove(source);
  co_return result<void>{};
}

task<result<void>> exchange_desk::unbind_all(entity_id destination) {
  const auto bindings = records_.view().bindings_to(destination);
  for (const auto& each : bindings) {
    auto gone = co_await unbind(each);
    if (!gone)
      co_return gone;
  }
  co_return result<void>{};
}

} // namespace waybill::amqp
