// Merges the users' records from the coordinator and the disk. A record is never deleted, and each
// change raises its serial. So a record is taken if its serial is higher, wherever and however late
// it is read. If the coordinator lacks a record, or has a lower serial, it has lost the record.
#include "actors/access/user_store.hpp"

#include "actors/access/scram.hpp"
#include "actors/access/user_records.hpp"
#include "actors/context.hpp"
#include "storage/job_queue.hpp"
#include "tls/certificate.hpp"

namespace waybill {

namespace {

/// A key in the node's store: a node that knows users has served this directory.
constexpr std::string_view begun_key = "security/begun";
/// Each record in the node's store begins with a version, as the coordinator's records do.
constexpr std::string_view first_line = "1\n";
constexpr std::uint64_t room_bytes = 24u << 20; ///< beyond the store's reserve
constexpr std::size_t changes_waiting_max = 1'000;
constexpr int write_tries_max = 5; ///< while other nodes change the same record
constexpr milliseconds listing_patience{1'000}, writing_patience{10'000};
/// The pause after a listing. Refusals that come meanwhile share the next one.
constexpr milliseconds listing_rest{100};

std::string as_stored(std::string_view json) { return std::string{first_line}.append(json); }

} // namespace

struct user_store::impl : std::enable_shared_from_this<impl> {
  struct known_record {
    std::uint64_t serial = 0;
    std::string text;
  };

  impl(context_ptr n, openness o) : node{std::move(n)}, how{o} {}

  const context_ptr node;
  const openness how;
  caf::actor_system* system = nullptr; ///< set before anything else happens
  record_follower_actor follower;
  caf::actor_addr followed; ///< used only by `look`

  mutable std::mutex guard; ///< guards the next seven
  table_ptr table = std::make_shared<const user_table>();
  std::map<std::string, known_record> known;  ///< by key
  std::set<std::string> doubted;              ///< keys that the coordinator may have lost
  std::map<std::string, std::string> unsaved; ///< by key: records not yet in the node's store
  std::vector<std::function<void()>> catching_up;
  bool is_listed = false, is_writing_back = false;
  std::atomic<bool> is_up{false}; ///< the coordinator

  job_queue listings{2}, writes{changes_waiting_max};

  [[nodiscard]] table_ptr now() const {
    const std::lock_guard lock{guard};
    return table;
  }

  /// Takes the newer records, and keeps them on the disk.
  void merge(const versioned_list& records) {
    const std::lock_guard lock{guard};
    std::shared_ptr<user_table> next;
    for (const auto& [key, stored] : records) {
      const auto serial = serial_of(stored.value);
      const auto found = known.find(key);
      const auto last = found == known.end() ? 0 : found->second.serial;
      if (serial < last)
        doubted.insert(key);
      if (serial <= last)
        continue;
      if (!next)
        next = std::make_shared<user_table>(*table);
      if (!read_record(key, stored.value, *next))
        continue;
      known[key] = {serial, stored.value};
      unsaved[key] = as_stored(stored.value);
    }
    if (next)
      table = std::move(next);
    save();
  }

  /// Waits for room on the disk. @pre `guard` is held
  void save() {
    if (unsaved.empty() || !system)
      return;
    const auto writer = find_role<storage_writer_actor>(*system, role::storage_writer);
    if (!writer || !node->data->has_room_for_records(room_bytes))
      return;
    caf::anon_send(writer, atom::record_v, record_list(unsaved.begin(), unsaved.end()));
    unsaved.clear();
  }

  /// @param records all that the coordinator has
  void merge_all(const versioned_list& records) {
    merge(records);
    const std::lock_guard lock{guard};
    is_listed = true;
  }

  void set_session(coordinator_session is) {
    is_up = is == coordinator_session::up;
    const std::lock_guard lock{guard};
    for (const auto& [key, each] : known)
      doubted.insert(key);
  }

  static record_follower_actor::behavior_type follow(const std::weak_ptr<impl>& whose) {
    return {[whose](atom::changed, const std::string&, const versioned_list& records) {
              if (const auto self = whose.lock())
                self->merge_all(records);
            },
            [whose](atom::session, coordinator_session is) {
              if (const auto self = whose.lock())
                self->set_session(is);
            }};
  }

