// The plain and the numbered sender of a publish's lines.
#include "apps/waybill/publish/line_sender.hpp"

#include "storage/model/assert.hpp"

#include <algorithm>
#include <condition_variable>
#include <iterator>

namespace waybill::cli {

namespace {

/// How long a line waits for more lines to join its batch.
constexpr std::chrono::milliseconds linger{200};

/// A size error is the fault of one message; its neighbours may well be taken.
bool is_about_size(ec code) { return code == ec::message_too_large || code == ec::batch_too_large; }

template <class T>
std::optional<T> either(const std::optional<when>& from) {
  const auto* found = from ? std::get_if<T>(&*from) : nullptr;
  return found ? std::optional{*found} : std::nullopt;
}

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

outgoing_message message_of(const envelope& e, numbered_line line) {
  if (e.read)
    return e.read(line.body);
  outgoing_message m;
  m.key = e.key_of(line);
  m.headers = e.extra;
  m.body = std::move(line.body);
  m.deliver_at = either<wall_time>(e.deliver_at);
  m.delay = either<milliseconds>(e.deliver_at);
  m.expires = either<wall_time>(e.expires);
  m.time_to_live = either<milliseconds>(e.expires);
  return m;
}

std::string_view envelope::key_of(const numbered_line& line) const {
  if (line.key)
    return *line.key;
  if (key_field == 0)
    return key;
  std::string_view rest{line.body};
  for (std::uint32_t field = 1; field < key_field; ++field) {
    const auto end = rest.find(separator);
    if (end == std::string_view::npos)
      return {};
    rest.remove_prefix(end + 1);
  }
  return rest.substr(0, rest.find(separator));
}

// ---- What is shared -----------------------------------------------------------------------------

void send_state::stop(send_stop why) {
  const std::lock_guard lock{mutex_};
  if (!stop_)
    stop_ = std::move(why);
}

std::optional<send_stop> send_state::stopped() const {
  const std::lock_guard lock{mutex_};
  return stop_;
}

void send_state::give_up(numbered_line line, const failure& why) {
  {
    const std::lock_guard lock{mutex_};
    auto& alike =
        failures_.try_emplace(why.code, given_up_lines{why, line.number, 0}).first->second;
    ++alike.count;
    if (why.effect == request_effect::unknown) // they are reported together
      alike.why.effect = why.effect;
  }
  outcome given_up{fate::given_up, std::string{to_string(why.code)}, {}, line.newline};
  if (log.wants_bodies())
    given_up.body = std::move(line.body);
  log.settle(line.number, std::move(given_up));
}

std::vector<given_up_lines> send_state::failures() const {
  const std::lock_guard lock{mutex_};
  std::vector<given_up_lines> all;
  for (const auto& [code, lines] : failures_)
    all.push_back(lines);
  return all;
}

// ---- As they come -------------------------------------------------------------------------------

plain_sender::plain_sender(producer p, envelope e, std::shared_ptr<send_state> state)
    : producer_{std::move(p)}, envelope_{std::move(e)}, state_{std::move(state)} {}

std::function<void(result<receipt>, outgoing_message)>
settle_when_done(std::shared_ptr<send_state> state, const numbered_line& line) {
  const auto number = line.number;
  const bool newline = line.newline;
  return [state = std::move(state), number, newline](result<receipt> r, outgoing_message m) {
    if (r) {
      state->log.settle(number, {fate::confirmed,
                                 state->log.wants_receipts() ? to_string(*r) : std::string{},
                                 {},
                                 newline});
      return;
    }
    if (!is_about_size(r.error().code) && !retry_can_help(r.error().code))
      state->stop({r.error().code, r.error().detail});
    state->give_up({number, std::move(m.body), newline}, r.error());
  };
}

void plain_sender::send(numbered_line line) {
  auto done = settle_when_done(state_, line);
  producer_.send_async(message_of(envelope_, std::move(line)), std::move(done));
}

// ---- Numbered by line ---------------------------------------------------------------------------

namespace {

struct sent_batch {
  line_batch batch;
  bool taken = false; ///< the node had the batch's number when the producer was opened
  /// Set if the batch is sent to find out whether this is the same input.
  std::optional<compared_batch> compared{};
  std::uint64_t recorded = 0; ///< lines up to here have their receipt in the file
};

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

} // namespace

namespace {

failure not_sent() {
  return not_applied({ec::stopping, "not sent, because of an earlier failure"});
}

/// The error text for a run that sends its lines another way than earlier runs.
std::string sent_another_way(sent_as earlier) {
  switch (earlier) {
  case sent_as::lines:
    return "This producer sent its earlier lines without --csv: omit that option, or use another "
           "name.";
  case sent_as::text:
    return "This producer sent its earlier lines without byte-order marks and carriage returns: "
           "omit --raw and --csv and give it the same input, or use another name.";
  case sent_as::records:
    break;
  }
  return "This producer sent CSV records before: use --csv again, or use another name.";
}

} // namespace

/// A partition has one batch under way. While a batch is compared, nothing new is sent.
struct numbered_sender::under_way {
  std::mutex mutex;
  std::condition_variable freed;
  std::vector<bool> busy;
  std::size_t compared = 0;

