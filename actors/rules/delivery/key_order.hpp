// Which message of each key has its turn, and which consumer gets the key's messages. An ordered
// group keeps this in each partition beside its leases; it ends with the leader. Pure.
// Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/delivery/offset_set.hpp"
#include "storage/model/types.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace waybill {

/// Made from a key's bytes; two keys with the same number share their order. 0: no key.
using key_number = tagged<struct key_tag>;

/// Holds only unsettled messages. One message of each key is *current*: it may be delivered, is
/// out, or waits for its next attempt. The key's other messages wait behind it, in order of offset.
class key_order {
public:
  /// @param idle_keys_max how many keys without messages keep their consumer; beyond that the
  ///   longest idle key is forgotten
  explicit key_order(std::uint64_t idle_keys_max) : idle_keys_max_{idle_keys_max} {}

  enum class turn : std::uint8_t { current, behind };
  /// @pre the message is not in here yet, and has a key
  turn enter(message_offset offset, key_number key);
  [[nodiscard]] std::optional<turn> turn_of(message_offset offset) const;
  /// Removes settled messages, and promotes the next of their keys.
  void settle(offset_range range);
  /// A message that has become current since, and has no state yet.
  [[nodiscard]] std::optional<message_offset> take_promoted();
  [[nodiscard]] bool is_promoted(message_offset offset) const { return promoted_.contains(offset); }
  [[nodiscard]] std::size_t behind_count() const noexcept { return behind_.size(); }
  /// Forgets everything. @returns the messages that were behind or promoted
  offset_set clear();

  /// These are ready, but their key's consumer has no room.
  void keep(offset_range range, consumer_id who) { kept_[who].add(range); }
  [[nodiscard]] const std::map<consumer_id, offset_set>& kept() const noexcept { return kept_; }
  /// The oldest that is kept for the consumer. @pre there is one
  [[nodiscard]] message_offset take_kept(consumer_id who);
  /// These are neither kept nor promoted any more. @returns how many were
  std::uint64_t remove(offset_range range);

  /// The consumer that holds this message's key; none: no consumer yet, or it is not in here.
  [[nodiscard]] std::optional<consumer_id> holder(message_offset offset) const;
  /// The first of these messages whose key no other consumer holds.
  [[nodiscard]] std::optional<message_offset> first_for(consumer_id who,
                                                        const offset_set& messages) const;
  /// Gives the message's key, if it is in here, to the consumer for as long as that stays.
  void hold(message_offset offset, consumer_id who);
  /// The consumer has left: others may have its keys. @returns what was kept for it
  [[nodiscard]] offset_set release(consumer_id who);
  /// Frees the keys of the current messages in the range, which their consumer gives back.
  void release(offset_range range);
  /// Whether `who` was the last to give this message's key back. @pre the message is in here
  [[nodiscard]] bool is_given_back_by(message_offset offset, consumer_id who) const;
  /// How many keys the consumer holds.
  [[nodiscard]] std::uint64_t held_by(consumer_id who) const;

private:
  friend class dispatch_checker;
  struct key_state {
    std::optional<message_offset> current;
    offset_set behind;
    std::optional<consumer_id> holder;
    std::optional<consumer_id> given_back_by; ///< until another consumer holds the key
    std::uint64_t idle_since = 0;             ///< its place in `idle_`; 0: the key has a message
  };
  using keys = std::map<key_number, key_state>;
  /// 0: the message is not in here.
  [[nodiscard]] key_number key_of(message_offset offset) const;
  void let_go(key_state& of);
  void rest(keys::iterator key);
  void wake(key_state& key);

  std::uint64_t idle_keys_max_;
  keys keys_;
  std::map<message_offset, key_number> current_, behind_;
  offset_set promoted_;
  std::map<consumer_id, offset_set> kept_;
  std::map<consumer_id, std::uint64_t> held_; ///< how many keys
  std::map<std::uint64_t, key_number> idle_;  ///< the longest idle first
  std::uint64_t rests_ = 0;
};

} // namespace waybill
