// A leader's reads of messages and dead letters.
#include "actors/partition/leading/message_feed.hpp"

namespace waybill {

namespace {

constexpr std::uint64_t read_ahead_bytes = 1u << 20;
constexpr std::uint64_t taken_bytes_max = 4u << 20; ///< of messages, for one call
constexpr milliseconds read_ahead_idle_max{5'000};

std::vector<cached_entry_ptr> to_cached(const entries& found) {
  std::vector<cached_entry_ptr> all;
  for (const auto& e : found)
    if (e.message_count > 0)
      if (auto made = make_cached_entry(e))
        all.push_back(*std::move(made));
  return all;
}

} // namespace

std::optional<message_facts> message_feed::facts_of(message_offset offset, wants_key key) {
  const auto bytes = pump_.size_of(offset);
  if (!bytes)
    return std::nullopt;
  return message_facts{*bytes, key == wants_key::yes ? pump_.key_of(offset).value_or(0) : 0};
}

std::optional<whole_message> message_feed::message_at(message_offset offset) {
  auto found = pump_.message_at(offset, epochs());
  if (!found)
    return std::nullopt;
  return whole_message{std::move(found->bytes), found->published, found->origin};
}

std::optional<message_offset> message_feed::gap_end(message_offset offset) {
  const auto* const piece = piece_at(offset);
  return piece != nullptr ? pump_.gap_end(*piece, offset) : offset;
}

void message_feed::read_piece(const piece_summary& piece, host_answer<bool> then) {
  host_answer<entry_list> keep = [this, piece, then = std::move(then)](
                                     const result<entry_list>& found, const moment& now) {
    const auto* const listed = piece_at(piece.offsets.first);
    if (listed == nullptr || *listed != piece) // the caller looks again, and finds its successor
      return then(true, now);
    if (!found)
      return then(found.error().code == ec::not_found ? result<bool>{false} : found.error(), now);
    pump_.keep_piece(piece, to_cached(**found));
    then(true, now);
  };
  when_answered<entry_list>(scope_.self->request(scope_.reader(role::storage_reader),
                                                 scope_.patience(), atom::fetch_v, scope_.partition,
                                                 piece.entry, message_offset{},
                                                 std::uint64_t{UINT64_MAX}),
                            scope_.gate(std::move(keep)));
}

void message_feed::read(message_offset offset, host_answer<bool> then) {
  if (const auto* const piece = piece_at(offset))
    return read_piece(*piece, std::move(then));
  const auto keep = [this](const entry_list& found) {
    pump_.keep_ahead(to_cached(*found));
    return !found->empty();
  };
  when_answered<entry_list>(scope_.self->request(scope_.reader(role::storage_reader),
                                                 scope_.patience(), atom::read_v, scope_.partition,
                                                 offset, read_ahead_bytes),
                            scope_.gate.converting<entry_list>(std::move(then), keep));
}

void message_feed::hand_out(const std::vector<delivery_order>& orders) {
  for (auto& [consumer, messages] : pump_.pack(orders, epochs())) {
    figures_.count_delivered(consumer, messages);
    clients_.deliver(consumer, std::move(messages));
  }
  pump_.let_go();
}

void message_feed::find(wall_time stamp, host_answer<message_offset> then) {
  when_answered<message_offset>(
      scope_.self->request(scope_.reader(role::storage_reader), scope_.patience(), atom::find_v,
                           scope_.partition, std::int64_t{stamp.time_since_epoch().count()}),
      scope_.gate(std::move(then)));
}

void message_feed::read_letters(const std::string& group,
                                const std::vector<message_offset>& offsets,
                                host_answer<letter_list> then) {
  read_letters_behind_writer(scope_.self, *scope_.node, scope_.gate(std::move(then)),
                             atom::redrive_v, scope_.partition, group, offsets, taken_bytes_max);
}

void message_feed::read_trashed_letters(const std::string& group,
                                        const std::vector<message_offset>& offsets,
                                        host_answer<letter_list> then) {
  read_letters_behind_writer(scope_.self, *scope_.node, scope_.gate(std::move(then)), atom::purge_v,
                             scope_.partition, group, offsets, taken_bytes_max);
}

/// The turn that follows a read has used it. The rest stays while it is in use and there is room.
void message_feed::turned() {
  pump_.let_go();
  if (pump_.ahead_bytes() == 0)
    return;
  auto& lead = served_.lead();
  if (pump_.take_ahead_use())
    ahead_used_at_ = lead.time().steady();
  const auto expires = ahead_used_at_ + read_ahead_idle_max;
  if (lead.time().steady() < expires && ahead_memory_.try_resize(pump_.ahead_bytes()))
    return lead.wake_at(expires);
  pump_.drop_ahead();
  ahead_memory_.resize(0);
}

void message_feed::applied(const entry& e, const applied_entry& changes, const own_entry&) {
  if (e.message_count == 0)
    return;
  const auto cached = std::make_shared<cached_entry>();
  cached->content = e;
  cached->batch = changes.batch;
  scope_.node->cache.put(cached);
}

} // namespace waybill
