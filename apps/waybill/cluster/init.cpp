// Checks the arguments of `waybill cluster init`, writes the folders, and prints the next steps.
#include "apps/waybill/cluster/init.hpp"

#include "apps/waybill/cluster/machine_files.hpp"
#include "apps/waybill/common/text.hpp"
#include "apps/waybill/user/certs_folder.hpp"
#include "config/wrap.hpp"
#include "tls/private_file.hpp"

#include <algorithm>

namespace waybill::cli::cluster {

namespace {

namespace fs = std::filesystem;

constexpr const char* ensemble_ca_file_name = "zookeeper-ca.crt";
constexpr const char* init_explanation =
    R"(Writes a folder for each machine: the node's configuration with a listener for every protocol, its
certificate, ZooKeeper's configuration, and an install script. The first three machines run ZooKeeper, or
five if there are that many. All of its traffic is encrypted and authenticated by the cluster's CA.

To add a node, run the command again with the same directory and the new machine. Existing files are
never overwritten. `waybill certs` renews the certificates in that directory.
Example: waybill cluster init cluster n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3)";

struct init_options {
  std::string directory;
  std::vector<std::string> machines;
  std::optional<std::string> ensemble, ensemble_ca;
  bool is_plain = false;
};

std::string contents_of(const fs::path& file) {
  auto text = tls::read_public_file(file);
  if (!text)
    throw client_error{text.error()};
  return *std::move(text);
}

void replace_file(const fs::path& file, std::string_view text) {
  if (const auto written = tls::write_file(file, text, tls::readers::all); !written)
    throw client_error{written.error()};
}

void write_if_missing(const fs::path& file, std::string_view text) {
  if (!fs::exists(file))
    replace_file(file, text);
  if (text.starts_with("#!"))
    fs::permissions(file, fs::perms::owner_exec, fs::perm_options::add);
}

inventory new_inventory(const init_options& options) {
  if (options.directory.find('=') < options.directory.find('/'))
    throw usage_error{"The directory comes first, as in: waybill cluster init cluster " +
                      printable(options.directory, 200) + " …"};
  std::error_code error;
  if (fs::exists(options.directory, error) &&
      !(fs::is_directory(options.directory) && fs::is_empty(options.directory)))
    throw usage_error{"`" + printable(options.directory, 200) +
                      "` is neither an empty directory nor one "
                      "that this command has written: name a new one."};
  if (options.ensemble && !options.ensemble_ca && !options.is_plain)
    throw usage_error{"--zookeeper needs --zookeeper-ca FILE for TLS, or else --zookeeper-plain."};
  if (options.machines.size() < 3)
    throw usage_error{
        "A new cluster needs at least three machines, so that one can fail. To add a node "
        "to a cluster, name the directory that was written for it."};
  if (!options.ensemble)
    return {.machines = {}, .zookeeper_servers = options.machines.size() < 5 ? 3U : 5U};
  // Its own root, because the ensemble may serve another cluster.
  return {.machines = {},
          .ensemble = parse_ensemble(*options.ensemble),
          .has_tls = !options.is_plain,
          .root = "/waybill-" + tls::random_text(8)};
}

inventory existing_inventory(const init_options& options) {
  const auto file = fs::path{options.directory} / inventory_file_name;
  inventory known;
  try {
    known = parse_inventory(contents_of(file));
  } catch (const usage_error& e) {
    throw client_error{{ec::bad_argument, file.string() + " cannot be used. " + e.what()}};
  }
  const auto ca_file = fs::path{options.directory} / ensemble_ca_file_name;
  if ((options.ensemble && parse_ensemble(*options.ensemble) != known.ensemble) ||
      (options.is_plain && known.has_tls) || (options.ensemble_ca && !known.has_tls) ||
      (options.ensemble_ca && fs::exists(ca_file) &&
       contents_of(ca_file) != contents_of(*options.ensemble_ca)))
    throw usage_error{
        "This cluster's ZooKeeper was chosen when its directory was written: leave out "
        "the --zookeeper options."};
  // Deleting its folder frees a machine's name and address. ZooKeeper's servers are in every
  // folder.
  auto& all = known.machines;
  all.erase(std::remove_if(all.begin() + static_cast<std::ptrdiff_t>(known.zookeeper_servers),
                           all.end(),
                           [&file](const machine& each) {
                             return !fs::exists(file.parent_path() / each.name);
                           }),
            all.end());
  return known;
}

/// The CA of an existing ensemble; empty: none is needed.
std::string ensemble_authority(const init_options& options, const inventory& cluster) {
  if (cluster.ensemble.empty() || !cluster.has_tls)
    return {};
  const auto file =
      options.ensemble_ca.value_or(fs::path{options.directory} / ensemble_ca_file_name);
  auto text = contents_of(file);
  if (const auto parsed = tls::read_certificates(text); !parsed)
    throw client_error{{ec::bad_argument, file + " " + parsed.error().detail}};
  if (text.find("PRIVATE KEY") != std::string::npos)
    throw client_error{
        {ec::bad_argument, file + " has a private key, which every machine would get: name a file "
                                  "with only the CA's certificate."}};
  return text;
}

/// A new CA, secret or key would shut the running nodes out.
void check_keys(const fs::path& directory, const inventory& before,
                const std::vector<machine>& named) {
  const bool is_in_use = !certs_folder{directory}.nodes().empty();
  const auto require = [](const fs::path& file) {
    if (!fs::exists(file))
      throw client_error{
          {ec::not_found, file.string() + " is missing: restore it from where you store it."}};
  };
  for (const auto& each : named)
    if (fs::exists(directory / each.name / "node.key") ||
        fs::exists(directory / each.name / "node.crt")) {
      if (std::ranges::count(before.machines, each) == 0)
        throw usage_error{
            (directory / each.name).string() +
            " has a certificate that was not issued for this machine: move that folder away."};
      require(directory / each.name / "node.key");
      require(directory / each.name / "node.crt");
    } else if (is_in_use) {
      for (const auto* const name : {"ca.crt", "ca.key", "zookeeper.secret"})
        require(directory / name);
    }
}

void write_folder(const fs::path& directory, const inventory& cluster, const machine& own) {
  certs_folder certificates{directory};
  const auto folder = directory / own.name;
  if (!fs::exists(folder / "node.key")) {
    certificates.begin();
    certificates.issue(own.name, own.hosts);
  }
  if (cluster.has_tls && !fs::exists(folder / "zookeeper.pem"))
    certificates.combine(own.name);
  if (fs::exists(directory / ensemble_ca_file_name))
    write_if_missing(folder / ensemble_ca_file_name,
                     contents_of(directory / ensemble_ca_file_name));
  const auto index = std::ranges::find(cluster.machines, own) - cluster.machines.begin();
  for (const auto& [name, text] : files_of_machine(cluster, static_cast<std::size_t>(index)))
    write_if_missing(folder / name, text);
}

// ---- The next steps -----------------------------------------------------------------------------

std::string shell_word(const std::string& text) {
  if (text.find_first_not_of(
          "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./-") ==
      std::string::npos)
    return text.starts_with('-') ? "./" + text : text;
  std::string word = "'";
  for (const char each : text)
    word += each == '\'' ? std::string{"'\\''"} : std::string{each};
  return word + "'";
}

/// This program's path if it came in the archive, whose folder is not in PATH.
std::optional<std::string> program_in_archive() {
  std::error_code error;
  const auto program = fs::read_symlink("/proc/self/exe", error);
  if (!fs::exists(program.parent_path() / "../share/doc/waybill/licences", error))
    return std::nullopt;
  return shell_word(program);
}

struct next_step {
  std::string title;
  std::vector<std::string> commands;
};

next_step client_lines(const fs::path& directory, const std::string& host) {
  const auto ca = shell_word(directory / "ca.crt"), at = host_in_address(host);
  return {
      "Publish with TLS and a login: natively, over AMQP (python3-pika), as a Kafka client (kcat), "
      "and over HTTP",
      {program_in_archive().value_or("waybill") + " publish orders --body native --server " + at +
           ":7411 --ca " + ca + " --secret-file shop.token",
       "echo \"amqps://shop:$(cat shop.token)@" + at + ":5671/%2F\" | SSL_CERT_FILE=" + ca +
           " /usr/bin/python3 -c 'import pika; c = "
           "pika.BlockingConnection(pika.URLParameters(input())).channel(); "
           "c.confirm_delivery(); c.basic_publish(\"waybill.topics\", \"orders\", \"amqp\")'",
       "echo kafka | kcat -P -t orders -b " + at +
           ":9092 -X security.protocol=SASL_SSL -X ssl.ca.location=" + ca +
           " -X sasl.mechanism=PLAIN -X sasl.username=shop -X sasl.password=\"$(cat shop.token)\"",
       "curl -fsS --cacert " + ca +
           " -H \"Authorization: Bearer $(cat shop.token)\" -d http https://" + at +
           ":7413/v1/topics/orders/messages"}};
}

std::vector<next_step> next_steps(const fs::path& directory, const std::vector<machine>& named,
                                  bool is_new) {
  next_step install{"Install and start the nodes, as root through ssh. --package takes Waybill's "
                    "Debian package or its archive; leave it out if the machines have Waybill",
                    {shell_word(directory / deploy_file_name) + " --package " +
                     (program_in_archive() ? "waybill-*.tar.gz" : "waybill_*.deb")}};
  if (!is_new)
    for (const auto& each : named)
      install.commands.front() += " " + each.name;
  const auto& host = named.front().hosts.front();
  const auto on_node = "ssh root@" + host + " waybill ";
  if (!is_new)
    return {install, {"Move a share of the partitions to the new nodes", {on_node + "rebalance"}}};
  return {
      install,
      {"Create a topic, and a user for a program",
       {on_node + "topic create orders",
        "(umask 077; ssh root@" + host +
            R"( "waybill user add shop --publish orders --consume 'orders/*' --token" > shop.token))"}},
      client_lines(directory, host)};
}

status init(context& c, const init_options& options) {
  const fs::path directory{options.directory};
  std::vector<machine> named(options.machines.size());
  std::ranges::transform(options.machines, named.begin(), parse_machine);
  std::error_code error;
  const bool exists = fs::exists(directory / inventory_file_name, error);
  const auto before = exists ? existing_inventory(options) : new_inventory(options);
  auto cluster = before;
  add_machines(cluster, named);
  const auto authority = ensemble_authority(options, cluster);
  check_keys(directory, before, named);

  // The inventory comes first, so that the same command completes an interrupted run.
  if (!exists) {
    fs::create_directories(directory, error);
    if (!error)
      fs::permissions(directory, fs::perms::owner_all, error);
    if (error)
      throw client_error{
          {ec::not_allowed,
           options.directory + " cannot be made a private directory: " + error.message()}};
  }
  replace_file(directory / inventory_file_name, to_text(cluster));
  write_if_missing(directory / deploy_file_name, templates().at(deploy_file_name));
  if (!authority.empty())
    write_if_missing(directory / ensemble_ca_file_name, authority);
  json folders = json::array(), commands = json::array();
  for (const auto& each : named) {
    write_folder(directory, cluster, each);
    folders.push_back(
        {{"node", each.name}, {"hosts", each.hosts}, {"folder", (directory / each.name).string()}});
  }

  auto text =
      wrapped(
          "Wrote " + counted(named.size(), "folder") + " in " + options.directory +
              ". Keep this directory, and keep it secret: its ca.key can add nodes to the cluster.",
          0, 0) +
      "\n";
  if (!cluster.ensemble.empty())
    text += wrapped(cluster.has_tls
                        ? "If the ensemble requires client certificates, it must trust ca.crt."
                        : "Traffic to ZooKeeper is not encrypted: keep it on a private network.",
                    0, 0) +
            "\n";
  const bool is_new = before.machines.empty() || named == before.machines;
  for (const auto& step : next_steps(directory, named, is_new)) {
    text += "\n" + wrapped(step.title + ":", 0, 0) + "\n";
    for (const auto& each : step.commands) {
      text += "  " + each + "\n";
      commands.push_back(each);
    }
  }
  answer(c, {{"directory", options.directory}, {"machines", folders}, {"commands", commands}},
         text);
  return status::done;
}

} // namespace