  // ---- Blocking calls, on a thread of the store -------------------------------------------------

  template <class Answer, class... Words>
  result<Answer> ask(milliseconds patience, Words&&... words) {
    const auto coordinator = find_role<coordinator_actor>(*system, role::coordinator);
    result<Answer> answer = failure{ec::stopping, "the coordinator is restarting; try again"};
    if (!coordinator)
      return answer;
    caf::scoped_actor asker{*system};
    asker->request(coordinator, patience, std::forward<Words>(words)...)
        .receive([&](Answer& told) { answer = std::move(told); },
                 [&](const caf::error& why) { answer = to_failure(why); });
    return answer;
  }

  void list() {
    if (const auto all =
            ask<versioned_list>(listing_patience, atom::list_v, std::string{security_prefix}))
      merge_all(*all);
  }

  void list_for_waiting() {
    std::vector<std::function<void()>> waiting;
    {
      const std::lock_guard lock{guard};
      waiting.swap(catching_up);
    }
    list();
    for (const auto& then : waiting)
      then();
    std::this_thread::sleep_for(listing_rest);
  }

  /// @param next makes the record's text once the stored record was read; empty: nothing is written
  result<void> write(const std::string& key,
                     const std::function<result<std::string>(std::uint64_t stored)>& next) {
    for (int i = 0; i < write_tries_max; ++i) {
      if (!is_up)
        break;
      const auto stored = ask<versioned_record>(writing_patience, atom::get_v, key);
      if (!stored)
        return stored.error();
      merge({{key, *stored}});
      const auto text = next(serial_of(stored->value));
      if (!text || text->empty())
        return text ? result<void>{} : text.error();
      const auto written =
          ask<versioned_record>(writing_patience, atom::put_v, key, stored->version, *text);
      if (!written)
        return written.error();
      merge({{key, *written}});
      if (written->value == *text)
        return {};
    }
    return failure{ec::overloaded,
                   is_up ? "the user is being changed by another request; try again"
                         : "the coordinator, which stores the users, cannot be reached; try again"};
  }

  [[nodiscard]] known_record known_as(const std::string& key) const {
    const std::lock_guard lock{guard};
    const auto found = known.find(key);
    return found == known.end() ? known_record{} : found->second;
  }

  void write_back() {
    std::unique_lock lock{guard};
    for (auto keys = std::exchange(doubted, {}); !keys.empty(); keys.erase(keys.begin())) {
      lock.unlock();
      const auto& key = *keys.begin();
      const auto done = write(key, [&](std::uint64_t stored) -> result<std::string> {
        auto own = known_as(key);
        return stored < own.serial ? std::move(own.text) : std::string{};
      });
      lock.lock();
      if (!done) {
        doubted.merge(keys);
        break;
      }
    }
    is_writing_back = false;
  }

