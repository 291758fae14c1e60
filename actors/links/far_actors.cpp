// Proxies for another node's actors, and the passing of messages to and from them.
#include "actors/links/far_actors.hpp"

#include "actors/links/far_messages.hpp"
#include "actors/messages.hpp"

#include <algorithm>
#include <limits>

namespace waybill {

namespace {

/// The lane of messages without a sender.
constexpr link_lane nobodys_lane = std::numeric_limits<link_lane>::max();
/// Enough for a follower's answer, so that its buffer need not grow field by field.
constexpr std::size_t usual_message_bytes = 192;

/// Stands for an actor of another node. CAF's own proxy forgets requests once it learns of the
/// actor's end, so they get no answer.
class far_actor final : public caf::actor_proxy {
public:
  far_actor(caf::actor_config& config, std::shared_ptr<far_actors> over)
      : actor_proxy{config}, over_{std::move(over)} {}
  ~far_actor() override { over_->let_go(); }

  void enqueue(caf::mailbox_element_ptr what, caf::execution_unit* context) override {
    auto why = caf::make_error(caf::sec::request_receiver_down);
    const bool is_gone = getf(is_terminated_flag);
    if (!is_gone && over_->send(what, id(), why))
      return;
    // CAF's own `bounce` answers every question with "receiver down", and ignores answers.
    if (what->mid.is_request() && what->sender)
      what->sender->enqueue(nullptr, what->mid.response_id(), caf::make_message(std::move(why)),
                            context);
    else if (what->mid.is_response() && !is_gone) {
      auto instead = caf::make_mailbox_element(what->sender, what->mid, {}, std::move(why));
      caf::error ignored;
      over_->send(instead, id(), ignored); // small, so it goes if anything does
    }
  }
  /// The actor's monitors are told.
  void kill_proxy(caf::execution_unit* context, caf::error why) override {
    cleanup(std::move(why), context);
  }
  [[nodiscard]] far_actors& over() const { return *over_; }

private:
  std::shared_ptr<far_actors> over_;
};

/// A node's name as CAF writes it after an actor's number: with the mark in front.
std::string name_with_mark(caf::execution_unit* context, const caf::node_id& name) {
  std::vector<char> bytes;
  caf::binary_serializer to{context, bytes};
  auto copy = name;
  if (to(copy))
    bytes.clear();
  return {bytes.begin(), bytes.end()};
}

std::string_view rest_of(const caf::binary_deserializer& from) {
  const auto bytes = from.remainder();
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

} // namespace

/// Before the content of each message on the line.
struct far_actors::head {
  kind what = kind::message;
  caf::actor_id to = 0;
  caf::actor_id from = 0; ///< 0: no sender
  std::uint64_t id = 0;   ///< CAF's number of the question, or answer

