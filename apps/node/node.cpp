// Starts, checks and stops a whole node: store, actors and servers.
#include "apps/node/node.hpp"

#include "actors/extension_board.hpp"
#include "actors/figures/figures_board.hpp"
#include "actors/metadata/metadata_client.hpp"
#include "actors/node/alarm_log.hpp"
#include "actors/node/data_migration.hpp"
#include "actors/node/link_supervisor.hpp"
#include "actors/node/node_supervisor.hpp"
#include "actors/node/version_keeper.hpp"
#include "apps/node/http_front.hpp"
#include "apps/node/initial_definitions.hpp"
#include "apps/node/preflight.hpp"
#include "apps/node/run_marker.hpp"
#include "apps/node/security.hpp"
#include "config/advertised.hpp"
#include "config/memory_plan.hpp"
#include "net/amqp/gateway.hpp"
#include "net/frontend/custom_protocol.hpp"
#include "net/frontend/request_dispatcher.hpp"
#include "net/kafka/gateway.hpp"
#include "net/rpc/protocol.hpp"
#include "storage/store.hpp"
#include "tls/keys.hpp"

#include <algorithm>
#include <array>
#include <filesystem>
#include <mutex>
#include <random>

namespace waybill {

namespace {

process_id draw_process_id() {
  std::random_device source;
  return process_id{(std::uint64_t{source()} << 32) | source()};
}

store_options options_of(const node_config& config, const node_options& options) {
  const auto& bounds = config.bounds().storage;
  store_options result;
  result.directory = config.values().node.data_dir;
  result.generation_bytes = bounds.generation_bytes;
  result.generation_entries = bounds.generation_entries;
  result.write_buffer_bytes = bounds.write_buffer_bytes;
  result.block_cache_bytes = bounds.block_cache_bytes;
  result.open_generations_max = bounds.open_generations_max;
  result.tables_bytes_max = bounds.tables_bytes_max;
  result.empty_below_percent = bounds.empty_below_percent;
  result.tail_bytes = bounds.dead_tail_bytes();
  result.tail_free_min = bounds.disk_free_min / 2 * 3; // before any alarm or refusal
  result.env = options.env;
  result.disk_free = options.disk_free;
  result.log = [log = options.log](const std::string& line) { log(log_level::info, line); };
  return result;
}

std::optional<cluster_place> place_of(const node_settings& from, const node_context& context,
                                      const security& closed) {
  if (!context.cluster.is_clustered)
    return std::nullopt;
  const auto& c = from.coordinator;
  const auto clients = advertised_to_clients(from, from.net.listen, from.net.advertise);
  cluster_place place{{c.servers, c.session_timeout, c.root, {}, {}},
                      {context.process, to_string(advertised_to_nodes(from)), to_string(clients),
                       from.node.rack, context.cluster_version, context.started}};
  place.listen = to_string(from.node.actor_listen);
  closed.close(place);
  return place;
}

node_label label_of(const node_settings& from, std::optional<listen_address> http) {
  if (http)
    http = advertised_to_clients(from, *http, from.http.advertise);
  const auto version = version_text();
  return {version.substr(version.find(' ') + 1), http ? to_string(*http) : "", from.node.data_dir};
}

/// @pre `kafka.listen` is set
kafka::gateway_options kafka_options_of(const node_settings& from) {
  auto bound = *from.kafka.listen;
  if (bound.host == "0.0.0.0" || bound.host == "::")
    bound.host = "*";
  auto told = advertised_to_clients(from, bound, from.kafka.advertise);
  if (bound.host == "*" && from.coordinator.servers.empty() && from.kafka.advertise.empty() &&
      from.net.advertise.empty())
    told.host.clear();
  return {to_string(*from.kafka.listen), told.host, told.port, from.node.rack,
          from.kafka.auto_create};
}

/// The actors that a node cannot serve without. The storage readers are left out: a long walk of
/// theirs is no hang.
constexpr std::array<std::pair<caf::atom_value, std::string_view>, 6> needed{{
    {role::storage_writer, "the storage writer"},
    {role::coordinator, "the coordinator"},
    {role::metadata, "the metadata replica"},
    {role::partition_supervisor, "the partition supervisor"},
    {role::session_supervisor, "the session supervisor"},
    {role::alarm_desk, "the alarm manager"},
}};

failure no_answer(std::string_view who, milliseconds patience) {
  return {ec::timed_out,
          std::string{who} + " has not answered for " + to_string(limit_value{patience})};
}

/// Tells the node when its root ends.
caf::behavior root_watcher(caf::event_based_actor* self, node_supervisor_actor root,
                           std::function<void(const caf::error&)> ended) {
  self->monitor(root);
  self->set_down_handler([self, ended](const caf::down_msg& down) {
    ended(down.reason);
    self->quit();
  });
  return {[](atom::stop) {}};
}

} // namespace

struct node::impl {
  node_config& config;
  node_options options;
  context_ptr context;
  std::unique_ptr<security> closed; ///< links use it as long as there are actors
  std::unique_ptr<caf::actor_system> system;
  alarm_log_actor alarm_log;
  node_supervisor_actor root;
  caf::actor watcher; ///< held: an unreachable actor is removed, and then reports nothing
  std::shared_ptr<figures_board> figures = std::make_shared<figures_board>();
  std::unique_ptr<http_front> front; ///< null: nothing is served over HTTP
  std::optional<initial_definitions> definitions;
  std::unique_ptr<frontend::server> server;
  std::optional<run_marker> running; ///< none: the start has not succeeded

