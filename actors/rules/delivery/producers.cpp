// De-duplication. Committed batches lie in one map by producer name. The leader's uncommitted
// entries lie beside it in log order, and every verdict considers both.
#include "actors/rules/delivery/producers.hpp"

#include "storage/amqp/names.hpp"
#include "storage/model/assert.hpp"
#include "storage/model/pieces.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <set>
#include <span>
#include <utility>

namespace waybill {
namespace {

/// Replicated: one producer's state after the committed entries.
struct committed_producer {
  producer_epoch opened;
  std::uint64_t instance = 0; ///< 0: unknown, so no client counts as the holder
  wall_time last_used{};
  batch_number last;
  std::deque<remembered_batch> batches; ///< by number, ascending; the newest ones
  naming named = naming::untold;
  std::string user{}; ///< the name's owner; empty: none
  std::uint64_t since = 0;
  std::uint32_t partitions = 0;
};

/// The order in which producers are forgotten, regardless of their last use.
enum class worth : std::uint8_t {
  nobody_asks, ///< the client has said that the name was drawn at random
  looks_drawn, ///< the name looks drawn, and the client has not said
  of_node,     ///< only a node opens it, for AMQP or a redrive, and copes if it is forgotten
  may_be_asked ///< a client may open the name again, and repeat its batches
};
constexpr std::size_t worths = 4;
/// Each kind of other names keeps this fraction of `producers_max`, however many chosen names there
/// are. Otherwise two producers that publish side by side would push each other out.
constexpr std::uint64_t places_of_drawn = 16;

/// As the client library draws them: 128 bits in lower-case hex digits.
bool looks_drawn(std::string_view name) {
  return name.size() == 32 && name.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

worth worth_of(std::string_view name, naming named) {
  if (named == naming::drawn)
    return worth::nobody_asks;
  if (name.starts_with(amqp::producer_prefix) || name.starts_with(transfer_producer_prefix))
    return worth::of_node;
  return named == naming::untold && looks_drawn(name) ? worth::looks_drawn : worth::may_be_asked;
}

struct pending_batch {
  batch_number number;
  hash128 hash;
  log_index entry;
  producer_epoch opened;
};

/// Only at the leader: one producer's uncommitted entries, in log order.
struct pending_producer {
  std::deque<producer_record> openings;
  std::deque<pending_batch> batches;
};

/// Both halves of one producer; either may be null.
struct producer_view {
  const committed_producer* known;
  const pending_producer* waiting;

  /// The newest opening in the log, which alone may publish. None: never opened, or forgotten.
  std::optional<producer_epoch> holder() const {
    auto newest = known != nullptr ? std::optional{known->opened} : std::nullopt;
    if (waiting != nullptr) {
      // An uncommitted batch keeps its producer open, even if the producer was forgotten since.
      if (!waiting->batches.empty())
        newest = std::max(newest, std::optional{waiting->batches.back().opened});
      if (!waiting->openings.empty())
        newest = std::max(newest, std::optional{waiting->openings.back().opened});
    }
    return newest;
  }

  batch_number last_number() const {
    auto highest_taken = known != nullptr ? known->last : batch_number{};
    if (waiting != nullptr && !waiting->batches.empty())
      highest_taken = std::max(highest_taken, waiting->batches.back().number);
    return highest_taken;
  }
};

const remembered_batch* find_batch(const std::deque<remembered_batch>& batches,
                                   batch_number number) {
  const auto found = std::ranges::lower_bound(batches, number, {}, &remembered_batch::number);
  return found == batches.end() || found->number != number ? nullptr : &*found;
}

/// Searches from the newest batch on; few batches are uncommitted.
const pending_batch* find_batch(const std::deque<pending_batch>& batches, batch_number number) {
  const auto found = std::find_if(batches.rbegin(), batches.rend(),
                                  [number](const auto& each) { return each.number == number; });
  return found == batches.rend() ? nullptr : &*found;
}

std::string producer_label(std::string_view producer) {
  return "producer '" + std::string{producer} + "'";
}

failure reused(const batch_claim& claim) {
  return {ec::number_reused,
          producer_label(claim.producer) + " has already sent batch " +
              std::to_string(claim.number.value) +
              " to this partition with different content: give a new batch a new number"};
}

} // namespace

struct producers::impl {
  producer_limits limits;
  std::map<std::string, committed_producer, std::less<>> committed;
  /// The longest unused producer comes first. The names point to the keys of `committed`.
  using in_order_of_use = std::set<std::pair<wall_time, std::string_view>>;
  std::array<in_order_of_use, worths> by_use; ///< by `worth`
  std::map<std::string, pending_producer, std::less<>> pending;
  decltype(pending)::node_type spare; ///< an empty one, so that a lone batch allocates nothing
  /// At least the number of every opening so far, and at most the index of the log's last entry.
  std::uint64_t highest = 0;

