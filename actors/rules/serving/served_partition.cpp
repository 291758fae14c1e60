// The parts of a served partition, and its turn.
#include "actors/rules/serving/served_partition.hpp"

#include <utility>

namespace waybill {

served_partition::served_partition(leader_terms terms, const retention_settings& retention,
                                   const limits& bounds, hosts with)
    : clients_{with.clients}, leader_{std::move(terms), bounds, with.replication,
                                      [this] { turn(); }},
      context_{leader_, bounds, with.node, [this] { turn(); }},
      retention_{context_, retention}, history_{context_}, groups_{context_, with.messages},
      consumers_{context_, groups_, {with.clients, with.messages}}, parts_{context_, offsets_,
                                                                           with.peers},
      home_{context_, with.peers}, siblings_{context_, groups_, with.growth}, growth_{context_,
                                                                                      siblings_,
                                                                                      with.growth},
      compaction_{context_, groups_, with.messages, with.compaction},
      producers_{context_, retention_, consumers_, parts_, growth_, with.clients},
      letters_{context_, with.messages, consumers_.lengths()},
      transfers_{context_, letters_, with.transfers}, trash_{context_, groups_,
                                                             consumers_.lengths(), with.messages} {
  observe(history_);
  observe(siblings_);
  observe(growth_);
  observe(groups_);
  observe(producers_);
  observe(consumers_);
  observe(transfers_);
  observe(closing_);
  observe(transactions_);
  observe(expiry_);
  observe(fetched_);
  observe(fetches_);
  observe(parts_);
  observe(home_);
  observe(names_);
}

void served_partition::set_layout(const topic_layout& layout, const moment& now) {
  leader_.time().set(now);
  siblings_.set(layout);
  growth_.set(layout);
  compaction_.set(layout.compaction);
  context_.note_compacted(layout.compaction.has_value());
  turn();
}

void served_partition::transact(const transaction_request& request, const moment& now,
                                const answer_to<transaction_response>& answer) {
  using kind = transaction_request::kind;
  leader_.time().set(now);
  const bool is_for_part = request.what >= kind::open_part;
  if (const auto why = is_for_part ? leader_.refusal() : home_.refusal())
    answer(*why);
  else if (leader_.log().uncommitted() >= context_.bounds().partitions.waiting_max)
    answer(context_.too_many_waiting());
  else if (is_for_part)
    parts_.handle(request, answer);
  else if (request.what == kind::begin)
    keys_.begin(request, answer);
  else if (request.what == kind::decide)
    keys_.decide(request, answer);
  else if (request.what == kind::outcome)
    home_.answer_check_back(request.id, answer);
  else
    names_.handle(request, answer);
}

/// Follows each event that clients may have to hear of. The order is the point:
/// - Receipts go first. They are ready, and packing deliveries can take milliseconds.
/// - Retention comes before anything is settled: the partition may have to keep that.
/// - Filters come before proposals, which settle what they reject.
/// - Proposals go to the disk before deliveries are packed, so that both happen at once.
/// - Settlements come before deliveries: a message that was given back may go out again at once.
/// - Limits come after deliveries: what a consumer can take at once is not dropped.
void served_partition::turn() {
  if (!leader_.is_serving())
    return;
  clients_.send_receipts();
  const bool has_groups = context_.groups().group_count() > 0;
  if (has_groups)
    consumers_.pass_time();
  growth_.look();
  siblings_.look();
  retention_.look(siblings_.must_keep());
  if (has_groups && leader_.is_leading())
    consumers_.examine();
  transactions_.propose();
  consumers_.propose();
  clients_.send_settlements();
  if (has_groups && leader_.is_leading())
    consumers_.deliver();
  if (leader_.is_leading())
    consumers_.enforce_limits();
  home_.look();
  parts_.check_back();
  expiry_.look();
  trash_.look();
  compaction_.look();
  if (leader_.rollbacks().has_work() && !context_.is_disk_full())
    leader_.rollbacks().page_out();
  history_.write_if_due();
  // A leader that stops applies no filter, so one that is due must not wake it again and again.
  if (const auto due = has_groups ? leader_.leases().next_tick() : std::nullopt;
      due && (leader_.is_leading() || *due > leader_.time().steady()))
    leader_.wake_at(*due);
  context_.tell(&partition_observer::turned);
  leader_.end_turn();
}

} // namespace waybill