  std::mutex guard;
  bool stopped = false;
  std::optional<failure> why;
  std::function<void(const failure&)> then;

  impl(node_config& c, node_options o) : config{c}, options{std::move(o)} {}

  /// Before anything reads the limits.
  void fit_memory() {
    const auto fitted = fit_to_memory(config.bounds(), available_memory());
    std::string lowered;
    for (const auto& each : limit_keys()) {
      const auto value = each.read(fitted);
      if (value < each.read(config.bounds()))
        lowered +=
            (lowered.empty() ? "" : ", ") + std::string{each.key} + " to " + to_string(value);
      config.set(each, value);
    }
    set_limits(*figures->memory, fitted);
    if (!lowered.empty())
      options.log(log_level::info, "memory.bytes-max is " +
                                       std::to_string(fitted.memory.bytes_max) + ", which lowers " +
                                       lowered);
  }

  result<void> start() {
    fit_memory();
    if (auto free = look_at_port(); !free)
      return free;
    if (auto found = check_link_address(config.values()); !found)
      return found;
    if (auto durable = check_data_directory(config.values()); !durable)
      return durable;
    if (auto read = definitions.emplace().read(config.values().node.definitions); !read)
      return read;
    auto secured = security::open(config.values(), [log = options.log](const std::string& line) {
      log(log_level::info, line);
    });
    if (!secured)
      return secured.error();
    closed = *std::move(secured);
    auto told = http_front::start(config, figures, options.log, closed->keys());
    if (!told)
      return told.error();
    front = *std::move(told);
    auto opened = open_private_store(options_of(config, options), options);
    if (!opened)
      return opened.error();
    const auto& settings = config.values();
    context = std::make_shared<node_context>(config.bounds(), settings.node.id, draw_process_id(),
                                             std::shared_ptr<store>{*std::move(opened)});
    context->figures = figures;
    context->label = label_of(settings, front ? front->address() : std::nullopt);
    context->development = config.development();
    context->cluster = {.is_clustered = !settings.coordinator.servers.empty(),
                        .session_timeout = settings.coordinator.session_timeout,
                        .replica_lag = settings.node.replica_lag,
                        .upgrade_alarm_after = settings.node.upgrade_alarm_after,
                        .broadcast_grace = settings.node.broadcast_grace,
                        .is_single_node = settings.coordinator.is_single_node};
    context->extensions.fill(config.extensions(), places_of(settings));
    if (auto read = closed->read_users(context); !read)
      return read;
    config.add_message_types<caf::id_block::waybill>();
    system = std::make_unique<caf::actor_system>(config);
    if (auto loaded = load_version(); !loaded)
      return loaded;
    if (front)
      front->recovers(*system, context);
    alarm_log = spawn_alarm_log(*system, [this](const alarm_report& a) { tell(a); });
    root =
        spawn_node_supervisor(*system, {context, alarm_log, place_of(settings, *context, *closed)});
    watcher = system->spawn<caf::hidden>(root_watcher, root,
                                         [this](const caf::error& reason) { root_ended(reason); });
    caf::scoped_actor asker{*system};
    result<void> outcome;
    // No time-out: recovery takes as long as it must, and a root that fails still answers.
    asker->request(root, caf::infinite, atom::open_v)
        .receive([](done) {}, [&](const caf::error& error) { outcome = to_failure(error); });
    if (!outcome)
      return outcome;
    closed->serve(*system);
    if (const auto listening = listen(); !listening)
      return listening;
    running.emplace(settings.node.data_dir, settings.node.id, alarms_to_desk(*system));
    definitions->start(*server, metadata_client{*system},
                       {std::bind_front(options.log, log_level::info),
                        std::bind_front(options.log, log_level::warning)});
    if (front) {
      front->opens(parts_for_api());
      front->serves([this](milliseconds patience) { return well(patience); });
    }
    return {};
  }

