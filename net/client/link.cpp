// Looking for a server: each of the list in turn, with a pause that doubles after each full round.
#include "net/client/link.hpp"

#include "net/client/node_search.hpp"
#include "net/client/wire_values.hpp"
#include "net/plain_words.hpp"
#include "storage/model/backoff.hpp"

#include <kj/debug.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

namespace waybill::client_parts {
namespace {

constexpr backoff connect_pauses{milliseconds{50}, milliseconds{2'000}};
/// A session that ended sooner, and answered nothing, is no success: the next attempt waits longer.
constexpr milliseconds short_session{1'000};
/// The interval between looks at a node. The silence before a probe, shorter while a user waits.
/// The wait for the probe's answer before the node is given up.
constexpr milliseconds look_every{250};
constexpr milliseconds silence_when_waiting{1'000};
constexpr milliseconds silence_when_idle{5'000};
constexpr milliseconds probe_patience{2'000};
/// The least stay with a node that cannot help either; doubles after each such node.
constexpr backoff stays{milliseconds{500}, milliseconds{30'000}};
constexpr milliseconds learn_nodes_every{30'000};

std::string why_not(const kj::Exception& e) {
  const auto words = plain_words(e.getDescription().cStr());
  return words == plain_words(std::strerror(ECONNREFUSED)) ? "nothing listens there" : words;
}

node_limits sane(wire::Limits::Reader told) {
  const auto within = [](std::uint32_t value, std::uint32_t least, std::uint32_t most) {
    return std::clamp(value, least, most);
  };
  node_limits limits;
  limits.message_bytes_max = within(told.getMessageBytesMax(), 1'024, 17u << 20);
  limits.batch_bytes_max = within(told.getBatchBytesMax(), 8'192, 64u << 20);
  limits.batch_messages_max = within(told.getBatchMessagesMax(), 1, 1'000'000);
  limits.in_flight_max = within(told.getInFlightMax(), 1, 1'000'000);
  limits.remembered_batches = within(told.getRememberedBatches(), 1, 1'000'000);
  limits.connection_bytes_max = told.getConnectionBytesMax();
  return limits;
}

} // namespace

link::link(core& owner, kj::Network& network, kj::Timer& timer, destination to)
    : core_{owner}, network_{network}, timer_{timer}, tasks_{*this}, to_{std::move(to)},
      pause_{connect_pauses.first} {
  if (!is_to_one_node() && core_.options.learns_nodes && !core_.options.is_in_node)
    search_ = std::make_unique<node_search>(core_, network_, *this);
}

link::~link() noexcept = default;

void link::taskFailed(kj::Exception&& e) {
  core_.log(std::string{"a task of the library failed: "} + e.getDescription().cStr());
}

void link::add(const std::shared_ptr<link_user>& user) {
  users_.insert(user);
  if (!is_up()) {
    look();
    if (search_) // it ends when the link has no users, even in the pause between two attempts
      search_->begin();
    return;
  }
  tasks_.add(kj::evalLater([this, user, number = session_->number] {
    if (is_up() && session_->number == number && users_.contains(user))
      user->session_up();
  }));
}

void link::remove(link_user& user) {
  const bool was_here =
      std::erase_if(users_, [&user](const auto& each) { return each.get() == &user; }) > 0;
  if (was_here && users_.empty() && to_.unused)
    to_.unused();
}

template <class Tell>
void link::tell(Tell how) {
  const std::vector<std::shared_ptr<link_user>> all(users_.begin(), users_.end());
  for (const auto& each : all)
    if (users_.contains(each))
      how(*each);
}

void link::look() {
  if (looking_ || is_up() || has_ended_ || users_.empty())
    return;
  looking_ = true;
  if (search_)
    search_->begin();
  if (is_to_one_node() && core_.known.cluster().needs_tls)
    tls_is_wanted_ = true;
  const auto& server = to_.servers[next_server_ % to_.servers.size()];
  attempt_ = connect_to(server).eagerlyEvaluate(
      [this, &server](kj::Exception&& e) { attempt_failed(server.text() + ": " + why_not(e)); });
}

void link::came_up(kj::Own<session_parts> parts, wire::LoginOutcome::Ok::Reader ok) {
  parts->session = ok.getSession();
  parts->user = to_text(ok.getUser());
  parts->is_in_cluster = !ok.getDevelopment();
  parts->line.emplace(*parts->stream);
  limits_ = sane(ok.getLimits());
  if (!is_to_one_node())
    core_.known.connected({.node = parts->node,
                           .user = parts->user,
                           .port = to_.servers[next_server_ % to_.servers.size()].port,
                           .is_tls = parts->stream->secured() != nullptr,
                           .sends_secret = core_.shown.has_secret()});
  begin_session(kj::mv(parts));
}

void link::adopt(link& other) {
  attempt_ = nullptr;
  limits_ = other.limits_;
  auto parts = kj::mv(other.session_);
  parts->number = ++sessions_;
  parts->is_learned = true;
  begin_session(kj::mv(parts));
}

void link::learn_nodes() {
  learned_at_ = steady_clock::now();
  if (!search_ || !session_->is_in_cluster)
    return;
  // Without an answer the client keeps what it knows.
  tasks_.add(find_nodes(session_->session)
                 .then([this](const std::vector<known_node>& nodes) { core_.known.learn(nodes); },
                       [](kj::Exception&&) {}));
}

void link::begin_session(kj::Own<session_parts> parts) {
  session_ = kj::mv(parts);
  was_up_ = true;
  looking_ = false;
  failed_in_a_row_ = turned_away_ = 0;
  up_since_ = steady_clock::now();
  was_heard_ = probing_ = false;
  silent_for_ = {};
  if (told_trouble_)
    core_.log("connected to " + session_->server + " (node '" + session_->node + "')");
  told_trouble_ = false;
  trouble_.clear();
  const auto number = session_->number;
  tasks_.add(session_->rpc->on_disconnect().then(
      [this, number] { lost(number, "the node closed the connection"); },
      [this, number](kj::Exception&& e) { lost(number, plain_words(e.getDescription().cStr())); }));
  watch(number);
  learn_nodes();
  tasks_.add(kj::evalLater([this, number] {
    if (is_up() && session_->number == number)
      tell([](link_user& user) { user.session_up(); });
  }));
}

void link::turned_away(const failure& why) {
  const auto count = turned_away_ + 1;
  if (count >= to_.servers.size()) {
    turned_away_ = 0;
    return refuse(why);
  }
  attempt_failed(why.detail);
  turned_away_ = count;
}

void link::attempt_failed(const std::string& why) {
  turned_away_ = 0;
  trouble_ = why;
  if (is_to_one_node())
    return refuse({ec::unreachable, why});
  if (core_.options.is_in_node)
    return refuse({ec::stopping, why});
  if (!told_trouble_)
    core_.log("no connection: " + why + "; retrying");
  told_trouble_ = true;
  next_server_ = (next_server_ + 1) % to_.servers.size();
  milliseconds rest{0};
  if (++failed_in_a_row_ % to_.servers.size() == 0) {
    rest = pause_;
    pause_ = connect_pauses.after(pause_);
  }
  tasks_.add(timer_.afterDelay(to_kj(rest)).then([this] {
    looking_ = false;
    look();
  }));
}

void link::refuse(const failure& why) {
  looking_ = false;
  trouble_ = why.detail;
  has_ended_ = is_to_one_node();
  if (!has_ended_)
    core_.log("refused: " + why.detail);
  tasks_.add(kj::evalLater([this, why] { tell([&why](link_user& user) { user.refused(why); }); }));
}

void link::drop(const std::string& why) {
  if (is_up())
    lost(session_->number, why);
}

void link::try_others(const std::string& why) {
  const auto now = steady_clock::now();
  if (!is_up() || now < left_at_ + stay_)
    return;
  const bool was_of_use = now - left_at_ > 4 * stay_; // else this node was left as soon as allowed
  stay_ = was_of_use ? stays.first : stays.after(stay_);
  left_at_ = now;
  if (to_.servers.size() > 1 || session_->is_learned)
    drop(why);
  else if (search_)
    search_->leave_if_possible(why);
}

void link::lost(std::uint64_t number, const std::string& why) {
  if (!is_up() || session_->number != number)
    return;
  trouble_ = session_->server + ": " + why;
  has_ended_ = is_to_one_node();
  core_.log("lost the connection to " + trouble_ + (has_ended_ ? "" : "; retrying"));
  told_trouble_ = true;
  if (was_heard_ || steady_clock::now() - up_since_ >= short_session)
    pause_ = connect_pauses.first;
  // The parts end in a separate event, because the present event may be one of theirs.
  tasks_.add(kj::evalLater([gone = kj::mv(session_)]() mutable { gone = nullptr; }));
  session_ = nullptr;
  next_server_ = (next_server_ + 1) % to_.servers.size(); // another server is the better guess
  looking_ = true;
  const failure down{ec::unreachable, trouble_};
  tasks_.add(timer_.afterDelay(to_kj(pause_)).then([this] {
    looking_ = false;
    look();
  }));
  pause_ = connect_pauses.after(pause_);
  if (search_)
    search_->begin();
  tasks_.add(kj::evalLater([this, down] {
    if (!is_up())
      tell([&down](link_user& user) { user.session_down(down); });
  }));
}

// ---- signs of life -----------------------------------------------------------------------------

void link::heard() noexcept {
  was_heard_ = true;
  probing_ = false;
  silent_for_ = {};
}

void link::watch(std::uint64_t number) {
  tasks_.add(timer_.afterDelay(to_kj(look_every)).then([this, number] {
    if (!is_up() || session_->number != number)
      return;
    if (steady_clock::now() - learned_at_ >= learn_nodes_every)
      learn_nodes();
    look_for_signs();
    watch(number);
  }));
}

void link::look_for_signs() {
  silent_for_ += look_every;
  KJ_IF_MAYBE (line, session_->line)
    if (line->moves())
      silent_for_ = {};
  if (probing_) {
    if (silent_for_ >= probe_patience)
      drop("it has stopped responding");
    return;
  }
  const bool is_awaited =
      std::ranges::any_of(users_, [](const auto& each) { return each->is_waiting(); });
  if (silent_for_ >= (is_awaited ? silence_when_waiting : silence_when_idle))
    probe();
}

void link::probe() {
  probing_ = true;
  silent_for_ = {};
  tasks_.add(session_->session.pingRequest().send().ignoreResult().then(
      [this, number = session_->number] {
        if (is_up() && session_->number == number)
          heard();
      },
      [](kj::Exception&&) {})); // a disconnect is reported elsewhere
}

} // namespace waybill::client_parts
