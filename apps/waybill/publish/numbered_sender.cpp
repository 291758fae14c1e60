// The sender of a resumable publish.
#include "apps/waybill/publish/line_sender.hpp"

#include "storage/model/assert.hpp"
#include "storage/model/growth.hpp"

#include <algorithm>
#include <condition_variable>
#include <iterator>
#include <thread>

namespace waybill::cli {

namespace {

/// A node may hear of a growth later than the partition that has refused a batch for it.
constexpr std::chrono::milliseconds growth_timeout{30'000}, growth_poll_interval{100};
/// How long a line waits for more lines to join its batch.
constexpr std::chrono::milliseconds linger{200};

/// The messages' sizes, as the node counts them.
std::vector<std::uint64_t> bytes_of(const std::vector<outgoing_message>& messages) {
  std::vector<std::uint64_t> all;
  for (const auto& each : messages) {
    all.push_back(each.key.size() + each.body.size());
    for (const auto& [name, value] : each.headers)
      all.back() += name.size() + value.size();
  }
  return all;
}

batch_cutter::options cutter_options(const envelope& e) {
  batch_cutter::options options;
  options.line_overhead += e.key.size();
  for (const auto& [name, value] : e.extra)
    options.line_overhead += name.size() + value.size() + 32;
  if (e.deliver_at || e.expires)
    options.line_overhead += 48;
  return options;
}

} // namespace

struct sent_batch {
  std::uint32_t lane = 0;
  line_batch batch;
  bool taken = false; ///< the node had the batch's number when the producer was opened
  /// Set if the batch is sent to find out whether this is the same input.
  std::optional<compared_batch> compared{};
  std::uint64_t recorded = 0; ///< lines up to here have their receipt in the file
};

namespace {

void settle_confirmed(send_state& state, const sent_batch& sent,
                      const std::vector<receipt>& receipts) {
  const auto& lines = sent.batch.lines;
  WAYBILL_ASSERT(receipts.size() == lines.size());
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const fate how = lines[i].number <= sent.recorded ? fate::recorded
                     : sent.taken                     ? fate::earlier
                                                      : fate::confirmed;
    const bool write = state.log.wants_receipts();
    state.log.settle(lines[i].number,
                     {how, write ? to_string(receipts[i]) : std::string{}, {}, lines[i].newline});
  }
}

/// @returns whether another input was the cause
bool told_other_input(send_state& state, sent_batch& sent, const failure& why) {
  if (!sent.compared || why.code != ec::number_reused)
    return false;
  state.stop({why.code,
              "Line " + std::to_string(sent.batch.last()) +
                  ", or one shortly before it, differs from what this producer sent under that "
                  "number: this is a different input. Use a new producer name for a new input.",
              std::move(sent.compared)});
  for (auto& line : sent.batch.lines)
    state.give_up(std::move(line), why);
  return true;
}

void settle_failed(send_state& state, sent_batch& sent, const failure& why) {
  if (told_other_input(state, sent, why))
    return;
  const bool forgotten = why.code == ec::too_old_to_know || why.code == ec::number_reused;
  if (sent.taken && !sent.batch.alone) {
    // The batch is in the log, and was sent again only for its receipts. `number_reused`: an
    // earlier run cut the batch elsewhere, since its input paused there.
    if (!forgotten)
      state.stop({why.code, why.detail});
    for (const auto& line : sent.batch.lines)
      state.log.settle(
          line.number,
          {line.number <= sent.recorded ? fate::recorded : fate::earlier, {}, {}, line.newline});
    return;
  }
  const bool goes_on = sent.batch.alone &&
                       (is_about_size(why.code) || (sent.taken && why.code == ec::too_old_to_know));
  // No later batch of this partition may be taken before this one: a later run could not see the
  // gap.
  if (!goes_on)
    state.stop({why.code, why.detail});
  for (auto& line : sent.batch.lines)
    state.give_up(std::move(line), why);
}

failure not_sent() {
  return not_applied({ec::stopping, "not sent, because of an earlier failure"});
}

failure no_leader(std::uint32_t partition) {
  return {ec::partition_offline,
          "partition " + std::to_string(partition) +
              " had no leader when this run began: `waybill topic describe` says why"};
}

} // namespace

/// A partition has one batch under way. While a batch is compared, nothing new is sent.
struct numbered_sender::under_way {
  std::mutex mutex;
  std::condition_variable freed;
  std::vector<bool> busy;
  std::size_t compared = 0;
  /// Their producer has ended because the topic has grown. Some of them may be stored.
  std::vector<std::shared_ptr<sent_batch>> interrupted;

