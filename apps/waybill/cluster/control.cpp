// Both ends of a cluster's control socket: one packet of JSON goes each way.
#include "apps/waybill/cluster/control.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>

namespace waybill::cli::cluster {

namespace {

using std::filesystem::path;

constexpr std::size_t packet_bytes_max = 128 * 1024;
constexpr std::size_t callers_max = 64; ///< further callers wait to be accepted

/// The socket's address. Its path may have only 107 bytes, so the path goes through the open
/// directory, however deep that lies.
sockaddr_un address_in(const descriptor& directory) {
  sockaddr_un at{};
  at.sun_family = AF_UNIX;
  const auto name = "/proc/self/fd/" + std::to_string(directory.get()) + "/control";
  std::memcpy(at.sun_path, name.data(), name.size());
  return at;
}

descriptor open_directory(const path& directory) {
  return descriptor{::open(directory.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)};
}

descriptor open_socket(int more_flags) {
  return descriptor{::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | more_flags, 0)};
}

/// Nothing: the peer has gone, or sent nothing readable.
std::optional<json> receive(const descriptor& from) {
  std::string packet(packet_bytes_max, '\0');
  const auto size = ::recv(from.get(), packet.data(), packet.size(), 0);
  if (size <= 0)
    return std::nullopt;
  packet.resize(static_cast<std::size_t>(size));
  auto read = try_parse_json(packet);
  return read.is_object() ? std::optional{std::move(read)} : std::nullopt;
}

std::optional<request> receive_request(const descriptor& from) {
  const auto said = receive(from);
  request read;
  for (auto [key, value] : {std::pair{"action", &read.action}, std::pair{"name", &read.name}}) {
    if (!said || !said->contains(key) || !(*said)[key].is_string())
      return std::nullopt;
    *value = (*said)[key].get<std::string>();
  }
  return read;
}

bool send(const descriptor& to, const json& what) {
  const auto packet = json_line(what);
  return ::send(to.get(), packet.data(), packet.size(), MSG_NOSIGNAL) ==
         static_cast<ssize_t>(packet.size());
}

failure nobody(const path& directory) {
  return {ec::not_found,
          "No cluster runs in `" + directory.string() +
              "`: start one with `waybill cluster up`, or select another directory with --dir."};
}

} // namespace

result<json> ask(const path& directory, const request& what, milliseconds patience) {
  const auto place = open_directory(directory);
  const auto connection = open_socket(0);
  const auto at = address_in(place);
  if (!place ||
      ::connect(connection.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0 ||
      !send(connection, {{"action", what.action}, {"name", what.name}}))
    return nobody(directory);
  pollfd answered{connection.get(), POLLIN, 0};
  if (::poll(&answered, 1, static_cast<int>(patience.count())) <= 0)
    return failure{ec::timed_out, "The cluster in `" + directory.string() +
                                      "` has not answered for " + to_string(patience) +
                                      ": the request may still be carried out."};
  const auto answer = receive(connection);
  if (!answer)
    return failure{ec::timed_out,
                   "The cluster in `" + directory.string() + "` exited before it answered."};
  if (answer->contains("error"))
    return failure{static_cast<ec>((*answer)["code"].get<int>()),
                   (*answer)["error"].get<std::string>()};
  return (*answer)["processes"];
}

result<control_server> control_server::open(const path& directory) {
  const auto place = open_directory(directory);
  auto listening = open_socket(SOCK_NONBLOCK);
  const auto at = address_in(place);
  ::unlink(at.sun_path); // left by a run that was killed
  if (::bind(listening.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0 ||
      ::listen(listening.get(), callers_max) != 0)
    return failure{ec::not_allowed, "Cannot create a socket in `" + directory.string() +
                                        "`: " + std::strerror(errno) + "."};
  return control_server{std::move(listening)};
}

void control_server::add_to(std::vector<pollfd>& watched) const {
  if (callers_.size() < callers_max)
    watched.push_back({listening_.get(), POLLIN, 0});
  for (const auto& each : callers_)
    watched.push_back({each.connection.get(), POLLIN, 0});
}

void control_server::look() {
  while (callers_.size() < callers_max) {
    descriptor connection{
        ::accept4(listening_.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK)};
    if (!connection)
      break;
    callers_.push_back({std::move(connection)});
  }
  for (auto& each : callers_) {
    pollfd spoke{each.connection.get(), POLLIN, 0};
    if (::poll(&spoke, 1, 0) <= 0)
      continue;
    // A caller sends one request only. If its socket is readable again, the caller has gone.
    each.wants = each.wants ? std::nullopt : receive_request(each.connection);
    if (!each.wants)
      each.connection = descriptor{};
  }
  std::erase_if(callers_, [](const auto& each) { return !each.connection; });
}

void control_server::answer(caller& to, const result<json>& with) {
  // A caller that has gone meanwhile needs no answer.
  if (with)
    static_cast<void>(send(to.connection, {{"processes", *with}}));
  else
    static_cast<void>(send(to.connection, {{"error", with.error().detail},
                                           {"code", static_cast<int>(with.error().code)}}));
  to.connection = descriptor{};
}

} // namespace waybill::cli::cluster
