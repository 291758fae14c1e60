#include "tests/node/reader_spy.hpp"

#include <vector>

namespace waybill::test {

namespace {

struct spy_state {
  struct held {
    caf::typed_response_promise<entry_list> answer;
    partition_id partition;
    message_offset offset;
    std::uint64_t bytes = 0;
  };
  std::vector<held> waiting;
};

/// Passes everything on to the reader that it stands for, unless reads are held.
storage_reader_actor::behavior_type spy(storage_reader_actor::stateful_pointer<spy_state> self,
                                        storage_reader_actor real,
                                        std::shared_ptr<held_reads> reads) {
  self->link_to(real);
  const auto pass = [self, real](auto... what) { return self->delegate(real, std::move(what)...); };
  return {
      [self, real, reads](atom::read, partition_id partition, message_offset offset,
                          std::uint64_t bytes) -> caf::result<entry_list> {
        auto& waiting = self->state.waiting;
        if (reads->holding) {
          waiting.push_back({self->make_response_promise<entry_list>(), partition, offset, bytes});
          reads->waiting = waiting.size();
          return waiting.back().answer;
        }
        for (auto& each : std::exchange(waiting, {}))
          each.answer.delegate(real, atom::read_v, each.partition, each.offset, each.bytes);
        reads->waiting = 0;
        return self->delegate(real, atom::read_v, partition, offset, bytes);
      },
      [pass](atom::find, partition_id p, std::int64_t at) { return pass(atom::find_v, p, at); },
      [pass](atom::fetch, partition_id p, message_offset from, std::uint64_t bytes) {
        return pass(atom::fetch_v, p, from, bytes);
      },
      [pass](atom::find, partition_id p, const time_search& what) {
        return pass(atom::find_v, p, what);
      },
      [pass](atom::replay, partition_id p, log_index from, std::uint64_t bytes) {
        return pass(atom::replay_v, p, from, bytes);
      },
      [pass, reads](atom::audit, partition_id p, const caf::strong_actor_ptr& leader,
                    std::uint64_t number) {
        ++reads->audits;
        return pass(atom::audit_v, p, leader, number);
      },
      [](atom::audit, std::uint64_t) {},
      [pass](atom::lost, partition_id p, const std::string& topic) {
        return pass(atom::lost_v, p, topic);
      },
      [](atom::lost) {},
      [](atom::tick) {},
      [](atom::looked) {},
      [pass](atom::verify, partition_id p, message_offset offset, const log_position& entry) {
        return pass(atom::verify_v, p, offset, entry);
      },
      [pass](atom::letters, partition_id p, const std::string& group, message_offset from,
             std::uint32_t most) { return pass(atom::letters_v, p, group, from, most); },
      [pass](atom::redrive, partition_id p, const std::string& group,
             const std::vector<message_offset>& offsets,
             std::uint64_t bytes) { return pass(atom::redrive_v, p, group, offsets, bytes); },
      [pass](atom::purge, partition_id p, const std::string& group,
             const std::vector<message_offset>& offsets,
             std::uint64_t bytes) { return pass(atom::purge_v, p, group, offsets, bytes); },
      [pass](atom::fetch, partition_id p, log_index piece, message_offset from,
             std::uint64_t bytes) { return pass(atom::fetch_v, p, piece, from, bytes); },
      [pass](atom::tidy, const compaction_job& job) { return pass(atom::tidy_v, job); },
      [pass](atom::trace, const question_of_story& of) { return pass(atom::trace_v, of); },
      [pass](atom::trace, partition_id p, log_index up_to, const std::string& key,
             std::uint32_t most) { return pass(atom::trace_v, p, up_to, key, most); },
      [pass](atom::read, partition_id p, message_offset end, const browse_wish& wish) {
        return pass(atom::read_v, p, end, wish);
      },
  };
}

} // namespace

reader_spy::reader_spy(caf::actor_system& system, caf::atom_value which) {
  const auto real = find_role<storage_reader_actor>(system, which);
  spy_ = system.spawn(spy, real, reads_);
  system.registry().erase(which); // a name that is taken is not given anew
  system.registry().put(which, caf::actor_cast<caf::strong_actor_ptr>(spy_));
}

void reader_spy::release() {
  reads_->holding = false;
  // Any read lets go those before it; that its own finds nothing is nobody's business.
  caf::anon_send(spy_, atom::read_v, partition_id{}, message_offset{}, std::uint64_t{0});
}

} // namespace waybill::test
