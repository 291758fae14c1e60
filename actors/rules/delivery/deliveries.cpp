// The leader's half of the delivery state: each call goes to the dispatcher of its group.
#include "actors/rules/delivery/deliveries_impl.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace waybill {

deliveries::impl::impl(const groups_state::content& replicated, wall_time last_stamp)
    : state{replicated}, latest{last_stamp} {
  for (const auto& [name, each] : state.groups)
    if (!is_dormant(each))
      add(each);
}

bool deliveries::impl::is_dormant(const group& g) const {
  return g.policy().kind == group_kind::offsets && g.attempts().empty() && state.timed.empty() &&
         state.expiries.size() == 0;
}

auto deliveries::impl::find(std::string_view name) -> member* {
  if (const auto found = groups.find(name); found != groups.end())
    return &found->second;
  const auto dormant = state.groups.find(name);
  return dormant == state.groups.end() ? nullptr : &add(dormant->second);
}

auto deliveries::impl::peek(std::string_view name) const -> std::optional<member_view> {
  if (const auto found = groups.find(name); found != groups.end())
    return member_view{found->second.state, found->second.leading};
  if (const auto found = state.groups.find(name); found != state.groups.end())
    return member_view{found->second, of_dormant};
  return std::nullopt;
}

void deliveries::impl::wake_all() {
  if (groups.size() < state.groups.size())
    for (const auto& [name, each] : state.groups)
      find(name);
}

deliveries::deliveries(const groups_state& state, wall_time last_stamp)
    : impl_{std::make_unique<impl>(state.read(), last_stamp)} {}
deliveries::~deliveries() = default;
deliveries::deliveries(deliveries&&) noexcept = default;
deliveries& deliveries::operator=(deliveries&&) noexcept = default;

wall_time deliveries::latest() const { return impl_->latest; }
void deliveries::advance(wall_time to) { impl_->latest = std::max(impl_->latest, to); }
arrival_times& deliveries::arrivals() const { return impl_->arrivals; }

// ---- Committed entries --------------------------------------------------------------------------

groups_listener* deliveries::listener(const moment& now, proposal_number own) {
  impl_->applied_at = impl_->timely(now);
  impl_->applied_from =
      own == proposal_number{} ? dispatch::origin::elsewhere : dispatch::origin::own_proposal;
  return impl_.get();
}

auto deliveries::impl::add(const group& g) -> member& {
  auto& added =
      groups
          .emplace(g.name(), member{g, dispatch{state.bounds, state.timed, arrivals,
                                                state.transactions, state.compaction.horizon}})
          .first->second;
  if (begun) // a new or dormant group has no attempts to take over
    added.leading.begin(g, gathered, applied_at, spread{0.5});
  added.leading.expire_in_order(g, state.expiries, applied_at);
  return added;
}

void deliveries::impl::removed(const group& g) {
  for (const auto who : of(g).consumers()) {
    consumers.erase(who);
    ended.push_back(who);
  }
  gathered.forget(g.name());
  groups.erase(g.name());
}

void deliveries::impl::timed_arrived(message_offset offset) {
  arrivals.note(state.next, applied_at.steady);
  for (auto& [name, each] : groups)
    each.leading.arrived(each.state, offset, applied_at);
  wake_all(); // these find it as they begin
}

void deliveries::impl::expiries_arrived() {
  arrivals.note(state.next, applied_at.steady);
  wake_all();
  for (auto& [name, each] : groups)
    each.leading.expire_in_order(each.state, state.expiries, applied_at);
}

void deliveries::impl::committed(offset_range messages) {
  for (auto& [name, each] : groups)
    each.leading.committed(each.state, messages, applied_at);
}

void deliveries::impl::released(const group& g, const std::vector<offset_range>& messages) {
  for (const auto& range : messages)
    of(g).released(g, gathered, range, applied_at);
}

void deliveries::impl::passed(const group& g, message_offset end) {
  gathered.forget_below(g.name(), end);
  of(g).settled({message_offset{}, end});
}

void deliveries::impl::reopened(const group& g, const std::vector<offset_range>& messages) {
  auto& leading = of(g);
  leading.begins_by(state.next);
  for (const auto& range : messages)
    leading.reopened(g, range, applied_at);
  leading.expire_in_order(g, state.expiries, applied_at);
}

void deliveries::impl::seek_begins(const group_record& record) {
  if (seeks_appended > 0) // else the record is another leader's
    --seeks_appended;
  if (auto* const found = find(record.group); found && record.action == group_action::purge)
    found->leading.resume();
}

// ---- Consumers ----------------------------------------------------------------------------------

