#include "tests/coordination/scene.hpp"

#include "actors/coordination/embedded_coordinator.hpp"
#include "actors/node/alarm_desk.hpp"
#include "actors/node/storage_writer.hpp"
#include "actors/rules/alarms/alarm_book.hpp"

#include <catch2/catch.hpp>

#include <iostream>

namespace waybill::test {

zookeeper_server* shared_server() {
  static const auto server = []() -> std::unique_ptr<zookeeper_server> {
    if (const auto why = zookeeper_server::missing()) {
      std::cout << "SKIPPED: all that needs ZooKeeper: " << *why << "\n";
      return {};
    }
    auto made = std::make_unique<zookeeper_server>();
    made->start();
    return made;
  }();
  return server.get();
}

std::string new_root() {
  static unsigned last = 0;
  return "/test-" + std::to_string(++last) + "/waybill";
}

bool hearing::until(const std::function<bool(const hearing&)>& is_so) const {
  std::unique_lock lock{mutex};
  return changed.wait_for(lock, patience, [&] { return is_so(*this); });
}

static record_follower_actor::behavior_type follower(record_follower_actor::pointer,
                                                     const std::shared_ptr<hearing>& to) {
  return {
      [to](atom::changed, const std::string&, const versioned_list& news) {
        const std::lock_guard lock{to->mutex};
        ++to->messages;
        for (const auto& [key, record] : news)
          if (record.version == 0)
            to->known.erase(key);
          else
            to->known[key] = record;
        to->changed.notify_all();
      },
      [to](atom::session, coordinator_session now) {
        const std::lock_guard lock{to->mutex};
        to->sessions.push_back(now);
        to->changed.notify_all();
      },
  };
}

scene::scene() {
  store_options options;
  options.directory = "/data/node";
  options.env = &env;
  auto opened = store::open(options);
  REQUIRE(opened);
  start(*std::move(opened), 20s);
  system.registry().put(role::storage_writer, spawn_storage_writer(system, node));
  coordinator = spawn_embedded_coordinator(system, node);
}

scene::scene(zookeeper_options options, milliseconds request_timeout) {
  start({}, request_timeout);
  coordinator = spawn_zookeeper_coordinator(system, node, std::move(options));
}

void scene::start(std::shared_ptr<store> data, milliseconds request_timeout) {
  limits bounds;
  bounds.storage.request_timeout = request_timeout;
  node = std::make_shared<node_context>(bounds, "node-1", process_id{1}, std::move(data));
  system.registry().put(
      role::alarm_desk,
      spawn_alarm_desk(system, {std::make_shared<alarm_book>(supervision_limits{}), {}, {}}));
}

scene::~scene() {
  for (const auto& each : followers)
    caf::anon_send_exit(each, caf::exit_reason::user_shutdown);
  caf::scoped_actor waits{system};
  caf::anon_send_exit(coordinator, caf::exit_reason::user_shutdown);
  waits->wait_for(coordinator);
  for (const auto each : {role::storage_writer, role::alarm_desk}) {
    caf::anon_send_exit(caf::actor_cast<caf::actor>(system.registry().get(each)),
                        caf::exit_reason::user_shutdown);
    system.registry().erase(each);
  }
}

namespace {

template <class Answer, class... Question>
Answer ask(scene& s, const Question&... question) {
  Answer told;
  caf::scoped_actor asker{s.system};
  asker->request(s.coordinator, patience, question...)
      .receive([&](Answer& answer) { told = std::move(answer); },
               [](const caf::error& why) { FAIL(to_failure(why).detail); });
  return told;
}

} // namespace

versioned_record scene::get(const std::string& key) {
  return ask<versioned_record>(*this, atom::get_v, key);
}

versioned_record scene::put(const std::string& key, std::uint64_t expected,
                            const std::string& value) {
  return ask<versioned_record>(*this, atom::put_v, key, expected, value);
}

failure scene::failing_put(const std::string& key, std::uint64_t expected,
                           const std::string& value) {
  failure why{ec::none, {}};
  caf::scoped_actor asker{system};
  asker->request(coordinator, patience, atom::put_v, key, expected, value)
      .receive([](const versioned_record&) {},
               [&](const caf::error& told) { why = to_failure(told); });
  return why;
}

versioned_list scene::list(const std::string& prefix) {
  return ask<versioned_list>(*this, atom::list_v, prefix);
}

void scene::announce(const std::string& key, const std::string& value) {
  ask<done>(*this, atom::announce_v, key, value);
}

/// News and the answer share one mailbox, which is read in its order.
hearing::records scene::known_at_flush(const std::string& prefix,
                                       const std::function<void()>& write) {
  hearing::records known;
  caf::scoped_actor asker{system};
  const auto hear = [&](atom::changed, const std::string&, const versioned_list& news) {
    for (const auto& [key, record] : news)
      if (record.version == 0)
        known.erase(key);
      else
        known[key] = record;
  };
  const auto too_late = caf::after(patience) >> [] { FAIL("the coordinator says nothing"); };
  asker->send(coordinator, atom::follow_v, caf::actor_cast<record_follower_actor>(asker), prefix);
  asker->receive(hear, too_late);
  write();
  bool is_flushed = false;
  asker->send(caf::actor_cast<caf::actor>(coordinator), atom::flush_v, prefix);
  while (!is_flushed)
    asker->receive(
        hear, [](atom::session, coordinator_session) {}, [&](done) { is_flushed = true; },
        too_late);
  return known;
}

std::shared_ptr<hearing> scene::begin_to_follow(const std::string& prefix) {
  auto heard = std::make_shared<hearing>();
  followers.push_back(system.spawn(follower, heard));
  caf::anon_send(coordinator, atom::follow_v, followers.back(), prefix);
  return heard;
}

std::shared_ptr<hearing> scene::follow(const std::string& prefix) {
  auto heard = begin_to_follow(prefix);
  REQUIRE(heard->until([](const hearing& h) { return h.messages > 0 && !h.sessions.empty(); }));
  return heard;
}

std::string scene::alarm(bool raised) {
  const auto desk = find_role<alarm_desk_actor>(system, role::alarm_desk);
  caf::scoped_actor asker{system};
  alarm_news_ptr news;
  std::uint64_t seen = 0;
  for (const auto end = std::chrono::steady_clock::now() + patience;
       std::chrono::steady_clock::now() < end;) {
    asker->request(desk, patience, atom::follow_v, seen, milliseconds{1'000})
        .receive([&](const alarm_news_ptr& told) { news = told; },
                 [](const caf::error& why) { FAIL(to_failure(why).detail); });
    seen = news->last;
    const auto stands = std::ranges::find(news->raised, "coordinator-lost", &alarm_report::name);
    if ((stands != news->raised.end()) == raised)
      return raised ? stands->detail : std::string{};
  }
  FAIL("the alarm coordinator-lost " << (raised ? "is not raised" : "is not taken back"));
  return {};
}

} // namespace waybill::test
