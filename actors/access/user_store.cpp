// Turns the users' records into a table, and changes them by compare-and-set. A record is never
// deleted, and each change raises its serial.
#include "actors/access/user_store.hpp"

#include "actors/access/scram.hpp"
#include "actors/access/user_records.hpp"
#include "actors/context.hpp"
#include "actors/metadata/metadata_client.hpp"
#include "actors/metadata/rows.hpp"
#include "storage/job_queue.hpp"
#include "tls/certificate.hpp"

#include <future>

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
  using request_kind = metadata_request::kind;

  impl(context_ptr n, openness o) : node{std::move(n)}, how{o} {}

  const context_ptr node;
  const openness how;
  caf::actor_system* system = nullptr;     ///< set before anything else happens
  std::optional<metadata_client> metadata; ///< likewise
  record_list unsaved;                     ///< used only by `open` and `look`

  mutable std::mutex guard; ///< guards the next three
  table_ptr table = std::make_shared<const user_table>();
  std::vector<std::function<void()>> catching_up;
  bool is_listed = false;
  std::atomic<bool> is_up{false}, is_confirmed{false}, is_stopped{false};

  job_queue listings{2}, writes{changes_waiting_max}, answers;

  [[nodiscard]] table_ptr now() const {
    const std::lock_guard lock{guard};
    return table;
  }

  void take(const metadata_news& news) {
    is_up = news.status.is_up;
    is_confirmed = news.status.is_confirmed;
    const std::lock_guard lock{guard};
    is_listed = is_listed || news.is_listed;
    if (news.records.empty())
      return;
    auto next = std::make_shared<user_table>(*table);
    for (const auto& [key, stored] : news.records)
      read_record(key, stored.value, *next);
    table = std::move(next);
  }

  // ---- Blocking calls, on a thread of the store -------------------------------------------------

  result<versioned_record> ask(const metadata_request& request) {
    const auto answer = std::make_shared<std::promise<result<versioned_record>>>();
    auto answered = answer->get_future();
    if (!is_stopped)
      metadata->ask(request, [answer](const auto& found) { answer->set_value(found); });
    if (is_stopped || answered.wait_for(2 * request.timeout) != std::future_status::ready)
      return failure{ec::stopping, "the node is stopping; try another one"};
    auto found = answered.get();
    if (found || found.error().code != ec::unreachable)
      return found;
    return failure{ec::overloaded,
                   "the coordinator, which stores the users, cannot be reached; try again"};
  }

  /// The table has the coordinator's records afterwards.
  result<versioned_record> flush(milliseconds timeout) {
    return ask({request_kind::flush, std::string{security_prefix}, {}, timeout});
  }

  void list_for_waiting() {
    std::vector<std::function<void()>> waiting;
    {
      const std::lock_guard lock{guard};
      waiting.swap(catching_up);
    }
    if (node->is_up_to_date())
      (void)flush(listing_patience);
    else
      (void)ask({.what = request_kind::lease, .timeout = writing_patience});
    for (const auto& then : waiting)
      then();
    std::this_thread::sleep_for(listing_rest);
  }

  /// @param next makes the record's text, when the table is at least as new as the stored record
  result<void> write(const std::string& key,
                     const std::function<result<std::string>(std::uint64_t stored)>& next) {
    for (int i = 0; i < write_tries_max; ++i) {
      const auto stored = ask({request_kind::get, key, {}, writing_patience});
      const auto flushed = stored ? flush(writing_patience) : stored;
      if (!flushed)
        return flushed.error();
      const auto text = next(metadata::serial_of(stored->value));
      if (!text)
        return text.error();
      const auto written =
          ask({request_kind::put, key, {stored->version, *text}, writing_patience});
      if (!written)
        return written.error();
      if (written->value == *text)
        return {};
    }
    return failure{ec::overloaded, "the user is being changed by another request; try again"};
  }

  /// Later changes do not wait for it, so a silent node delays each by one lease at most. A refusal
  /// waits too: it may say that an earlier try has made the change.
  template <class T>
  void answer_everywhere(result<T> made, const std::function<void(result<T>)>& then) {
    if (is_stopped || (!made && retry_can_help(made.error().code)))
      return then(std::move(made));
    metadata->ask({request_kind::propagate}, [whose = weak_from_this(), made,
                                              then](const result<versioned_record>& held) {
      if (const auto self = whose.lock())
        self->answers.run([made, then, held] { then(held || !made ? made : held.error()); });
    });
  }

  result<user> change(const user_change& what, const secret& token) {
    if (!is_valid_name(what.name)) // the name becomes part of a key
      return changed({}, nullptr, what, {});
    if (!what.seen.empty() && !is_confirmed) // it would make an outdated record the newest
      return failure{ec::overloaded, "the users may be outdated"};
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
  made->take({std::move(records), false, {}});
  if (!is_saved)
    made->unsaved = *std::move(kept);
  made->is_listed = made->table->named() > 0;
  return std::unique_ptr<user_store>{new user_store{std::move(made)}};
}

