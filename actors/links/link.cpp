// Greets the other node, reads and writes frames, and ends a link that is silent or refused.
#include "actors/links/link.hpp"

#include <algorithm>

#include <sys/eventfd.h>
#include <unistd.h>

namespace waybill {

namespace {

constexpr std::size_t reading_bytes = 256 * 1'024; ///< at once
constexpr int batches_of_a_turn = 4;               ///< then the other links have their turn
constexpr std::size_t little_bytes = 64 * 1'024;
constexpr milliseconds check_again{250};

} // namespace

// ---- The bell -----------------------------------------------------------------------------------

link_bell::link_bell() : socket_{eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)} {}
link_bell::~link_bell() { close(socket_); }

void link_bell::ring_now() { static_cast<void>(eventfd_write(socket_, 1)); }

void link_bell::run() {
  if (const std::unique_lock lock{links_guard_, std::try_to_lock}; lock && write_ && write_())
    return;
  ring();
}

void link_bell::wakes_up(bool has_rung) {
  is_asleep_ = false;
  if (!has_rung)
    return;
  eventfd_t count = 0;
  static_cast<void>(eventfd_read(socket_, &count));
}

// ---- The outlet ---------------------------------------------------------------------------------

void link_outlet::begin(std::uint64_t gathered_bytes_max) {
  const std::lock_guard lock{guard_};
  lanes_.begin(gathered_bytes_max);
}

void link_outlet::push(link_lane lane, link_message what) {
  {
    const std::lock_guard lock{guard_};
    if (is_closed_)
      return;
    lanes_.push(lane, std::move(what));
  }
  if (!bell_->is_asleep() || !lent_thread::leave(bell_))
    bell_->ring();
}

void link_outlet::take(link_batch& to) {
  const std::lock_guard lock{guard_};
  lanes_.take(to);
}

void link_outlet::close() {
  link_lanes left; // let go without the lock
  const std::lock_guard lock{guard_};
  is_closed_ = true;
  std::swap(left, lanes_);
}

std::uint64_t link_outlet::bytes() {
  const std::lock_guard lock{guard_};
  return lanes_.bytes();
}

bool link_outlet::is_empty() {
  const std::lock_guard lock{guard_};
  return lanes_.is_empty();
}

// ---- The link -----------------------------------------------------------------------------------

link::link(caf::actor_system& system, const link_hub_options& hub, std::uint64_t number,
           std::unique_ptr<link_stream> line, std::shared_ptr<link_bell> bell,
           std::optional<call> by_us, milliseconds now)
    : system_{system}, hub_{hub}, number_{number}, line_{std::move(line)},
      outlet_{std::make_shared<link_outlet>(std::move(bell))}, by_us_{std::move(by_us)},
      own_{.protocol = by_us_ && by_us_->protocol != 0 ? by_us_->protocol : hub.protocol,
           .node = hub.node,
           .wanted = by_us_ ? by_us_->wanted : std::string{},
           .cluster = hub.cluster,
           .process = hub.process,
           .message_bytes_max = hub.bounds.message_bytes_max,
           .gathered_bytes_max = hub.bounds.gathered_bytes_max,
           .actors = far_actors::name_of(system),
           .door = hub.door->aid,
           .interface = hub.interface},
      came_(link_head_bytes + greeting_bytes_max),
      gathering_{{greeting_bytes_max, greeting_bytes_max}}, silence_{hub.patience, now}, began_{
                                                                                             now} {
  if (by_us_)
    greet();
}

link::~link() = default;

void link::greet() {
  const auto text = encode(own_);
  link_message made;
  made.bytes.assign(text.begin(), text.end());
  outlet_->push(urgent_lane, std::move(made));
}

bool link::refuse(std::string words) {
  why_ = {std::move(words), true};
  return false;
}

bool link::break_off(std::string words) {
  why_ = {std::move(words), false};
  return false;
}

/// The first message of the other node.
std::optional<std::string> link::greeted(std::string_view message) {
  auto other = decode_greeting(message, own_.protocol);
  if (other && !by_us_ && other->protocol < own_.protocol && hub_.lowest_protocol &&
      other->protocol >= hub_.lowest_protocol()) { // the caller chooses the link's version
    own_.protocol = other->protocol;
    other = decode_greeting(message, own_.protocol);
  }
  if (!other)
    return "received data that is not a node's handshake";
  if (auto why = hub_.terms.why_not(*line_, other->node))
    return why;
  if (!by_us_)
    greet(); // even to a refused node, so that it can say why
  if (auto why = why_refused(own_, *other))
    return why;
  // The kernel knows the other end's owner only once the connection has been accepted.
  if (auto why = by_us_ ? hub_.terms.why_unknown(*line_) : std::nullopt)
    return why;
  if (by_us_ && !system_.assignable(other->interface, by_us_->interface))
    return "node " + other->node + " uses different message types: run the same version of Waybill";
  peer_ = other->node;
  actors_ = far_actors::make(
      system_, other->actors,
      {.types = hub_.types,
       .actors_max = hub_.bounds.actors_max,
       .message_bytes_max = other->message_bytes_max,
       .send = [to = outlet_](link_lane lane,
                              link_message what) { to->push(lane, std::move(what)); },
       .refused =
           [tell = hub_.alarms, node = peer_](std::string words) {
             tell({"link-refused", node, alarm_level::warning, std::move(words)});
           },
       .waiting = [of = outlet_] { return of->bytes(); },
       .waiting_bytes_max = hub_.bounds.waiting_bytes_max,
       .version = own_.protocol});
  if (!actors_)
    return "node " + peer_ + " sent an invalid identifier for its actors";
  outlet_->begin(other->gathered_bytes_max);
  gathering_.widen({hub_.bounds.message_bytes_max, hub_.bounds.gathered_bytes_max});
  waiting_.emplace(hub_.alarms, "links.waiting-bytes-max", "node " + peer_,
                   near_limit{hub_.bounds.waiting_bytes_max});
  actors_->give(hub_.door);
  if (by_us_)
    by_us_->greeted.set_value(far_door{actors_->find(other->door), number_});
  by_us_.reset();
  return std::nullopt;
}