  const committed_producer* find(std::string_view producer) const {
    const auto found = committed.find(producer);
    return found == committed.end() ? nullptr : &found->second;
  }
  const pending_producer* find_pending(std::string_view producer) const {
    const auto found = pending.find(producer);
    return found == pending.end() ? nullptr : &found->second;
  }

  in_order_of_use& order_of(std::string_view name, naming named) {
    return by_use[static_cast<std::size_t>(worth_of(name, named))];
  }
  committed_producer& touch(std::string_view producer, wall_time stamped,
                            naming named = naming::untold);
  void forget(in_order_of_use& order, in_order_of_use::iterator which);
  void forget_but(std::string_view but, wall_time stamped, producer_action rules);
  void release(const std::string& producer);
  [[nodiscard]] std::optional<failure> no_room_for(const std::string& producer, naming named) const;
  void record(committed_producer& into, const remembered_batch& batch) const;
  void settle_pending(std::string_view producer, log_index entry);
  void settle_pending(const producer_record& r);

  producer_view view_of(std::string_view producer) const {
    return {find(producer), find_pending(producer)};
  }
  batch_verdict judge_repeat(const batch_claim& claim) const;
};

// ---- Replicated ---------------------------------------------------------------------------------

/// Finds or creates a producer, and marks it used. `untold` does not overwrite a known naming.
committed_producer& producers::impl::touch(std::string_view producer, wall_time stamped,
                                           naming named) {
  auto found = committed.find(producer);
  if (found == committed.end())
    found = committed.emplace(std::string{producer}, committed_producer{}).first;
  auto& [name, known] = *found;
  auto use = order_of(name, known.named).extract({known.last_used, name});
  known.last_used = std::max(known.last_used, stamped);
  if (named != naming::untold)
    known.named = named;
  if (auto& order = order_of(name, known.named); use) {
    use.value().first = known.last_used;
    order.insert(std::move(use));
  } else {
    order.emplace(known.last_used, name);
  }
  return known;
}

void producers::impl::forget(in_order_of_use& order, in_order_of_use::iterator which) {
  const auto gone = committed.find(which->second);
  order.erase(which); // before the name that it points to
  committed.erase(gone);
}

/// Keeps the bounds. `but` has just been used and stays.
void producers::impl::forget_but(std::string_view but, wall_time stamped, producer_action rules) {
  const auto oldest = [but](in_order_of_use& order) {
    const auto first = order.begin();
    return first != order.end() && first->second == but ? std::next(first) : first;
  };
  const auto kinds = rules == producer_action::open_and_forget ? worths : worths - 1;
  for (auto& order : std::span{by_use}.first(kinds))
    for (auto each = oldest(order); each != order.end() && each->first + limits.age_max < stamped;
         each = oldest(order))
      forget(order, each);
  for (std::size_t of = 0; of < kinds && committed.size() > limits.producers_max;) {
    auto& order = by_use[of];
    const auto kept = of + 1 < worths ? limits.producers_max / places_of_drawn : 0;
    if (const auto first = oldest(order); order.size() > kept && first != order.end())
      forget(order, first);
    else
      ++of;
  }
}

void producers::impl::release(const std::string& producer) {
  for (std::size_t growths = 0; growths <= growths_max; ++growths)
    if (const auto found = committed.find(grown_producer(producer, growths));
        found != committed.end()) {
      order_of(found->first, found->second.named).erase({found->second.last_used, found->first});
      committed.erase(found);
    }
}

std::optional<failure> producers::impl::no_room_for(const std::string& producer,
                                                    naming named) const {
  const auto& chosen = by_use[static_cast<std::size_t>(worth::may_be_asked)];
  const auto is_new = [this](const auto& each) {
    const auto& openings = each.second.openings;
    return !openings.empty() && find(each.first) == nullptr &&
           worth_of(each.first, openings.back().named) == worth::may_be_asked;
  };
  if (worth_of(producer, named) != worth::may_be_asked || view_of(producer).holder() ||
      chosen.size() + static_cast<std::size_t>(std::ranges::count_if(pending, is_new)) <
          limits.producers_max)
    return std::nullopt;
  auto text = producer_label(producer) + " is new, and a partition has the " +
              std::to_string(limits.producers_max) +
              " names that producers.producers-max allows: release one with `waybill topic "
              "release-producer TOPIC NAME`";
  if (!chosen.empty())
    text += ". '" + std::string{chosen.begin()->second} + "' is idle the longest, since " +
            iso_time(chosen.begin()->first);
  return not_applied({ec::limit_reached, std::move(text)});
}

void producers::impl::record(committed_producer& into, const remembered_batch& batch) const {
  const auto place =
      !into.batches.empty() && into.batches.back().number < batch.number
          ? into.batches.end()
          : std::ranges::lower_bound(into.batches, batch.number, {}, &remembered_batch::number);
  if (place != into.batches.end() && place->number == batch.number)
    return; // the first batch's receipt was given out
  into.batches.insert(place, batch);
  into.last = std::max(into.last, batch.number);
  while (into.batches.size() > limits.remembered_batches)
    into.batches.pop_front();
}

void producers::impl::settle_pending(std::string_view producer, log_index entry) {
  const auto found = pending.find(producer);
  if (found == pending.end())
    return;
  auto& batches = found->second.batches;
  if (!batches.empty() && batches.front().entry <= entry) {
    WAYBILL_ASSERT(batches.front().entry == entry); // committed entries are applied one by one
    batches.pop_front();
  }
  if (batches.empty() && found->second.openings.empty())
    spare = pending.extract(found);
}

void producers::impl::settle_pending(const producer_record& r) {
  const auto found = pending.find(r.producer);
  if (found == pending.end())
    return;
  auto& openings = found->second.openings;
  if (!openings.empty() && openings.front().opened <= r.opened) {
    WAYBILL_ASSERT(openings.front() == r);
    openings.pop_front();
  }
  if (openings.empty() && found->second.batches.empty())
    pending.erase(found);
}

producers::producers(const producer_limits& limits, const partition_snapshot& from)
    : impl_{std::make_unique<impl>()} {
  impl_->limits = limits;
  // An opening's number is at most its entry's index: see `judge_opening`.
  impl_->highest = from.at.index.value;
  for (const auto& each : from.producers) {
    const auto [place, is_new] = impl_->committed.emplace(
        each.producer,
        committed_producer{each.opened, each.instance, each.last_used, each.last,
                           std::deque<remembered_batch>(each.batches.begin(), each.batches.end()),
                           each.named, each.user, each.since, each.partitions});
    WAYBILL_ASSERT(is_new);
    impl_->order_of(place->first, each.named).emplace(each.last_used, place->first);
    impl_->highest = std::max(impl_->highest, each.opened.value);
  }
}

producers::~producers() = default;
producers::producers(producers&&) noexcept = default;
producers& producers::operator=(producers&&) noexcept = default;

void producers::apply(const batch_claim& claim, const log_position& entry, message_offset first,
                      std::uint32_t messages, wall_time stamped) {
  impl_->settle_pending(claim.producer, entry.index);
  const auto count = impl_->committed.size();
  auto& producer = impl_->touch(claim.producer, stamped);
  producer.opened = std::max(producer.opened, claim.opened);
  impl_->record(producer, {claim.number, claim.hash, entry, first, messages});
  if (impl_->committed.size() == count) // it was known
    return;
  producer.since = entry.hash.low | 1;
  impl_->forget_but(claim.producer, stamped, producer_action::open);
}

void producers::apply(const producer_record& r, wall_time stamped, std::uint32_t partitions) {
  if (r.action == producer_action::release)
    return impl_->release(r.producer);
  impl_->settle_pending(r);
  impl_->highest = std::max(impl_->highest, r.opened.value);
  const bool is_known = impl_->find(r.producer) != nullptr;
  auto& producer = impl_->touch(r.producer, stamped, r.named);
  if (!is_known)
    producer.partitions = partitions;
  // An opening's number comes again only after a restore, and then with another stamp.
  if (!is_known)
    producer.since = hash_of(std::to_string(r.opened.value) + " " + std::to_string(r.instance) +
                             " " + std::to_string(stamped.time_since_epoch().count()))
                         .low |
                     1;
  if (producer.user.empty())
    producer.user = r.user;
  if (r.opened > producer.opened) {
    producer.opened = r.opened;
    producer.instance = r.instance;
  }
  impl_->forget_but(r.producer, stamped, r.action);
}

void producers::snapshot(partition_snapshot& into) const {
  into.producers.clear();
  into.producers.reserve(impl_->committed.size());
  for (const auto& [name, each] : impl_->committed)
    into.producers.push_back({name,
                              each.opened,
                              each.instance,
                              each.last_used,
                              each.last,
                              {each.batches.begin(), each.batches.end()},
                              each.named,
                              each.user,
                              each.since,
                              each.partitions});
}

// ---- The leader ---------------------------------------------------------------------------------

/// Judges a number that is not above the last one: it gets the first answer again, or an error.
batch_verdict producers::impl::judge_repeat(const batch_claim& claim) const {
  if (const auto* known = find(claim.producer)) {
    if (const auto* batch = find_batch(known->batches, claim.number)) {
      if (batch->hash != claim.hash)
        return reused(claim);
      return already_committed{*batch};
    }
  }
  if (const auto* waiting = find_pending(claim.producer)) {
    if (const auto* batch = find_batch(waiting->batches, claim.number)) {
      if (batch->hash != claim.hash)
        return reused(claim);
      return already_appended{batch->entry};
    }
  }
  return failure{ec::too_old_to_know,
                 "batch " + std::to_string(claim.number.value) + " of " +
                     producer_label(claim.producer) + " is older than the " +
                     std::to_string(limits.remembered_batches) +
                     " batches that this partition remembers (producers.remembered-batches): it is "
                     "unknown whether it was committed"};
}

batch_verdict producers::judge(const batch_claim& claim) const {
  if (claim.number == batch_number{} || claim.previous >= claim.number)
    return failure{ec::bad_argument, "batch number " + std::to_string(claim.number.value) +
                                         " after " + std::to_string(claim.previous.value) + " of " +
                                         producer_label(claim.producer) +
                                         ": numbers must begin at 1 and increase"};
  const auto view = impl_->view_of(claim.producer);
  const auto holder = view.holder();
  if (holder && claim.opened < *holder)
    return failure{
        ec::fenced,
        producer_label(claim.producer) +
            " has since been opened by another client: only the newest instance may publish"};
  if (!holder || claim.opened > *holder)
    return failure{ec::unknown_producer,
                   producer_label(claim.producer) +
                       " is not open in this partition, or was forgotten: open it again"};
  const auto last = view.last_number();
  if (claim.number <= last)
    return impl_->judge_repeat(claim);
  if (claim.previous != last)
    return failure{ec::out_of_order, "batch " + std::to_string(claim.number.value) + " of " +
                                         producer_label(claim.producer) + " follows batch " +
                                         std::to_string(claim.previous.value) +
                                         ", but its last batch in this partition is " +
                                         std::to_string(last.value) + ": resend in order"};
  return take_it{};
}

void producers::appended(const batch_claim& claim, log_index entry) {
  auto place = impl_->pending.find(claim.producer);
  if (place == impl_->pending.end() && impl_->spare) {
    impl_->spare.key() = claim.producer;
    place = impl_->pending.insert(std::move(impl_->spare)).position;
  }
  if (place == impl_->pending.end())
    place = impl_->pending.emplace(std::string{claim.producer}, pending_producer{}).first;
  auto& batches = place->second.batches;
  WAYBILL_ASSERT(batches.empty() || batches.back().entry < entry);
  batches.push_back({claim.number, claim.hash, entry, claim.opened});
}

opening_verdict producers::judge_opening(const std::string& producer, std::uint64_t instance,
                                         bool take_over, naming named, const std::string& user,
                                         producer_action action) const {
  if (instance == 0)
    return failure{ec::bad_argument, producer_label(producer) +
                                         " was opened with instance 0: it must be a random number"};
  const append_opening opening{
      {producer, producer_epoch{impl_->highest + 1}, instance, named, user, action}};
  const auto* known = impl_->find(producer);
  const auto* waiting = impl_->find_pending(producer);
  const auto is_another = [&user](const auto& by) { return !by.user.empty() && by.user != user; };
  if (!user.empty() && ((known && is_another(*known)) ||
                        (waiting && std::ranges::any_of(waiting->openings, is_another))))
    return failure{ec::not_allowed,
                   producer_label(producer) + " belongs to another user: choose another name"};
  if (take_over) {
    auto why = action == producer_action::open ? impl_->no_room_for(producer, named) : std::nullopt;
    return why ? opening_verdict{*std::move(why)} : opening;
  }
  if (waiting && !waiting->openings.empty()) {
    // An opening's number may be told only once committed. If this leader fell before that, the
    // next might give the number to another client. So the holder gets a further opening, and
    // waits.
    if (waiting->openings.back().instance == instance)
      return opening;
  } else if (known && known->instance == instance) {
    return still_holder{known->opened};
  }
  if (!impl_->view_of(producer).holder())
    return failure{ec::unknown_producer,
                   producer_label(producer) +
                       " is not open in this partition, or was forgotten: open it again"};
  return failure{ec::fenced, producer_label(producer) + " has since been opened by another client"};
}

void producers::appended(const producer_record& r) {
  WAYBILL_ASSERT(std::optional{r.opened} >
                 impl_->view_of(r.producer).holder()); // it fences older ones
  impl_->highest = std::max(impl_->highest, r.opened.value);
  impl_->pending[r.producer].openings.push_back(r);
}

std::size_t producers::count_asked_for() const {
  return impl_->by_use[static_cast<std::size_t>(worth::may_be_asked)].size();
}

std::size_t producers::count() const { return impl_->committed.size(); }

bool producers::knows(const std::string& producer) const {
  for (std::size_t growths = 0; growths <= growths_max; ++growths)
    if (impl_->view_of(grown_producer(producer, growths)).holder())
      return true;
  return false;
}

batch_number producers::last_number(std::string_view producer) const {
  return impl_->view_of(producer).last_number();
}

std::uint64_t producers::known_since(std::string_view producer) const {
  const auto* const known = impl_->find(producer);
  return known ? known->since : 0;
}

std::uint32_t producers::first_count(std::string_view producer) const {
  const auto* const known = impl_->find(producer);
  return known != nullptr ? known->partitions : 0;
}

last_batch producers::last(std::string_view producer) const {
  last_batch answer{impl_->view_of(producer).last_number(), 0};
  if (const auto* known = impl_->find(producer))
    if (const auto* batch = find_batch(known->batches, answer.number))
      answer.messages = batch->message_count;
  return answer;
}

} // namespace waybill
