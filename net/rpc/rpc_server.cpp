// The server's thread: accepts clients, bounds those without a login, and reviews their grants.
#include "net/rpc/rpc_server.hpp"

#include "net/listening.hpp"
#include "net/rpc/gateway.hpp"
#include "net/rpc/outbox.hpp"
#include "net/rpc/served_client.hpp"

#include <kj/async-io.h>
#include <kj/debug.h>

#include <filesystem>
#include <future>
#include <thread>

#include <pthread.h>

namespace waybill::rpc {

namespace {

/// Connections without a login. Beyond so many the oldest goes, so that honest ones get through.
constexpr std::size_t strangers_max = 1'024, strangers_of_address_max = 64;
/// A new connection is not pushed out this soon. When all clients come back at once, later ones
/// wait.
constexpr milliseconds stranger_spared{500}, stranger_of_address_spared{2'000};
/// One whose password waits for its check is spared longer, but must not keep all others out.
constexpr milliseconds checked_stranger_spared{5'000};
constexpr auto room_again = 5 * kj::MILLISECONDS;
/// A session that has lost its grant ends within this time, plus the delay from the coordinator.
constexpr auto look_every = 200 * kj::MILLISECONDS;

} // namespace

struct rpc_server::impl final : private kj::TaskSet::ErrorHandler {
  server_options options;
  std::shared_ptr<outbox> out = std::make_shared<outbox>();
  std::uint16_t bound = 0;
  std::vector<std::uint16_t> gateway_ports;
  std::thread loop;

  // On the loop.
  bool deaf = false; ///< accepting fails at this moment
  bool full = false; ///< the last connection found no room
  kj::Own<kj::PromiseFulfiller<void>> end;
  kj::Timer* timer = nullptr;
  std::optional<gate> door;
  std::unique_ptr<gateway> beside;
  kj::Own<kj::TaskSet> clients, accepting;
  using by_arrival = std::map<std::uint64_t, served_line*>;
  by_arrival open, strangers; ///< `strangers` may hold some that have logged in by now
  milliseconds last_login{};  ///< when the last such login was noticed
  std::uint64_t arrivals = 0;
  table_ptr reviewed_users;
  tls::keys_ptr reviewed_keys;

  void run(std::promise<result<void>>& started) {
    auto io = kj::setupAsyncIo();
    io.waitScope.setBusyPollInterval(events_in_a_row);
    auto ended = kj::newPromiseAndFulfiller<void>();
    end = kj::mv(ended.fulfiller);
    timer = &io.provider->getTimer();
    door.emplace(options, *timer);
    clients = kj::heap<kj::TaskSet>(static_cast<kj::TaskSet::ErrorHandler&>(*this));
    accepting = kj::heap<kj::TaskSet>(static_cast<kj::TaskSet::ErrorHandler&>(*this));
    auto outgoing = out->run(io.unixEventPort).eagerlyEvaluate([this](kj::Exception&& e) {
      options.log("the queue from actors to connections failed: " + describe(e));
    });
    if (options.make_gateway)
      beside = options.make_gateway(*door, out);
    door->set_beside(beside.get());
    const auto listening = listen(io);
    started.set_value(listening);
    if (listening)
      ended.promise.exclusiveJoin(look_again()).wait(io.waitScope);
    accepting = nullptr;
    clients = nullptr; // ends every connection; their sessions are told
    beside.reset();
    end = nullptr;
  }

  result<void> listen(kj::AsyncIoContext& io) {
    const auto listen_at = [&](const std::string& address, const gateway_door* of = nullptr) {
      auto at =
          io.provider->getNetwork().parseAddress(address.c_str(), 0).wait(io.waitScope)->listen();
      auto& receiver = *at;
      accepting->add(
          kj::evalLater([this, &receiver, of] { return accept(receiver, of); }).attach(kj::mv(at)));
      return &receiver;
    };
    try {
      bound = static_cast<std::uint16_t>(listen_at(options.listen)->getPort());
    } catch (const kj::Exception& e) {
      return cannot_listen("net.listen", options.listen, e);
    }
    for (const auto& each : options.gateway_doors)
      try {
        gateway_ports.push_back(
            static_cast<std::uint16_t>(listen_at(each.listen, &each)->getPort()));
      } catch (const kj::Exception& e) {
        return cannot_listen(each.key, each.listen, e);
      }
    if (options.socket.empty())
      return {};
    try {
      std::error_code ignored; // listening will report any obstacle
      if (std::filesystem::is_socket(options.socket, ignored) &&
          !is_listened_at(io, options.socket))
        std::filesystem::remove(options.socket, ignored); // left by a node that was killed
      listen_at("unix:" + options.socket);
      // Everybody may connect: the login decides.
      std::filesystem::permissions(options.socket, std::filesystem::perms{0666}, ignored);
    } catch (const kj::Exception& e) {
      return cannot_listen("net.socket", options.socket, e);
    }
    return {};
  }

  static bool is_listened_at(kj::AsyncIoContext& io, const std::string& path) {
    return kj::runCatchingExceptions([&] {
             const auto address = "unix:" + path;
             io.provider->getNetwork()
                 .parseAddress(address.c_str())
                 .wait(io.waitScope)
                 ->connect()
                 .wait(io.waitScope);
           }) == nullptr;
  }

  /// @param of null: the clients speak the contract
  kj::Promise<void> accept(kj::ConnectionReceiver& from, const gateway_door* of) {
    if (!make_room_for_stranger())
      return timer->afterDelay(room_again).then([this, &from, of] { return accept(from, of); });
    // `evalNow`: an accept that fails at once throws, and returns no promise.
    return kj::evalNow([&from] { return from.accept(); })
        .then(
            [this, &from, of](kj::Own<kj::AsyncIoStream> stream) {
              deaf = false;
              if (open.size() < options.limits.connections_max) {
                full = false;
                clients->add(serve(kj::mv(stream), of));
              } else if (!std::exchange(full, true))
                options.log("connections are refused: the limit of net.connections-max (" +
                            std::to_string(options.limits.connections_max) + ") is reached");
              return accept(from, of);
            },
            // Most likely no file descriptor is left. That passes, and new connections wait
            // meanwhile.
            [this, &from, of](kj::Exception&& e) {
              if (!std::exchange(deaf, true))
                options.log("no connection can be accepted now: " + describe(e) +
                            "; is the limit of open files (ulimit -n) too low?");
              return timer->afterDelay(accept_again).then([this, &from, of] {
                return accept(from, of);
              });
            });
  }

  kj::Promise<void> serve(kj::Own<kj::AsyncIoStream> stream, const gateway_door* of) {
    auto served = of ? beside->serve(kj::mv(stream), *of)
                     : kj::Own<served_line>{kj::heap<served_client>(*door, out, kj::mv(stream))};
    const auto number = ++arrivals;
    open[number] = strangers[number] = served.get();
    count_connections();
    auto serving = served->serve();
    return serving.attach(kj::mv(served), kj::defer([this, number] {
                            open.erase(number);
                            strangers.erase(number);
                            count_connections();
                          }));
  }

  void count_connections() const {
    if (options.connections)
      options.connections(open.size());
  }

  // ---- Clients without a login ------------------------------------------------------------------

  void forget_known() {
    if (std::erase_if(strangers, [](const auto& each) { return !each.second->is_stranger(); }) > 0)
      last_login = door->now();
  }

  /// A crowd logs in slowly because of its size. A client that was pushed out would come again, and
  /// cost a second handshake.
  [[nodiscard]] bool are_strangers_getting_in() const {
    return door->now() - last_login < stranger_spared;
  }

  by_arrival::iterator push_out(by_arrival::iterator which) {
    door->tell(which->second->address(), "too many connections have not logged in");
    which->second->cut();
    return strangers.erase(which);
  }

  [[nodiscard]] bool make_room_for_stranger() {
    if (strangers.size() >= strangers_max)
      forget_known();
    if (strangers.size() < strangers_max)
      return true;
    auto& oldest = *strangers.begin()->second;
    const auto spared = oldest.awaits_check() ? checked_stranger_spared : stranger_spared;
    if (are_strangers_getting_in() || door->now() - oldest.since() < spared)
      return false;
    push_out(strangers.begin());
    return true;
  }

  void thin_out_strangers() {
    forget_known();
    if (strangers.size() <= strangers_of_address_max || are_strangers_getting_in())
      return;
    std::map<ip_network, std::size_t> counts;
    for (const auto& [number, each] : strangers)
      ++counts[ip_network::of_client(each->address())];
    for (auto each = strangers.begin();
         each != strangers.end() &&
         door->now() - each->second->since() >= stranger_of_address_spared;)
      each = counts[ip_network::of_client(each->second->address())]-- > strangers_of_address_max &&
                     !each->second->awaits_check()
                 ? push_out(each)
                 : std::next(each);
  }

  // ---- Clients with a login ---------------------------------------------------------------------

  void review() {
    const auto now = tls::time_now();
    const auto users = options.access.users->table();
    const auto keys = options.access.keys->now();
    if (!door->is_review_due(now) && users == reviewed_users && keys == reviewed_keys)
      return;
    reviewed_users = users;
    reviewed_keys = keys;
    for (const auto& [number, each] : open)
      each->review(*users, *keys, now);
  }

  kj::Promise<void> look_again() {
    return timer->afterDelay(look_every).then([this] {
      thin_out_strangers();
      review();
      return look_again();
    });
  }

  void taskFailed(kj::Exception&& e) override { options.log("a connection ended: " + describe(e)); }

  static std::string describe(const kj::Exception& e) { return e.getDescription().cStr(); }
};

rpc_server::rpc_server(std::unique_ptr<impl> started) : impl_{std::move(started)} {}

result<std::unique_ptr<rpc_server>> rpc_server::start(server_options options) {
  auto made = std::make_unique<impl>();
  made->options = std::move(options);
  std::promise<result<void>> started;
  auto outcome = started.get_future();
  made->loop = std::thread{[&started, i = made.get()] { i->run(started); }};
  ::pthread_setname_np(made->loop.native_handle(), "rpc");
  if (auto listening = outcome.get(); !listening) {
    made->loop.join();
    return listening.error();
  }
  return std::unique_ptr<rpc_server>{new rpc_server{std::move(made)}};
}

result<void> rpc_server::probe(const std::string& listen) {
  result<void> outcome;
  // On a thread of its own: the caller's may have a loop already.
  std::thread{[&] {
    auto io = kj::setupAsyncIo();
    try {
      io.provider->getNetwork().parseAddress(listen.c_str(), 0).wait(io.waitScope)->listen();
    } catch (const kj::Exception& e) {
      outcome = cannot_listen("net.listen", listen, e);
    }
  }}.join();
  return outcome;
}

rpc_server::~rpc_server() {
  impl_->out->push([i = impl_.get()] { i->end->fulfill(); });
  impl_->loop.join();
  if (std::error_code gone; !impl_->options.socket.empty())
    std::filesystem::remove(impl_->options.socket, gone);
}

std::uint16_t rpc_server::port() const noexcept { return impl_->bound; }

const std::vector<std::uint16_t>& rpc_server::gateway_ports() const noexcept {
  return impl_->gateway_ports;
}

bool rpc_server::answers(std::chrono::milliseconds patience) const {
  const auto turned = std::make_shared<std::promise<void>>();
  impl_->out->push([turned] { turned->set_value(); });
  return turned->get_future().wait_for(patience) == std::future_status::ready;
}

void rpc_server::stop_accepting() {
  impl_->out->push([i = impl_.get()] {
    i->accepting = nullptr;
    if (i->beside)
      i->beside->stop();
  });
}

} // namespace waybill::rpc