void user_store::follow(caf::actor_system& system) {
  impl_->system = &system;
  impl_->metadata.emplace(system).subscribe(
      security_prefix, [whose = impl_->weak_from_this()](const metadata_news& news) {
        if (const auto self = whose.lock())
          self->take(news);
      });
  (void)impl_->flush(listing_patience);
  (void)impl_->ask({.what = impl::request_kind::lease, .timeout = writing_patience});
}

/// A record that the replica has stored meanwhile is newer.
void user_store::look() {
  auto& unsaved = impl_->unsaved;
  if (unsaved.empty() || !impl_->node->data->has_room_for_records(room_bytes))
    return;
  const auto users = impl_->now();
  if (const auto* const now = users->record_of(anonymous); now && !now->is_inherited)
    unsaved.resize(1);
  caf::anon_send(find_role<storage_writer_actor>(*impl_->system, role::storage_writer),
                 atom::record_v, std::exchange(unsaved, {}));
}

void user_store::stop() {
  if (!impl_->is_stopped.exchange(true) && impl_->system)
    look();
  impl_->listings.stop();
  impl_->writes.stop();
  impl_->answers.stop();
  impl_->metadata.reset();
  impl_->catching_up.clear();
}

table_ptr user_store::table() const { return impl_->now(); }
openness user_store::how() const noexcept { return impl_->how; }

bool user_store::is_up_to_date() const { return impl_->node->is_up_to_date(); }

bool user_store::serves(const identity& who) const {
  return who.by == identity::kind::owner || is_up_to_date();
}

bool user_store::knows_users() const {
  const std::lock_guard lock{impl_->guard};
  return impl_->is_listed;
}

void user_store::catch_up(std::function<void()> then) {
  // A single node is its own coordinator, and has a change in its table before it answers.
  if (!impl_->node->cluster.is_clustered || (!impl_->is_up && is_up_to_date()))
    return then();
  const std::lock_guard lock{impl_->guard};
  if (!impl_->catching_up.empty() ||
      impl_->listings.add([i = impl_.get()] { i->list_for_waiting(); }))
    impl_->catching_up.push_back(std::move(then));
}

void user_store::change(user_change what, std::function<void(result<user>)> then,
                        const secret& token) {
  const auto job = [i = impl_.get(), what = std::move(what), then, token] {
    if (what.seen.empty())
      i->answer_everywhere(i->change(what, token), then);
    else
      then(i->change(what, token));
  };
  if (!impl_->writes.add(job))
    then(too_many_changes());
}

void user_store::ban(std::string node, bool is_banned, std::function<void(result<void>)> then) {
  if (!is_valid_name(node))
    return then(
        failure{ec::bad_name, "a node name must be 1 to 128 characters of a-z A-Z 0-9 . _ -"});
  const auto job = [i = impl_.get(), key = std::string{ban_prefix} + node, is_banned, then] {
    const auto written = i->write(key, [&](std::uint64_t stored) -> result<std::string> {
      return to_text(node_ban{serial_after(stored, tls::time_now()), is_banned});
    });
    i->answer_everywhere(written, then);
  };
  if (!impl_->writes.add(job))
    then(too_many_changes());
}

} // namespace waybill
