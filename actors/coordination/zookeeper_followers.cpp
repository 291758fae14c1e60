// Reads the records below a prefix: once for a `list`, and with watches for followers.
#include "actors/coordination/zookeeper_coordinator_state.hpp"

namespace waybill {

namespace {

versioned_list to_list(const std::map<std::string, zookeeper_node>& records) {
  versioned_list made;
  made.reserve(records.size());
  for (const auto& [key, found] : records)
    made.emplace_back(key, versioned_record{found.version, found.value});
  return made;
}

versioned_list to_list(const std::map<std::string, zookeeper_node>& records,
                       const std::set<std::string>& keys) {
  versioned_list made;
  made.reserve(keys.size());
  for (const auto& key : keys) {
    const auto found = records.find(key);
    made.emplace_back(key, found == records.end()
                               ? versioned_record{}
                               : versioned_record{found->second.version, found->second.value});
  }
  return made;
}

} // namespace

caf::result<versioned_list> zookeeper_coordinator_state::list(const std::string& prefix) {
  auto promise = self->make_response_promise<versioned_list>();
  readings.push_back(std::make_shared<reading>(reading{record_mirror{prefix}, ask(promise, {})}));
  pump();
  return promise;
}

void zookeeper_coordinator_state::follow(record_follower_actor who, const std::string& prefix) {
  if (followers.try_emplace(who.address(), who).second) {
    self->monitor(who);
    self->send(who, atom::session_v, now_is);
  }
  tell(); // the gathered changes are not for the new follower
  auto found = std::ranges::find_if(
      readings, [&](const auto& each) { return !each->once && each->mirror.prefix() == prefix; });
  if (found == readings.end())
    found = readings.insert(found, std::make_shared<reading>(reading{record_mirror{prefix}, {}}));
  auto& there = **found;
  if (there.told)
    self->send(who, atom::changed_v, prefix, to_list(there.mirror.records()));
  there.followers.push_back(std::move(who));
  pump();
}

void zookeeper_coordinator_state::forget(const caf::actor_addr& who) {
  followers.erase(who);
  for (const auto& each : readings)
    std::erase_if(each->followers, [&](const auto& f) { return f.address() == who; });
  std::erase_if(readings, [](const auto& each) { return !each->once && each->followers.empty(); });
}

void zookeeper_coordinator_state::read(const reading_ptr& from, const record_mirror::read& what) {
  using of = record_mirror::read::of;
  const auto how = from->once ? zookeeper_session::watch::no : zookeeper_session::watch::yes;
  auto then = [this, from, what](const zookeeper_answer& told) { on_read(from, what, told); };
  if (what.what == of::value)
    session->get(path(what.key), how, std::move(then));
  else if (what.what == of::names)
    session->names(path(what.key), how, std::move(then));
  else if (from->once)
    then({zookeeper_code::absent}); // a `list` does not wait for the node to come
  else
    session->exists(path(what.key), std::move(then));
}

void zookeeper_coordinator_state::on_read(const reading_ptr& to, const record_mirror::read& what,
                                          const zookeeper_answer& told) {
  using of = record_mirror::read::of;
  auto& mirror = to->mirror;
  if (told.code == zookeeper_code::lost)
    return mirror.on_lost(what);
  if (told.code != zookeeper_code::done && told.code != zookeeper_code::absent) {
    const auto why = refused(told, [to, what] { to->mirror.on_lost(what); });
    if (to->once)
      answer(to->once, to_error(why));
    return;
  }
  if (what.what == of::value)
    mirror.on_value(what.key, told);
  else if (what.what == of::names)
    mirror.on_names(what.key, told);
  else
    mirror.on_presence(what.key, told);
  if (to->once && mirror.is_complete())
    answer(to->once, to_list(mirror.records()));
  if (!to->once && !std::exchange(flush_armed, true))
    self->send(self, atom::flush_v);
}

/// ZooKeeper reports fired watches before the answer to a later read. So after that answer the
/// mirror knows what it has to read.
caf::result<done> zookeeper_coordinator_state::flush(const std::string& prefix) {
  auto promise = self->make_response_promise<done>();
  ask(promise, [this, prefix](const request_ptr& r) {
    session->catch_up();
    session->get(path({}), zookeeper_session::watch::no,
                 [this, r, prefix](const zookeeper_answer& told) {
                   if (!tells(r, told))
                     return;
                   flushes.emplace(prefix, r);
                   tell();
                 });
  });
  pump();
  return promise;
}

void zookeeper_coordinator_state::tell() {
  flush_armed = false;
  for (const auto& each : readings) {
    if (each->once || !(each->told || each->mirror.is_complete()))
      continue;
    const auto changed = each->mirror.take_changes();
    if (each->told && changed.empty())
      continue;
    const auto& records = each->mirror.records();
    const auto news = each->told ? to_list(records, changed) : to_list(records);
    each->told = true;
    for (const auto& who : each->followers)
      self->send(who, atom::changed_v, each->mirror.prefix(), news);
  }
  std::erase_if(flushes, [this](const auto& flush) {
    const auto prefixes = " " + flush.first + " ";
    if (std::ranges::none_of(readings, [&prefixes](const reading_ptr& each) {
          return !each->once && !each->mirror.is_complete() &&
                 prefixes.find(" " + each->mirror.prefix() + " ") != std::string::npos;
        }))
      answer(flush.second, done{});
    return flush.second->over;
  });
}

} // namespace waybill
