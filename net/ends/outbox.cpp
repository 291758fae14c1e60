// An outbox is a writer and, if it has a client, a relay.
#include "net/ends/outbox.hpp"

#include "net/ends/outbox_rows.hpp"
#include "net/ends/outbox_writer.hpp"
#include "net/ends/relay.hpp"
#include "net/ends/tables.hpp"

namespace waybill {

namespace {

using std::chrono::steady_clock;

constexpr milliseconds flush_pause_max{50}, lease_min{30};
constexpr std::chrono::hours span_max{24}, patience_max{24 * 365};

outbox_options checked(outbox_options options) {
  const auto is_sane = [](milliseconds span) { return span.count() > 0 && span <= span_max; };
  if (options.bytes_max == 0 || !is_sane(options.look_every) || !is_sane(options.merge_after) ||
      options.lease < lease_min || !is_sane(options.lease))
    throw client_error{{ec::bad_argument,
                        "an outbox needs `bytes_max` above 0, `look_every` and `merge_after` "
                        "from 1 ms to a day, and a `lease` from 30 ms to a day"}};
  options.late_after = std::min<milliseconds>(options.late_after, patience_max);
  return options;
}

} // namespace

struct outbox::impl {
  impl(client* depot, database to, const outbox_options& options)
      : where{with_routine_timeout(std::move(to))}, reader{where()}, writer{where,
                                                                            options.bytes_max,
                                                                            writers} {
    make_tables(*reader);
    if (depot)
      relay.emplace(*depot, where, reader->name(), options, writers);
  }

  /// A connection that lay idle may have been lost long ago, so a new one gets a second try.
  template <class Question>
  auto ask(const Question& question) {
    const std::lock_guard lock{reading};
    try {
      return question(*reader);
    } catch (const sql_error& e) {
      if (e.code() != ec::unreachable)
        throw;
    }
    reader = where();
    return question(*reader);
  }

  const database where;
  std::mutex reading;
  std::unique_ptr<session> reader;
  relaying::turns writers;
  relaying::outbox_writer writer;
  std::optional<relaying::relay> relay;
};

outbox::outbox(client& depot, database where, outbox_options options)
    : impl_{std::make_unique<impl>(&depot, std::move(where), checked(std::move(options)))} {}

outbox::outbox(database where, outbox_options options)
    : impl_{std::make_unique<impl>(nullptr, std::move(where), checked(std::move(options)))} {}

outbox::~outbox() = default;

std::int64_t outbox::send(const std::string& topic, const outgoing_message& m) {
  return send_all(topic, {&m, 1}).front();
}

std::vector<std::int64_t> outbox::send_all(const std::string& topic,
                                           std::span<const outgoing_message> messages) {
  auto ids = impl_->writer.write(topic, messages);
  wake();
  return ids;
}

void outbox::wake() {
  if (impl_->relay)
    impl_->relay->wake();
}

outbox_state outbox::flush(milliseconds patience) {
  const auto began = steady_clock::now();
  const auto until = began + std::min<milliseconds>(patience, patience_max);
  const auto is_empty = [](session& db) {
    return db.run("SELECT 1 FROM waybill_outbox WHERE held IS NULL LIMIT 1", {}).empty();
  };
  for (auto now = began; now < until && !impl_->ask(is_empty); now = steady_clock::now()) {
    wake();
    if (outbox_state unused; impl_->relay)
      impl_->relay->describe(unused); // throws if the relay has ended
    const auto pause =
        std::clamp<steady_clock::duration>((now - began) / 10, milliseconds{1}, flush_pause_max);
    std::this_thread::sleep_until(std::min(until, steady_clock::now() + pause));
  }
  return state();
}

outbox_state outbox::state() const {
  const auto rows = impl_->ask(relaying::count_all);
  outbox_state found{
      .waiting = rows.waiting, .bytes = rows.bytes, .held = rows.held, .oldest = rows.oldest};
  if (impl_->relay)
    impl_->relay->describe(found);
  return found;
}

} // namespace waybill
