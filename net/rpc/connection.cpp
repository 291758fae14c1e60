// A connection's calls, sessions and deliveries, and the port through which actors reach them.
#include "net/rpc/connection.hpp"

#include "net/rpc/convert.hpp"
#include "net/rpc/let_go.hpp"

#include <kj/debug.h>

namespace waybill::rpc {

namespace {

constexpr std::size_t unanswered_max = 8;              ///< deliveries; as the contract says
constexpr std::uint64_t delivery_bytes_max = 1u << 20; ///< of one call, beyond its first chunk

} // namespace

// ---- The port: any thread -----------------------------------------------------------------------

void connection_port::answer(call_id call, client_answer what) {
  out_->push([alive = alive_, call, what = std::move(what)]() mutable {
    if (*alive)
      (*alive)->answer(call, std::move(what));
    else
      let_go(what);
  });
}

void connection_port::deliver(subscription_id to, chunks what) {
  out_->push([alive = alive_, to, what = std::move(what)]() mutable {
    if (*alive)
      (*alive)->deliver(to, std::move(what));
  });
}

void connection_port::settled(subscription_id to, std::uint32_t partition,
                              std::vector<offset_range> messages) {
  out_->push([alive = alive_, to, partition, messages = std::move(messages)] {
    if (*alive)
      (*alive)->settled(to, partition, messages);
  });
}

void connection_port::leases_ended(subscription_id to, std::uint32_t partition) {
  out_->push([alive = alive_, to, partition] {
    if (*alive)
      (*alive)->leases_ended(to, partition);
  });
}

void connection_port::session_ended(caf::actor_addr session, failure why) {
  out_->push([alive = alive_, session = std::move(session), why = std::move(why)] {
    if (*alive)
      (*alive)->session_ended(session, why);
  });
}

// ---- The loop -----------------------------------------------------------------------------------

connection::connection(gate& at, std::shared_ptr<outbox> out, const tls::stream& line)
    : gate_{at}, guest_{at, *this, line}, alive_{std::make_shared<connection*>(this)},
      port_{std::make_shared<connection_port>(std::move(out), alive_)},
      tasks_{kj::heap<kj::TaskSet>(static_cast<kj::TaskSet::ErrorHandler&>(*this))} {}

void connection::end() {
  *alive_ = nullptr;
  guest_.leave();
  for (const auto& [address, session] : sessions_)
    caf::anon_send(session, atom::vanished_v);
  if (admin_)
    caf::anon_send(admin_, atom::vanished_v);
  sessions_.clear();
  receivers_.clear();
  calls_.clear();
  tasks_ = nullptr;
}

connection::waiting_call connection::begin(caf::actor_addr by) {
  auto paf = kj::newPromiseAndFulfiller<client_answer>();
  const call_id id{next_call_++};
  if (!has_ended()) // else no answer comes, and the promise breaks at once
    calls_.emplace(id, pending{kj::mv(paf.fulfiller), std::move(by)});
  return {id, kj::mv(paf.promise)};
}

void connection::answer(call_id call, client_answer what) {
  const auto found = calls_.find(call);
  if (found == calls_.end())
    return;
  auto fulfiller = kj::mv(found->second.fulfiller);
  calls_.erase(found);
  fulfiller->fulfill(kj::mv(what));
}

void connection::vanished(const caf::actor_addr& session) {
  if (const auto found = sessions_.find(session); found != sessions_.end()) {
    caf::anon_send(found->second, atom::vanished_v);
    sessions_.erase(found);
  }
  ended_.erase(session);
}

const failure* connection::ended(const caf::actor_addr& session) const {
  const auto found = ended_.find(session);
  return found == ended_.end() ? nullptr : &found->second;
}

void connection::session_ended(const caf::actor_addr& session, const failure& why) {
  std::vector<call_id> theirs;
  for (const auto& [id, each] : calls_)
    if (each.by == session)
      theirs.push_back(id);
  for (const auto id : theirs)
    answer(id, why);
  if (admin_ && admin_.address() == session)
    return renew_admin();
  tell_ended(session, why);
}

void connection::dismiss(const caf::actor_addr& session, const failure& why) {
  if (const auto found = sessions_.find(session); found != sessions_.end()) {
    caf::anon_send(found->second, atom::close_v, call_id{0}); // nobody waits for the answer
    tell_ended(session, why);
    std::erase_if(receivers_, [&](const auto& each) { return each.second.session == session; });
  }
}

void connection::tell_ended(const caf::actor_addr& session, const failure& why) {
  sessions_.erase(session);
  ended_[session] = why;
  for (auto& [id, each] : receivers_)
    if (each.session == session) {
      each.queue.clear();
      auto request = each.client.endedRequest();
      write(request.initError(), why);
      tasks_->add(request.send().ignoreResult());
    }
}

// ---- Login and administration -------------------------------------------------------------------

kj::Promise<client_answer> connection::login(std::string user, const secret& given,
                                             std::string client) {
  stands_ = login_state::asking;
  return guest_.log_in(std::move(user), given, std::move(client))
      .then([this](result<void>&& admitted) -> kj::Promise<client_answer> {
        if (!admitted)
          return client_answer{admitted.error()};
        return open_admin();
      })
      .then([this](client_answer&& what) {
        stands_ = admin_ ? login_state::known : login_state::stranger;
        if (!admin_)
          guest_.leave();
        return kj::mv(what);
      });
}

kj::Promise<client_answer> connection::open_admin() {
  const auto supervisor = options().sessions();
  if (!supervisor)
    return client_answer{failure{ec::stopping, "the node is starting or stopping; try again"}};
  auto call = begin();
  asked_ = supervisor.address();
  caf::anon_send(supervisor, atom::login_v, port_, call.id);
  return call.answer.then([this](client_answer what) {
    asked_ = caf::actor_addr{};
    if (const auto* in = std::get_if<logged_in>(&what))
      admin_ = in->session;
    return what;
  });
}

/// Replaces a failed administration session, so that the connection goes on as before. If the
/// supervisor ended without an answer, the next call asks its successor.
void connection::renew_admin() {
  admin_ = admin_session_actor{};
  if (has_ended())
    return;
  if (const auto supervisor = options().sessions(); supervisor && supervisor.address() != asked_)
    tasks_->add(open_admin().ignoreResult());
}

kj::Promise<client_answer> connection::ask_admin(admin_call what) {
  if (!admin_) {
    renew_admin();
    return client_answer{failure{ec::stopping, "the node is restarting this session; try again"}};
  }
  auto call = begin(admin_.address());
  caf::anon_send(admin_, atom::admin_v, call.id, std::move(what));
  return kj::mv(call.answer);
}

// ---- Deliveries ---------------------------------------------------------------------------------

subscription_id connection::add_receiver(wire::Receiver::Client client) {
  const subscription_id id{next_subscription_++};
  receivers_.emplace(id, receiver{kj::mv(client), {}, 0, false, {}});
  return id;
}

void connection::bind_receiver(subscription_id subscription, const caf::actor_addr& session) {
  const auto found = receivers_.find(subscription);
  if (found == receivers_.end())
    return;
  found->second.session = session;
  if (found->second.is_asked)
    ask(subscription, found->second); // the receiver's answer may have come already
}

void connection::remove_receiver(subscription_id subscription) { receivers_.erase(subscription); }

void connection::deliver(subscription_id to, chunks what) {
  const auto found = receivers_.find(to);
  if (found == receivers_.end())
    return;
  if (what.empty())
    return ask(to, found->second);
  for (auto& each : what)
    found->second.queue.push_back(std::move(each));
  send_deliveries(to);
}

void connection::send_deliveries(subscription_id to) {
  const auto found = receivers_.find(to);
  if (found == receivers_.end())
    return;
  auto& r = found->second;
  while (!r.queue.empty() && r.unanswered < unanswered_max && !hold_back(to, r))
    send_one(to, r);
}

/// @returns whether the user has used up its bytes for now; delivery then resumes by itself
bool connection::hold_back(subscription_id to, receiver& r) {
  const auto wait = guest_.delivery_wait();
  if (wait == milliseconds{0})
    return false;
  if (!std::exchange(r.is_held_back, true))
    tasks_->add(gate_.timer().afterDelay(wait.count() * kj::MILLISECONDS).then([this, to] {
      if (const auto found = receivers_.find(to); found != receivers_.end())
        found->second.is_held_back = false;
      send_deliveries(to);
    }));
  return true;
}

void connection::send_one(subscription_id to, receiver& r) {
  std::vector<chunk> some;
  std::uint64_t bytes = 0;
  while (!r.queue.empty() &&
         (some.empty() || bytes + r.queue.front().batch.size() <= delivery_bytes_max)) {
    bytes += r.queue.front().batch.size();
    some.push_back(std::move(r.queue.front()));
    r.queue.pop_front();
  }
  guest_.charge_delivered(bytes);
  std::uint64_t words = bytes / 8 + 64;
  for (const auto& each : some)
    words += 16 + 3 * each.messages.size();
  auto request = r.client.deliverRequest(capnp::MessageSize{words, 0});
  write(request.initChunks(static_cast<kj::uint>(some.size())), some.data());
  ++r.unanswered;
  tasks_->add(request.send().ignoreResult().then([this, to] { answered(to); }));
}

/// Asks for a sign of life. Any answer counts, so nothing is sent while answers are due.
void connection::ask(subscription_id to, receiver& r) {
  r.is_asked = true;
  if (r.unanswered == 0)
    send_one(to, r);
}

void connection::answered(subscription_id to) {
  const auto found = receivers_.find(to);
  if (found == receivers_.end())
    return;
  auto& r = found->second;
  --r.unanswered;
  if (const auto session = sessions_.find(r.session); r.is_asked && session != sessions_.end()) {
    r.is_asked = false;
    // Sent as an empty settle from the client; no call waits for the answer.
    caf::anon_send(session->second, atom::settle_v, call_id{0}, std::uint32_t{0},
                   settle_request{0, {}, settle_kind::extend, {}, {}, {}});
  }
  send_deliveries(to);
}

/// A message may be delivered again to the consumer that has it, before its ack has come.
void connection::settled(subscription_id to, std::uint32_t partition,
                         const std::vector<offset_range>& messages) {
  const auto found = receivers_.find(to);
  if (found == receivers_.end())
    return;
  const auto is_settled = [&](const chunk::message& each) {
    return std::ranges::any_of(messages, [&](const offset_range& range) {
      return range.first <= each.offset && each.offset < range.end;
    });
  };
  std::erase_if(found->second.queue, [&](chunk& each) {
    if (each.partition == partition)
      std::erase_if(each.messages, is_settled);
    return each.messages.empty();
  });
}

/// Unsent chunks are dropped. Sent chunks cannot be overtaken, because calls arrive in order.
void connection::leases_ended(subscription_id to, std::uint32_t partition) {
  const auto found = receivers_.find(to);
  if (found == receivers_.end())
    return;
  std::erase_if(found->second.queue,
                [partition](const chunk& each) { return each.partition == partition; });
  auto request = found->second.client.leasesEndedRequest();
  request.setPartition(partition);
  tasks_->add(request.send().ignoreResult().catch_([](kj::Exception&& e) {
    if (e.getType() != kj::Exception::Type::UNIMPLEMENTED) // an older client works on them in vain
      kj::throwFatalException(kj::mv(e));
  }));
}

/// A receiver that throws is the client's defect: its deliveries stop, and the leases run out. A
/// broken connection ends by itself.
void connection::taskFailed(kj::Exception&& e) {
  if (e.getType() != kj::Exception::Type::DISCONNECTED)
    options().log("a client's receiver failed: " + std::string{e.getDescription().cStr()});
}

} // namespace waybill::rpc
