// Applies the coordinator's news, and makes sure of it when an answer depends on that.
#include "net/amqp/catalog.hpp"

#include "net/tls/authority.hpp"
#include "storage/model/entry.hpp"

namespace waybill::amqp {

namespace {

/// Beyond it the view counts as doubtful, and what it does know goes on working.
constexpr milliseconds flush_patience{2'000};

} // namespace

catalog::catalog(bridge& over, std::function<void(const queue_ptr&)> changed)
    : bridge_{over}, changed_{std::move(changed)}, flushed_{over.on()},
      exchanges_{alarms_to_desk(over.system()), "amqp.exchanges-max", "",
                 near_limit{over.node().bounds.amqp.exchanges_max}},
      bindings_{alarms_to_desk(over.system()), "amqp.bindings-max", "",
                near_limit{over.node().bounds.amqp.bindings_max}},
      relay_{spawn_record_relay(
          over.system(), [this, post = over.on().way_in()](versioned_list records, news_kind kind) {
            post([this, records = std::move(records), kind] { take(records, kind); });
          })} {}

catalog::~catalog() { caf::anon_send_exit(relay_, caf::exit_reason::user_shutdown); }

void catalog::tick() { caf::anon_send(relay_, atom::tick_v); }

entity_id catalog::draw_id() {
  constexpr std::uint64_t not_predeclared = 1ull << 62;
  return entity_id{hash_of(tls::random_text(22)).low | not_predeclared};
}

void catalog::take(const versioned_list& records, news_kind kind) {
  if (kind == news_kind::everything)
    for (const auto& key : view_.keys())
      view_.take(key, 0, {});
  is_listed_ = true;
  for (const auto& [key, each] : records)
    if (const auto queue = view_.take(key, each.version, each.value))
      changed_(queue);
  exchanges_.look(view_.exchange_count());
  bindings_.look(view_.binding_count());
}

pending<result<versioned_record>> catalog::run(record_errand errand) {
  const pending<result<versioned_record>> told{bridge_.on()};
  errand.then = [told, post = bridge_.on().way_in()](result<versioned_record> answer) {
    post([told, answer = std::move(answer)] { told.give(answer); });
  };
  caf::anon_send(relay_, errand_ptr{std::make_shared<const record_errand>(std::move(errand))});
  return told;
}

// ---- Catching up --------------------------------------------------------------------------------

freshness catalog::freshness_at(read_mark when) const {
  if (succeeded_ > when.value || (is_listed_ && !bridge_.node().cluster.is_clustered))
    return freshness::fresh;
  return ended_ > when.value ? freshness::doubtful : freshness::unknown;
}

task<> catalog::flush_while_wanted() {
  const record_errand errand{.what = record_errand::kind::flush, .patience = flush_patience};
  while (wanted_ > begun_) {
    ++begun_;
    const auto told = co_await run(errand);
    ended_ = begun_;
    if (told)
      succeeded_ = begun_;
    flushed_.notify();
  }
}

task<freshness> catalog::flush(read_mark when) {
  wanted_ = std::max(wanted_, when.value + 1);
  if (!flushing_.is_running()) {
    flushing_ = flush_while_wanted();
    flushing_.start();
  }
  while (ended_ <= when.value)
    co_await flushed_.next();
  co_return succeeded_ > when.value ? freshness::fresh : freshness::doubtful;
}

task<freshness> catalog::catch_up(read_mark when) {
  if (const auto known = freshness_at(when); known != freshness::unknown)
    co_return known;
  co_return co_await flush(when);
}

// ---- Reading and writing ------------------------------------------------------------------------

pending<result<versioned_record>> catalog::get(std::string key) {
  return run({.key = std::move(key), .patience = bridge_.node().bounds.amqp.confirm_timeout});
}

task<result<bool>> catalog::write(std::string key, std::string value) {
  const record_errand errand{record_errand::kind::put,
                             key,
                             {view_.version_of(key), value},
                             bridge_.node().bounds.amqp.confirm_timeout};
  const auto after = co_await run(errand);
  if (!after)
    co_return after.error();
  const bool is_written = after->value == value;
  if (is_written && view_.version_of(key) == after->version)
    co_return true;
  const auto known = co_await flush(mark());
  if (known != freshness::fresh)
    co_return failure{ec::timed_out, "the coordinator has not confirmed the change; repeat"};
  co_return is_written;
}

} // namespace waybill::amqp
