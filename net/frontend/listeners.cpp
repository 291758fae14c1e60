// Binds addresses, and accepts connections while there is room for them.
#include "net/frontend/listeners.hpp"

#include "net/listening.hpp"

#include <filesystem>

namespace waybill::frontend {

namespace {

constexpr auto room_checked_every = 5 * kj::MILLISECONDS;

kj::Own<kj::NetworkAddress> resolve_address(kj::AsyncIoContext& io, const std::string& address) {
  return io.provider->getNetwork().parseAddress(address.c_str(), 0).wait(io.waitScope);
}

kj::Own<kj::ConnectionReceiver> listen_on_unix_socket(kj::AsyncIoContext& io,
                                                      const std::string& path) {
  auto address = resolve_address(io, "unix:" + path);
  std::error_code ignored; // listening will report any obstacle
  if (std::filesystem::is_socket(path, ignored) &&
      kj::runCatchingExceptions([&] { address->connect().wait(io.waitScope); }) != nullptr)
    std::filesystem::remove(path, ignored); // left by a node that was killed
  auto receiver = address->listen();
  // Everybody may connect: the login decides.
  std::filesystem::permissions(path, std::filesystem::perms{0666}, ignored);
  return receiver;
}

} // namespace

listener_set::listener_set(loop& on, connection_table& table, hooks owner)
    : loop_{on}, table_{table}, owner_{std::move(owner)},
      accepting_{kj::heap<kj::TaskSet>(static_cast<kj::TaskSet::ErrorHandler&>(*this))} {}

result<void> listener_set::bind(kj::AsyncIoContext& io, binding& what) {
  const auto& where = what.where;
  try {
    auto receiver = where.is_unix ? listen_on_unix_socket(io, where.address)
                                  : resolve_address(io, where.address)->listen();
    what.port = where.is_unix ? 0 : static_cast<std::uint16_t>(receiver->getPort());
    sockets_.push_back({&what, kj::mv(receiver)});
    return {};
  } catch (const kj::Exception& e) {
    return cannot_listen(where.key, where.address, e);
  }
}

void listener_set::start_accepting() {
  for (auto& each : sockets_)
    accepting_->add(accept(each));
}

void listener_set::stop_accepting() {
  accepting_ = nullptr;
  sockets_.clear();
}

kj::Promise<void> listener_set::accept_after(kj::Duration delay, bound_socket& from) {
  return loop_.timer().afterDelay(delay).then([this, &from] { return accept(from); });
}

kj::Promise<void> listener_set::accept(bound_socket& from) {
  std::vector<connection_id> evicted;
  if (!table_.make_room(loop_.now(), evicted))
    return accept_after(room_checked_every, from);
  for (const auto& each : evicted)
    owner_.evict(each);
  // `evalNow`: an accept that fails at once throws, and returns no promise.
  return kj::evalNow([&from] { return from.receiver->accept(); })
      .then(
          [this, &from](kj::Own<kj::AsyncIoStream> socket) {
            is_failing_ = false;
            admit(*from.what, kj::mv(socket));
            return accept(from);
          },
          // Most likely no file descriptor is left. That passes, and new connections wait.
          [this, &from](kj::Exception&& e) {
            if (!std::exchange(is_failing_, true))
              loop_.node().log(
                  "no connection can be accepted now: " + std::string{e.getDescription().cStr()} +
                  "; is the limit of open files (ulimit -n) too low?");
            return accept_after(accept_again, from);
          });
}

void listener_set::admit(const binding& via, kj::Own<kj::AsyncIoStream> socket) {
  const auto id = table_.add(loop_.now());
  if (id)
    owner_.accepted(via, *id, kj::mv(socket));
  else if (!is_full_)
    loop_.node().log("connections are refused: the limit of net.connections-max (" +
                     std::to_string(loop_.node().bounds().net.connections_max) + ") is reached");
  is_full_ = !id;
}

void listener_set::taskFailed(kj::Exception&& e) {
  loop_.node().log("a listener has failed: " + std::string{e.getDescription().cStr()});
}

} // namespace waybill::frontend