result<void> deliveries::join(const std::string& group, consumer_id who, std::string name,
                              std::uint32_t credit_messages, std::uint64_t credit_bytes) {
  auto* const member = impl_->find(group);
  if (!member)
    return failure{ec::unknown_group, "There is no group " + group + ": create it first."};
  if (auto* const other = impl_->of(who); other && other != member)
    return failure{ec::bad_argument,
                   "This consumer already belongs to group " + other->state.name() +
                       ": it must leave that group before it joins " + group + "."};
  auto joined =
      member->leading.join(member->state, who, std::move(name), credit_messages, credit_bytes);
  if (joined)
    impl_->consumers[who] = member;
  return joined;
}

void deliveries::set_credit(consumer_id who, std::uint32_t messages, std::uint64_t bytes) {
  if (auto* const member = impl_->of(who))
    member->leading.set_credit(who, messages, bytes);
}

void deliveries::set_gate(std::string_view group, gate_state now) {
  impl_->find(group)->leading.set_gate(now);
}

void deliveries::set_taking(consumer_id who, taking now) {
  impl_->consumers.at(who)->leading.set_taking(who, now);
}

void deliveries::set_priority(consumer_id who, std::int32_t priority) {
  impl_->consumers.at(who)->leading.set_priority(who, priority);
}

void deliveries::set_lease_min(consumer_id who, milliseconds lease) {
  impl_->consumers.at(who)->leading.set_lease_min(who, lease);
}

bool deliveries::may_get_soon(consumer_id who) const {
  return impl_->consumers.at(who)->leading.may_get_soon(who);
}

void deliveries::leave(consumer_id who, leaving how, const moment& told, double random) {
  const auto now = impl_->timely(told);
  if (auto* const member = impl_->of(who)) {
    member->leading.leave(member->state, impl_->gathered, who, how, now, spread{random});
    impl_->consumers.erase(who);
  }
}

std::vector<lapsed_leases> deliveries::take_lapsed() {
  std::vector<lapsed_leases> all;
  for (auto& [name, each] : impl_->groups) {
    const auto some = each.leading.take_lapsed();
    all.insert(all.end(), some.begin(), some.end());
  }
  return all;
}

std::vector<consumer_id> deliveries::take_ended() { return std::exchange(impl_->ended, {}); }

// ---- Settling -----------------------------------------------------------------------------------

namespace {
/// A consumer that is not there holds nothing.
settling all_lost(std::span<const offset_range> ranges) {
  settling answer;
  std::ranges::copy_if(ranges, std::back_inserter(answer.lost),
                       [](const auto& each) { return each.first < each.end; });
  return answer;
}
} // namespace

settling deliveries::ack(consumer_id who, std::span<const offset_range> ranges) {
  auto* const member = impl_->of(who);
  return member ? member->leading.ack(member->state, impl_->gathered, who, ranges)
                : all_lost(ranges);
}

settling deliveries::hold(consumer_id who, std::span<const offset_range> ranges) {
  return impl_->consumers.at(who)->leading.hold(who, ranges);
}

bool deliveries::has_holds(std::string_view group) const {
  const auto member = impl_->peek(group);
  return (member && member->leading.has_holds()) ||
         impl_->state.transactions.parts().has_holds(group);
}

settling deliveries::nack(consumer_id who, message_offset offset, std::optional<milliseconds> delay,
                          std::string reason, const moment& told, double random,
                          after_failure then) {
  const auto now = impl_->timely(told);
  auto* const member = impl_->of(who);
  const auto one = just(offset);
  return member ? member->leading.nack(member->state, impl_->gathered, who, offset, delay,
                                       std::move(reason), now, random, then)
                : all_lost({&one, 1});
}

void deliveries::worked(consumer_id who, wall_time now) {
  if (auto* const member = impl_->of(who))
    member->leading.worked(who, now);
}

std::optional<held_message> deliveries::held(consumer_id who, message_offset offset) const {
  const auto* const member = impl_->of(who);
  if (!member)
    return std::nullopt;
  auto found = member->leading.held(who, offset);
  if (found)
    found->group = member->state.name();
  return found;
}

std::vector<offset_range> deliveries::held_by(consumer_id who) const {
  const auto* const member = impl_->of(who);
  return member ? member->leading.held_by(who) : std::vector<offset_range>{};
}

settling deliveries::extend(consumer_id who, std::span<const offset_range> ranges,
                            milliseconds lease, const moment& now) {
  auto* const member = impl_->of(who);
  return member ? member->leading.extend(member->state, who, ranges, lease, now) : all_lost(ranges);
}

result<settling> deliveries::lend(consumer_id who, std::span<const offset_range> ranges,
                                  consumer_id to, milliseconds lease, const moment& now) {
  auto* const member = impl_->consumers.at(who);
  auto done = member->leading.lend(member->state, who, ranges, to, lease, now);
  if (done)
    impl_->consumers[to] = member;
  return done;
}