  template <class Inspector>
  friend caf::error inspect(Inspector& f, head& x) {
    auto number = static_cast<std::uint8_t>(x.what);
    auto why = f(number, x.to, x.from, x.id);
    x.what = static_cast<decltype(x.what)>(number);
    return why;
  }
};

/// Attached to an actor that was given out. The line detaches it again: an actor may outlive many
/// lines.
class far_actors::end_watch final : public caf::attachable {
public:
  end_watch(far_actors& by, caf::actor_id number)
      : to_{by.weak_from_this()}, mark_{by.watch()}, number_{number} {}
  void actor_exited(const caf::error& why, caf::execution_unit*) override {
    if (const auto by = to_.lock())
      by->ended(number_, why);
  }
  bool matches(const token& what) override {
    return what.subtype == mark_.subtype && what.ptr == mark_.ptr;
  }

private:
  const std::weak_ptr<far_actors> to_;
  const token mark_;
  const caf::actor_id number_;
};

bool incoming_types::allow(std::string_view list) const {
  constexpr std::string_view begin{"@<>"};
  if (!list.starts_with(begin))
    return false;
  list.remove_prefix(begin.size());
  while (list.starts_with('+')) {
    list.remove_prefix(1);
    const auto name = list.substr(0, list.find('+'));
    if (!names_.contains(name))
      return false;
    list.remove_prefix(name.size());
  }
  return list.empty();
}

std::string far_actors::name_of(caf::actor_system& system) {
  caf::scoped_execution_unit context{&system};
  return name_with_mark(&context, system.node());
}

std::shared_ptr<far_actors> far_actors::make(caf::actor_system& system, std::string_view peer,
                                             options o) {
  caf::scoped_execution_unit context{&system};
  caf::node_id name;
  caf::binary_deserializer from{&context, peer.data(), peer.size()};
  if (peer.size() != sizeof node_mark + node_name_bytes || from(name) || !name ||
      name == system.node())
    return nullptr;
  return std::shared_ptr<far_actors>{new far_actors{system, name, std::move(o)}};
}

far_actors::far_actors(caf::actor_system& system, caf::node_id peer, options o)
    : system_{system}, peer_{std::move(peer)}, options_{std::move(o)},
      own_name_{name_of(system).substr(sizeof node_mark)}, registry_{system, *this}, context_{
                                                                                         &system} {
  context_.proxy_registry_ptr(&registry_); // where CAF's reader looks for other nodes' actors
}

// ---- Outwards -----------------------------------------------------------------------------------

void far_actors::tell(link_lane lane, const head& what, const caf::error* why) {
  link_message made;
  caf::binary_serializer to{&context_, made.bytes};
  auto copy = what;
  auto failed = to(copy);
  if (!failed && why) {
    auto reason = *why;
    failed = to(reason);
  }
  if (!failed)
    options_.send(lane, std::move(made));
}

/// Gives out the handles of this node's actors in a message that is about to go.
void far_actors::give_all_within(const std::vector<char>& bytes,
                                 const std::vector<std::size_t>& places) {
  for (const auto at : places) {
    const auto name = at + 2 * sizeof node_mark;
    if (bytes.size() < name + own_name_.size() ||
        !std::equal(own_name_.begin(), own_name_.end(), bytes.begin() + static_cast<long>(name)))
      continue;
    caf::actor_id number = 0;
    for (std::size_t i = 0; i < sizeof number; ++i)
      number = number << 8 | static_cast<unsigned char>(bytes[at + i]);
    if (const auto who = system_.registry().get(number)) // CAF's writer has put it there
      give(who);
  }
}

bool far_actors::send(caf::mailbox_element_ptr& what, caf::actor_id to, caf::error& why) {
  const auto refuse = [&](ec code, std::string words) {
    options_.refused(words);
    why = to_error({code, std::move(words)});
    return false;
  };
  const auto& from = what->sender;
  if (!what->stages.empty() || (from && from->nid != system_.node()))
    return refuse(ec::internal,
                  "a message from another node's actor cannot be forwarded to a third node");
  link_message made;
  made.bytes.reserve(usual_message_bytes);
  head first{kind::message, to, from ? from->aid : 0, what->mid.integer_value()};
  {
    far_writer writer{&context_, made, version()};
    if (auto failed = writer(first);
        failed || (failed = caf::message::save(writer, what->content())))
      return refuse(ec::internal, "a message could not be serialized: " + caf::to_string(failed));
    give_all_within(made.bytes, writer.handles());
  }
  if (made.size() > options_.message_bytes_max)
    return refuse(ec::message_too_large,
                  "a message of " + std::to_string(made.size()) +
                      " bytes cannot be sent to another node: the limit is " +
                      std::to_string(options_.message_bytes_max) + " (links.message-bytes-max)");
  if (from)
    give(from);
  const question key{first.from, what->mid.response_id().integer_value()};
  const bool is_question = from && what->mid.is_request();
  if (is_question) {
    const std::lock_guard lock{guard_};
    if (has_ended_)
      return false;
    open_.insert_or_assign(key, asked{caf::weak_actor_ptr{from.get()}, to});
  }
  const auto lane = from ? from->aid : nobodys_lane;
  if (made.size() > made.bytes.size()) // the message refers to data in `what`
    made.keep(std::shared_ptr<const caf::mailbox_element>{std::move(what)});
  options_.send(lane, std::move(made)); // if the line is gone, `end` answers the asker
  return true;
}

void far_actors::give(const caf::strong_actor_ptr& who) {
  {
    const std::lock_guard lock{guard_};
    if (has_ended_ || !given_.emplace(who->aid, who).second)
      return;
  }
  who->get()->attach(caf::attachable_ptr{new end_watch{*this, who->aid}});
  if (has_ended()) // meanwhile
    who->get()->detach(watch());
}

caf::strong_actor_ptr far_actors::given(caf::actor_id number) {
  const std::lock_guard lock{guard_};
  const auto found = given_.find(number);
  return found == given_.end() ? nullptr : found->second;
}

/// The actor's end is sent after all messages that the actor has sent.
void far_actors::ended(caf::actor_id number, const caf::error& why) {
  decltype(given_)::node_type last; // let go without the lock
  {
    const std::lock_guard lock{guard_};
    last = given_.extract(number);
    const auto asks = [number](const auto& each) { return each.first.first == number; };
    const auto first = open_.lower_bound({number, 0});
    open_.erase(first, std::find_if_not(first, open_.end(), asks));
  }
  tell(number, {kind::down, number, 0, 0}, &why);
}

/// Reserved bytes count too: many callers may ask before the first bytes are queued.
std::shared_ptr<const void> far_actors::room_for(std::uint64_t bytes) {
  const auto before = expected_.fetch_add(bytes);
  const auto let_go = [own = shared_from_this(), bytes](const void*) { own->expected_ -= bytes; };
  std::shared_ptr<const void> room{this, let_go};
  const auto waiting = options_.waiting ? options_.waiting() : 0;
  return waiting + before < options_.waiting_bytes_max / 4 ? room : nullptr;
}

std::shared_ptr<const void> room_on_line(const caf::strong_actor_ptr& to, std::uint64_t bytes) {
  if (const auto* const far = to ? dynamic_cast<const far_actor*>(to->get()) : nullptr)
    return far->over().room_for(bytes);
  return std::make_shared<char>();
}

bool is_reached(const caf::strong_actor_ptr& who) {
  const auto* const far = who ? dynamic_cast<const far_actor*>(who->get()) : nullptr;
  return who && (!far || !far->over().has_ended());
}

std::uint32_t link_version_to(const caf::strong_actor_ptr& who) {
  const auto* const far = dynamic_cast<const far_actor*>(who->get());
  return far != nullptr ? far->over().version() : UINT32_MAX;
}

// ---- Inwards ------------------------------------------------------------------------------------

caf::strong_actor_ptr far_actors::make_proxy(caf::node_id node, caf::actor_id number) {
  if (number == caf::invalid_actor_id)
    return nullptr; // an empty handle
  if (node != peer_) {
    strays_.emplace_back(node, number);
    return nullptr;
  }
  ++known_;
  tell(urgent_lane, {kind::watch, number, 0, 0}); // the actor may have ended meanwhile
  caf::actor_config config;
  return caf::make_actor<far_actor, caf::strong_actor_ptr>(number, node, &system_, config,
                                                           shared_from_this());
}

caf::strong_actor_ptr far_actors::find(caf::actor_id number) {
  return registry_.get_or_put(peer_, number);
}

std::optional<std::string> far_actors::take(std::string_view message, const shared_bytes& owner) {
  caf::binary_deserializer from{&context_, message.data(), message.size()};
  head what;
  if (from(what))
    return "received data that is not an actor message";
  switch (what.what) {
  case kind::watch:
    if (!was_given(what.to)) {
      const auto why = caf::make_error(caf::exit_reason::unknown);
      tell(what.to, {kind::down, what.to, 0, 0}, &why);
    }
    return std::nullopt;
  case kind::down: {
    caf::error why;
    if (far_reader rest{&context_, *this, rest_of(from)}; rest(why))
      return "received data that is not an actor message";
    down(what.to, std::move(why));
    return std::nullopt;
  }
  case kind::message:
    return deliver(what, from, owner);
  }
  return "received data that is not an actor message";
}

/// The actor's answers have all arrived before this.
void far_actors::down(caf::actor_id number, caf::error why) {
  registry_.erase(peer_, number, std::move(why));
  decltype(open_) unanswered;
  {
    const std::lock_guard lock{guard_};
    for (auto each = open_.begin(); each != open_.end();) {
      const auto next = std::next(each);
      if (each->second.whom == number)
        unanswered.insert(open_.extract(each));
      each = next;
    }
  }
  const auto nobody = caf::make_message(caf::make_error(caf::sec::request_receiver_down));
  for (const auto& [key, asker] : unanswered)
    if (const auto who = asker.who.lock())
      who->enqueue(nullptr, caf::message_id{key.second}, nobody, &context_);
}

/// Needed because CAF accepts an answer by its number alone.
bool far_actors::was_asked(const head& what) {
  const std::lock_guard lock{guard_};
  return open_.erase({what.to, what.id}) > 0;
}

std::optional<std::string> far_actors::deliver(const head& what, caf::binary_deserializer& rest,
                                               const shared_bytes& owner) {
  const caf::message_id id{what.id};
  if (id.is_stream_message())
    return "received a type of message that nodes do not send";
  if (id.is_response() && !was_asked(what))
    return std::nullopt; // it was answered, or its asker has ended
  const auto receiver = given(what.to);
  const auto sender = what.from == 0 ? nullptr : registry_.get_or_put(peer_, what.from);
  caf::message content;
  auto why = receiver ? caf::error{} : caf::make_error(caf::sec::request_receiver_down);
  if (receiver) {
    far_reader from{&context_, *this, rest_of(rest), owner};
    why = content.load(from);
    for (const auto& [node, number] : std::exchange(strays_, {})) {
      registry_.erase(node, number); // CAF keeps an empty entry
      why = caf::make_error(caf::sec::cannot_connect_to_node, std::string{"a third node's actor"});
    }
    if (why)
      options_.refused("a message was refused: " + caf::to_string(why));
  }
  if (known_ > options_.actors_max)
    return "it has registered more than " + std::to_string(options_.actors_max) +
           " of its actors here (links.actors-max)";
  if (!why) {
    receiver->enqueue(sender, id, std::move(content), &context_);
    return std::nullopt;
  }
  if (id.is_response()) { // the asker must hear something, unless it has ended
    if (receiver)
      receiver->enqueue(nullptr, id, caf::make_message(why), &context_);
  } else if (sender && id.is_request())
    sender->enqueue(nullptr, id.response_id(), caf::make_message(why), &context_);
  return std::nullopt;
}

bool far_actors::has_ended() {
  const std::lock_guard lock{guard_};
  return has_ended_;
}

void far_actors::end() {
  decltype(given_) given;
  decltype(open_) open;
  {
    const std::lock_guard lock{guard_};
    has_ended_ = true;
    given.swap(given_);
    open.swap(open_);
  }
  for (const auto& [number, who] : given)
    who->get()->detach(watch());
  registry_.clear();
  const auto nobody = caf::make_message(caf::make_error(caf::sec::request_receiver_down));
  for (const auto& [key, asker] : open)
    if (const auto who = asker.who.lock())
      who->enqueue(nullptr, caf::message_id{key.second}, nobody, &context_);
}

} // namespace waybill
