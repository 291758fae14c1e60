// Serves the coordinator's records from memory, and has the storage writer keep them.
#include "actors/coordination/embedded_coordinator.hpp"

#include <charconv>
#include <deque>
#include <map>
#include <set>

namespace waybill {

namespace {

/// The prefix of this actor's keys in the store.
constexpr std::string_view store_prefix = "coordinator/";

/// On disk: the version in decimal, a new line, the value.
std::string with_version(const versioned_record& r) {
  return std::to_string(r.version) + "\n" + r.value;
}

result<versioned_record> without_version(const std::string& key, std::string_view stored) {
  versioned_record r;
  const auto [end, error] =
      std::from_chars(stored.data(), stored.data() + stored.size(), r.version);
  if (error != std::errc{} || end == stored.data() + stored.size() || *end != '\n')
    return failure{ec::damaged, "the coordinator's record " + key + " in the store has no version"};
  r.value = stored.substr(static_cast<std::size_t>(end - stored.data()) + 1);
  return r;
}

} // namespace

struct embedded_coordinator_state {
  static inline const char* name = "coordinator";

  coordinator_actor::stateful_pointer<embedded_coordinator_state> self;
  context_ptr node;
  /// The records, including writes that the writer has yet to finish: a failed write ends the node.
  std::map<std::string, versioned_record> known;
  std::set<std::string> announced; ///< keys that end with this process, and are not stored
  struct follower {
    record_follower_actor who;
    std::string prefix;
  };
  std::vector<follower> followers;
  /// For each write under way, in their order: the flushes that wait for it.
  std::deque<std::vector<caf::typed_response_promise<done>>> writes;

  result<void> load() {
    auto stored = node->data->records(std::string{store_prefix});
    if (!stored)
      return stored.error();
    for (const auto& [key, value] : *stored) {
      const auto name_only = key.substr(store_prefix.size());
      auto read = without_version(name_only, value);
      if (!read)
        return read.error();
      known[name_only] = *std::move(read);
    }
    return {};
  }

  versioned_record get(const std::string& key) const {
    const auto found = known.find(key);
    return found == known.end() ? versioned_record{} : found->second;
  }

  void set(const std::string& key, const versioned_record& next) {
    if (next.version != 0) {
      known[key] = next;
      return;
    }
    known.erase(key);
    announced.erase(key);
  }

  caf::result<versioned_record> put(const std::string& key, std::uint64_t expected,
                                    std::string value) {
    const auto now = get(key);
    if (now.version != expected)
      return now;
    const bool removes = value.empty();
    const auto next =
        removes ? versioned_record{} : versioned_record{expected + 1, std::move(value)};
    if (announced.contains(key)) {
      set(key, next);
      tell(key, next);
      return next;
    }
    const auto writer = find_role<storage_writer_actor>(self->system(), role::storage_writer);
    if (!writer)
      return to_error({ec::stopping, "the store is closed"});
    set(key, next);
    auto answer = self->make_response_promise<versioned_record>();
    writes.emplace_back();
    // Without a time-out: the writer answers, or ends and the node with it.
    self->request(writer, caf::infinite, atom::record_v,
                  record_list{{std::string{store_prefix} + key,
                               removes ? std::string{} : with_version(next)}})
        .then(
            [this, key, answer, next](done) mutable {
              tell(key, next);
              answer.deliver(next);
              written();
            },
            [this, answer](const caf::error& why) mutable {
              answer.deliver(why);
              written();
            });
    return answer;
  }

  void written() {
    for (auto& each : writes.front())
      each.deliver(done{});
    writes.pop_front();
  }

  caf::result<done> flush() {
    if (writes.empty())
      return done{};
    return writes.back().emplace_back(self->make_response_promise<done>());
  }

  done announce(const std::string& key, std::string value) {
    announced.insert(key);
    set(key, {1, std::move(value)});
    tell(key, get(key));
    return {};
  }

  void follow(const record_follower_actor& who, const std::string& prefix) {
    self->monitor(who);
    self->send(who, atom::session_v, coordinator_session::up);
    self->send(who, atom::changed_v, prefix, list(prefix));
    followers.push_back({who, prefix});
  }

  void tell(const std::string& key, const versioned_record& now) const {
    for (const auto& each : followers)
      if (key.starts_with(each.prefix))
        self->send(each.who, atom::changed_v, each.prefix, versioned_list{{key, now}});
  }

  versioned_list list(const std::string& prefix) const {
    versioned_list result;
    for (auto each = known.lower_bound(prefix);
         each != known.end() && each->first.starts_with(prefix); ++each)
      result.emplace_back(*each);
    return result;
  }
};

static coordinator_actor::behavior_type
embedded_coordinator(coordinator_actor::stateful_pointer<embedded_coordinator_state> self,
                     context_ptr node) {
  auto& state = self->state;
  state.self = self;
  state.node = std::move(node);
  if (const auto loaded = state.load(); !loaded)
    self->quit(to_error(loaded.error()));
  self->set_down_handler([&state](const caf::down_msg& down) {
    std::erase_if(state.followers, [&](const auto& f) { return f.who.address() == down.source; });
  });
  return {
      [&state](atom::get, const std::string& key) { return state.get(key); },
      [&state](atom::put, const std::string& key, std::uint64_t expected, std::string& value) {
        return state.put(key, expected, std::move(value));
      },
      [&state](atom::list, const std::string& prefix) { return state.list(prefix); },
      [&state](atom::follow, const record_follower_actor& who, const std::string& prefix) {
        state.follow(who, prefix);
      },
      [&state](atom::flush, const std::string&) { return state.flush(); },
      [&state](atom::announce, const std::string& key, std::string& value) {
        return state.announce(key, std::move(value));
      },
  };
}

coordinator_actor spawn_embedded_coordinator(caf::actor_system& system, context_ptr node) {
  return system.spawn(embedded_coordinator, std::move(node));
}

} // namespace waybill
