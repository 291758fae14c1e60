// Asks this machine's node whether it can be stopped. It uses the node's socket, or else the health
// endpoints, so that a container's hook needs no login.
#include "apps/waybill/node/node_can_stop.hpp"

#include "apps/waybill/alarms/node_alarms.hpp"
#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/work/http_line.hpp"
#include "net/client/ask.hpp"
#include "net/model/node_health.hpp"

#include <algorithm>
#include <thread>

namespace waybill::cli {

namespace {

struct can_stop_options {
  std::string http = "127.0.0.1:7413";
  std::optional<milliseconds> wait;
  std::string socket{}; ///< `unix:…`; empty: only HTTP is used
};

constexpr milliseconds can_stop_interval{500};
constexpr milliseconds can_stop_request_timeout{10'000};

/// Whole lines, although `http_line` keeps only the beginning of a long answer.
std::string can_stop_text(const http_reply& reply, const can_stop_options& options) {
  const auto where = "The node at " + options.http;
  if (reply.status == 0)
    return where + " does not answer (" + reply.trouble +
           "). --http names its http.listen or http.probe-listen.\n";
  if (reply.status == 403)
    return where + " refuses the request. Run this on the node's machine, and name its "
                   "http.probe-listen with --http.\n";
  if (reply.status != 200 && reply.status != 409 && reply.status != 503)
    return where + " answers with HTTP status " + std::to_string(reply.status) +
           ". Check --http.\n";
  if (reply.body.size() < http_line::kept_bytes_max)
    return reply.body;
  return reply.body.substr(0, reply.body.rfind('\n') + 1) + "and more\n";
}

/// None: there is no socket, or the node does not know the user.
std::optional<model::stop_permission> ask_at_socket(const context& c,
                                                    const can_stop_options& options) {
  if (options.socket.empty())
    return std::nullopt;
  auto settings = impatient_options();
  settings.learns_nodes = false;
  settings.call_timeout = c.timeout.value_or(can_stop_request_timeout);
  try {
    client node{options.socket, std::move(settings)};
    return ask(node, model::can_stop_request{options.wait.has_value()});
  } catch (const client_error& e) {
    if (e.code() == ec::not_allowed)
      return std::nullopt;
    // Another node may be at the HTTP address.
    return model::stop_permission{.text = "No answer at " + options.socket + ".\n" +
                                          sentence(e.what()) + "\n",
                                  .is_final = e.code() == ec::version_unsupported};
  }
}

model::stop_permission ask_over_http(const context& c, const can_stop_options& options) {
  http_line node{"http://" + options.http +
                     (options.wait ? "/health/reserve-stop" : "/health/can-stop"),
                 c.timeout.value_or(can_stop_request_timeout)};
  const auto reply = options.wait ? node.post({}, {}) : node.get();
  return {reply.status == 200, can_stop_text(reply, options),
          reply.status != 0 && reply.status != 503};
}

status report_can_stop(const context& c, const model::stop_permission& found) {
  answer(c, json{{"can_stop", found.can_stop}, {"says", found.text}}, found.text);
  return found.can_stop ? status::done : status::failed;
}

status wait_until_can_stop(context& c, can_stop_options options) {
  using clock = std::chrono::steady_clock;
  // Far below the clock's range.
  const auto deadline = clock::now() + std::min<milliseconds>(options.wait.value_or(milliseconds{}),
                                                              std::chrono::days{365});
  std::string last_reason;
  for (;;) {
    auto found = ask_at_socket(c, options);
    if (!found && !options.socket.empty())
      c.err.note("The node at " + std::exchange(options.socket, {}) +
                 " does not know this user: asking the node at " + options.http + ".");
    if (!found)
      found = ask_over_http(c, options);
    if (found->can_stop || found->is_final || !options.wait)
      return report_can_stop(c, *found);
    if (clock::now() >= deadline || stop_signal::requested())
      return report_can_stop(c, {.text = "Stopped waiting. " + found->text});
    const auto reason = found->text.substr(0, found->text.find('\n'));
    if (reason != last_reason)
      c.err.note(reason);
    last_reason = reason;
    std::this_thread::sleep_for(can_stop_interval);
  }
}

/// The one that --server names, or else the service's.
std::string socket_of_node(const context& c) {
  if (c.servers.starts_with("unix:") || c.servers.starts_with('/'))
    return c.servers.starts_with('/') ? "unix:" + c.servers : c.servers;
  std::error_code unknown;
  return std::filesystem::is_socket(usual_socket, unknown) ? std::string{"unix:"} + usual_socket
                                                           : "";
}

status run_can_stop(context& c, const can_stop_options& options) {
  if (options.http.find_first_of("/@?#") != std::string::npos ||
      !objection_to_url("http://" + options.http).empty())
    throw usage_error{"--http takes HOST:PORT, such as 127.0.0.1:7414"};
  // Otherwise the user would stop one node on the answer of another.
  if (!c.servers.empty() && options.http == can_stop_options{}.http &&
      !options.socket.ends_with(c.servers))
    c.err.note("Asking the node at " + (options.socket.empty() ? options.http : options.socket) +
               ": this command uses --http, not --server or WAYBILL_SERVERS.");
  return wait_until_can_stop(c, options);
}

} // namespace

void add_can_stop_command(command_spec& node, context& c) {
  auto options = std::make_shared<can_stop_options>();
  auto* command =
      node.add_subcommand("can-stop", "Check whether this machine's node is safe to restart");
  add_duration(
      *command, "--wait", options->wait,
      "Wait up to this long until it is, and reserve the stop: other nodes that wait go on "
      "waiting until this one has stopped, or for 2 minutes");
  command
      ->add_option("--http", options->http,
                   "The node's http.listen or http.probe-listen (default: its socket, or else "
                   "127.0.0.1:7413)")
      ->type_name("ADDRESS");
  command->footer(
      "Exits with 0 if every partition keeps confirming without the node, and otherwise "
      "with 1. It does not wait for a partition that has only one replica.\n"
      "Example: waybill node can-stop --wait 5m");
  command->callback([options, command, &c] {
    if (command->count("--http") == 0)
      options->socket = socket_of_node(c);
    c.run = [options, &c] { return run_can_stop(c, *options); };
  });
}

} // namespace waybill::cli