  result<void> load_version() {
    const auto place = place_of(config.values(), *context, *closed);
    const auto migrated =
        migrate_data(*system, context, place ? std::optional{place->coordinator} : std::nullopt,
                     std::bind_front(options.log, log_level::warning));
    return migrated ? load_cluster_version(*context) : migrated;
  }

  [[nodiscard]] std::vector<std::pair<std::string, std::uint16_t>> listener_ports() const {
    std::vector<std::pair<std::string, std::uint16_t>> all{
        {"amqp", server->port("amqp.listen")},
        {"amqp/ssl", server->port("amqp.tls-listen")},
        {"kafka", server->port("kafka.listen")},
        {"waybill", server->port("net.listen")},
        {"http", front->address().value_or(listen_address{}).port}};
    std::erase_if(all, [](const auto& each) { return each.second == 0; });
    return all;
  }

  [[nodiscard]] api::node_parts parts_for_api() const {
    const auto& settings = config.values();
    const auto access = closed->access();
    return {.requests = std::make_shared<frontend::request_dispatcher>(*server, "http"),
            .bounds = context->bounds,
            .metrics = *figures,
            .users = *access.users,
            .logins = *access.logins,
            .name = context->node,
            .is_clustered = context->cluster.is_clustered,
            .takes_plain = access.takes_plain,
            .only_looks = settings.http.access != "all",
            .shows_bodies = settings.http.bodies,
            .listeners = listener_ports(),
            .keys = closed->keys()};
  }

  /// For callers that have no other way to notice that the node has ended.
  result<void> well(milliseconds patience) {
    {
      const std::lock_guard lock{guard};
      if (why)
        return *why;
    }
    return answers(patience);
  }

  /// A start that must fail leaves no new data directory behind. If the directory exists, the error
  /// about its holder says more than an error about the port.
  [[nodiscard]] result<void> look_at_port() const {
    const auto& settings = config.values();
    std::error_code unknown;
    if (std::filesystem::exists(settings.node.data_dir / "FORMAT", unknown))
      return {};
    return frontend::server::probe({"net.listen", to_string(settings.net.listen)});
  }

  [[nodiscard]] std::vector<frontend::protocol_entry> protocols() const {
    const auto& settings = config.values();
    std::vector<frontend::listener> native{{"net.listen", to_string(settings.net.listen)}};
    if (!settings.net.socket.empty())
      native.push_back({.key = "net.socket", .address = settings.net.socket, .is_unix = true});
    const auto& asked = settings.amqp;
    std::vector<frontend::listener> amqp;
    if (asked.listen)
      amqp.push_back({"amqp.listen", to_string(*asked.listen)});
    if (asked.tls_listen)
      amqp.push_back(
          {.key = "amqp.tls-listen", .address = to_string(*asked.tls_listen), .is_tls_only = true});
    std::vector<frontend::protocol_entry> all{
        rpc::make_protocol(native),
        amqp::make_protocol(
            {asked.product, asked.nack_counts, asked.keep_expired, asked.exclusive_in_memory},
            amqp)};
    if (settings.kafka.listen)
      all.push_back(kafka::make_protocol(kafka_options_of(settings)));
    for (const auto& each : options.protocols)
      all.push_back(frontend::custom_protocol(each));
    return all;
  }

  result<void> listen() {
    const auto& settings = config.values();
    const auto& asked = settings.amqp;
    if (asked.tls_listen && !closed->keys()->now()->for_clients)
      return failure{ec::bad_argument,
                     "amqp.tls-listen needs certificates: create them with `waybill certs new`, "
                     "and set tls.directory to their directory"};
    auto started = frontend::server::start(
        *system, context,
        {settings.net.loops, closed->access(),
         [log = options.log](const std::string& line) { log(log_level::info, line); },
         protocols()});
    if (!started)
      return started.error();
    server = *std::move(started);
    const auto announce = [&](const std::string& scheme, listen_address address, const char* key,
                              const std::string& advertise) {
      address.port = server->port(key);
      options.log(log_level::info,
                  "AMQP clients connect to " + scheme +
                      to_string(advertised_to_clients(settings, address, advertise)));
    };
    if (asked.listen)
      announce("amqp://", *asked.listen, "amqp.listen", asked.advertise);
    if (asked.tls_listen)
      announce("amqps://", *asked.tls_listen, "amqp.tls-listen", asked.tls_advertise);
    return {};
  }

  void end_log();

  void tell(const alarm_report& alarm) const {
    figures->tell(alarm);
    if (!alarm.raised) {
      if (!alarm.detail.empty())
        options.log(log_level::info, alarm.name + " has cleared: " + alarm.detail);
      return;
    }
    const auto level = alarm.level == alarm_level::critical  ? log_level::error
                       : alarm.level == alarm_level::warning ? log_level::warning
                                                             : log_level::info;
    options.log(level, "ALARM " + alarm.name + " (" + subject_text(alarm.subject) + "): " +
                           alarm.detail + (alarm.advice.empty() ? "" : ". " + alarm.advice));
  }

