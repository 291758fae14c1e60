// A user's program as it was written against commit 1880a80: every header under its path of then.
#include <waybill/actors/bytes_in_hand.hpp>
#include <waybill/actors/context.hpp>
#include <waybill/actors/coordination/cluster_records.hpp>
#include <waybill/actors/crossing.hpp>
#include <waybill/actors/extension_board.hpp>
#include <waybill/actors/extensions.hpp>
#include <waybill/actors/messages.hpp>
#include <waybill/actors/node/process_figures.hpp>
#include <waybill/actors/rules/alarm_book.hpp>
#include <waybill/actors/rules/alarms.hpp>
#include <waybill/actors/rules/books_marks.hpp>
#include <waybill/actors/rules/delivery.hpp>
#include <waybill/actors/rules/election.hpp>
#include <waybill/actors/rules/ledger.hpp>
#include <waybill/actors/rules/near_limit.hpp>
#include <waybill/actors/rules/placement.hpp>
#include <waybill/actors/rules/receipts.hpp>
#include <waybill/actors/rules/replication.hpp>
#include <waybill/actors/rules/restart_watch.hpp>
#include <waybill/actors/rules/story.hpp>
#include <waybill/actors/rules/transfers.hpp>
#include <waybill/apps/node/node.hpp>
#include <waybill/config/command_line.hpp>
#include <waybill/config/config_file.hpp>
#include <waybill/config/limits.hpp>
#include <waybill/config/node_config.hpp>
#include <waybill/config/options.hpp>
#include <waybill/net/client/administration.hpp>
#include <waybill/net/client/client.hpp>
#include <waybill/storage/entry.hpp>
#include <waybill/storage/entry_cache.hpp>
#include <waybill/storage/error.hpp>
#include <waybill/storage/plain_batches.hpp>
#include <waybill/storage/records.hpp>
#include <waybill/storage/records_codec.hpp>
#include <waybill/storage/store.hpp>
#include <waybill/storage/tally.hpp>
#include <waybill/storage/types.hpp>

#include <iostream>

/// Delivers one message by the released `delivery` class, and prints what became of it.
int main() {
  using namespace waybill;
  const moment now{milliseconds{1}, wall_time{milliseconds{1}}};
  delivery rules{delivery_limits{}, partition_snapshot{}};
  rules.apply(group_record{group_action::create, "billing", {}, {}}, now);
  rules.apply_messages({message_offset{0}, message_offset{1}}, std::nullopt);
  if (!rules.join("billing", consumer_id{1}, "till", 10, 1'000))
    return 1;
  (void)rules.propose(now, 0.5);
  const delivery::lookup look = [](message_offset, delivery::wants_key) {
    return std::optional{delivery::message_facts{10, 0}};
  };
  const offset_range sent = just(rules.deliver(now, look, 10).at(0).offset);
  (void)rules.ack(consumer_id{1}, {&sent, 1});
  const auto settled = rules.propose(now, 0.5);
  rules.apply(settled->record, settled->number, now);

  const partition_record record{epoch_after(epoch{4}, {}), {}, {}, {"depot-1"}, {}};
  const peer_news news{"depot-1", {}, peer_news::state::up, {}};
  std::cout << rules.counts_of("billing")->acked.count << " acknowledged in epoch "
            << parse_partition_record(to_text(record))->current.value << " at " << news.node
            << '\n';
}
