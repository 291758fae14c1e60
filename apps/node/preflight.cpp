// Refuses settings that cannot work on this machine, or would lose messages.
#include "apps/node/preflight.hpp"

#include "actors/links/link_stream.hpp"
#include "storage/file_system.hpp"
#include "tls/private_file.hpp"

#include <algorithm>

namespace waybill {

result<void> check_link_address(const node_settings& settings) {
  const auto& own = settings.node.actor_listen;
  const auto servers = parse_server_list(settings.coordinator.servers);
  if (!servers || servers->empty() || own.host == "*" || own.is_loopback() ||
      !leads_to_loopback(own.host))
    return {};
  if (std::ranges::all_of(*servers, [](const std::string& each) {
        const auto at = split_address(each);
        return at && leads_to_loopback(at->host);
      }))
    return {}; // all of the cluster is on this machine
  return failure{ec::bad_argument, "node.actor-listen = " + to_string(own) +
                                       " is reachable only from this machine, because " + own.host +
                                       " is a loopback address here (check /etc/hosts): set an "
                                       "address at which the other nodes can reach this one"};
}

result<void> check_data_directory(const node_settings& settings) {
  const auto kind = file_system_of(settings.node.data_dir);
  if (settings.node.allow_volatile || kind == file_system_kind::durable)
    return {};
  return failure{ec::bad_argument,
                 "the data directory " + settings.node.data_dir.string() + " is on " +
                     (kind == file_system_kind::memory ? "tmpfs or ramfs" : "overlayfs") +
                     ", so confirmed messages would be lost with the container. Mount a volume "
                     "there. For a test, set node.allow-volatile = true "
                     "(WAYBILLD_NODE_ALLOW_VOLATILE=true)"};
}

result<std::unique_ptr<store>> open_private_store(const store_options& settings,
                                                  const node_options& node) {
  auto opened = store::open(settings);
  if (opened)
    if (const auto closed = tls::make_private(settings.directory); !closed)
      node.log(log_level::warning, closed.error().detail);
  return opened;
}

} // namespace waybill