  void interrupt(std::shared_ptr<sent_batch> sent) {
    const std::lock_guard lock{mutex};
    interrupted.push_back(std::move(sent));
  }
  bool is_interrupted() {
    const std::lock_guard lock{mutex};
    return !interrupted.empty();
  }
  void take(std::uint32_t index, reason why) {
    std::unique_lock lock{mutex};
    freed.wait(lock, [&] { return !busy[index] && (why == reason::is_compared || compared == 0); });
    busy[index] = true;
    compared += why == reason::is_compared;
  }
  void release(std::uint32_t index, reason why) {
    const std::lock_guard lock{mutex};
    busy[index] = false;
    compared -= why == reason::is_compared;
    freed.notify_all();
  }
  void wait_all() {
    std::unique_lock lock{mutex};
    freed.wait(lock, [&] { return std::find(busy.begin(), busy.end(), true) == busy.end(); });
  }
};

producer numbered_sender::target::open(std::size_t growths) const {
  auto own = options;
  own.name = grown_producer(options.name, growths);
  own.follows_growth = true;
  return cluster.producer(topic, std::move(own));
}

numbered_sender::numbered_sender(target to, producer first, envelope e,
                                 std::shared_ptr<send_state> state, std::uint64_t recorded,
                                 sent_as how)
    : target_{std::move(to)}, envelope_{std::move(e)}, state_{std::move(state)},
      recorded_{recorded}, numbers_{how, {}}, under_way_{std::make_shared<under_way>()} {
  add_stage(std::move(first));
  add_later_stages();
  std::vector<last_batch> last;
  for (const auto& each : stages_)
    std::ranges::copy_n(each.sender.last_batches().begin(), each.count, std::back_inserter(last));
  numbers_ = {how, last};
  if (const auto other = numbers_.other_way())
    throw client_error{{ec::bad_argument, sent_another_way(*other)}};
}

void numbered_sender::add_stage(producer opened) {
  const auto count = opened.pinned_partitions();
  if (count == 0)
    throw client_error{{ec::partition_offline,
                        "A partition of " + target_.topic +
                            " has no leader, so it is unknown where earlier runs sent their lines. "
                            "Run the same command again when it has one."}};
  const auto last = opened.last_batches();
  const auto first_lane = static_cast<std::uint32_t>(lanes_.size());
  for (std::uint32_t partition = 0; partition < count; ++partition) {
    auto& added = lanes_.emplace_back(cutter_options(envelope_));
    added.stage = stages_.size();
    added.partition = partition;
    added.last = batch_numbers::line_of(last[partition].number);
    added.last_messages = last[partition].messages;
    added.is_known = last[partition].is_known;
    if (added.last > 0)
      ends_.emplace(added.last, first_lane + partition);
  }
  stages_.push_back({std::move(opened), first_lane, count});
  const std::lock_guard lock{under_way_->mutex};
  under_way_->busy.resize(lanes_.size());
}

void numbered_sender::add_later_stages() {
  while (stages_.back().count < stages_.back().sender.partitions())
    add_stage(target_.open(stages_.size()));
}

/// The new opening fences what is still on its way, so the stage's last numbers are final.
void numbered_sender::close_stage() {
  auto& closed = stages_.back();
  for (const auto until = clock::now() + growth_timeout;;) {
    closed.sender = target_.open(stages_.size() - 1);
    if (closed.sender.partitions() > closed.count)
      break;
    if (clock::now() >= until)
      throw client_error{{ec::timed_out, "The node does not know the new partitions of " +
                                             target_.topic + ": run the same command again."}};
    std::this_thread::sleep_for(growth_poll_interval);
  }
  const auto last = closed.sender.last_batches();
  for (auto& each : std::span{lanes_}.subspan(closed.first_lane)) {
    each.last = std::max(each.last, batch_numbers::line_of(last[each.partition].number));
    each.is_known = last[each.partition].is_known;
  }
}

/// Batches that are stored are repeated for their receipts. The lines of the others go on, in
/// order.
void numbered_sender::follow_growth() {
  if (!under_way_->is_interrupted())
    return;
  send_all_that_waits();
  under_way_->wait_all();
  auto batches = std::exchange(under_way_->interrupted, {});
  std::ranges::sort(batches, {}, [](const auto& each) { return each->batch.last(); });
  const auto next_stage = stages_.size();
  try {
    close_stage();
    add_later_stages();
  } catch (const client_error& e) {
    for (const auto& each : batches)
      settle_failed(*state_, *each, perhaps_applied({e.code(), e.what()}));
    return;
  }
  std::vector<numbered_line> lines;
  for (const auto& each : batches)
    if (!lanes_[each->lane].is_known)
      settle_failed(*state_, *each, perhaps_applied(no_leader(lanes_[each->lane].partition)));
    else if (each->batch.last() <= lanes_[each->lane].last)
      transmit(each);
    else
      std::ranges::move(each->batch.lines, std::back_inserter(lines));
  std::ranges::sort(lines, {}, &numbered_line::number);
  for (auto& each : lines) {
    const auto to = lane_of(each, next_stage);
    route(to, std::move(each));
  }
}

bool numbered_sender::begin_text(std::uint64_t line) {
  if (const auto unknown = numbers_.awaits(line)) {
    state_->stop({ec::partition_offline,
                  "Partition " + std::to_string(lanes_[*unknown].partition) +
                      " is unavailable, so it is unknown whether an earlier run sent line " +
                      std::to_string(line) +
                      " unchanged, with its byte-order mark or carriage return. Run the same "
                      "command again when the partition has a leader."});
    return true;
  }
  const bool as_text = numbers_.begin_text(line);
  if (const auto other = numbers_.other_way())
    state_->stop({ec::bad_argument, sent_another_way(*other)});
  return as_text;
}

/// Lines without a key go in blocks, so that batches fill. If other lines have keys, a line without
/// one goes by its number. A line belongs to the first stage that may have it, or else to the last.
std::uint32_t numbered_sender::lane_of(const numbered_line& line, std::size_t first_stage) {
  const auto key =
      envelope_.read ? envelope_.read(line.body).key : std::string{envelope_.key_of(line)};
  constexpr batch_cutter::options rule;
  const bool have_keys = line.key || envelope_.key_field > 0 || envelope_.read;
  for (auto at = first_stage;; ++at) {
    const auto& each = stages_[at];
    auto to = each.first_lane;
    if (!key.empty())
      to += partition_of_key(key, each.count, each.sender.partitioner());
    else if (have_keys)
      to += line.number % each.count;
    else // which lines come to a later stage is not always known
      to += (at == 0 ? lines_without_key_++ : line.number) / rule.block_lines % each.count;
    if (at + 1 == stages_.size() || line.number <= lanes_[to].last || !lanes_[to].is_known)
      return to;
  }
}

/// Whether a partition's last batch ended with this line, which now goes to another partition. Then
/// nobody knows of any line whether the node has it.
bool numbered_sender::was_elsewhere(const numbered_line& line, std::uint32_t index) {
  const auto end = ends_.begin();
  if (end == ends_.end() || end->first > line.number)
    return false;
  const bool is_other = end->first != line.number || end->second != index;
  ends_.erase(end);
  if (is_other)
    state_->stop(
        {ec::bad_argument, "Line " + std::to_string(line.number) +
                               " had a different key when this producer sent it: the input or the "
                               "key field has changed. Use a new producer name for a new input."});
  return is_other;
}

void numbered_sender::send(numbered_line line) {
  follow_growth();
  last_line_ = line.number;
  const auto to = lane_of(line, 0);
  if (was_elsewhere(line, to))
    return state_->give_up(std::move(line), not_sent());
  route(to, std::move(line));
}

void numbered_sender::route(std::uint32_t index, numbered_line line) {
  if (const auto& l = lanes_[index];
      !l.is_known && (passes_blocked_ || l.stage + 1 < stages_.size())) {
    const auto why = no_leader(l.partition);
    passed_ = passed_.value_or(why);
    if (!passes_blocked_)
      state_->stop({why.code, why.detail});
    return state_->give_up(std::move(line), why);
  }
  if (line.number <= lanes_[index].last)
    return send_known(index, std::move(line));
  cut(index, std::move(line));
  const auto now = clock::now();
  for (std::uint32_t at = 0; at < lanes_.size(); ++at)
    if (lanes_[at].waits_since && now - *lanes_[at].waits_since >= linger)
      send_what_waits(at);
}

/// The node has this line already, if the input is the same. The lines of the node's last batch
/// show whether it is.
void numbered_sender::send_known(std::uint32_t index, numbered_line line) {
  auto& l = lanes_[index];
  const bool is_last = line.number == l.last;
  l.tail.push_back(std::move(line));
  release_tail(index, l.last_messages);
  if (!is_last)
    return;
  send_what_waits(index);
  if (l.tail.empty())
    return; // the number of lines in that batch is not known
  line_batch batch{
      0, {std::make_move_iterator(l.tail.begin()), std::make_move_iterator(l.tail.end())}, false};
  l.tail.clear();
  batch.alone = l.cutter.goes_alone(batch.lines.back());
  l.cutter.pass_over(batch.lines.size());
  submit(index, std::move(batch), reason::is_compared);
}

/// Releases all but the last `but` lines: they come before the batch that is compared.
void numbered_sender::release_tail(std::uint32_t index, std::size_t but) {
  auto& tail = lanes_[index].tail;
  while (tail.size() > but) {
    auto first = std::move(tail.front());
    tail.pop_front();
    cut(index, std::move(first));
  }
}

void numbered_sender::cut(std::uint32_t index, numbered_line line) {
  auto& l = lanes_[index];
  const bool is_known = line.number <= l.last;
  for (auto& batch : l.cutter.add(std::move(line)))
    submit(index, std::move(batch), reason::is_next);
  if (!l.cutter.holds_lines())
    l.waits_since.reset();
  else if (!l.waits_since && !is_known)
    l.waits_since = clock::now();
}

void numbered_sender::send_what_waits(std::uint32_t index) {
  auto& l = lanes_[index];
  l.waits_since.reset();
  if (auto batch = l.cutter.take())
    submit(index, std::move(*batch), reason::is_next);
}

void numbered_sender::send_all_that_waits() {
  for (std::uint32_t at = 0; at < lanes_.size(); ++at)
    send_what_waits(at);
}

void numbered_sender::idle() {
  follow_growth();
  send_all_that_waits();
}

void numbered_sender::finish() {
  for (std::uint32_t at = 0; at < lanes_.size(); ++at)
    release_tail(at, 0);
  do {
    idle();
    under_way_->wait_all();
  } while (under_way_->is_interrupted());
}

void numbered_sender::ended() {
  for (const auto& each : lanes_)
    if (last_line_ < each.last && !state_->stopped())
      state_->stop({ec::bad_argument, "The input ends at line " + std::to_string(last_line_) +
                                          ", but the node has lines of this producer up to " +
                                          std::to_string(each.last) +
                                          ": this is a different input, or it was truncated. Use a "
                                          "new producer name for a new input."});
  if (passed_)
    state_->stop({passed_->code, passed_->detail});
}

void numbered_sender::settle_earlier(const line_batch& batch, fate how) {
  for (const auto& line : batch.lines)
    state_->log.settle(line.number, {how, {}, {}, line.newline});
}

/// A batch that need not be sent is settled here.
bool numbered_sender::must_be_sent(std::uint32_t index, const line_batch& batch) {
  const auto last = lanes_[index].last;
  const bool taken = batch.last() <= last;
  if (batch.last() <= recorded_ && lanes_[index].is_known) {
    if (taken) {
      settle_earlier(batch, fate::recorded);
      return false;
    }
    state_->stop({ec::bad_argument, "There are receipts for line " + std::to_string(batch.last()) +
                                        ", but the node has nothing of this producer beyond line " +
                                        std::to_string(last) + " in partition " +
                                        std::to_string(lanes_[index].partition) +
                                        ": this is a different topic, or the name was released. "
                                        "Check the receipts with `waybill verify --file`."});
  }
  // A line that travels alone may have been refused for its size while later lines were taken. Only
  // the node can say.
  if (taken && !batch.alone && !state_->log.wants_receipts()) {
    settle_earlier(batch, fate::earlier);
    return false;
  }
  return true;
}

void numbered_sender::submit(std::uint32_t index, line_batch batch, reason why) {
  if (why == reason::is_next && !must_be_sent(index, batch))
    return;
  const bool taken = batch.last() <= lanes_[index].last;
  auto sent =
      std::make_shared<sent_batch>(sent_batch{index, std::move(batch), taken, {}, recorded_});
  if (why == reason::is_compared)
    sent->compared.emplace();
  transmit(sent);
}

void numbered_sender::transmit(const std::shared_ptr<sent_batch>& sent) {
  const auto why = sent->compared ? reason::is_compared : reason::is_next;
  auto& batch = sent->batch;
  under_way_->take(sent->lane, why);
  if (state_->stopped()) {
    under_way_->release(sent->lane, why);
    for (auto& line : batch.lines)
      state_->give_up(std::move(line), not_sent());
    return;
  }
  std::vector<outgoing_message> messages;
  messages.reserve(batch.lines.size());
  for (const auto& line : batch.lines)
    messages.push_back(message_of(envelope_, line));
  const auto number = numbers_.number_of(batch.last());
  const auto& to = lanes_[sent->lane];
  if (sent->compared)
    sent->compared = {to.partition, number,  bytes_of(messages), !envelope_.extra.empty(),
                      batch.last(), to.stage};
  auto done = [state = state_, all = under_way_, why, sent](result<std::vector<receipt>> r) {
    if (r)
      settle_confirmed(*state, *sent, *r);
    else if (r.error().code == ec::partitions_changed)
      all->interrupt(sent);
    else
      settle_failed(*state, *sent, r.error());
    all->release(sent->lane, why);
  };
  stages_[to.stage].sender.send_numbered(to.partition, number, std::move(messages),
                                         std::move(done));
}

} // namespace waybill::cli
