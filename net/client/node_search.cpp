// Tries the learned nodes one after the other, and checks whom it has reached.
#include "net/client/node_search.hpp"

#include "net/client/wire_values.hpp"

#include <kj/debug.h>

#include <algorithm>

namespace waybill::client_parts {
namespace {

/// The head start of the given servers, and the interval between two new attempts.
constexpr milliseconds search_stagger{250};
constexpr milliseconds retry_unreachable{2'000};
/// Repeated logins at a server that refuses them would count as guessing.
constexpr milliseconds retry_foreign{60'000};
constexpr milliseconds leaving_lasts{5'000};
constexpr std::string_view token_prefix = "wb_";

std::vector<known_node> read_known(wire::NodesOutcome::Reader outcome) {
  std::vector<known_node> all;
  if (outcome.isOk())
    for (const auto each : outcome.getOk())
      if (all.size() < node_directory::nodes_max)
        all.push_back({to_text(each.getName()), to_text(each.getClients()), each.getStarted()});
  return all;
}

} // namespace

kj::Promise<std::vector<known_node>> find_nodes(wire::Session::Client session) {
  return session.findNodesRequest().send().then(
      [](auto&& response) { return read_known(response.getOutcome()); });
}

/// Belongs to a candidate's link, and so never outlives the candidate.
class node_search::listener final : public link_user {
public:
  listener(node_search& search, candidate& of) : search_{search}, of_{of} {}
  void session_up() override { search_.verify(of_); }
  void session_down(const failure&) override { search_.conclude(of_, state::failed); }
  void refused(const failure& why) override {
    search_.conclude(of_, why.code == ec::unreachable ? state::failed : state::foreign);
  }

private:
  node_search& search_;
  candidate& of_;
};

node_search::node_search(core& owner, kj::Network& network, link& home)
    : core_{owner}, network_{network}, home_{home}, waker_{home.timer(), home.tasks(),
                                                           [this] { step(); }} {}

void node_search::begin() {
  if (!core_.known.cluster().nodes.empty())
    waker_.at(steady_clock::now() + search_stagger);
}

void node_search::leave_if_possible(const std::string& why) {
  leaves_until_ = steady_clock::now() + leaving_lasts;
  leaves_because_ = why;
  begin();
}

void node_search::step() {
  const auto now = steady_clock::now();
  if (!home_.has_users() || (home_.is_up() && now >= leaves_until_)) {
    for (auto& [name, each] : candidates_)
      end(each, each.now == state::foreign ? now + retry_foreign : each.not_before);
    return;
  }
  for (auto& [name, each] : candidates_) {
    if (each.now == state::idle || each.now == state::running)
      continue;
    if (each.now != state::verified || !each.net->is_up()) {
      end(each, now + (each.now == state::foreign ? retry_foreign : retry_unreachable));
      continue;
    }
    leaves_until_ = {};
    if (home_.is_up()) { // its users hear of the loss before the next step
      home_.drop(leaves_because_);
    } else {
      home_.adopt(*each.net);
      end(each, now);
    }
    return waker_.at(now);
  }
  start_next(now);
  waker_.at(now + search_stagger);
}

bool node_search::is_worth_trying(const known_node& node) const {
  const auto is_given = [&node](const server_address& each) { return each.text() == node.address; };
  return std::ranges::none_of(core_.servers, is_given) &&
         !(home_.is_up() && home_.node() == node.name);
}

/// The node that has waited longest goes first.
void node_search::start_next(steady_time now) {
  const auto& nodes = core_.known.cluster().nodes;
  std::erase_if(candidates_, [&nodes](const auto& each) {
    return std::ranges::find(nodes, each.first, &known_node::name) == nodes.end();
  });
  const known_node* next = nullptr;
  for (const auto& each : nodes) {
    const auto& c = candidates_[each.name];
    if (c.now == state::idle && c.not_before <= now && is_worth_trying(each) &&
        (!next || c.not_before < candidates_[next->name].not_before))
      next = &each;
  }
  if (!next || now < next_start_)
    return;
  next_start_ = now + search_stagger / 2;
  auto& c = candidates_[next->name];
  auto servers = parse_servers(next->address);
  if (!servers)
    return end(c, now + retry_foreign);
  c.now = state::running;
  c.net = std::make_unique<link>(core_, network_, home_.timer(),
                                 destination{*std::move(servers), next->name});
  c.net->add(std::make_shared<listener>(*this, c));
}

void node_search::verify(candidate& c) {
  if (c.net->user() != core_.known.cluster().user)
    return conclude(c, state::foreign);
  c.check =
      home_.timer()
          .timeoutAfter(to_kj(core_.options.connect_timeout), is_same_cluster(c.net->session()))
          .then([this, &c](bool same) { conclude(c, same ? state::verified : state::foreign); },
                [this, &c](kj::Exception&&) { conclude(c, state::failed); })
          .eagerlyEvaluate(nullptr);
}

kj::Promise<bool> node_search::is_same_cluster(wire::Session::Client session) {
  // Only one cluster knows a token.
  if (const auto secret = core_.shown.secret(); secret && secret->starts_with(token_prefix))
    return true;
  return find_nodes(session).then(
      [this, session](const std::vector<known_node>& nodes) mutable -> kj::Promise<bool> {
        const bool is_known = core_.known.shares_a_process(nodes);
        const auto& topic = core_.known.topic();
        if (is_known || topic.second == 0)
          return is_known;
        auto request = session.findLeadersRequest();
        request.setTopic(topic.first);
        return request.send().then([id = topic.second](auto&& response) {
          const wire::LeadersOutcome::Reader outcome = response.getOutcome();
          KJ_REQUIRE(outcome.isOk() || !outcome.getError().getRetry(), "the node is not ready");
          return outcome.isOk() && outcome.getOk().getTopicId() == id;
        });
      });
}

/// Acts in a later event, because the present one may belong to the candidate's link.
void node_search::conclude(candidate& c, state outcome) {
  c.now = outcome;
  waker_.at(steady_clock::now());
}

void node_search::end(candidate& c, steady_time not_before) {
  c.check = nullptr;
  c.net.reset();
  c.now = state::idle;
  c.not_before = not_before;
}

} // namespace waybill::client_parts
