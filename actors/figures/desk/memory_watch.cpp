// Looks once a second whether a publisher has been denied memory.
#include "actors/figures/desk/memory_watch.hpp"

#include "actors/figures/figures_board.hpp"
#include "storage/model/memory_pool.hpp"

namespace waybill {

namespace {

constexpr milliseconds memory_look_every{1'000};
/// Longer than the pause after which a client repeats a refused publish.
constexpr milliseconds memory_alarm_lasts{3'000};

std::uint64_t publisher_denials(const node_memory& of) {
  return of.publishes->denials + of.calls->denials + of.uncommitted->denials;
}

} // namespace

memory_watch::memory_watch(desk_scope& scope)
    : scope_{scope}, alarm_{alarms_of(*scope.self), "memory-full", "memory.bytes-max",
                            alarm_level::warning},
      producers_{alarms_of(*scope.self), "memory.bytes-max", "the producers' state",
                 near_limit{std::min<std::uint64_t>(scope.node->figures->memory->producers->limit,
                                                    1ULL << 59U)}},
      denials_{publisher_denials(*scope.node->figures->memory)} {
  look();
}

void memory_watch::look() {
  const auto& memory = *scope_.node->figures->memory;
  const auto now = scope_.now().steady;
  const auto denials = publisher_denials(memory);
  if (std::exchange(denials_, denials) != denials) {
    denied_at_ = now;
    if (!alarm_.is_raised())
      alarm_.raise("publishers are blocked: " + std::to_string(memory.publishes->used) +
                   " bytes of messages are waiting for a response and " +
                   std::to_string(memory.uncommitted->used) +
                   " for their commit, and memory.bytes-max is " +
                   std::to_string(scope_.node->bounds.memory.bytes_max));
  } else if (alarm_.is_raised() && now - denied_at_ >= memory_alarm_lasts) {
    alarm_.take_back("publishers are no longer blocked");
  }
  producers_.look(memory.producers->used);
  scope_.after(memory_look_every, [this] { look(); });
}

} // namespace waybill
