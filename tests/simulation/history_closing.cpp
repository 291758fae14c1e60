// What a person does at the end of a history: adding disk space, and closing the partition if it is
// empty. A closing is for good, so it comes after the usual troubles, and amid further ones.
#include "history.hpp"

namespace waybill::simulation {

namespace {

constexpr milliseconds ebb_max{2'000};
constexpr milliseconds troubled_when_closed{400}; ///< enough for another leader

} // namespace

/// No rule can fill a new disk that is smaller than the log which its leader still needs, so a
/// person adds space. @returns whether there was such a disk
bool history::enlarge_replaced_disks() {
  bool was_any = false;
  for (auto& source : s.hosts) {
    if (!source.process || !source.process->leads())
      continue;
    source.disk->drop_below(s.partition, log_index{UINT64_MAX});
    for (auto& each : s.hosts)
      if (&each != &source && each.disk->is_too_small_to_fill_from(*source.disk)) {
        each.disk->small_bytes = 0;
        s.seen.saw("new disk too small for the log");
        was_any = true;
      }
  }
  return was_any;
}

/// The history ends open if the partition is never found empty.
void history::close_amid_troubles() {
  s.is_ebbing = true;
  const bool is_closed = work_until([this] { return s.eyes.is_closed(); }, ebb_max);
  s.is_ebbing = false;
  if (!is_closed)
    return;
  const auto closed_in = s.record.current;
  work_for(troubled_when_closed);
  s.seen.saw("leader after a closing", s.record.current > closed_in);
}

/// At any node that believes that it leads. Often a batch races the call to an empty partition.
void history::ask_to_close() {
  auto& at = s.hosts[s.time.below(s.hosts.size())];
  auto* const here = at.process ? at.process->leads() : nullptr;
  if (here && here->rules().is_leading() && here->rules().state().groups().is_empty() &&
      s.time.chance(600))
    producers_[s.time.below(producers_.size())].send_one();
  const auto told = [this](const result<close_result>& answer) {
    if (answer && answer->verdict == close_verdict::closed)
      s.time.after({}, [this] { s.eyes.told_closed(); }); // the witness hears of the entry last
    else if (answer)
      s.seen.saw("closing refused");
  };
  s.send(101, at.number, [&at, told] {
    if (auto* l = at.process->leads())
      l->close_if_empty(told);
  });
}

} // namespace waybill::simulation
