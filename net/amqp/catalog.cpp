// Applies the metadata replica's news, and makes sure of it when an answer depends on that.
#include "net/amqp/catalog.hpp"

#include "storage/model/entry.hpp"
#include "tls/authority.hpp"

namespace waybill::amqp {

namespace {

using request_kind = metadata_request::kind;

/// Beyond it the view counts as doubtful, and what it does know goes on working.
constexpr milliseconds flush_patience{2'000};
/// The version of a record that only this node's view has.
constexpr std::uint64_t unrecorded_version = UINT64_MAX;

} // namespace

catalog::catalog(bridge& over, std::function<void(const queue_ptr&)> changed)
    : bridge_{over}, changed_{std::move(changed)}, flushed_{over.on()},
      exchanges_{over.alarms(), "amqp.exchanges-max", "",
                 near_limit{over.node().bounds().amqp.exchanges_max}},
      bindings_{over.alarms(), "amqp.bindings-max", "",
                near_limit{over.node().bounds().amqp.bindings_max}},
      synced_{over.on()}, recovering_at_{over.on().now()}, metadata_{over.on()} {
  status_ = {.may_lack_routes = is_clustered(), .is_alone = is_clustered()};
  metadata_.subscribe(record_prefix, std::bind_front(&catalog::take, this));
}

void catalog::tick() {
  if (replica_.is_recovering)
    recovering_at_ = bridge_.on().now();
  synced_.notify(); // those who wait look at their deadlines
}

failure catalog::out_of_step() {
  return {ec::unreachable, "this node cannot reach the coordinator, or the nodes are restoring the "
                           "exchanges, queues and bindings that it has lost; try again"};
}

entity_id catalog::draw_id() {
  constexpr std::uint64_t not_predeclared = 1ull << 62;
  return entity_id{hash_of(tls::random_text(22)).low | not_predeclared};
}

void catalog::take(const metadata_news& news) {
  if (replica_.is_in_step && !news.status.is_in_step)
    ++interruptions_;
  if (replica_.is_recovering)
    recovering_at_ = bridge_.on().now();
  replica_ = news.status;
  {
    const std::lock_guard lock{view_guard_};
    for (const auto& [key, each] : news.records)
      apply(key, each.version, each.value);
    status_ = {.may_lack_routes = replica_.may_lack_records, .is_alone = replica_.is_alone};
    look_at_gauges();
  }
  is_listed_ = news.is_listed && !is_clustered();
  synced_.notify();
}

void catalog::apply(const std::string& key, std::uint64_t version, std::string_view text) {
  for (const auto& queue : view_.take(key, version, text))
    changed_(queue);
}

void catalog::set_unrecorded(const std::string& key, std::string_view text) {
  const std::lock_guard lock{view_guard_};
  apply(key, text.empty() ? 0 : unrecorded_version, text);
}

bool catalog::is_unrecorded(const std::string& key) const {
  return view_.version_of(key) == unrecorded_version;
}

void catalog::look_at_gauges() {
  exchanges_.look(view_.exchange_count());
  bindings_.look(view_.binding_count());
}

// ---- Catching up --------------------------------------------------------------------------------

freshness catalog::freshness_at(read_mark when) const {
  const bool has_ended = ended_ > when.value;
  if (succeeded_ > when.value || is_listed_)
    return freshness::fresh;
  return has_ended ? freshness::doubtful : freshness::unknown;
}

task<> catalog::flush_while_wanted() {
  const metadata_request request{
      request_kind::flush, std::string{record_prefix}, {}, flush_patience};
  const auto is_starting = [this] { // the other nodes usually answer within moments
    return !is_in_step() || (recovered_for() < flush_patience && replica_.may_lack_records);
  };
  while (wanted_ > begun_) {
    ++begun_;
    const auto until = bridge_.on().now() + flush_patience;
    const auto told = co_await metadata_.ask(request);
    while (told && is_starting() && bridge_.on().now() < until)
      co_await synced_.next();
    if (told && is_in_step())
      succeeded_ = begun_.load();
    ended_ = begun_.load();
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

task<> catalog::await_lease() {
  const metadata_request request{request_kind::lease};
  (void)co_await metadata_.ask(request);
}

task<result<void>> catalog::propagate() {
  const metadata_request request{request_kind::propagate};
  result<versioned_record> held = versioned_record{};
  if (is_clustered())
    held = co_await metadata_.ask(request);
  co_return held ? result<void>{} : held.error();
}

// ---- Reading and writing ------------------------------------------------------------------------

pending<result<versioned_record>> catalog::get(std::string key) {
  return metadata_.ask({.key = std::move(key), .timeout = request_timeout()});
}

task<result<bool>> catalog::write(std::string key, std::string value, write_wait wait) {
  if (!is_in_step()) { // the caller has decided by an old view
    const auto known = co_await flush(mark());
    if (known != freshness::fresh)
      co_return out_of_step();
    co_return false;
  }
  const auto began_in = interruptions_;
  const metadata_request request{request_kind::put,
                                 key,
                                 {is_unrecorded(key) ? 0 : view_.version_of(key), value},
                                 request_timeout()};
  const auto after = co_await metadata_.ask(request);
  if (!after)
    co_return after.error();
  const bool is_written = after->value == value;
  bool is_confirmed = true;
  if (!is_written || view_.version_of(key) != after->version) {
    const auto known = co_await flush(mark());
    is_confirmed = known == freshness::fresh;
  }
  if (is_confirmed && is_clustered() && wait == write_wait::replica) {
    const metadata_request storing{.what = request_kind::store, .timeout = request_timeout()};
    const auto stored = co_await metadata_.ask(storing);
    is_confirmed = stored && interruptions_ == began_in;
  }
  if (!is_confirmed)
    co_return failure{ec::timed_out, "the coordinator has not confirmed the change; try again"};
  co_return is_written;
}

} // namespace waybill::amqp
