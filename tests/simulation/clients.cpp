#include "clients.hpp"

#include "order_oracle.hpp"

#include "node.hpp"
#include "storage/format.capnp.h"

#include <capnp/message.h>
#include <capnp/serialize.h>

#include <algorithm>

namespace waybill::simulation {

namespace {

constexpr milliseconds patience{60};
constexpr std::size_t in_flight_max = 4;
constexpr std::size_t taken_max = 8; ///< in the hands of a consumer on request

} // namespace

std::uint64_t believed_leader(scene& s) {
  if (s.record.leader.node == 0 || (!s.is_calm && s.time.chance(100)))
    return 1 + s.time.below(s.hosts.size());
  return s.record.leader.node;
}

std::string batch_of(const std::vector<std::string>& bodies) {
  capnp::MallocMessageBuilder builder;
  auto messages = builder.initRoot<format::Batch>().initMessages(unsigned(bodies.size()));
  for (unsigned i = 0; i < bodies.size(); ++i)
    messages[i].setBody(
        kj::arrayPtr(reinterpret_cast<const kj::byte*>(bodies[i].data()), bodies[i].size()));
  const auto words = capnp::messageToFlatArray(builder);
  const auto bytes = words.asChars();
  return {bytes.begin(), bytes.size()};
}

// ---- A producer ---------------------------------------------------------------------------------

producer::producer(scene& s, std::string name, place at, decider& decides)
    : scene_{s}, name_{std::move(name)}, at_{at}, decider_{decides} {}

void producer::make_batch() {
  batch b{.number = {last_.value + 1}, .previous = last_, .messages = {}, .bytes = {}, .sent = {}};
  const auto count = 1 + scene_.time.below(3);
  for (std::uint64_t i = 0; i < count; ++i) {
    b.messages.push_back(name_ + "-" + std::to_string(b.number.value) + "." + std::to_string(i));
    scene_.eyes.sends(b.messages.back());
  }
  b.is_prepared = scene_.time.chance(scene_.how.prepared);
  std::vector<message_view> messages;
  std::vector<transaction_name> names;
  for (const auto& each : b.messages) {
    messages.push_back({{}, {}, each});
    add_priority(scene_, messages.back());
    if (scene_.how.filters)
      draw_headers(scene_.time, scene_.has_small_disks() ? bad_headers::none : bad_headers::some,
                   messages.back());
    if (b.is_prepared)
      names.push_back({decider::producer_group, each});
  }
  b.bytes = b.is_prepared ? batch_of_prepared(messages, names) : batch_of_messages(messages, {});
  last_ = b.number;
  batches_.push_back(std::move(b));
}

void producer::send_one() {
  if (begins_anew() || opened_ == producer_epoch{} || !batches_.empty())
    return;
  make_batch();
  send(batches_.back());
}

bool producer::is_done() const {
  const auto is_refused = [this](const batch& each) {
    return scene_.eyes.is_closed() && !scene_.eyes.is_in_log(each.messages.front());
  };
  return std::ranges::all_of(batches_, is_refused);
}

void producer::restart() {
  scene_.seen.saw("producer that was started again");
  ++instance_;
  takes_over_ = true;
  lose_session();
}

void producer::lose_session() {
  opened_ = {};
  ++asked_;
  asked_at_ = milliseconds{-1'000};
  node_ = believed_leader(scene_);
  for (auto& each : batches_)
    each.sent.reset();
}

void producer::tick() {
  const auto now = scene_.time.now();
  if (begins_anew() || opened_ == producer_epoch{}) {
    if (now - asked_at_ > patience)
      open();
    return;
  }
  if (!scene_.is_calm && scene_.time.chance(4))
    return restart();
  const bool is_lost = std::ranges::any_of(
      batches_, [&](const batch& each) { return each.sent && now - *each.sent > patience; });
  if (is_lost)
    return lose_session(); // the library connects again, perhaps elsewhere
  if (!scene_.is_quiet && !scene_.is_ebbing && batches_.size() < in_flight_max &&
      scene_.time.chance(400))
    make_batch();
  for (auto& each : batches_)
    if (!each.sent)
      send(each);
}

void producer::open() {
  asked_at_ = scene_.time.now();
  node_ = believed_leader(scene_);
  const auto told = [this, question = ++asked_,
                     took_over = takes_over_](const result<opened_here>& answer) {
    if (begins_anew() || question != asked_ || opened_ != producer_epoch{})
      return;
    if (!answer) {
      const auto why = answer.error().code;
      takes_over_ = takes_over_ || why == ec::fenced || why == ec::unknown_producer;
      return;
    }
    takes_over_ = false;
    // A producer that still holds its name is answered at once, also by a deposed leader.
    demand(!took_over || !answer->last.is_known || answer->last.number >= confirmed_,
           "a producer is known up to a lower number than it holds receipts for");
    opened_ = answer->opened;
  };
  scene_.send(at_, node_,
              [&s = scene_, request = opening_request{name_, instance_, takes_over_}, from = at_,
               to = node_, told] {
                const auto reply = [&s, from, to, told](const result<opened_here>& answer) {
                  s.send(
                      to, from, [told, answer] { told(answer); }, wire::once);
                };
                if (auto* l = s.node(to).process->leads())
                  l->open(request, reply);
                else
                  reply(failure{ec::not_leader, {}});
              });
}

void producer::send(batch& b) {
  b.sent = scene_.time.now();
  const publish_request request{
      .producer = name_,
      .opened = opened_,
      .number = b.number,
      .previous = b.previous,
      .hash = hash_of(b.bytes),
      .messages = std::uint32_t(b.messages.size()),
      .body = encode_publish_body({name_, opened_, b.number, b.previous, b.bytes}),
      .is_prepared = b.is_prepared};
  const auto told = [this, question = asked_, number = b.number](const publish_outcome& answer) {
    if (!begins_anew() && question == asked_)
      answered(number, answer);
  };
  scene_.send(at_, node_, [&s = scene_, request, from = at_, to = node_, told] {
    const auto reply = [&s, from, to, told](const publish_outcome& answer) {
      s.send(to, from, [told, answer] { told(answer); });
    };
    if (auto* l = s.node(to).process->leads())
      l->publish(request, reply);
    else
      reply({0, {ec::not_leader, {}}, {}, {}});
  });
}

/// After a leader by force the producer's series may have a gap, so a person starts it under a new
/// name. @returns whether that has happened just now
bool producer::begins_anew() {
  if (std::exchange(forced_, scene_.record.forced) == scene_.record.forced)
    return false;
  name_ += "-anew";
  batches_.clear();
  last_ = confirmed_ = {};
  takes_over_ = true;
  lose_session();
  return true;
}

void producer::answered(batch_number number, const publish_outcome& answer) {
  const auto why = answer.why.code;
  const auto found = std::ranges::find(batches_, number, &batch::number);
  if (found == batches_.end())
    return;
  scene_.seen.saw("prepare refused at a limit", why == ec::overloaded && found->is_prepared);
  scene_.seen.saw("batch refused by a full group", why == ec::queue_full);
  if (why == ec::out_of_order || why == ec::disk_full || why == ec::partition_offline ||
      why == ec::queue_full) {
    for (auto& each : batches_) // in their order, from there on
      if (each.number >= number)
        each.sent.reset();
    return;
  }
  if (why == ec::unknown_topic && !scene_.was_deleted) {
    scene_.eyes.told_closed();
    scene_.seen.saw("batch refused by a closed partition");
  }
  if (why != ec::none) {
    demand(why != ec::number_reused && why != ec::too_old_to_know, "a repeat is not recognised");
    return lose_session();
  }
  scene_.time.tell([&] {
    return name_ + " has a receipt for batch " + std::to_string(number.value) + ": messages from " +
           std::to_string(answer.first.value) + " on, in entry " +
           std::to_string(answer.entry.index.value);
  });
  auto offset = answer.first;
  for (const auto& each : found->messages) {
    scene_.eyes.confirmed(each, offset, answer.entry);
    if (found->is_prepared)
      decider_.prepared({each, offset, answer.entry});
    offset = after(offset);
  }
  scene_.seen.saw("message confirmed", found->messages.size());
  confirmed_ = std::max(confirmed_, number);
  batches_.erase(found);
}

// ---- A consumer ---------------------------------------------------------------------------------

consumer::consumer(scene& s, std::string group, place at, membership kind)
    : scene_{s}, group_{std::move(group)}, at_{at}, kind_{kind} {}

/// Nothing happens when nobody leads there, or somebody else by now.
template <class F>
void consumer::tell_leader(F what, wire by) {
  scene_.send(
      at_, node_,
      [&other = scene_.node(node_), leading = leading_, what] {
        if (auto* l = other.process->leads(); l && l->rules().leading() == leading)
          what(*l);
      },
      by);
}

void consumer::join() {
  asked_at_ = scene_.time.now();
  node_ = believed_leader(scene_);
  id_ = consumer_id{++scene_.names};
  held_.clear();
  is_on_request_ = scene_.time.chance(scene_.how.taking);
  group_options options{.is_broadcast = kind_ != membership::shared};
  if (scene_.how.filters && scene_.time.chance(300))
    options.filter = draw_filter(scene_.time);
  scene_.send(
      at_, node_,
      [this, id = id_, to = node_, is_on_request = is_on_request_, options] {
        auto* l = scene_.node(to).process->leads();
        if (!l)
          return;
        const auto joined = [this, id, to,
                             leading = l->rules().leading()](const result<void>& outcome) {
          scene_.send(
              to, at_,
              [this, id, leading, has_joined = bool{outcome}] {
                if (id == id_ && has_joined)
                  leading_ = leading;
              },
              wire::once);
        };
        const auto deliver = [this, id, to](const std::vector<delivered>& what) {
          scene_.send(
              to, at_,
              [this, id, what] {
                if (id == id_)
                  receive(what);
              },
              wire::once);
        };
        l->join(id, is_on_request ? 0 : std::uint32_t(1 + scene_.time.below(8)),
                {group_, deliver, [this, id] { return id == id_; }}, joined, options);
      },
      wire::once);
}

/// It asks again at once after a message, and soon after none.
void consumer::take() {
  takes_at_ = scene_.time.now() + patience;
  const auto told = [this, id = id_, to = node_](const result<taken_message>& answer) {
    scene_.send(
        to, at_,
        [this, id, has_one = answer && answer->offset] {
          if (id != id_)
            return;
          takes_at_ = scene_.time.now();
          if (has_one && held_.size() < taken_max)
            take();
        },
        wire::once);
  };
  tell_leader([id = id_, told](hosted_leader& l) { l.take(id, told); });
}

void consumer::receive(const std::vector<delivered>& what) {
  if (what.empty()) {
    leading_ = {};
    id_ = {};
  }
  for (const auto& each : what)
    held_.insert_or_assign(each.offset, message{scene_.time.now()});
}

void consumer::go(leaving how) {
  scene_.seen.saw(how == leaving::closed ? "consumer that left" : "consumer that vanished");
  if (how == leaving::closed)
    tell_leader([id = id_](hosted_leader& l) { l.leave(id, leaving::closed); });
  if (kind_ != membership::shared) // often for longer than its group is kept
    asked_at_ = scene_.time.now() + milliseconds{scene_.time.below(2 * broadcast_expiry.count())};
  leading_ = {};
  id_ = {};
}

void consumer::tick() {
  const auto now = scene_.time.now();
  if (kind_ == membership::retiring_instance && scene_.is_calm) {
    id_ = {}; // its connection breaks
    return;
  }
  if (leading_ == epoch{}) {
    if (now - asked_at_ > patience)
      join();
    return;
  }
  // Its connection tells it when the leader has ended; or nothing does, and it asks again.
  const auto& other = scene_.node(node_);
  auto* l = other.process ? other.process->leads() : nullptr;
  const bool is_gone = !l || l->rules().leading() != leading_ || !l->knows(id_);
  if ((is_gone && scene_.time.chance(300)) || scene_.record.current > leading_) {
    leading_ = {};
    id_ = {};
    return;
  }
  if (!scene_.is_calm && scene_.time.chance(15))
    return go(scene_.time.chance(500) ? leaving::closed : leaving::vanished);
  if (is_on_request_ && now >= takes_at_ && held_.size() < taken_max)
    take();
  if (!is_on_request_ && held_.empty() && now - said_at_ > patience)
    say_that_it_lives();
  for (auto& [offset, m] : held_)
    if (!m.is_answering && now - m.since > milliseconds{scene_.time.below(15)})
      finish(offset, m);
  std::erase_if(held_, [&](const auto& each) { return now - each.second.since > 3 * patience; });
}

/// The leader sends nothing to who let a lease run out, until it hears something.
void consumer::say_that_it_lives() {
  said_at_ = scene_.time.now();
  tell_leader([id = id_](hosted_leader& l) {
    l.settle(id, settle_kind::extend, {}, [](const settle_answer&) {});
  });
}

void consumer::finish(message_offset offset, message& m) {
  using kind = settle_kind;
  m.is_answering = true;
  auto how = kind::ack;
  if (!scene_.is_calm && scene_.time.chance(scene_.how.failing)) {
    if (scene_.time.chance(200))
      return; // it never says anything: its lease runs out
    how = scene_.time.chance(700)   ? kind::nack
          : scene_.time.chance(300) ? kind::bury
                                    : kind::give_back;
    if (how == kind::bury && scene_.has_small_disks())
      how = kind::nack;
  }
  const auto told = [this, id = id_, offset, how, to = node_](const settle_answer& answer) {
    scene_.send(
        to, at_,
        [this, id, offset, how, answer] {
          if (how == kind::ack && answer.why == ec::none && answer.lost.empty())
            scene_.eyes.ack_answered(group_, answer.group_since, offset, answer.leading,
                                     answer.entry);
          if (id == id_)
            held_.erase(offset);
        },
        wire::once);
  };
  tell_leader(
      [id = id_, how, offset, told](hosted_leader& l) { l.settle(id, how, just(offset), told); });
}

} // namespace waybill::simulation