void add_init_command(command_spec& group, context& c) {
  const auto options = std::make_shared<init_options>();
  auto* command =
      group.add_subcommand("init", "Write the files for a secured cluster on several machines");
  command
      ->add_option("DIRECTORY", options->directory,
                   "A new directory, or that of the cluster to add nodes to")
      ->required()
      ->check([](const std::string& text) { return text.empty() ? "must not be empty" : ""; });
  command
      ->add_option("MACHINE", options->machines,
                   "NAME=HOST: the node's name, and the host name or address that nodes and "
                   "clients connect to. "
                   "Further hosts, after commas, are added to its certificate")
      ->required();
  auto* ensemble =
      command->add_option("--zookeeper", options->ensemble, "Use this existing ensemble")
          ->type_name("HOST:PORT,...");
  auto* authority =
      command
          ->add_option("--zookeeper-ca", options->ensemble_ca,
                       "The CA of that ensemble, whose ports must then be those for TLS")
          ->type_name("FILE")
          ->needs(ensemble);
  command->add_flag("--zookeeper-plain", options->is_plain, "Connect to that ensemble without TLS")
      ->needs(ensemble)
      ->excludes(authority);
  command->footer(init_explanation);
  command->callback([options, &c] { c.run = [options, &c] { return init(c, *options); }; });
}

} // namespace waybill::cli::cluster