  void take(std::uint32_t partition, reason why) {
    std::unique_lock lock{mutex};
    freed.wait(lock,
               [&] { return !busy[partition] && (why == reason::is_compared || compared == 0); });
    busy[partition] = true;
    compared += why == reason::is_compared;
  }
  void release(std::uint32_t partition, reason why) {
    const std::lock_guard lock{mutex};
    busy[partition] = false;
    compared -= why == reason::is_compared;
    freed.notify_all();
  }
  void wait_all() {
    std::unique_lock lock{mutex};
    freed.wait(lock, [&] { return std::find(busy.begin(), busy.end(), true) == busy.end(); });
  }
};

numbered_sender::numbered_sender(producer p, envelope e, std::shared_ptr<send_state> state,
                                 std::uint64_t recorded, sent_as how)
    : producer_{std::move(p)}, envelope_{std::move(e)}, state_{std::move(state)},
      recorded_{recorded}, numbers_{how, producer_.last_batches()},
      under_way_{std::make_shared<under_way>()} {
  if (const auto other = numbers_.other_way())
    throw client_error{{ec::bad_argument, sent_another_way(*other)}};
  const auto last = producer_.last_batches();
  lanes_.assign(last.size(), lane{cutter_options(envelope_)});
  for (std::size_t at = 0; at < last.size(); ++at) {
    lanes_[at].last = batch_numbers::line_of(last[at].number);
    if (lanes_[at].last > 0)
      ends_.emplace(lanes_[at].last, static_cast<std::uint32_t>(at));
    lanes_[at].last_messages = last[at].messages;
    lanes_[at].is_known = last[at].is_known;
  }
  under_way_->busy.resize(lanes_.size());
}

bool numbered_sender::begin_text(std::uint64_t line) {
  if (const auto partition = numbers_.awaits(line)) {
    state_->stop({ec::partition_offline,
                  "Partition " + std::to_string(*partition) +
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
/// one goes by its number.
std::uint32_t numbered_sender::partition_of(const numbered_line& line) {
  const auto partitions = static_cast<std::uint32_t>(lanes_.size());
  const auto key =
      envelope_.read ? envelope_.read(line.body).key : std::string{envelope_.key_of(line)};
  if (!key.empty())
    return partition_of_key(key, partitions, producer_.partitioner());
  constexpr batch_cutter::options rule;
  const bool have_keys = line.key || envelope_.key_field > 0 || envelope_.read;
  const auto at = have_keys ? line.number : lines_without_key_++ / rule.block_lines;
  return static_cast<std::uint32_t>(at % partitions);
}

/// Whether a partition's last batch ended with this line, which now goes to another partition. Then
/// nobody knows of any line whether the node has it.
bool numbered_sender::was_elsewhere(const numbered_line& line, std::uint32_t partition) {
  const auto end = ends_.begin();
  if (end == ends_.end() || end->first > line.number)
    return false;
  const bool is_other = end->first != line.number || end->second != partition;
  ends_.erase(end);
  if (is_other)
    state_->stop(
        {ec::bad_argument, "Line " + std::to_string(line.number) +
                               " had a different key when this producer sent it: the input or the "
                               "key field has changed. Use a new producer name for a new input."});
  return is_other;
}

void numbered_sender::send(numbered_line line) {
  last_line_ = line.number;
  const auto partition = partition_of(line);
  if (was_elsewhere(line, partition))
    return state_->give_up(std::move(line), not_sent());
  if (passes_blocked_ && !lanes_[partition].is_known) {
    const failure why{ec::partition_offline,
                      "partition " + std::to_string(partition) +
                          " had no leader when this run began: `waybill topic describe` says why"};
    passed_ = passed_.value_or(why);
    return state_->give_up(std::move(line), why);
  }
  if (line.number <= lanes_[partition].last)
    return send_known(partition, std::move(line));
  cut(partition, std::move(line));
  const auto now = clock::now();
  for (std::uint32_t at = 0; at < lanes_.size(); ++at)
    if (lanes_[at].waits_since && now - *lanes_[at].waits_since >= linger)
      send_what_waits(at);
}

/// The node has this line already, if the input is the same. The lines of the node's last batch
/// show whether it is.
void numbered_sender::send_known(std::uint32_t partition, numbered_line line) {
  auto& l = lanes_[partition];
  const bool is_last = line.number == l.last;
  l.tail.push_back(std::move(line));
  release_tail(partition, l.last_messages);
  if (!is_last)
    return;
  send_what_waits(partition);
  if (l.tail.empty())
    return; // the number of lines in that batch is not known
  line_batch batch{
      0, {std::make_move_iterator(l.tail.begin()), std::make_move_iterator(l.tail.end())}, false};
  l.tail.clear();
  batch.alone = l.cutter.goes_alone(batch.lines.back());
  l.cutter.pass_over(batch.lines.size());
  submit(partition, std::move(batch), reason::is_compared);
}

/// Releases all but the last `but` lines: they come before the batch that is compared.
void numbered_sender::release_tail(std::uint32_t partition, std::size_t but) {
  auto& tail = lanes_[partition].tail;
  while (tail.size() > but) {
    auto first = std::move(tail.front());
    tail.pop_front();
    cut(partition, std::move(first));
  }
}

void numbered_sender::cut(std::uint32_t partition, numbered_line line) {
  auto& l = lanes_[partition];
  const bool is_known = line.number <= l.last;
  for (auto& batch : l.cutter.add(std::move(line)))
    submit(partition, std::move(batch), reason::is_next);
  if (!l.cutter.holds_lines())
    l.waits_since.reset();
  else if (!l.waits_since && !is_known)
    l.waits_since = clock::now();
}

void numbered_sender::send_what_waits(std::uint32_t partition) {
  auto& l = lanes_[partition];
  l.waits_since.reset();
  if (auto batch = l.cutter.take())
    submit(partition, std::move(*batch), reason::is_next);
}

void numbered_sender::idle() {
  for (std::uint32_t at = 0; at < lanes_.size(); ++at)
    send_what_waits(at);
}

void numbered_sender::finish() {
  for (std::uint32_t at = 0; at < lanes_.size(); ++at)
    release_tail(at, 0);
  idle();
  under_way_->wait_all();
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
bool numbered_sender::must_be_sent(std::uint32_t partition, const line_batch& batch) {
  const auto last = lanes_[partition].last;
  const bool taken = batch.last() <= last;
  if (batch.last() <= recorded_ && lanes_[partition].is_known) {
    if (taken) {
      settle_earlier(batch, fate::recorded);
      return false;
    }
    state_->stop({ec::bad_argument, "There are receipts for line " + std::to_string(batch.last()) +
                                        ", but the node has nothing of this producer beyond line " +
                                        std::to_string(last) + " in partition " +
                                        std::to_string(partition) +
                                        ": this is a different topic, or the producer has expired. "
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

void numbered_sender::submit(std::uint32_t partition, line_batch batch, reason why) {
  if (why == reason::is_next && !must_be_sent(partition, batch))
    return;
  under_way_->take(partition, why);
  if (const auto stop = state_->stopped()) {
    under_way_->release(partition, why);
    for (auto& line : batch.lines)
      state_->give_up(std::move(line), not_sent());
    return;
  }
  std::vector<outgoing_message> messages;
  messages.reserve(batch.lines.size());
  for (const auto& line : batch.lines)
    messages.push_back(message_of(envelope_, line));
  const auto number = numbers_.number_of(batch.last());
  const bool taken = batch.last() <= lanes_[partition].last;
  std::optional<compared_batch> compared;
  if (why == reason::is_compared)
    compared = {partition, number, bytes_of(messages), !envelope_.extra.empty(), batch.last()};
  auto sent = std::make_shared<sent_batch>(
      sent_batch{std::move(batch), taken, std::move(compared), recorded_});
  auto done = [state = state_, all = under_way_, partition, why,
               sent](result<std::vector<receipt>> r) {
    if (r)
      settle_confirmed(*state, *sent, *r);
    else
      settle_failed(*state, *sent, r.error());
    all->release(partition, why);
  };
  producer_.send_numbered(partition, number, std::move(messages), std::move(done));
}

} // namespace waybill::cli
