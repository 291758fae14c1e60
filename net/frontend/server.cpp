// Starts and ends the loops. The first one also accepts, and hands each socket to its loop.
#include "net/frontend/server.hpp"

#include "actors/limit_gauge.hpp"
#include "net/frontend/access_topic.hpp"
#include "net/frontend/listeners.hpp"
#include "net/listening.hpp"

#include <kj/io.h>

#include <filesystem>
#include <future>
#include <thread>

#include <fcntl.h>
#include <sched.h>

namespace waybill::frontend {

namespace {

constexpr milliseconds connections_checked_every{200};
constexpr milliseconds access_log_flush_timeout{1'000};

/// The actors, the storage writer and the links need about three cores for each busy loop.
std::size_t default_loop_count() {
  constexpr int cores_per_loop = 4, loops_max = 8;
  cpu_set_t usable;
  const int cores = ::sched_getaffinity(0, sizeof usable, &usable) == 0
                        ? CPU_COUNT(&usable)
                        : static_cast<int>(std::thread::hardware_concurrency());
  return static_cast<std::size_t>(std::clamp(cores / cores_per_loop, 1, loops_max));
}

/// The protocols and connections of one loop. Created and destroyed on that loop.
class connection_host final : private kj::TaskSet::ErrorHandler {
public:
  connection_host(loop& on, kj::AsyncIoContext& io, connection_table& table,
                  const std::vector<protocol_entry>& protocols)
      : loop_{on}, io_{io}, table_{table}, serving_{kj::heap<kj::TaskSet>(
                                               static_cast<kj::TaskSet::ErrorHandler&>(*this))} {
    for (const auto& each : protocols)
      protocols_.push_back(each.make(on));
    check_certificates();
  }
  ~connection_host() noexcept { serving_ = nullptr; } // the connections end first

  void serve(const listener_set::binding& via, connection_id id,
             kj::Own<kj::AsyncIoStream> socket) {
    auto counted = kj::defer([this, id] {
      open_.erase(id.number);
      table_.remove(id);
    });
    auto made = protocols_[via.protocol]->accept({loop_, kj::mv(socket), via.where, table_, id});
    open_[id.number] = made.get();
    auto serving = made->serve();
    serving_->add(serving.attach(kj::mv(made), kj::mv(counted)));
  }

  void adopt(const listener_set::binding& via, connection_id id, kj::AutoCloseFd descriptor) {
    kj::Own<kj::AsyncIoStream> socket;
    try {
      socket = io_.lowLevelProvider->wrapSocketFd(
          kj::mv(descriptor), kj::LowLevelAsyncIoProvider::ALREADY_CLOEXEC |
                                  kj::LowLevelAsyncIoProvider::ALREADY_NONBLOCK);
    } catch (kj::Exception& e) {
      table_.remove(id);
      return taskFailed(kj::mv(e));
    }
    serve(via, id, kj::mv(socket));
  }

  void evict(connection_id id) {
    const auto found = open_.find(id.number);
    if (found == open_.end() || found->second->is_established())
      return;
    found->second->log_refusal("too many connections have not logged in");
    found->second->cut();
  }

  void stop() {
    for (const auto& each : protocols_)
      each->stop();
  }

private:
  void check_certificates() {
    loop_.after(connections_checked_every, [this] { check_certificates(); });
    const auto keys = loop_.node().access.keys->now();
    if (std::exchange(checked_keys_, keys) != keys)
      for (const auto& [number, each] : open_)
        each->check_certificate(*keys);
  }

  void taskFailed(kj::Exception&& e) override {
    loop_.node().log("a connection ended: " + std::string{e.getDescription().cStr()});
  }

  loop& loop_;
  kj::AsyncIoContext& io_;
  connection_table& table_;
  std::vector<std::unique_ptr<protocol>> protocols_;
  std::map<std::uint64_t, connection*> open_;
  tls::keys_ptr checked_keys_;
  kj::Own<kj::TaskSet> serving_;
};

} // namespace

struct server::impl {
  impl(caf::actor_system& system, std::shared_ptr<node_context> context, server_options options)
      : node{system, std::move(context), std::move(options.access), std::move(options.log)},
        protocols{std::move(options.protocols)},
        hosts(options.loops > 0 ? options.loops : default_loop_count()),
        connections{node.alarms(), "net.connections-max", "",
                    near_limit{node.bounds().net.connections_max}},
        table{{hosts.size(), node.bounds().net.connections_max, [this](std::uint64_t open) {
                 node.open_connections() = open;
                 connections.look(open);
               }}} {
    for (std::size_t index = 0; index < hosts.size(); ++index)
      loops.push_back(std::make_unique<loop>(node, index));
  }

  /// The others may use what the first holds, so it ends last.
  ~impl() {
    for (auto each = loops.rbegin(); each != loops.rend(); ++each)
      (*each)->stop();
    for (const auto& each : bindings)
      if (std::error_code gone; each.where.is_unix)
        std::filesystem::remove(each.where.address, gone);
  }

