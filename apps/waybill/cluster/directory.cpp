// Locks a cluster's directory, and reads and writes the plan in it.
#include "apps/waybill/cluster/directory.hpp"

#include "net/admin/json.hpp"
#include "tls/authority.hpp"
#include "tls/private_file.hpp"

#include <cerrno>
#include <chrono>
#include <cstring>
#include <fcntl.h>
#include <fstream>
#include <sys/file.h>
#include <sys/stat.h>
#include <thread>

namespace waybill::cli::cluster {

namespace {

using std::filesystem::path;

constexpr std::chrono::seconds patience{2};
constexpr std::chrono::milliseconds look_again{20};

path plan_file(const path& directory) { return directory / "cluster.json"; }

failure no_use(const path& what, const std::string& why) {
  return {ec::not_allowed, "`" + what.string() + "` cannot be used: " + why + "."};
}

result<void> write_file(const path& file, const std::string& text) {
  return tls::write_file(file, text, tls::readers::owner);
}

} // namespace

result<directory_lock> directory_lock::take(const path& directory) {
  ::umask(S_IRWXG | S_IRWXO); // the cluster's processes inherit it
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error)
    return no_use(directory, error.message());
  // Without O_CLOEXEC: the processes of the cluster hold the lock as well.
  descriptor held{::open((directory / "lock").c_str(), O_RDWR | O_CREAT, 0666)};
  if (!held)
    return no_use(directory, std::strerror(errno));
  const auto until = std::chrono::steady_clock::now() + patience;
  while (::flock(held.get(), LOCK_EX | LOCK_NB) != 0) {
    if (std::chrono::steady_clock::now() > until)
      return failure{ec::directory_held, "A cluster runs in `" + directory.string() +
                                             "` already: `waybill cluster list` shows it. Use "
                                             "another --dir for a second cluster."};
    std::this_thread::sleep_for(look_again);
  }
  return directory_lock{std::move(held)};
}

result<std::optional<plan>> remembered_plan(const path& directory) {
  const auto file = plan_file(directory);
  std::ifstream in{file};
  if (!in)
    return std::optional<plan>{};
  const auto found = try_parse_json(std::string{std::istreambuf_iterator{in}, {}});
  const auto number = [&found](const char* key) {
    const auto at = found.is_object() ? found.find(key) : found.end();
    return at != found.end() && at->is_number_unsigned() ? at->get<std::uint64_t>() : 0;
  };
  const auto nodes = number("nodes"), base_port = number("base_port");
  const auto amqp_base_port = number("amqp_base_port"); // an older directory has none
  const auto kafka_base_port = number("kafka_base_port");
  if (number("version") != 1 || nodes == 0 || nodes > nodes_max || base_port == 0 ||
      base_port + ports_per_cluster > 65'536 ||
      std::max(amqp_base_port, kafka_base_port) > 65'536u - gateway_ports_per_cluster)
    return failure{ec::damaged, "`" + file.string() +
                                    "` does not describe a cluster that this program can resume."};
  return std::optional{plan{
      directory, static_cast<std::uint16_t>(nodes), static_cast<std::uint16_t>(base_port),
      static_cast<std::uint16_t>(amqp_base_port), static_cast<std::uint16_t>(kafka_base_port)}};
}

result<void> remember(const plan& p) {
  const auto zookeeper = p.directory / "zookeeper";
  std::error_code error;
  std::filesystem::create_directories(zookeeper, error);
  if (error)
    return no_use(zookeeper, error.message());
  // Only a file system without modes refuses this, and the nodes warn of that.
  static_cast<void>(tls::make_private(zookeeper));
  if (auto written = write_file(zookeeper / "zoo.cfg", zookeeper_configuration(p)); !written)
    return written;
  if (auto written = write_file(zookeeper / "log4j.properties", zookeeper_logging()); !written)
    return written;
  if (!std::filesystem::exists(secret_file_of(p), error))
    if (auto written = write_file(secret_file_of(p), tls::random_secret()); !written)
      return written;
  return write_file(plan_file(p.directory), json_line({{"version", 1},
                                                       {"nodes", p.nodes},
                                                       {"base_port", p.base_port},
                                                       {"amqp_base_port", p.amqp_base_port},
                                                       {"kafka_base_port", p.kafka_base_port}}));
}

} // namespace waybill::cli::cluster