settling deliveries::give_back(consumer_id who, std::span<const offset_range> ranges,
                               std::uint32_t attempt) {
  auto* const member = impl_->of(who);
  return member ? member->leading.give_back(member->state, who, ranges, attempt) : all_lost(ranges);
}

// ---- Time, proposals, deliveries ----------------------------------------------------------------

void deliveries::tick(const moment& told, double random) {
  const auto now = impl_->timely(told);
  for (auto& [name, each] : impl_->groups) {
    each.leading.tick(each.state, impl_->gathered, now, spread{random});
    each.leading.expire_in_order(each.state, impl_->state.expiries, now);
  }
}

std::optional<milliseconds> deliveries::next_tick() const {
  std::optional<milliseconds> next;
  for (const auto& [name, each] : impl_->groups) {
    const auto due = each.leading.next_tick();
    if (due && (!next || *due < *next))
      next = due;
  }
  return next;
}

void deliveries::appended(const group_record& r) {
  if (r.action == group_action::close || r.action == group_action::reopen)
    impl_->is_closing = r.action == group_action::close;
  if (stops_proposals(r.action))
    ++impl_->seeks_appended;
  if (auto* const member = impl_->find(r.group); member && r.action == group_action::purge)
    member->leading.pause();
}

bool deliveries::is_closing() const { return impl_->is_closing; }

bool deliveries::may_propose() const { return impl_->seeks_appended == 0; }

std::size_t deliveries::examine(const moment& now, const filter_lookup& look, std::size_t most,
                                const gap_lookup& gap_end) {
  advance(now.wall);
  const examination with{impl_->state.next, impl_->state.addressed, look, gap_end};
  std::size_t examined = 0;
  auto at = impl_->groups.upper_bound(impl_->last_examined);
  for (std::size_t served = 0; served < impl_->groups.size() && examined < most; ++served, ++at) {
    if (at == impl_->groups.end())
      at = impl_->groups.begin();
    auto& [state, leading] = at->second;
    examined += leading.examine(state, impl_->gathered, with, most - examined, impl_->wanted);
    if (examined >= most)
      impl_->last_examined = at->first;
  }
  return examined;
}

bool deliveries::rank(const moment& told, const priority_lookup& look, std::size_t most) {
  const auto now = impl_->timely(told);
  bool has_more = false;
  for (auto& [name, each] : impl_->groups)
    has_more |= each.leading.rank(each.state, impl_->state.next, now, look, most, impl_->wanted);
  return has_more;
}

std::optional<proposal> deliveries::propose(const moment& told, double random, burials letters) {
  const auto now = impl_->timely(told);
  if (!may_propose())
    return std::nullopt;
  if (!impl_->begun)
    impl_->arrivals.note(impl_->state.next, now.steady);
  for (auto& [name, each] : impl_->groups) {
    if (!impl_->begun) {
      each.leading.inherit(impl_->state.next);
      each.leading.begin(each.state, impl_->gathered, now, spread{random});
      each.leading.expire_in_order(each.state, impl_->state.expiries, now);
    }
    each.leading.prepare(each.state, impl_->gathered, now);
    if (letters == burials::proposed)
      each.leading.bury_waiting(each.state, impl_->gathered, now);
  }
  impl_->begun = true;
  std::erase_if(impl_->groups, [this](const auto& each) {
    const auto& [state, leading] = each.second;
    return impl_->is_dormant(state) && leading.consumer_count() == 0 && leading.out_count() == 0 &&
           !leading.has_pending_letters();
  });
  auto next = impl_->gathered.next();
  if (next && letters == burials::postponed)
    for (auto& changes : next->record.groups)
      if (auto* const member = impl_->find(changes.group))
        member->leading.postpone_burials(member->state, changes);
  return next;
}

std::vector<delivery_order> deliveries::deliver(const moment& told, const message_lookup& look,
                                                std::size_t most) {
  const auto now = impl_->timely(told);
  std::vector<delivery_order> orders;
  auto at = impl_->groups.upper_bound(impl_->last_group);
  for (std::size_t served = 0; served < impl_->groups.size() && orders.size() < most; ++served) {
    if (at == impl_->groups.end())
      at = impl_->groups.begin();
    const auto before = orders.size();
    at->second.leading.deliver(at->second.state, impl_->state.next, now, look, most - before,
                               orders, impl_->wanted);
    if (orders.size() > before)
      impl_->last_group = at->first;
    ++at;
  }
  return orders;
}

std::vector<message_offset> deliveries::wanted() {
  const auto asked = std::exchange(impl_->wanted, {});
  return {asked.begin(), asked.end()};
}

} // namespace waybill
