// Derives the processes, ports and configuration files of a cluster from its plan.
#include "apps/waybill/cluster/plan.hpp"

#include <algorithm>

namespace waybill::cli::cluster {

namespace {

bool has_setting(const programs& with, std::string_view beginning) {
  return std::ranges::any_of(
      with.settings, [beginning](const std::string& each) { return each.starts_with(beginning); });
}

} // namespace

process_plan plan_of_zookeeper(const plan& p, const programs& with) {
  process_plan made{.name = "zookeeper"};
  // ZooKeeper reads paths as Latin-1, so its files are named relative to its working directory.
  made.works_in = p.directory / made.name;
  made.data = made.works_in / "data";
  made.log = p.directory / (made.name + ".log");
  made.port = p.base_port;
  made.clean_status = 143; // Java's convention: 128 plus the signal's number
  made.words = {with.java,
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Dlog4j.configuration=file:log4j.properties",
                "-cp",
                with.zookeeper_classes,
                "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                "./zoo.cfg"};
  return made;
}

process_plan plan_of_node(const plan& p, const programs& with, std::uint16_t number) {
  process_plan made{.name = std::to_string(number)};
  made.data = p.directory / ("node-" + made.name);
  made.log = p.directory / ("node-" + made.name + ".log");
  made.port = static_cast<std::uint16_t>(p.base_port + number);
  made.nodes_port = static_cast<std::uint16_t>(p.base_port + 10 + number);
  made.http_port = http_port_of(p, number);
  made.amqp_port = amqp_port_of(p, with, number);
  made.words = {with.waybilld,
                "--node.id=" + made.name,
                "--node.data-dir=" + made.data.string(),
                "--node.actor-listen=" + loopback(made.nodes_port),
                "--net.listen=" + loopback(made.port),
                "--http.listen=" + loopback(made.http_port),
                "--coordinator.servers=" + loopback(p.base_port)};
  if (made.amqp_port != 0)
    made.words.push_back("--amqp.listen=" + loopback(made.amqp_port));
  if (p.kafka_base_port != 0 && !has_setting(with, "kafka.listen=")) {
    made.kafka_port = static_cast<std::uint16_t>(p.kafka_base_port + number);
    made.words.push_back("--kafka.listen=" + loopback(made.kafka_port));
  }
  if (p.nodes == 1 && !has_setting(with, "coordinator.single-node"))
    made.words.emplace_back("--coordinator.single-node");
  if (!has_setting(with, "coordinator.secret"))
    made.words.push_back("--coordinator.secret-file=" + secret_file_of(p).string());
  for (const auto& setting : with.settings)
    made.words.push_back("--" + setting);
  return made;
}

std::uint16_t http_port_of(const plan& p, std::uint16_t node) {
  return static_cast<std::uint16_t>(p.base_port + 20 + node);
}

std::uint16_t amqp_port_of(const plan& p, const programs& with, std::uint16_t node) {
  if (p.amqp_base_port == 0 || has_setting(with, "amqp.listen="))
    return 0;
  return static_cast<std::uint16_t>(p.amqp_base_port + node);
}

std::filesystem::path secret_file_of(const plan& p) { return p.directory / "zookeeper.secret"; }

std::string title(const std::string& name) {
  return name == "zookeeper" ? "ZooKeeper" : "node " + name;
}

std::string loopback(std::uint16_t port) { return "127.0.0.1:" + std::to_string(port); }

std::vector<std::string> servers_of(const plan& p) {
  std::vector<std::string> servers;
  for (std::uint16_t n = 1; n <= p.nodes; ++n)
    servers.push_back(loopback(static_cast<std::uint16_t>(p.base_port + n)));
  return servers;
}

std::string joined_servers(const plan& p) {
  std::string text;
  for (const auto& server : servers_of(p))
    text += (text.empty() ? "" : ",") + server;
  return text;
}

std::vector<std::uint16_t> ports_of(const plan& p) {
  std::vector<std::uint16_t> ports{p.base_port};
  for (std::uint16_t n = 1; n <= p.nodes; ++n)
    for (const auto offset : {0, 10, 20})
      ports.push_back(static_cast<std::uint16_t>(p.base_port + offset + n));
  return ports;
}

std::string zookeeper_configuration(const plan& p) {
  // A session ends up to a tick after its time-out, and has at least two ticks.
  return "tickTime=200\n"
         "minSessionTimeout=400\n"
         "maxSessionTimeout=60000\n"
         "dataDir=./data\n"
         "clientPortAddress=127.0.0.1\n"
         "clientPort=" +
         std::to_string(p.base_port) +
         "\n"
         "maxClientCnxns=0\n"
         "admin.enableServer=false\n"
         "autopurge.snapRetainCount=3\n"
         "autopurge.purgeInterval=1\n";
}

std::string zookeeper_logging() {
  return "log4j.rootLogger=WARN, out\n"
         "log4j.appender.out=org.apache.log4j.ConsoleAppender\n"
         "log4j.appender.out.layout=org.apache.log4j.PatternLayout\n"
         "log4j.appender.out.layout.ConversionPattern=%d %p %c{1} %m%n\n";
}

} // namespace waybill::cli::cluster