  result<user> change(const user_change& what, const secret& token) {
    if (!is_valid_name(what.name)) // the name becomes part of a key
      return changed({}, nullptr, what, {});
    // Release 0.1.0 would drop the grant when it changes the user.
    if (!node->has_version(cluster_version_0_2) &&
        std::ranges::count(what.granted, verb::backup, &grant::what) > 0)
      return needs_version(cluster_version_0_2, "the grant `backup`");
    if (!what.certified.empty() || !what.withdrawn.empty() || what.what != user_change::kind::set)
      list(); // these changes depend on other users
    user made;
    const auto done =
        write(std::string{user_prefix} + what.name, [&](std::uint64_t) -> result<std::string> {
          const auto users = now();
          const auto next =
              changed(*users, find_user(*users, how, what.name), what, tls::time_now());
          if (!next)
            return next.error();
          made = *next;
          add_scram_verifiers(made, token);
          return to_text(made);
        });
    return done ? result<user>{std::move(made)} : done.error();
  }
};

static failure too_many_changes() {
  return {ec::overloaded, "too many user changes are waiting for the coordinator; try again later"};
}

user_store::user_store(std::shared_ptr<impl> opened) : impl_{std::move(opened)} {}
user_store::~user_store() { stop(); }

result<std::unique_ptr<user_store>> user_store::open(std::shared_ptr<node_context> node,
                                                     openness how) {
  auto& data = *node->data;
  auto kept = data.records(std::string{security_prefix});
  if (!kept)
    return kept.error();
  bool is_saved = true;
  if (kept->empty()) {
    kept->emplace_back(begun_key, as_stored("{}"));
    if (!data.recovered().empty())
      kept->emplace_back(std::string{user_prefix} + std::string{anonymous},
                         as_stored(to_text(inherited_anonymous())));
    const auto written = data.write({.entries = {}, .records = *kept, .promises = {}});
    if (!written && written.error().code != ec::disk_full) // a node starts on a full disk too
      return written.error();
    is_saved = static_cast<bool>(written);
  }
  auto made = std::make_shared<impl>(std::move(node), how);
  versioned_list records;
  for (const auto& [key, text] : *kept)
    records.emplace_back(key, versioned_record{1, text.substr(text.find('\n') + 1)});
  made->merge(records);
  made->unsaved.clear();
  if (!is_saved)
    made->unsaved.insert(kept->begin(), kept->end());
  made->is_listed = made->table->named() > 0;
  return std::unique_ptr<user_store>{new user_store{std::move(made)}};
}

void user_store::follow(caf::actor_system& system) {
  impl_->system = &system;
  impl_->follower = system.spawn<caf::hidden>(
      [](std::weak_ptr<impl> whose) { return impl::follow(whose); }, impl_->weak_from_this());
  look();
  if (impl_->node->coordinator_up)
    impl_->list();
}

void user_store::look() {
  const auto coordinator = find_role<coordinator_actor>(*impl_->system, role::coordinator);
  if (coordinator && coordinator.address() != impl_->followed) {
    impl_->followed = coordinator.address();
    caf::anon_send(coordinator, atom::follow_v, impl_->follower, std::string{security_prefix});
  }
  const std::lock_guard lock{impl_->guard};
  impl_->save();
  if (impl_->is_up && !impl_->doubted.empty() && !impl_->is_writing_back)
    impl_->is_writing_back = impl_->writes.add([i = impl_.get()] { i->write_back(); });
}

void user_store::stop() {
  impl_->is_up = false;
  impl_->listings.stop();
  impl_->writes.stop();
  if (const std::lock_guard lock{impl_->guard}; impl_->follower)
    impl_->save();
  if (const auto gone = std::exchange(impl_->follower, record_follower_actor{})) {
    caf::scoped_actor asker{*impl_->system};
    asker->send_exit(gone, caf::exit_reason::user_shutdown);
    asker->wait_for(gone);
  }
  impl_->followed = caf::actor_addr{};
  impl_->catching_up.clear();
}

table_ptr user_store::table() const { return impl_->now(); }
openness user_store::how() const noexcept { return impl_->how; }

bool user_store::knows_users() const {
  const std::lock_guard lock{impl_->guard};
  return impl_->is_listed;
}

void user_store::catch_up(std::function<void()> then) {
  // A single node is its own coordinator, and has a change in its table before it answers.
  if (!impl_->node->cluster.is_clustered || !impl_->is_up)
    return then();
  const std::lock_guard lock{impl_->guard};
  if (!impl_->catching_up.empty() ||
      impl_->listings.add([i = impl_.get()] { i->list_for_waiting(); }))
    impl_->catching_up.push_back(std::move(then));
}

void user_store::change(user_change what, std::function<void(result<user>)> then,
                        const secret& token) {
  if (!impl_->writes.add(
          [i = impl_.get(), what = std::move(what), then, token] { then(i->change(what, token)); }))
    then(too_many_changes());
}

void user_store::ban(std::string node, bool is_banned, std::function<void(result<void>)> then) {
  if (!is_valid_name(node))
    return then(
        failure{ec::bad_name, "a node name must be 1 to 128 characters of a-z A-Z 0-9 . _ -"});
  const auto job = [i = impl_.get(), key = std::string{ban_prefix} + node, is_banned, then] {
    then(i->write(key, [&](std::uint64_t) -> result<std::string> {
      return to_text(node_ban{serial_after(i->known_as(key).serial, tls::time_now()), is_banned});
    }));
  };
  if (!impl_->writes.add(job))
    then(too_many_changes());
}

} // namespace waybill
