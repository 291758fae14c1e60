// The client cannot cancel a call, so the standby only stops waiting for it.
#include "apps/waybill/restore/standby_source.hpp"

#include "apps/waybill/common/signals.hpp"
#include "net/admin/when.hpp"

#include <utility>

namespace waybill::cli::restoring {

namespace {

constexpr milliseconds stop_check_interval{50};
constexpr milliseconds catalog_wait_max{500};

std::future<void> in_background(std::function<void()> request) {
  return std::async(std::launch::async, std::move(request));
}

bool ends_within(const std::future<void>& call, milliseconds timeout) {
  return !call.valid() || call.wait_for(timeout) == std::future_status::ready;
}

failure interrupted_call() { return {ec::stopping, "interrupted"}; }

} // namespace

bool standby_source::call(std::function<void()> request) {
  if (stop_signal::requested())
    return false;
  call_ = in_background(std::move(request));
  while (!ends_within(call_, stop_check_interval))
    if (stop_signal::requested())
      return false;
  call_.get();
  return true;
}

result<source_listing> standby_source::topics() {
  if (!call([this] { topics_.emplace(cluster_.topics()); }))
    return interrupted_call();
  return *std::exchange(topics_, std::nullopt);
}

result<log_slice> standby_source::read_log(const partition_ref& partition,
                                           const log_position& after) {
  if (!call([this, partition, after] { log_.emplace(cluster_.read_log(partition, after)); }))
    return interrupted_call();
  return *std::exchange(log_, std::nullopt);
}

result<state_slice> standby_source::read_state(const partition_ref& partition,
                                               const state_request& request) {
  if (!call(
          [this, partition, request] { state_.emplace(cluster_.read_state(partition, request)); }))
    return interrupted_call();
  return *std::exchange(state_, std::nullopt);
}

result<catalog_records> standby_source::read_catalog() {
  const bool is_new = !catalog_call_.valid();
  if (is_new)
    catalog_call_ = in_background([this] {
      next_catalog_.began = admin::this_moment();
      catalog_.emplace(cluster_.read_catalog(&next_catalog_.epochs));
      next_catalog_.duration = admin::this_moment() - next_catalog_.began;
    });
  if (!ends_within(catalog_call_, is_new ? catalog_wait_max : milliseconds{}))
    return failure{ec::timed_out, "the source has not yet sent its topics, users and AMQP "
                                  "definitions, for which it needs its coordinator"};
  catalog_call_.get();
  if (*catalog_)
    last_catalog_ = std::exchange(next_catalog_, {});
  return *std::exchange(catalog_, std::nullopt);
}

void standby_source::begin_note(backup_note note) {
  note_call_ = in_background([this, note = std::move(note)] { noted_ = cluster_.note(note); });
}

std::optional<result<void>> standby_source::take_note_answer() {
  if (!is_noting() || !ends_within(note_call_, {}))
    return std::nullopt;
  note_call_.get();
  return noted_;
}

bool standby_source::is_busy() const {
  return !ends_within(call_, {}) || !ends_within(catalog_call_, {}) || !ends_within(note_call_, {});
}

} // namespace waybill::cli::restoring
