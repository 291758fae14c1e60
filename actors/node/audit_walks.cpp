// Runs audits in turns: reads logs and dead letters, answers the askers, and raises the alarm.
#include "actors/node/audit_walks.hpp"

#include "actors/limit_gauge.hpp"

#include <utility>

namespace waybill {

namespace {

constexpr std::size_t piece_bytes = 4u << 20;
constexpr std::size_t letters_piece = 1'000;
constexpr std::size_t unreadable_max = 1'000; ///< entries; a walk that meets more ends there
/// An asker gives up after a second at the earliest.
constexpr milliseconds ask_again{200};
constexpr milliseconds answer_within{500};
constexpr milliseconds abandoned_after{30'000};
/// On a disk that stays short, each attempt may lose its pin.
constexpr std::size_t attempts_max = 5;

failure no_leader_now() { return {ec::not_leader, "the partition has no leader now: try again"}; }

std::string first_fault(const audited_partition& books) {
  if (!books.faults.empty())
    return books.faults.front();
  for (const auto& group : books.groups)
    if (!group.balances)
      return "the books of group " + group.group + " do not balance";
  const auto found = std::to_string(books.confirmed.count) + " messages confirmed, " +
                     std::to_string(books.live.count) + " there and " +
                     std::to_string(books.dropped.count) + " dropped";
  return books.confirmed == (books.live + books.dropped).count
             ? found + ": the counts match, but the messages differ"
             : found;
}

} // namespace

/// Numbers begin at the current time, so that an earlier auditor's numbers name nothing here.
audit_walks::audit_walks(reader self, context_ptr node)
    : self_{self}, node_{std::move(node)}, newest_{static_cast<std::uint64_t>(
                                               now_of(*self).wall.time_since_epoch().count())} {}

// ---- The askers ---------------------------------------------------------------------------------

caf::result<audit_answer>
audit_walks::ask(partition_id partition, const caf::strong_actor_ptr& copy, std::uint64_t number) {
  if (number == 0) {
    const auto begun = begin(partition, copy);
    if (!begun)
      return to_error(begun.error());
    number = (*begun)->number;
  }
  const auto found = all_.find(number);
  const auto is_same = [&](const walk& w) {
    return w.partition == partition && caf::actor_cast<caf::strong_actor_ptr>(w.copy) == copy;
  };
  if (found == all_.end() || !is_same(*found->second))
    return to_error(
        {ec::not_leader, "this audit is no longer running on this node; start it again"});
  const auto w = found->second;
  if (w->outcome) {
    all_.erase(found);
    if (!*w->outcome)
      return to_error(w->outcome->error());
    return audit_answer{0, w->last, w->last, **w->outcome};
  }
  if (w->waiting.pending()) // an asker that asks again has given up its last question
    w->waiting.deliver(audit_answer{number, w->next, w->last, {}});
  w->asked = now_of(*self_).steady;
  w->waiting = self_->make_response_promise<audit_answer>();
  return w->waiting;
}

void audit_walks::look(std::uint64_t number) {
  const auto found = all_.find(number);
  if (found == all_.end())
    return;
  auto& w = *found->second;
  const auto waited = now_of(*self_).steady - w.asked;
  if (!w.waiting.pending() && waited >= abandoned_after) {
    all_.erase(found);
    return;
  }
  if (w.waiting.pending() && waited >= answer_within)
    w.waiting.deliver(audit_answer{number, w.next, w.last, {}});
  self_->delayed_send(self_, ask_again, atom::audit_v, number);
}

void audit_walks::end(const walk_ptr& w, result<books_ptr> outcome) {
  w->pin.reset();
  w->books.reset();
  w->outcome = std::move(outcome);
  if (!*w->outcome)
    count(audit_verdict::unread);
  if (!w->waiting.pending())
    return; // the outcome is kept for the next question
  all_.erase(w->number);
  if (*w->outcome)
    w->waiting.deliver(audit_answer{0, w->last, w->last, **w->outcome});
  else
    w->waiting.deliver(to_error(w->outcome->error()));
}

std::function<void(const caf::error&)> audit_walks::fails(const walk_ptr& w) {
  return [this, w](const caf::error& why) { end(w, to_failure(why)); };
}

// ---- The walk -----------------------------------------------------------------------------------

result<audit_walks::walk_ptr> audit_walks::begin(partition_id partition,
                                                 const caf::strong_actor_ptr& copy) {
  const auto asked = caf::actor_cast<audited_actor>(copy);
  if (!asked)
    return no_leader_now();
  const auto w = std::make_shared<walk>(walk{++newest_, partition, asked, now_of(*self_).steady});
  all_.emplace(w->number, w);
  self_->delayed_send(self_, ask_again, atom::audit_v, w->number);
  attempt(w);
  return w;
}

void audit_walks::attempt(const walk_ptr& w) {
  const auto writer = find_role<storage_writer_actor>(self_->system(), role::storage_writer);
  if (!writer)
    return end(w, no_leader_now());
  if (++w->attempts > attempts_max)
    return end(w, failure{ec::limit_reached,
                          "the disk of node " + node_->node +
                              " is so short of space that old data was deleted under the audit " +
                              std::to_string(attempts_max) +
                              " times: free some space, and audit again"});
  w->pin = node_->data->pin_log(w->partition);
  w->next = log_index{1};
  w->unreadable = 0;
  w->groups.clear();
  self_->request(w->copy, patience(), atom::basis_v)
      .then(
          [this, w, writer](const basis_ptr& basis) {
            self_->request(writer, patience(), atom::record_v, record_list{})
                .then([this, w, basis](done) { read_behind(w, *basis); }, fails(w));
          },
          fails(w));
}

void audit_walks::read_behind(const walk_ptr& w, const audit_basis& basis) {
  auto dropped = node_->data->dropped(w->partition);
  if (w->pin->is_revoked())
    return attempt(w);
  if (!dropped)
    return end(w, dropped.error());
  w->books.emplace(basis, *std::move(dropped));
  w->last = basis.state.at.index;
  for (const auto& group : basis.state.groups)
    w->groups.push_back(group.group);
  reading_.push_back(w);
  if (reading_.size() == 1)
    self_->send(self_, atom::tick_v);
}

void audit_walks::step() {
  if (reading_.empty())
    return;
  const auto w = reading_.front();
  reading_.pop_front();
  if (all_.contains(w->number)) // else the audit was abandoned
    go_on(w);
  if (!reading_.empty()) // behind all that waits in the mailbox
    self_->send(self_, atom::tick_v);
}

void audit_walks::go_on(const walk_ptr& w) {
  if (w->next > w->last && w->groups.empty())
    return close(w);
  const bool reads_log = w->next <= w->last;
  const auto read = reads_log ? read_piece(*w) : read_letters(*w);
  if (reads_log && w->pin->is_revoked())
    return attempt(w);
  if (!read)
    return end(w, read.error());
  w->pin->narrow_to({w->next, w->last});
  reading_.push_back(w);
}

/// A damaged entry is one fault, and the walk goes on after it. An entry that is unreadable only at
/// this moment is no fault.
result<void> audit_walks::read_piece(walk& w) {
  const auto piece = node_->data->read(w.partition, w.next, piece_bytes);
  const log_index behind{w.last.value + 1};
  if (!piece && piece.error().code != ec::damaged)
    return piece.error();
  if (!piece) {
    w.books->unreadable(piece.error().detail);
    w.next = ++w.unreadable < unreadable_max ? log_index{w.next.value + 1} : behind;
    return {};
  }
  for (const auto& e : *piece)
    w.books->entry(e);
  w.next = piece->empty() ? behind : log_index{piece->back().index.value + 1};
  return {};
}

result<void> audit_walks::read_letters(walk& w) {
  const auto& group = w.groups.back();
  const auto piece =
      node_->data->dead_letters(w.partition, group, w.letters_from, letters_piece, piece_bytes);
  if (!piece && piece.error().code != ec::damaged)
    return piece.error();
  if (!piece)
    w.books->unreadable(piece.error().detail);
  if (!piece || piece->empty()) {
    w.groups.pop_back();
    w.letters_from = {};
    return {};
  }
  for (const auto& letter : *piece)
    w.books->dead_letter(group, letter.offset);
  w.letters_from = message_offset{piece->back().offset.value + 1};
  return {};
}

void audit_walks::close(const walk_ptr& w) {
  self_->request(w->copy, patience(), atom::basis_v)
      .then(
          [this, w](const basis_ptr& later) {
            w->books->meanwhile(later->state);
            const auto closed = std::make_shared<const audited_partition>(w->books->close());
            tell_balance(partition_name(later->topic, w->partition.number), *w, *closed);
            end(w, closed);
          },
          fails(w));
}

// ---- The findings -------------------------------------------------------------------------------

void audit_walks::count(audit_verdict how) const {
  ++node_->figures->audits[static_cast<std::size_t>(how)];
}

/// A difference raises an alarm, whoever asked for the audit.
void audit_walks::tell_balance(const std::string& subject, const walk& w,
                               const audited_partition& books) {
  if (books.balances)
    balanced_[books.partition] = books.at.index;
  count(books.balances ? audit_verdict::balance : audit_verdict::differ);
  raise_alarm(*self_,
              {"books-unbalanced", subject, alarm_level::critical,
               books.balances
                   ? "an audit of " + subject_text(subject) + " has found no difference"
                   : "an audit of " + subject_text(subject) + " found: " + difference(w, books),
               !books.balances});
}

/// Names the group and its messages. If only sums differ, says when the books last balanced.
std::string audit_walks::difference(const walk& w, const audited_partition& books) const {
  if (const auto& named = w.books->most_telling_fault(); !named.empty())
    return named;
  const auto last = balanced_.find(books.partition);
  return first_fault(books) + (last == balanced_.end()
                                   ? std::string{}
                                   : ", since entry " + std::to_string(last->second.value) +
                                         ", where they last balanced");
}

} // namespace waybill
