// A node with a protocol of its own, one request a line. The node does TLS, logins, grants, quotas
// and confirms. Run it: line_protocol 127.0.0.1:7500 --node.data-dir=own-data
//
//   LOGIN [USER] [SECRET]   -> OK N, or ERROR N CODE DETAIL, where N is the request's line number
//   PUB TOPIC BODY          -> OK N, once the message is committed
//   SUB TOPIC GROUP         -> OK N, and then MSG TAG BODY for each message
//   ACK TAG, NACK TAG WHY   -> OK N
//   QUIT
#include "apps/node/node.hpp"
#include "net/frontend/protocol.hpp"

#include <algorithm>
#include <charconv>
#include <csignal>
#include <iostream>

#include <unistd.h>

namespace {

using namespace waybill;

/// Removes the first word from `line`.
std::string next_word(std::string_view& line) {
  const auto word = line.substr(0, line.find(' '));
  line.remove_prefix(std::min(word.size() + 1, line.size()));
  return std::string{word};
}

std::uint64_t next_number(std::string_view& line) {
  const auto word = next_word(line);
  std::uint64_t number = 0;
  const auto* const end = word.data() + word.size();
  return std::from_chars(word.data(), end, number).ptr == end ? number : 0;
}

/// A message from another protocol may hold line breaks, which must not pass for answers.
void write_line(protocol_connection& to, const std::string& text) {
  std::string line;
  for (const char each : text)
    line += each == '\n' ? "\\n" : each == '\r' ? "\\r" : std::string(1, each);
  to.write(line + "\n");
}

std::string text_of(const failure& why) {
  return std::string{to_string(why.code)} + " " + why.detail;
}

void handle(protocol_connection& client, std::string_view line, std::uint64_t number) {
  const auto answer = [&client, id = std::to_string(number)](const result<void>& outcome) {
    write_line(client, outcome ? "OK " + id : "ERROR " + id + " " + text_of(outcome.error()));
  };
  const auto verb = next_word(line);
  if (verb == "LOGIN") {
    auto user = next_word(line);
    client.log_in(std::move(user), line, answer);
  } else if (verb == "PUB") {
    auto topic = next_word(line);
    client.publish(std::move(topic), {.body = std::string{line}}, answer);
  } else if (verb == "SUB") {
    protocol_connection::consumer request{.topic = next_word(line), .group = next_word(line)};
    request.on_message = [&client](const protocol_delivery& each) {
      write_line(client, "MSG " + std::to_string(each.tag) + " " + each.message.body);
    };
    request.on_end = [&client](const failure& why) { write_line(client, "END " + text_of(why)); };
    client.subscribe(std::move(request), answer);
  } else if (verb == "ACK") {
    client.ack(next_number(line), answer);
  } else if (verb == "NACK") {
    const auto tag = next_number(line);
    client.nack(tag, std::string{line}, answer);
  } else if (verb == "QUIT") {
    client.close();
  } else {
    answer(failure{ec::bad_argument, "send LOGIN, PUB, SUB, ACK, NACK or QUIT"});
  }
}

protocol_handler accept_client(protocol_connection& client) {
  return [&client, lines = std::uint64_t{0}](std::string_view input) mutable -> std::size_t {
    const auto end = input.find('\n');
    if (end == std::string_view::npos)
      return 0;
    const auto line = input.substr(0, end);
    handle(client, line.ends_with('\r') ? line.substr(0, end - 1) : line, ++lines);
    return end + 1;
  };
}

int run(const std::string& address, const std::vector<std::string>& settings) {
  node_config config;
  if (const auto read = config.read(settings); !read) {
    std::cerr << read.error().detail << '\n';
    return 2;
  }
  sigset_t signals; // blocked before any thread begins, so that this one alone receives them
  sigemptyset(&signals);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);

  node_options options;
  options.log = [](log_level, const std::string& line) { std::cerr << line + "\n"; };
  options.protocols.push_back({.name = "lines", .listen = address, .accept = accept_client});
  const auto started = node::start(config, options);
  if (!started) {
    std::cerr << started.error().detail << '\n';
    return 1;
  }
  auto& running = **started;
  running.on_failure([](const failure&) { kill(getpid(), SIGTERM); });
  std::cout << "lines on port " << running.protocol_port("lines") << ", RPC on port "
            << running.port() << std::endl;

  int received = 0;
  sigwait(&signals, &received);
  const auto why = running.failed();
  if (why)
    std::cerr << why->detail << '\n';
  return why ? 1 : 0;
}

} // namespace

int main(int argc, char** argv) {
  if (argc >= 2 && argv[1][0] != '-')
    return run(argv[1], {argv + 2, argv + argc});
  std::cerr << "Usage: line_protocol HOST:PORT [--SETTING=VALUE...], with waybilld's settings\n";
  return 2;
}