  void root_ended(const caf::error& reason) {
    std::function<void(const failure&)> callback;
    {
      const std::lock_guard lock{guard};
      if (stopped)
        return;
      why = to_failure(reason);
      callback = then;
    }
    if (callback)
      callback(*why);
  }

  result<void> answers(milliseconds patience) {
    const auto until = std::chrono::steady_clock::now() + patience;
    caf::scoped_actor asker{*system};
    // CAF answers this for every actor, between two messages. An actor that answers is not stuck.
    const auto ask = [&](const caf::strong_actor_ptr& who) {
      return asker->request(caf::actor_cast<caf::actor>(who), patience, caf::sys_atom_v,
                            caf::get_atom_v, std::string{"info"});
    };
    std::vector<std::pair<std::string_view, decltype(ask(nullptr))>> asked;
    asked.emplace_back("the node supervisor", ask(caf::actor_cast<caf::strong_actor_ptr>(root)));
    for (const auto& [role, words] : needed)
      // A cluster's node serves without ZooKeeper, whose client blocks while DNS is silent.
      if (const auto now = system->registry().get(role);
          now && !(role == role::coordinator && context->cluster.is_clustered))
        asked.emplace_back(words, ask(now));
    result<void> outcome;
    for (auto& [words, answer] : asked)
      answer.receive(
          [](caf::ok_atom, const std::string&, const caf::strong_actor_ptr&, const std::string&) {},
          [&outcome, w = words, patience](const caf::error& why) {
            // Any other error: the actor has ended meanwhile, and its parent knows.
            if (why == caf::sec::request_timeout && outcome)
              outcome = no_answer(w, patience);
          });
    const auto left =
        std::chrono::duration_cast<milliseconds>(until - std::chrono::steady_clock::now());
    if (outcome && !server->answers(std::max(left, milliseconds{0})))
      outcome = no_answer("the server's event loop", patience);
    return outcome;
  }

  void stop() {
    bool failed = false;
    {
      const std::lock_guard lock{guard};
      if (std::exchange(stopped, true))
        return;
      failed = why.has_value();
    }
    if (definitions)
      definitions->stop();
    if (front)
      front->stops();
    if (server)
      server->stop_accepting();
    if (closed)
      closed->stop();
    if (server)
      server->flush_access_log();
    if (root && !failed) {
      caf::scoped_actor asker{*system};
      // Every step below has its own time-out, so this request ends.
      asker->request(root, caf::infinite, atom::stop_v)
          .receive([](done) {}, [](const caf::error&) {});
    }
    server.reset();
    root = node_supervisor_actor{};
    watcher = caf::actor{};
    front.reset();
    definitions.reset();
    end_log();
    system.reset();
    closed.reset();
    if (running && !failed)
      running->remove();
    context.reset();
  }
};

/// The log ends last, when the lines of all other parts are written.
void node::impl::end_log() {
  if (!alarm_log)
    return;
  system->await_all_actors_done();
  caf::scoped_actor asker{*system};
  caf::anon_send(alarm_log, atom::stop_v);
  asker->wait_for(alarm_log);
  alarm_log = alarm_log_actor{};
}

node::node(std::unique_ptr<impl> started) : impl_{std::move(started)} {}

result<std::unique_ptr<node>> node::start(node_config& config, node_options options) {
  auto made = std::make_unique<impl>(config, std::move(options));
  if (const auto started = made->start(); !started) {
    made->stop();
    return started.error();
  }
  return std::unique_ptr<node>{new node{std::move(made)}};
}

node::~node() { impl_->stop(); }

std::uint16_t node::port() const { return impl_->server->port("net.listen"); }

std::uint16_t node::amqp_port() const { return impl_->server->port("amqp.listen"); }

std::uint16_t node::protocol_port(std::string_view name) const {
  return impl_->server->port(frontend::listener_key_of(name));
}

void node::reload() { impl_->closed->reload(); }

void node::stop() { impl_->stop(); }

std::optional<failure> node::failed() const {
  const std::lock_guard lock{impl_->guard};
  return impl_->why;
}

void node::on_failure(std::function<void(const failure&)> then) {
  std::optional<failure> already;
  {
    const std::lock_guard lock{impl_->guard};
    impl_->then = then;
    already = impl_->why;
  }
  if (already)
    then(*already);
}

result<void> node::answers(milliseconds patience) { return impl_->answers(patience); }

store_statistics node::statistics() const { return impl_->context->data->statistics(); }

caf::actor_system& node::system() { return *impl_->system; }

} // namespace waybill
