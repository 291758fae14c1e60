// Schedules the partitions of a copy, repeats after failures that pass, and finds the run's end.
#include "apps/waybill/copy/copy_run.hpp"

#include "apps/waybill/browse/browse_text.hpp"
#include "apps/waybill/common/text.hpp"

#include <algorithm>
#include <thread>

namespace waybill::cli::copying {

namespace {

/// Partitions that are copied at once. A blocked one keeps its worker until a timeout.
constexpr std::size_t copy_workers_max = 16;
constexpr milliseconds survey_interval{100}, pause_after_failure{500};
constexpr milliseconds between_failure_notes{30'000};

} // namespace

copy_run::copy_run(const job& j, std::stop_source stop, run_options options)
    : job_{j}, stop_{std::move(stop)}, options_{std::move(options)}, acknowledger_{j},
      slots_(j.from.partitions.size()) {}

std::optional<failure> copy_run::run() {
  std::vector<std::jthread> threads;
  threads.emplace_back([this] { acknowledge(); });
  for (std::size_t i = 0; i < std::min(slots_.size(), copy_workers_max); ++i)
    threads.emplace_back([this] { work(); });
  auto outcome = watch();
  stop_.request_stop();
  threads.clear(); // joins them
  return outcome ? outcome : fatal_;
}

std::optional<failure> copy_run::watch() {
  for (;;) {
    bool is_done = false;
    attempt([this, &is_done] {
      survey();
      is_done = !options_.follow && is_copied() && is_acknowledged();
    });
    if (is_done || (options_.follow && options_.is_interrupted()))
      return std::nullopt;
    if (options_.is_interrupted())
      return failure{ec::stopping, "Interrupted."};
    if (auto why = stalled())
      return why;
    std::this_thread::sleep_for(survey_interval);
  }
}

std::optional<failure> copy_run::stalled() const {
  const bool has_all = is_copied();
  const std::lock_guard lock{mutex_};
  if (fatal_ || options_.follow || clock::now() - progressed_at_ < options_.stall_timeout)
    return fatal_;
  for (std::uint32_t partition = 0; partition < slots_.size(); ++partition)
    if (const auto& s = slots_[partition]; s.undecided && *s.undecided < s.end)
      return failure{ec::timed_out, undecided_text(job_.from.name, partition, *s.undecided)};
  return failure{passing_ ? passing_->code : ec::timed_out,
                 (has_all ? "The target has all messages, but the source has accepted no ack for "
                          : "Nothing could be copied for ") +
                     to_string(options_.stall_timeout) +
                     (passing_ ? ": " + passing_->detail : ".")};
}

/// A failure that passes is noted now and then; any other ends the run.
void copy_run::attempt(const std::function<void()>& task) {
  failure why;
  try {
    return task();
  } catch (const client_error& e) {
    why = e.as_failure();
  } catch (const std::exception& e) {
    why = {ec::rejected, e.what()};
  }
  const std::lock_guard lock{mutex_};
  if (!is_passing(why.code)) {
    fatal_ = fatal_.value_or(why);
    return;
  }
  passing_ = why;
  const auto now = clock::now();
  if (stop_.stop_requested() ||
      (noted_at_ != clock::time_point{} && now - noted_at_ < between_failure_notes))
    return;
  noted_at_ = now;
  options_.note(sentence(why.detail) + " Trying again.");
}

// ---- Looking at the source ----------------------------------------------------------------------

void copy_run::survey() {
  const auto topic = job_.source.describe_topic(job_.from.name);
  if (topic.id != job_.from.id || topic.partitions.size() != slots_.size())
    throw source_changed(job_);
  // Only this thread sets `copier`.
  if (std::ranges::any_of(slots_, [](const slot& each) { return !each.copier; }))
    start_copiers(topic);
  was_led_ |= std::ranges::all_of(topic.partitions,
                                  [](const partition_info& p) { return p.state == "leading"; });
  const std::lock_guard lock{mutex_};
  for (const auto& p : topic.partitions) {
    auto& s = slots_.at(p.number);
    if (p.state != "leading")
      passing_ = {ec::partition_offline,
                  "the source's " + partition_text(topic.name, p.number) + ": " + p.detail};
    else if (s.copier && !s.is_busy && !awaits_parent(p.number) &&
             (p.next_offset != s.mark.next ||
              (!topic.earlier_counts.empty() && s.copier->target_count() == 0)) &&
             s.not_before <= clock::now()) {
      s.is_busy = true;
      queue_.push_back(p.number);
      changed_.notify_one();
    }
  }
}

/// The older messages of an added partition's keys are copied first. @pre the mutex is held
bool copy_run::awaits_parent(std::uint32_t partition) const {
  for (auto parent = source_parent(job_, partition); parent;
       parent = source_parent(job_, parent->number))
    if (const auto& s = slots_[parent->number];
        !s.copier || s.copier->target_count() == 0 || s.mark.next < s.end)
      return true;
  return false;
}

void copy_run::start_copiers(const topic_info& topic) {
  for (const auto& group : group_partitions(job_)) {
    if (group.partition >= slots_.size())
      continue;
    const auto& p = topic.partitions[group.partition];
    const std::lock_guard lock{mutex_};
    auto& s = slots_[group.partition];
    if (s.copier || p.state != "leading")
      continue;
    // A parent's end has to include all that came before its split.
    if (!topic.earlier_counts.empty() && !was_led_)
      continue;
    const auto parent = source_parent(job_, group.partition);
    if (parent && !slots_[parent->number].copier)
      continue;
    s.copier = std::make_unique<partition_copier>(
        job_, group, p.next_offset, parent ? slots_[parent->number].copier.get() : nullptr);
    s.mark = s.copier->mark();
    s.begin = group.floor;
    s.end = std::max(p.next_offset, group.floor);
  }
}

bool copy_run::is_copied() const {
  const std::lock_guard lock{mutex_};
  return std::ranges::all_of(slots_,
                             [](const slot& s) { return s.copier && s.mark.next >= s.end; });
}

/// Delayed messages are not waited for: the source delivers them only when they are due.
bool copy_run::is_acknowledged() {
  const auto group = group_partitions(job_);
  const std::lock_guard lock{mutex_};
  return group.size() == slots_.size() &&
         std::ranges::all_of(group, [this](const group_partition_info& p) {
           const auto& s = slots_.at(p.partition);
           return p.floor >= s.end || (p.ready + p.leased == 0 && p.delayed <= s.counts.delayed);
         });
}

run_progress copy_run::progress() const {
  const std::lock_guard lock{mutex_};
  run_progress sum;
  std::uint64_t done = 0, all = 0;
  for (const auto& s : slots_) {
    sum.counts += s.counts;
    done += std::min(s.mark.next, s.end).value - s.begin.value;
    all += s.end.value - s.begin.value;
  }
  sum.fraction = all == 0 ? 0 : static_cast<double>(done) / static_cast<double>(all);
  return sum;
}

// ---- The threads --------------------------------------------------------------------------------

void copy_run::work() {
  std::unique_lock lock{mutex_};
  while (changed_.wait(lock, job_.stop, [this] { return !queue_.empty(); }) &&
         !job_.stop.stop_requested()) {
    const auto partition = queue_.front();
    queue_.pop_front();
    auto& s = slots_[partition];
    lock.unlock();
    std::optional<bool> has_more;
    attempt([&s, &has_more] { has_more = s.copier->step(); });
    lock.lock();
    // Later messages are no progress: a busy producer must not keep a blocked run alive.
    if (has_more && s.mark.next < s.end && s.copier->position() > s.furthest)
      progressed_at_ = clock::now();
    s.furthest = std::max(s.furthest, s.copier->position());
    s.mark = s.copier->mark();
    s.counts = s.copier->counts();
    track_undecided(partition);
    s.is_busy = has_more.value_or(false);
    if (s.is_busy)
      queue_.push_back(partition);
    if (!has_more)
      s.not_before = clock::now() + pause_after_failure;
  }
}

/// @pre the mutex is held
void copy_run::track_undecided(std::uint32_t partition) {
  auto& s = slots_[partition];
  const auto now = clock::now();
  const auto before = std::exchange(s.undecided, s.copier->undecided());
  if (before != s.undecided) {
    s.undecided_since = now;
  } else if (s.undecided && now - s.undecided_since >= between_failure_notes) {
    s.undecided_since = now;
    options_.note(undecided_text(job_.from.name, partition, *s.undecided));
  }
}

void copy_run::acknowledge() {
  const auto step = [this] {
    std::vector<copied_mark> marks;
    std::unique_lock lock{mutex_};
    for (const auto& s : slots_)
      marks.push_back(s.mark);
    lock.unlock();
    const auto lowest = acknowledger_.step(marks);
    lock.lock();
    for (const auto& [partition, offset] : lowest)
      if (offset < slots_[partition].end)
        progressed_at_ = clock::now();
  };
  // The last round begins after the stop, and so sees the newest marks.
  for (bool is_last = false; !is_last;) {
    is_last = job_.stop.stop_requested();
    bool has_failed = true;
    attempt([&] {
      step();
      has_failed = false;
    });
    if (!has_failed)
      continue;
    attempt([this] { acknowledger_.close(); }); // the next step subscribes again
    is_last = job_.stop.stop_requested();
    if (!is_last)
      std::this_thread::sleep_for(pause_after_failure);
  }
  attempt([this] { acknowledger_.close(); });
}

} // namespace waybill::cli::copying