  node_services node;
  const std::vector<protocol_entry> protocols;
  std::vector<std::unique_ptr<connection_host>> hosts; ///< by loop; each is used only there
  limit_gauge connections;                             ///< used under the table's lock
  connection_table table;
  std::deque<listener_set::binding> bindings; ///< constant once the first loop runs
  std::vector<std::unique_ptr<loop>> loops;
  // On the first loop.
  std::unique_ptr<listener_set> listeners;
  std::unique_ptr<access_topic_writer> access_topic;

  result<void> start() {
    result<void> bound;
    for (std::size_t index = 0; index < loops.size() && bound; ++index)
      loops[index]->start(
          [this, index, &bound](kj::AsyncIoContext& io) {
            if (index == 0)
              bound = set_up_first(io);
            if (bound)
              hosts[index] = std::make_unique<connection_host>(*loops[index], io, table, protocols);
          },
          [this, index] {
            if (index == 0)
              listeners.reset();
            hosts[index].reset();
            if (index == 0)
              access_topic.reset();
          });
    if (bound)
      loops.front()->post([this] {
        listeners->start_accepting();
        evict_excess();
      });
    return bound;
  }

  result<void> set_up_first(kj::AsyncIoContext& io) {
    auto& first = *loops.front();
    access_topic = std::make_unique<access_topic_writer>(first);
    listeners =
        std::make_unique<listener_set>(first, table,
                                       listener_set::hooks{std::bind_front(&impl::hand_over, this),
                                                           std::bind_front(&impl::evict, this)});
    for (std::size_t index = 0; index < protocols.size(); ++index)
      for (const auto& each : protocols[index].listeners) {
        bindings.push_back({each, index});
        if (auto bound = listeners->bind(io, bindings.back()); !bound) {
          bindings.pop_back(); // another process may own that path
          return bound;
        }
        if (protocols[index].bound)
          protocols[index].bound(bindings.back().port);
      }
    return {};
  }

  /// KJ ties a stream to its loop, so the other loop gets a duplicate of the descriptor.
  void hand_over(const listener_set::binding& via, connection_id id,
                 kj::Own<kj::AsyncIoStream> socket) {
    const int duplicate =
        id.loop == 0 ? -1 : ::fcntl(socket->getFd().orDefault(-1), F_DUPFD_CLOEXEC, 0);
    if (duplicate < 0) // also if no descriptor is left
      return hosts.front()->serve(via, table.move_to_first_loop(id), kj::mv(socket));
    socket = nullptr;
    loops[id.loop]->post([this, &via, id, owned = std::make_shared<kj::AutoCloseFd>(duplicate)] {
      hosts[id.loop]->adopt(via, id, kj::mv(*owned));
    });
  }

  void evict(connection_id id) {
    loops[id.loop]->post([this, id] { hosts[id.loop]->evict(id); });
  }

  void evict_excess() {
    auto& first = *loops.front();
    first.after(connections_checked_every, [this] { evict_excess(); });
    for (const auto& each : table.evict_excess(first.now()))
      evict(each);
  }
};

server::server(std::unique_ptr<impl> started) : impl_{std::move(started)} {}

server::~server() = default;

result<std::unique_ptr<server>> server::start(caf::actor_system& system,
                                              std::shared_ptr<node_context> node,
                                              server_options options) {
  auto made = std::make_unique<impl>(system, std::move(node), std::move(options));
  if (const auto started = made->start(); !started)
    return started.error();
  return std::unique_ptr<server>{new server{std::move(made)}};
}

result<void> server::probe(const listener& where) {
  result<void> outcome;
  // On a thread of its own: the caller's may have a loop already.
  std::thread{[&] {
    auto io = kj::setupAsyncIo();
    try {
      io.provider->getNetwork().parseAddress(where.address.c_str(), 0).wait(io.waitScope)->listen();
    } catch (const kj::Exception& e) {
      outcome = cannot_listen(where.key, where.address, e);
    }
  }}.join();
  return outcome;
}

std::uint16_t server::port(std::string_view key) const {
  for (const auto& each : impl_->bindings)
    if (each.where.key == key)
      return each.port;
  return 0;
}

node_services& server::node() const { return impl_->node; }

std::vector<loop*> server::loops() const {
  std::vector<loop*> all;
  all.reserve(impl_->loops.size());
  for (const auto& each : impl_->loops)
    all.push_back(each.get());
  return all;
}

bool server::answers(milliseconds timeout) const {
  const auto until = std::chrono::steady_clock::now() + timeout;
  std::vector<std::future<void>> turns;
  for (const auto& each : impl_->loops) {
    const auto turned = std::make_shared<std::promise<void>>();
    turns.push_back(turned->get_future());
    each->post([turned] { turned->set_value(); });
  }
  return std::ranges::all_of(turns, [until](const auto& each) {
    return each.wait_until(until) == std::future_status::ready;
  });
}

/// Through the first loop, so that each of the others has got its last socket before.
void server::stop_accepting() {
  impl_->loops.front()->post([state = impl_.get()] {
    state->listeners->stop_accepting();
    state->hosts.front()->stop();
    for (std::size_t index = 1; index < state->loops.size(); ++index)
      state->loops[index]->post([state, index] { state->hosts[index]->stop(); });
  });
}

void server::flush_access_log() { impl_->access_topic->flush(access_log_flush_timeout); }

} // namespace waybill::frontend
