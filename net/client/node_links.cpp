// Opens and ends the connections to single nodes, and remembers addresses to avoid.
#include "net/client/node_links.hpp"

namespace waybill::client_parts {
namespace {

constexpr std::chrono::minutes avoid_for{1};
/// An address that has not answered in this time, when its last user leaves, is avoided.
constexpr milliseconds slow{250};
/// More than a cluster has nodes. An address beyond this count is tried and logged again.
constexpr std::size_t avoided_max = 10'000;

} // namespace

node_links::node_links(core& owner, kj::Network& network, kj::Timer& timer, kj::TaskSet& tasks)
    : core_{owner}, network_{network}, timer_{timer}, tasks_{tasks} {}

link* node_links::find(const std::string& node, const std::string& address) {
  if (const auto known = places_.find(node); known != places_.end())
    return known->second.net->has_ended() ? nullptr : known->second.net.get();
  const auto bad = avoided_.find(address);
  if (core_.options.is_in_node || node.empty() || address.empty() ||
      (bad != avoided_.end() && bad->second > steady_clock::now()))
    return nullptr;
  auto servers = parse_servers(address);
  if (!servers || !is_dialable(address)) {
    avoid(address, servers ? "it is not of the form HOST:PORT" : servers.error().detail);
    return nullptr;
  }
  destination to{*std::move(servers), node, [this] {
                   // Deferred, because the calling link may be the one that ends.
                   tasks_.add(kj::evalLater([this] { end_unused(); }));
                 }};
  auto& made = places_[node];
  made = {address, std::make_unique<link>(core_, network_, timer_, std::move(to)),
          steady_clock::now()};
  return made.net.get();
}

void node_links::avoid(const std::string& address, const std::string& why) {
  if (avoided_.size() >= avoided_max)
    avoided_.clear();
  const auto [place, is_new] = avoided_.try_emplace(address);
  place->second = steady_clock::now() + avoid_for;
  if (is_new)
    core_.log("the node at " + address + " cannot be reached directly from here (" + why +
              "): its traffic goes through another node");
}

void node_links::end_unused() {
  std::erase_if(places_, [this](const auto& each) {
    const auto& [node, there] = each;
    if (there.net->has_users())
      return false;
    const bool is_slow = steady_clock::now() - there.since > slow;
    if (!there.net->was_up() && (there.net->has_ended() || is_slow))
      avoid(there.address, there.net->has_ended() ? there.net->trouble() : "no answer");
    return true;
  });
}

} // namespace waybill::client_parts
