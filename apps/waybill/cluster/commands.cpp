// `waybill cluster`: a cluster of several nodes on this machine, for development and for breaking
// it.
#include "apps/waybill/cluster/adopt.hpp"
#include "apps/waybill/cluster/control.hpp"
#include "apps/waybill/cluster/finalize.hpp"
#include "apps/waybill/cluster/init.hpp"
#include "apps/waybill/cluster/plan.hpp"
#include "apps/waybill/cluster/status.hpp"
#include "apps/waybill/cluster/up.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"

namespace waybill::cli {

namespace {

using cluster::title;
using cluster::up_options;

struct target {
  std::string directory = up_options{}.directory;
  std::string name;
};

/// An action on one process, and the words that report it.
struct action {
  const char* name;
  const char* about;
  const char* is_done; ///< `Node 2` …
  const char* footer;
};

json ask(const context& c, const target& t, const std::string& action) {
  // A clean stop may take half a minute, and is forced then.
  const auto patience = c.timeout.value_or(milliseconds{60'000});
  const auto directory = std::filesystem::absolute(t.directory).lexically_normal();
  return cluster::value_of(cluster::ask(directory, {action, t.name}, patience));
}

status act(context& c, const target& t, const action& a) {
  const auto done = ask(c, t, a.name).front();
  answer(c, done, sentence(title(t.name) + " " + a.is_done) + "\n");
  return status::done;
}

std::string text_of(const json& field) {
  return field.is_null() ? "-" : field.is_string() ? field.get<std::string>() : field.dump();
}

status list(context& c, const target& t) {
  table shown{{{"PROCESS"},
               {"STATE"},
               {"PID", align::right},
               {"CLIENTS"},
               {"NODES"},
               {"RESTARTS", align::right}}};
  std::string lines;
  for (const auto& each : ask(c, t, "list")) {
    lines += json_line(each);
    shown.add({text_of(each["name"]), text_of(each["state"]), text_of(each["pid"]),
               text_of(each["address"]), text_of(each["nodes_address"]),
               text_of(each["restarts"])});
  }
  print(c.json_wanted ? lines : shown.text() + "\nTheir logs are in `" + t.directory + "`.\n");
  return status::done;
}

void add_directory(command_spec& command, std::string& directory) {
  command.add_option("--dir", directory, "The cluster's directory")
      ->type_name("DIR")
      ->capture_default_str();
}

described_check name_of_process() {
  const auto check = [](const std::string& text) {
    const bool is_node = text.size() == 1 && text.front() >= '1' && text.front() <= '9';
    return is_node || text == "zookeeper"
               ? std::string{}
               : "must be a node number, starting at 1, or `zookeeper`, not `" +
                     printable(text, 80) + "`";
  };
  return {check, ""};
}

void add_up(command_spec& all, context& c) {
  auto o = std::make_shared<up_options>();
  auto* up = all.add_subcommand("up", "Run a local cluster until Ctrl-C");
  up->add_option("--nodes", o->nodes, "Number of nodes (3, or as many as the directory has)")
      ->type_name("N")
      ->check(whole_number(1, cluster::nodes_max));
  add_directory(*up, o->directory);
  up->add_option("--base-port", o->base_port,
                 "ZooKeeper's port. Node N uses PORT+N for clients, PORT+10+N for other nodes and "
                 "PORT+20+N for HTTP (default: free ports from 7420)")
      ->type_name("PORT")
      ->check(whole_number(1'024, 65'535 - cluster::ports_per_cluster));
  up->add_option("--set", o->settings, "A setting for every node; see waybilld --help-all")
      ->type_name("KEY=VALUE");
  up->add_option("--waybilld", o->waybilld, "Path of waybilld (default: next to this program)")
      ->type_name("FILE");
  up->footer(
      "Starts ZooKeeper and the nodes 1, 2, 3, listening on this machine only, and prints "
      "`servers:` with their addresses once all of them answer (--timeout, default 2m). The line "
      "`amqp:` lists an AMQP URL for each node, and `kafka:` the bootstrap servers for Kafka's "
      "clients, on free ports. A process that exits is restarted. Ctrl-C shuts everything down "
      "cleanly; a second Ctrl-C stops it immediately. The messages "
      "stay in the directory, so the same command resumes the cluster.\n"
      "Example: waybill cluster up --nodes 3 --dir /tmp/trial");
  up->callback([o, &c] { c.run = [o, &c] { return cluster::up(c, *o); }; });
}

} // namespace

void add_cluster_commands(command_spec& app, context& c) {
  auto& all =
      *app.add_subcommand("cluster", "Set up, check or upgrade a cluster, or run a local one");
  all.require_subcommand(1);
  all.footer("Example: waybill cluster up, and from another terminal: waybill cluster kill 2");
  cluster::add_init_command(all, c);
  add_up(all, c);
  cluster::add_status_command(all, c);
  cluster::add_adopt_command(all, c);
  cluster::add_finalize_command(all, c);

  auto t = std::make_shared<target>();
  auto* every = all.add_subcommand(
      "list", "List the local cluster's processes with their state, pid and ports");
  add_directory(*every, t->directory);
  every->footer("Example: waybill cluster list --json");
  every->callback([t, &c] { c.run = [t, &c] { return list(c, *t); }; });

  for (const action& a : {
           action{"kill", "Kill a process (SIGKILL); it is restarted",
                  "was killed and is restarting", "Example: waybill cluster kill 2"},
           action{"pause", "Suspend a process (SIGSTOP) to simulate a hang",
                  "is paused until `waybill cluster resume`",
                  "Example: waybill cluster pause zookeeper"},
           action{"resume", "Resume a paused process (SIGCONT)", "has resumed",
                  "Example: waybill cluster resume zookeeper"},
           action{"stop", "Stop a process cleanly; it stays down until `start`",
                  "is stopped until `waybill cluster start`", "Example: waybill cluster stop 3"},
           action{"start", "Start a process that was stopped", "runs",
                  "Example: waybill cluster start 3"},
       }) {
    auto* one = all.add_subcommand(a.name, a.about);
    one->add_option("N", t->name, "A node number, or zookeeper")
        ->required()
        ->check(name_of_process());
    add_directory(*one, t->directory);
    one->footer(a.footer);
    one->callback([t, a, &c] { c.run = [t, a, &c] { return act(c, *t, a); }; });
  }
}

} // namespace waybill::cli
