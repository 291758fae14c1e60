// An open connection: frames to their channels, back-pressure, heartbeats, and its end.
#include "net/amqp/connection.hpp"

#include "actors/figures/connection_registry.hpp"

namespace waybill::amqp {

namespace {

/// Of frames that wait behind a slow method, in all channels. Beyond it nothing is read.
constexpr std::uint64_t backlog_bytes_max = 1u << 20;
/// A client is told `connection.blocked` when it has not been read for so long.
constexpr milliseconds blocked_after{1'000};
/// While others wait for memory, a connection may keep so much in unfinished messages and open
/// transactions without going on, or more for so long.
constexpr std::uint64_t withheld_bytes_max = 64u << 10;
constexpr milliseconds withheld_timeout{10'000};
/// Between two ticks. After a longer gap it was the node that did not go on.
constexpr milliseconds tick_gap_max{2'000};
/// For the client's `close-ok`, and for the last bytes to it.
constexpr milliseconds parting_patience{3'000};

} // namespace

connection::connection(broker& all, frontend::connection& socket, std::function<void()> wake)
    : client_{all, socket, std::move(wake)}, heard_at_{all.on().now()}, wrote_at_{heard_at_} {}

connection::~connection() {
  client_.all.queues.leaves(client_.owner);
  for (const auto& each : client_.exclusive_queues)
    client_.all.orphaned(topic_of(client_.vhost, each));
}

// ---- Input --------------------------------------------------------------------------------------

void connection::heard() {
  heard_at_ = client_.all.on().now();
  read_ = client_.all.records.mark();
}

bool connection::is_overfull() const {
  const auto most = client_.all.bounds().net.connection_bytes_max;
  return client_.publishing_bytes >= most || client_.backlog_bytes >= backlog_bytes_max ||
         client_.unwritten_bytes() >= most;
}

bool connection::may_read() const {
  if (state_ == state::header || state_ == state::refused)
    return true;
  return state_ != state::login && state_ != state::entering && state_ != state::closing &&
         state_ != state::parted && !client_.failed && !is_overfull() &&
         client_.all.on().now() >= client_.reads_from;
}

bool connection::has_unfinished() const {
  return client_.gathered_bytes > 0 || client_.backlog_bytes > 0;
}

/// Only a content header can be held back. The channel refuses a message that is too large.
bool connection::is_admitted(std::string_view input) {
  if (state_ != state::open || input.empty())
    return true;
  if (const auto type = static_cast<frame_type>(input.front());
      type == frame_type::header || type == frame_type::body)
    content_at_ = std::max(content_at_, heard_at_);
  const auto next = peek_content_header(input);
  if (!next)
    return true;
  const auto body = next->body_bytes > client_.all.body_bytes_max() ? 0 : next->body_bytes;
  return admission_.request(publication_bytes + next->header_bytes + body,
                            {has_unfinished(), client_.publishing_bytes > 0});
}

std::size_t connection::take(std::string_view& input) {
  while (may_read()) {
    if (state_ == state::header) {
      if (input.size() < protocol_header.size())
        return protocol_header.size();
      take_header(input);
      continue;
    }
    auto rest = input;
    const auto cut = cut_frame(rest, client_.frame_max);
    if (const auto* const why = std::get_if<refusal>(&cut)) {
      if (state_ == state::refused)
        state_ = state::parted; // no later frame can be found
      else
        client_.failed = {*why};
      client_.wake();
      break;
    }
    if (!is_admitted(input))
      break;
    if (const auto* const partial = std::get_if<partial_frame>(&cut))
      return partial->bytes;
    const auto& what = std::get<frame>(cut);
    waits_for_disk_ = state_ == state::open && id_of(what) == id::basic_publish &&
                      client_.all.sessions.node().is_disk_full();
    if (waits_for_disk_)
      break;
    input = rest;
    take_frame(what);
  }
  return 0;
}

void connection::take_frame(const frame& what) {
  const auto which = id_of(what);
  if (what.channel == 0 && which == id::connection_close && state_ != state::refused) {
    state_ = state::closing;
    return end_channels(leaving::closed);
  }
  if (state_ == state::refused) {
    if (what.channel == 0 && which == id::connection_close)
      frame_writer{client_.output, 0, id::connection_close_ok}.bytes({});
    if (what.channel == 0 && (which == id::connection_close || which == id::connection_close_ok)) {
      state_ = state::parted;
      client_.wake();
    }
    return;
  }
  if (auto why = what.channel == 0 ? take_own(what) : take_for_channel(what)) {
    client_.failed = {*std::move(why), which};
    client_.wake();
  }
}

verdict connection::take_own(const frame& what) {
  if (what.type == frame_type::heartbeat)
    return std::nullopt;
  if (what.type != frame_type::method)
    return refusal{reply::unexpected_frame, "content was received on channel 0"};
  const auto which = id_of(what);
  if (state_ == state::open &&
      (which == id::connection_blocked || which == id::connection_unblocked))
    return std::nullopt;
  return take_opening(read_method(what.payload));
}

verdict connection::take_for_channel(const frame& what) {
  const auto number = [&what] { return std::to_string(what.channel); };
  if (state_ != state::open)
    return refusal{reply::command_invalid,
                   "channel " + number() + " was used before connection.open"};
  if (what.type == frame_type::heartbeat)
    return refusal{reply::unexpected_frame, "a heartbeat was received on channel " + number()};
  const auto which = id_of(what);
  const auto found = channels_.find(what.channel);
  if (found != channels_.end() && !found->second->is_closed() &&
      !(which == id::channel_open && found->second->awaits_close_ok())) {
    found->second->take(what, read_, admission_.take());
    return std::nullopt;
  }
  // Libraries settle from other threads, which may not have seen the close yet.
  if (which == id::channel_close_ok || which == id::basic_ack || which == id::basic_nack ||
      which == id::basic_reject)
    return std::nullopt;
  if (which != id::channel_open)
    return refusal{reply::channel_error, "expected 'channel.open' on channel " + number()};
  if (what.channel > channel_max_)
    return refusal{reply::not_allowed, "channel " + number() + " is beyond the negotiated " +
                                           "channel_max of " + std::to_string(channel_max_) +
                                           " (amqp.channels-max)"};
  channels_[what.channel] = std::make_unique<channel>(client_, what.channel);
  frame_writer{client_.out(), what.channel, id::channel_open_ok}.long_text({});
  return std::nullopt;
}

// ---- Output -------------------------------------------------------------------------------------

/// Channels that found no room come first, in turns, so that a busy one starves no other.
void connection::flush_channels() {
  const auto due = std::exchange(client_.due, {});
  for (auto left = starved_.size(); left > 0 && client_.has_room(); --left) {
    const auto number = starved_.front();
    starved_.pop_front();
    is_starved_.erase(number);
    flush_channel(number);
  }
  for (const auto number : due)
    flush_channel(number);
}

void connection::flush_channel(channel_number number) {
  const auto found = channels_.find(number);
  if (found == channels_.end())
    return;
  found->second->flush();
  if (found->second->is_closed())
    channels_.erase(found);
  else if (found->second->waits_for_room() && is_starved_.insert(number).second)
    starved_.push_back(number);
}

void connection::flush() {
  if (!has_unfinished() && admission_.granted_bytes() == 0)
    admission_.end_exemption();
  client_.all.admissions.admit_waiting();
  flush_channels();
  if (client_.failed && state_ != state::header && state_ != state::refused &&
      state_ != state::parted)
    close_for_fault();
  if (is_ending_)
    finish_ending();
}

std::string connection::take_output() {
  client_.writing_bytes = client_.output.size();
  if (client_.writing_bytes > 0)
    wrote_at_ = client_.all.on().now();
  return std::exchange(client_.output, {});
}

void connection::written() {
  client_.writing_bytes = 0;
  if (client_.has_room())
    client_.room.notify();
  client_.wake();
}

// ---- Time ---------------------------------------------------------------------------------------

void connection::tell_blocked(milliseconds now) {
  const bool is_held = waits_for_disk_ || admission_.is_waiting() ||
                       client_.publishing_bytes >= client_.all.bounds().net.connection_bytes_max;
  if (!is_held)
    held_since_.reset();
  else if (!held_since_)
    held_since_ = now;
  const bool is_blocked = waits_for_disk_ || (held_since_ && now - *held_since_ >= blocked_after);
  if (std::exchange(is_blocked_, is_blocked) == is_blocked || !hears_of_blocks_)
    return;
  frame_writer to{client_.out(), 0, is_blocked ? id::connection_blocked : id::connection_unblocked};
  if (is_blocked)
    to.short_text(waits_for_disk_           ? "low on disk"
                  : admission_.is_waiting() ? "low on memory"
                                            : "its messages are waiting for their queues");
}

/// Nothing that this ends has been confirmed.
void connection::watch_withheld(milliseconds now) {
  const bool was_late = now - std::exchange(ticked_at_, now) > tick_gap_max;
  if (was_late || !may_read() || waits_for_disk_ || admission_.is_waiting())
    content_at_ = now;
  if (now - content_at_ < withheld_timeout || !client_.all.admissions.is_exhausted())
    return;
  auto bytes = admission_.granted_bytes();
  for (const auto& [number, each] : channels_)
    bytes += each->withheld_bytes();
  if (bytes <= (admission_.is_exempt() ? 0 : withheld_bytes_max))
    return;
  client_.failed = {
      {reply::resource_error,
       "an incomplete message or an open transaction has made no progress for 10 s, and other "
       "publishers are waiting for its memory (memory.bytes-max): send it again"}};
  client_.wake();
}

void connection::watch_line(milliseconds now) {
  if (!may_read() || waits_for_disk_ || admission_.is_waiting()) {
    heard_at_ = now; // its silence is not the client's
    client_.wake();
  }
  if (heartbeat_.count() > 0 && now - heard_at_ >= 2 * heartbeat_) {
    client_.socket->log_refusal("it has missed two heartbeats");
    return vanished();
  }
  if (client_.writing_bytes > 0 && now - wrote_at_ >= client_.all.bounds().amqp.consumer_timeout) {
    client_.socket->log_refusal("it has read nothing for amqp.consumer-timeout");
    return vanished();
  }
  if (heartbeat_.count() > 0 && client_.unwritten_bytes() == 0 && now - wrote_at_ >= heartbeat_ / 2)
    frame_writer{client_.out(), frame_type::heartbeat, 0}.bytes({});
}

void connection::update_listing(milliseconds now) {
  listed_at_ = now;
  amqp_connection_info current{listed_.name, client_.vhost, is_blocked_};
  for (const auto& [number, each] : channels_)
    current.channels.push_back(each->describe());
  auto* const listing = client_.user().listing();
  if (listing == nullptr || current == listed_)
    return;
  listed_ = current;
  listing->set_amqp(std::move(current));
}

void connection::tick() {
  const auto now = client_.all.on().now();
  for (const auto& [number, each] : channels_)
    each->tick(now);
  if (state_ == state::open) {
    tell_blocked(now);
    watch_withheld(now);
    watch_vhost();
    if (now - listed_at_ >= std::chrono::seconds{1})
      update_listing(now);
  }
  if (state_ == state::open || state_ == state::closing)
    watch_line(now);
  if (is_ending_ || client_.reads_from.count() > 0)
    client_.wake();
  if (now >= client_.reads_from)
    client_.reads_from = {};
}

// ---- The end ------------------------------------------------------------------------------------

void connection::end_channels(leaving how) {
  is_ending_ = true;
  admission_.withdraw();
  for (const auto& [number, each] : channels_)
    each->end(how);
  client_.wake();
}

void connection::close_for_fault() {
  const auto& what = *client_.failed;
  if (what.why.code != reply::connection_forced && what.why.code != reply::access_refused)
    client_.socket->log_refusal(escaped(what.why.text()));
  client_.write_refusal(0, what);
  client_.is_mute = true;
  client_.room.notify();
  state_ = state::refused;
  end_channels(what.consumers);
}

void connection::force_close(std::string reason) {
  if (!client_.failed)
    client_.failed = {{reply::connection_forced, std::move(reason)}};
  client_.wake();
}

void connection::vanished() {
  // The client may be back at once, and declare its exclusive queues again.
  client_.all.queues.leaves(client_.owner);
  const bool has_said_so = is_ending_;
  state_ = state::parted;
  parts_by_ = milliseconds{0};
  client_.is_mute = true;
  client_.output.clear();
  client_.room.notify();
  if (has_said_so)
    client_.wake();
  else
    end_channels(leaving::vanished);
}

/// What fails here stays in the set, for the keeper.
task<> connection::delete_exclusive_queues() {
  client_.all.queues.leaves(client_.owner);
  std::vector<queue_ptr> owned;
  if (!client_.all.is_stopping)
    std::erase_if(client_.exclusive_queues, [this, &owned](const std::string& name) {
      const auto queue = client_.all.view()->find_queue(client_.vhost, name);
      const bool is_owned = queue && queue->owner == client_.owner;
      if (is_owned)
        owned.push_back(queue);
      return !is_owned;
    });
  if (!owned.empty()) {
    const auto gone = co_await client_.all.at_home(client_.all.queues.retire_all(owned));
    for (const auto& name : gone)
      client_.exclusive_queues.erase(name);
  }
  client_.wake();
}

/// `close-ok` comes last: then all of the client's publishes and acks are committed.
void connection::finish_ending() {
  std::erase_if(channels_, [](const auto& each) { return each.second->is_closed(); });
  if (!channels_.empty())
    return;
  if (!std::exchange(has_tidied_, true)) {
    job_ = delete_exclusive_queues();
    job_.start();
  }
  if (job_.is_running())
    return;
  if (state_ == state::closing && !client_.failed) {
    frame_writer{client_.out(), 0, id::connection_close_ok}.bytes({});
    state_ = state::parted;
  }
  if (!parts_by_)
    parts_by_ = client_.all.on().now() + parting_patience;
}

bool connection::is_over() const {
  return has_tidied_ && !job_.is_running() && parts_by_ &&
         ((state_ == state::parted && client_.unwritten_bytes() == 0) ||
          client_.all.on().now() >= *parts_by_);
}

} // namespace waybill::amqp
