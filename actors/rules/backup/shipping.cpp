// The steps of shipping one partition: entries first, the state last.
#include "actors/rules/backup/shipping.hpp"

#include "storage/checkpoint_codec.hpp"
#include "storage/model/entries_codec.hpp"

#include <algorithm>
#include <optional>

namespace waybill {

namespace {

/// Each step returns false after it has set the outcome.
class shipment {
public:
  shipment(const shipping_goal& goal, shipping_source& source, shipping_sink& sink,
           shipped_log& log)
      : goal_{goal}, source_{source}, sink_{sink}, log_{log} {}

  result<shipping_outcome> run() {
    // Only the leader can tell a diverged log from a stale description.
    const bool is_in_doubt =
        goal_.commit.index <= log_.end().at.index && goal_.commit != log_.end().at;
    if ((is_in_doubt && !read_slice(no_end)) || !read_up_to(goal_.commit.index))
      return outcome_;
    if (log_.is_restorable() && !goal_.wants_state)
      return outcome_;
    if (read_state() && !log_.is_restorable())
      stop(kind::incomplete, "the node has deleted entries up to " +
                                 std::to_string(log_.last_missing().value) +
                                 ", and has no usable checkpoint after them yet");
    // A state that was only wanted may fail.
    if (outcome_ && outcome_->what == kind::incomplete && log_.is_restorable())
      return shipping_outcome{};
    return outcome_;
  }

private:
  using kind = shipping_outcome::kind;
  static constexpr log_index no_end{UINT64_MAX};

  bool stop(kind what, std::string detail) {
    outcome_ = shipping_outcome{what, std::move(detail)};
    return false;
  }
  bool unreadable(const failure& why) {
    return stop(why.code == ec::unknown_topic ? kind::deleted : kind::incomplete, why.detail);
  }
  bool taken(const result<void>& by_sink) {
    if (!by_sink)
      outcome_ = by_sink.error();
    return static_cast<bool>(by_sink);
  }

  bool read_up_to(log_index index) {
    while (log_.end().at.index < index) {
      const auto before = log_.end().at.index;
      if (!read_slice(goal_.is_cut ? index : no_end))
        return false;
      if (log_.end().at.index == before)
        return stop(kind::incomplete,
                    "the leader cannot send entry " + std::to_string(before.value + 1) + " yet");
    }
    return true;
  }

  bool read_slice(log_index last) {
    const auto slice = source_.read_log(goal_.partition, log_.end().at);
    if (!slice)
      return unreadable(slice.error());
    if (!slice->diverged.empty())
      return stop(kind::diverged, slice->diverged);
    auto entries = decode_entries_in_place(slice->entries, slice->count);
    if (!entries)
      return unreadable(entries.error());
    if (!entries->empty() && entries->front().partition != goal_.partition.id)
      return stop(kind::incomplete, "the node sent entries of another partition");
    const bool is_trimmed =
        !entries->empty() && entries->front().index <= last && entries->back().index > last;
    while (is_trimmed && entries->back().index > last)
      entries->pop_back();
    auto bytes = slice->entries.view();
    for (std::span<const entry> rest{*entries}; !rest.empty();) {
      std::size_t count = 1;
      while (count < rest.size() && rest[count].index.value == rest[0].index.value + count)
        ++count;
      const auto last_body = rest[count - 1].body.view();
      const auto size =
          static_cast<std::size_t>(last_body.data() - bytes.data()) + last_body.size();
      const auto run = rest.first(count);
      if (!put(run_of(run), run, slice->entries.slice(bytes.substr(0, size))))
        return false;
      rest = rest.subspan(count);
      bytes.remove_prefix(size);
    }
    return is_trimmed || slice->end.at.index <= log_.end().at.index ||
           put({slice->end, slice->end}, {}, {});
  }

  bool put(const log_run& run, std::span<const entry> entries, const shared_bytes& bytes) {
    if (auto objection = log_.objection_to(run); !objection.empty())
      return stop(kind::diverged, std::move(objection));
    if (!taken(sink_.put_run(goal_.partition.id, run, entries, bytes)))
      return false;
    log_.append(run);
    if (awaited_ && run.from.at.index <= awaited_->index && awaited_->index <= run.to.at.index) {
      const auto into = awaited_->index.value - run.from.at.index.value;
      if (awaited_->hash == (into == 0 ? run.from.at.hash : entries[into - 1].hash))
        awaited_.reset();
    }
    return true;
  }

  /// A state that turns out invalid is no error: the next call finds a newer one.
  bool read_state() {
    const auto missing = log_.last_missing().value;
    state_request request{log_.end().at,
                          std::max(log_.state(), log_index{missing == 0 ? 0 : missing - 1})};
    state_slice slice;
    std::string encoded;
    do {
      if (!read_next(request, slice))
        return false;
      encoded += slice.checkpoint.view();
    } while (encoded.size() < slice.checkpoint_bytes && slice.checkpoint.size() > 0);
    if (encoded.empty())
      return true;
    const auto state = decode_checkpoint(encoded);
    if (!state)
      return unreadable(state.error());
    if (log_.lacks_for(*state))
      return true;
    const auto id = goal_.partition.id;
    if (!taken(sink_.begin_state(id, *state, shared_bytes{std::move(encoded)})) ||
        !read_letters(request, slice))
      return false;
    // A forced leader may replace the log between the state and the entries before it.
    const auto at = point_of(state->state);
    if (at.at.index > log_.end().at.index)
      awaited_ = at.at;
    if (!read_up_to(at.at.index))
      return false;
    if (awaited_ || log_.lacks_for(*state))
      return true;
    if (!taken(sink_.finish_state(id, at)))
      return false;
    log_.add_state(at.at.index);
    return true;
  }

  /// Begins with the dead letters that came with the checkpoint's last part.
  bool read_letters(state_request& request, state_slice& slice) {
    for (;;) {
      if (slice.letter_count > 0 && !taken(sink_.put_letters(goal_.partition.id, slice.letters)))
        return false;
      if (slice.is_last)
        return true;
      if (!read_next(request, slice))
        return false;
    }
  }

  bool read_next(state_request& request, state_slice& slice) {
    auto next = source_.read_state(goal_.partition, request);
    if (!next)
      return unreadable(next.error());
    slice = *std::move(next);
    if (!slice.is_last && slice.checkpoint.size() == 0 && slice.letter_count == 0)
      return stop(kind::incomplete, "the node sent an empty part of a checkpoint");
    request.snapshot = slice.snapshot;
    request.checkpoint_from += slice.checkpoint.size();
    request.letters_from += slice.letter_count;
    return true;
  }

  const shipping_goal& goal_;
  shipping_source& source_;
  shipping_sink& sink_;
  shipped_log& log_;
  std::optional<log_position> awaited_; ///< a state's position, until the log has passed through it
  result<shipping_outcome> outcome_{shipping_outcome{}};
};

} // namespace

result<shipping_outcome> ship(const shipping_goal& goal, shipping_source& source,
                              shipping_sink& sink, shipped_log& log) {
  return shipment{goal, source, sink, log}.run();
}

} // namespace waybill