std::optional<std::string> link::take(std::string_view message) {
  return actors_ ? actors_->take(message, gathering_.joined()) : greeted(message);
}

bool link::line_ended() {
  auto words = line_->refusal();
  if (words.empty())
    return break_off(peer_.empty() ? "" : "the connection was closed");
  is_heard_ = true;
  return refuse(by_us_ ? "node " + by_us_->wanted + ": " + words : std::move(words));
}

bool link::read(milliseconds now) {
  bool goes_on = read_once(now);
  while (goes_on && line_->has_input()) // the socket would not signal that input
    goes_on = read_once(now);
  return goes_on;
}

bool link::read_once(milliseconds now) {
  const auto count = line_->read(std::span{came_}.subspan(there_));
  if (!count)
    return line_ended();
  silence_.heard(now); // even for a part of a TLS record
  if (*count == 0)
    return true;
  if (!std::exchange(is_heard_, true) && !by_us_)
    if (auto why = hub_.terms.why_unknown(*line_)) {
      line_->insist_on_tls();
      return refuse(*std::move(why));
    }
  there_ += *count;
  // A follower may have to decompress what comes, and heartbeats wait for this thread.
  constexpr std::size_t inline_bytes_max = 32u << 10;
  std::optional<lent_thread> here;
  if (const auto bytes = there_ + gathering_.gathered(); bytes <= inline_bytes_max)
    here.emplace(bytes);
  const auto done = gathering_.read({came_.data(), there_},
                                    [this](std::string_view message) { return take(message); });
  if (done.why)
    return refuse(*done.why);
  there_ -= done.taken;
  std::copy_n(came_.begin() + static_cast<long>(done.taken), there_, came_.begin());
  if (actors_ && came_.size() < reading_bytes)
    came_.resize(reading_bytes);
  return true;
}

bool link::write(milliseconds now) {
  is_blocked_ = false;
  for (int i = 0; i < batches_of_a_turn && !is_blocked_; ++i) {
    if (batch_.is_done())
      outlet_->take(batch_);
    if (batch_.is_done() && !line_->has_output()) {
      silence_.idle(now);
      return true;
    }
    const auto taken = line_->write(batch_.rest());
    if (!taken)
      return break_off("the connection was closed");
    is_blocked_ = line_->has_output() || (*taken == 0 && !batch_.is_done());
    if (*taken == 0)
      continue;
    silence_.sent(now);
    batch_.written(*taken);
  }
  return true;
}

bool link::write_little(milliseconds now) {
  if (!has_output())
    return true;
  return !is_blocked_ && outlet_->bytes() <= little_bytes && write(now) && !has_output();
}

bool link::look(milliseconds now, milliseconds polled) {
  if (!actors_)
    return now - began_ < hub_.bounds.greeting_timeout || refuse("the handshake timed out");
  if (now - checked_ >= check_again) {
    checked_ = now;
    if (auto why = hub_.terms.why_not(*line_, peer_))
      return refuse(*std::move(why));
  }
  const auto waiting = outlet_->bytes();
  waiting_->look(waiting);
  if (waiting > hub_.bounds.waiting_bytes_max)
    return refuse(std::to_string(waiting) + " bytes are waiting to be sent, and the limit is " +
                  std::to_string(hub_.bounds.waiting_bytes_max) + " (links.waiting-bytes-max)");
  if (silence_.owes_sign(now) && !has_output())
    outlet_->push(urgent_lane, {});
  switch (silence_.judge(polled)) {
  case link_silence::verdict::fine:
    return true;
  case link_silence::verdict::silent:
    return break_off("nothing was received from it");
  case link_silence::verdict::stuck:
    return break_off("nothing could be sent to it");
  }
  return true;
}

void link::end() {
  if (const auto why = why_; !actors_ && !write(began_)) // says who refuses
    why_ = why;
  outlet_->close();
  if (actors_)
    actors_->end();
  if (by_us_)
    by_us_->greeted.set_value(
        failure{why_.is_refusal && is_heard_ ? ec::version_unsupported : ec::unreachable,
                why_.words.empty() ? "the connection was closed" : why_.words});
  by_us_.reset();
}

} // namespace waybill
