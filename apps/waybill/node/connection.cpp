// `waybill connection`: list and close.
#include "apps/waybill/command.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "net/admin/clients.hpp"
#include "net/client/ask.hpp"

namespace waybill::cli {

namespace {

constexpr std::size_t client_characters_max = 200;

std::string peer_text(const model::listed_connection& connection) {
  if (connection.address.empty())
    return "Unix socket";
  if (connection.port == 0)
    return connection.address;
  const bool is_ipv6 = connection.address.find(':') != std::string::npos;
  return (is_ipv6 ? "[" + connection.address + "]" : connection.address) + ":" +
         std::to_string(connection.port);
}

status list_connections(context& c, model::list_connections_request request) {
  if (!request.pattern.empty() && request.pattern.find('*') == std::string::npos)
    request.pattern = "*" + request.pattern + "*";
  auto cluster = c.connect();
  const auto found = ask(cluster, request);
  table t{{{"NODE"},
           {"ID", align::right},
           {"CLIENT"},
           {"USER"},
           {"ADDRESS", align::left, overlong::stays_whole},
           {"IN", align::right},
           {"OUT", align::right}}};
  std::string lines;
  for (const auto& each : found.connections) {
    const auto bytes = [&each](std::uint64_t model::traffic::*which) {
      return each.traffic ? human_bytes(static_cast<double>((*each.traffic).*which)) : "-";
    };
    const auto& name = each.name.empty() ? each.client : each.name;
    const auto client = name.starts_with(each.protocol + " ") ? name : each.protocol + " " + name;
    lines += json_line(json_of(each));
    t.add({each.node, std::to_string(each.id), printable(client, client_characters_max),
           printable(each.user, client_characters_max), peer_text(each),
           bytes(&model::traffic::received_bytes), bytes(&model::traffic::sent_bytes)});
  }
  print(c.json_wanted ? lines : t.empty() ? "No connections.\n" : t.text());
  if (found.is_truncated)
    c.err.note("A node has more connections than are listed: choose with --match.");
  for (const auto& node : found.missing)
    c.err.note("The connections of node " + node + " are not known: it does not respond.");
  return found.missing.empty() ? status::done : status::failed;
}

status close_one(context& c, const model::close_connection_request& request) {
  auto cluster = c.connect();
  answer(c, json_of(close_connection(cluster, request)),
         "Connection " + std::to_string(request.id) + " of node " + request.node + " is closed.\n");
  return status::done;
}

} // namespace

void add_connection_commands(command_spec& app, context& c) {
  auto* all = app.add_subcommand("connection", "List and close the connections of clients");
  all->require_subcommand(1);
  all->footer("Example: waybill connection list");

  const auto listing = std::make_shared<model::list_connections_request>();
  auto* list = all->add_subcommand("list", "List the connections of all nodes, with their traffic");
  list->add_option("--node", listing->node, "Only those of this node")->type_name("NODE");
  list->add_option("--match", listing->pattern,
                   "Only those with this text in their client, address, user or protocol")
      ->type_name("TEXT");
  list->footer("CLIENT is the protocol and the name that the client gave itself. IN and OUT are "
               "the bytes that the node has received and sent; Unix sockets and HTTP have "
               "none.\nExample: waybill connection list --match billing");
  list->callback(
      [listing, &c] { c.run = [listing, &c] { return list_connections(c, *listing); }; });

  const auto closing = std::make_shared<model::close_connection_request>();
  auto* close = all->add_subcommand("close", "Close a connection");
  close->add_option("NODE", closing->node, "Its node")->required()->check(name_of_something());
  close->add_option("ID", closing->id, "Its id on that node")
      ->required()
      ->check(whole_number(1, UINT64_MAX));
  close->add_option("--reason", closing->reason, "Sent to an AMQP client; at most 200 bytes")
      ->type_name("TEXT");
  close->footer("It is as if the client had gone. Its unacknowledged messages are delivered again, "
                "which for a native consumer counts as an attempt. An AMQP client's exclusive "
                "queues, and auto-delete queues that lose their last consumer, are deleted with "
                "their messages. Most clients reconnect; to keep one out, revoke its token or its "
                "grants.\nExample: waybill connection close 1 17 "
                "--reason 'stuck consumer'");
  close->callback([closing, &c] { c.run = [closing, &c] { return close_one(c, *closing); }; });
}

} // namespace waybill::cli
