// Tells when all that a node leads has a leader again, for `tests/peers/scale cluster`: prints how
// many partitions of the topics NODE leads, and one more line once another node has told of a later
// leader for each of them. It asks with findLeaders, which is answered from memory; `waybill
// partition list` reads a record of ZooKeeper for each partition without a leader, and so takes the
// elections' time.
#include "net/waybill.capnp.h"

#include <algorithm>
#include <chrono>
#include <iostream>
#include <map>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <capnp/ez-rpc.h>

namespace {

using namespace waybill;

constexpr std::chrono::milliseconds look_again{10};

class observer {
public:
  explicit observer(const std::string& server) : rpc_{server.c_str()} {
    auto request = rpc_.getMain<wire::Depot>().loginRequest();
    request.setClient("leader-watch");
    request.setVersion(wire::PROTOCOL_VERSION);
    session_ = request.send().wait(rpc_.getWaitScope()).getOutcome().getOk().getSession();
  }

  /// Calls `visit` with each partition of the topic that has a leader, and whether that is `node`.
  template <class Visit>
  void look(const std::string& topic, const std::string& node, Visit visit) {
    auto request = session_.findLeadersRequest();
    request.setTopic(topic);
    const auto answer = request.send().wait(rpc_.getWaitScope());
    for (const auto leader : answer.getOutcome().getOk().getNodes()) {
      const bool is_node = leader.getName() == node.c_str();
      for (const auto partition : leader.getPartitions())
        visit(partition, is_node);
    }
  }

private:
  capnp::EzRpcClient rpc_;
  wire::Session::Client session_ = nullptr;
};

struct partition_state {
  bool was_led = false; ///< by the node that is killed
  bool was_lost = false;
  std::optional<bool> is_led{}; ///< by that node, at the last look; none: by no node
};

bool have_new_leaders(observer& other, const std::string& topic, const std::string& node,
                      std::vector<partition_state>& all) {
  other.look(topic, node, [&](unsigned number, bool is_node) {
    if (number < all.size())
      all[number].is_led = is_node;
  });
  bool have_all = true;
  for (auto& each : all) {
    const auto is_led = std::exchange(each.is_led, std::nullopt);
    // Started again, the node may lead again: that counts once it was seen to lead no more.
    each.was_lost = each.was_lost || is_led != true;
    have_all = have_all && (!each.was_led || (is_led.has_value() && each.was_lost));
  }
  return have_all;
}

void watch(const std::string& server, const std::string& node,
           const std::vector<std::string>& topics) {
  observer other{server};
  std::map<std::string, std::vector<partition_state>> awaited; // by topic and number
  std::size_t count = 0;
  for (const auto& topic : topics)
    other.look(topic, node, [&](unsigned number, bool is_node) {
      auto& all = awaited[topic];
      all.resize(std::max<std::size_t>(all.size(), number + 1));
      all[number].was_led = is_node;
      count += is_node ? 1 : 0;
    });
  std::cout << count << std::endl;
  for (;;) {
    for (auto each = awaited.begin(); each != awaited.end();)
      each = have_new_leaders(other, each->first, node, each->second) ? awaited.erase(each)
                                                                      : std::next(each);
    if (awaited.empty())
      break;
    std::this_thread::sleep_for(look_again);
  }
  std::cout << "all have a leader" << std::endl;
}

} // namespace

int main(int count, char** words) {
  if (count < 4) {
    std::cerr << "Usage: leader_watch HOST:PORT NODE TOPIC...\n";
    return 2;
  }
  try {
    watch(words[1], words[2], {words + 3, words + count});
  } catch (const kj::Exception& e) {
    std::cerr << "leader_watch: " << e.getDescription().cStr() << '\n';
    return 1;
  }
  return 0;
}
