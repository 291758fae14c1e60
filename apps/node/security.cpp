// Sets up a node's certificates, users and logins, and runs the thread that looks after them.
#include "apps/node/security.hpp"

#include "actors/access/login_desk.hpp"
#include "apps/node/key_watch.hpp"
#include "tls/private_file.hpp"

namespace waybill {

namespace {

constexpr milliseconds look_every{500};
constexpr std::chrono::seconds files_again{10};
constexpr const char* usual_zookeeper_user = "waybill";

} // namespace

tls::origin_policy origin_policy_of(const node_settings& settings) {
  const auto balancers =
      ip_network::parse_list(settings.net.proxy_from).value_or(std::vector<ip_network>{});
  tls::origin_policy made;
  made.is_balancer = [balancers](const std::string& address) {
    return std::ranges::any_of(balancers, [&](const auto& each) { return each.contains(address); });
  };
  made.trusts_local_tcp = settings.net.local_logins != "socket";
  return made;
}

struct security::impl {
  node_settings settings; ///< with the secret of `coordinator.secret-file`
  std::function<void(const std::string&)> log;
  std::unique_ptr<key_watch> keys;
  std::unique_ptr<user_store> users{};
  std::optional<access_log> trail{};
  std::optional<login_desk> logins{};
  alarm_way alarms{};
  bool has_anonymous = false; ///< as last reported by the alarm

  std::mutex guard{}; ///< guards the next two
  bool is_stopping = false, is_to_reload = false;
  std::condition_variable changed{};
  std::thread thread{};

  [[nodiscard]] bool takes_plain() const {
    return settings.net.allow_insecure || settings.net.tls == "allowed";
  }

  void look_at_users() {
    users->look();
    logins->look();
    const bool has = find_user(*users->table(), users->how(), anonymous) != nullptr;
    if (std::exchange(has_anonymous, has) != has)
      alarms({"anonymous-allowed", std::string{anonymous}, alarm_level::warning,
              has ? "clients without credentials are logged in as the user anonymous"
                  : "the user anonymous was removed",
              has});
  }

  void run() {
    auto files_due = std::chrono::steady_clock::now() + files_again;
    for (std::unique_lock lock{guard};;) {
      changed.wait_for(lock, look_every, [this] { return is_stopping || is_to_reload; });
      if (is_stopping)
        return;
      const auto now = std::chrono::steady_clock::now();
      const bool reads_files = std::exchange(is_to_reload, false) || now >= files_due;
      lock.unlock();
      look_at_users();
      if (reads_files) {
        files_due = now + files_again - look_every;
        keys->look(alarms, log, tls::time_now());
      }
      lock.lock();
    }
  }
};

security::security(std::unique_ptr<impl> opened) : impl_{std::move(opened)} {}
security::~security() { stop(); }

result<std::unique_ptr<security>> security::open(const node_settings& settings,
                                                 std::function<void(const std::string&)> log) {
  auto keys = key_watch::open(settings);
  if (!keys)
    return keys.error();
  std::unique_ptr<impl> made{new impl{settings, std::move(log), *std::move(keys)}};
  auto& login = made->settings.coordinator;
  if (!login.secret_file.empty()) {
    auto secret = tls::read_secret_file(login.secret_file);
    if (!secret)
      return failure{ec::bad_argument, "coordinator.secret-file: " + secret.error().detail};
    login.secret = *std::move(secret);
  }
  if (!login.servers.empty() && !login.user.empty() && login.secret.empty() &&
      made->keys->ring()->now()->zookeeper_secret.empty())
    return failure{ec::bad_argument, "coordinator.user has no secret: set coordinator.secret-file, "
                                     "or put zookeeper.secret into tls.directory"};
  if (login.user.empty())
    login.user = usual_zookeeper_user;
  return std::unique_ptr<security>{new security{std::move(made)}};
}

std::shared_ptr<const tls::key_ring> security::keys() const { return impl_->keys->ring(); }

result<void> security::read_users(const context_ptr& node) {
  if (auto made = impl_->keys->make_own_if_needed(); !made)
    return made;
  auto opened = user_store::open(node, impl_->settings.net.allow_insecure ? openness::insecure
                                                                          : openness::closed);
  if (!opened)
    return opened.error();
  impl_->users = *std::move(opened);
  node->is_removed_user = [users = impl_->users.get()](const std::string& name) {
    const auto table = users->table();
    const auto* const record = table->record_of(name);
    return record != nullptr && record->is_removed;
  };
  return {};
}

void security::close(cluster_place& place) const {
  const auto& login = impl_->settings.coordinator;
  const bool is_insecure = impl_->settings.net.allow_insecure;
  const auto ring = impl_->keys->ring();
  if (login.secret.empty()) {
    place.coordinator.later_login = [ring, user = login.user] {
      const auto secret = ring->now()->zookeeper_secret;
      return secret.empty() ? std::nullopt : std::optional{std::pair{user, secret}};
    };
    // A node that insists on TLS links only with nodes that have their folder, and so the secret.
    place.coordinator.closes_records = !is_insecure;
  } else {
    place.coordinator.user = login.user;
    place.coordinator.secret = login.secret;
  }
  place.links = {ring, is_insecure, [users = impl_->users.get()](const std::string& node) {
                   return users->table()->banned().contains(node);
                 }};
  place.links.trusts_system_user = origin_policy_of(impl_->settings).trusts_local_tcp;
}

void security::serve(caf::actor_system& system) {
  auto& i = *impl_;
  i.alarms = alarms_to_desk(system);
  i.users->follow(system);
  i.trail.emplace(access_log_options{i.settings.node.id, i.log,
                                     [&i] { return i.users->table()->named() > 0; }});
  i.logins.emplace(*i.users, *i.trail, i.alarms);
  if (i.takes_plain())
    i.alarms({"plain-allowed", i.settings.net.allow_insecure ? "net.allow-insecure" : "net.tls",
              alarm_level::warning, "other machines may connect to this node without TLS"});
  i.look_at_users();
  i.keys->look(i.alarms, i.log, tls::time_now());
  i.thread = std::thread{[&i] { i.run(); }};
}

frontend::access_options security::access() const {
  auto& i = *impl_;
  return {.keys = i.keys->ring().get(),
          .key_folder = i.keys->folder(),
          .takes_plain = i.takes_plain(),
          .users = i.users.get(),
          .logins = &*i.logins,
          .log = &*i.trail,
          .may_make_users =
              [&i] {
                const auto& login = i.settings.coordinator;
                return login.servers.empty() || !login.secret.empty() ||
                       !i.keys->ring()->now()->zookeeper_secret.empty();
              },
          .origins = origin_policy_of(i.settings)};
}

void security::reload() {
  const std::lock_guard lock{impl_->guard};
  impl_->is_to_reload = true;
  impl_->changed.notify_one();
}

void security::stop() {
  auto& i = *impl_;
  {
    const std::lock_guard lock{i.guard};
    if (std::exchange(i.is_stopping, true))
      return;
  }
  i.changed.notify_one();
  if (i.thread.joinable())
    i.thread.join();
  if (i.logins)
    i.logins->stop();
  if (i.users)
    i.users->stop();
}

} // namespace waybill
