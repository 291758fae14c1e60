#include "host.hpp"

#include "node.hpp"
#include "scene.hpp"

namespace waybill::simulation {

namespace {

constexpr milliseconds year_2026{1'767'225'600'000};

} // namespace

host::host(scene& s, std::uint64_t node_number)
    : number{node_number}, disk{std::make_unique<model_store>()}, scene_{s} {}
host::~host() = default;

std::string host::title() const {
  return (scene_.source ? "the target's node " : "node ") + std::to_string(number);
}

moment host::now() const {
  const auto steady = scene_.time.now();
  return {steady, wall_time{year_2026 + steady + clock_ahead}};
}

bool host::has_version_0_4() const {
  const auto first = scene_.how.finalized;
  return first == milliseconds{0} || scene_.time.now() >= first + milliseconds{80 * (number - 1)};
}

bool host::is_awake() const { return process && paused_until <= scene_.time.now(); }

bool host::is_listed(process_id which) const {
  const auto now = scene_.time.now();
  return seen_gone_until <= now && (process ? id == which : seen_alive_until > now);
}

void host::start() {
  if (process)
    return;
  if (kept_down_until > scene_.time.now())
    return scene_.time.after(kept_down_until - scene_.time.now(), [this] { start(); });
  id = process_id{++scene_.names};
  fence_ = {};
  process = std::make_unique<node>(scene_, *this);
  soon(milliseconds{scene_.time.below(10)}, [this] { process->start(); });
}

void host::crash() {
  if (!process)
    return;
  scene_.seen.saw("crash");
  process.reset();
  id = {};
  paused_until = {};
  const auto kept = syncing_ == 0 ? 0 : scene_.time.below(syncing_);
  for (std::size_t i = 0; i < kept; ++i)
    (void)waiting_[i].first(*disk);
  if (syncing_ > 0)
    disk->lose_power_in(waiting_[kept].first,
                        scene_.time.below(scene_.time.chance(300) ? 150 : 12));
  else
    disk->lose_power();
  waiting_.clear();
  syncing_ = 0;
  scene_.time.tell([&] {
    return title() + " ends; " + std::to_string(kept) +
           " writes that had no answer are on its disk for certain";
  });
}

void host::wipe() {
  crash();
  scene_.seen.saw("disk wiped");
  const auto copy = disk->copy_of(scene_.partition);
  const auto old =
      std::exchange(disk, make_disk ? make_disk(++scene_.names) : std::make_unique<model_store>());
  disk->follows_on(*old);
  if (copy && scene_.makes(mistake::keeps_name_when_wiped)) {
    (void)disk->begin_copy(scene_.partition, *copy);
    disk->lose_power();
  }
  scene_.time.tell([&] { return "the disk of node " + std::to_string(number) + " is empty"; });
}

void host::pause(milliseconds span) {
  paused_until = scene_.time.now() + span;
  scene_.seen.saw("process that stood still");
  scene_.time.tell(
      [&] { return title() + " stands still for " + std::to_string(span.count()) + " ms"; });
  soon(span, [this] {
    if (auto* l = process->leads(); l && l->rules().leading() < scene_.record.current)
      scene_.seen.saw("leader that woke up deposed");
  });
}

void host::soon(milliseconds delay, std::function<void()> what) {
  scene_.time.after(delay, [this, in = id, what = std::move(what)] { run(in, what); });
}

void host::run(process_id in, const std::function<void()>& what) {
  if (!process || id != in)
    return;
  const auto left = paused_until - scene_.time.now();
  if (left > milliseconds{})
    scene_.time.after(left, [this, in, what] { run(in, what); });
  else
    what();
}

void host::write(writing what, written then) {
  waiting_.emplace_back(std::move(what), std::move(then));
  begin_sync();
}

void host::write_checkpoint(checkpoint what, written then) {
  write(
      [partition = scene_.partition, what = std::move(what)](model_store& disk) {
        const std::pair<partition_id, checkpoint> one{partition, what};
        return disk.write_checkpoints({&one, 1});
      },
      std::move(then));
}

void host::begin_sync() {
  if (syncing_ > 0 || waiting_.empty())
    return;
  syncing_ = waiting_.size();
  const bool is_slow = !scene_.is_calm && slow_until > scene_.time.now();
  soon(milliseconds{is_slow ? 20 + scene_.time.below(80) : 1 + scene_.time.below(3)},
       [this, count = syncing_] { end_sync(count); });
}

void host::end_sync(std::size_t count) {
  if (std::exchange(fails_sync, false)) {
    scene_.seen.saw("sync that failed");
    return crash();
  }
  for (; count > 0; --count) {
    const auto [what, then] = std::move(waiting_.front());
    waiting_.pop_front();
    then(what(*disk));
  }
  syncing_ = 0;
  begin_sync();
}

} // namespace waybill::simulation
