// Follows whichever actor is the coordinator now.
#include "net/amqp/record_relay.hpp"

#include "actors/rules/amqp/records.hpp"

namespace waybill::amqp {

struct record_relay_state {
  static inline const char* name = "amqp-records";

  record_relay_actor::pointer self = nullptr;
  record_news told;
  coordinator_actor followed;
  news_kind next = news_kind::everything;
  coordinator_session session = coordinator_session::up;

  void follow() {
    const auto now = find_role<coordinator_actor>(self->system(), role::coordinator);
    if (!now || now == followed)
      return;
    followed = now;
    next = news_kind::everything;
    self->send(now, atom::follow_v, caf::actor_cast<record_follower_actor>(self),
               std::string{record_prefix});
  }

  void changed(versioned_list& records) {
    if (self->current_sender() == caf::actor_cast<caf::strong_actor_ptr>(followed))
      told(std::move(records), std::exchange(next, news_kind::changes));
  }

  void run(const errand_ptr& errand) {
    follow();
    const auto read = [errand](const versioned_record& found) { errand->then(found); };
    const auto failed = [errand](const caf::error& why) { errand->then(to_failure(why)); };
    if (errand->what == record_errand::kind::store) {
      const auto writer = find_role<storage_writer_actor>(self->system(), role::storage_writer);
      if (!writer)
        return errand->then(failure{ec::stopping, "the store is closed"});
      return self->request(writer, errand->patience, atom::record_v, errand->lines)
          .then([read](done) { read({}); }, failed);
    }
    if (!followed || session == coordinator_session::down)
      return errand->then(failure{
          ec::unreachable,
          "this node cannot reach the coordinator, which stores exchanges and queues; try again"});
    if (errand->what == record_errand::kind::get)
      return self->request(followed, errand->patience, atom::get_v, errand->key).then(read, failed);
    if (errand->what == record_errand::kind::put)
      return self
          ->request(followed, errand->patience, atom::put_v, errand->key, errand->over.version,
                    errand->over.value)
          .then(read, failed);
    self->request(followed, errand->patience, atom::flush_v, std::string{record_prefix})
        .then([read](done) { read({}); }, failed);
  }

  void set_session(coordinator_session now) {
    session = now;
    if (now == coordinator_session::down)
      told({}, news_kind::interrupted);
  }
};

static record_relay_actor::behavior_type
record_relay(record_relay_actor::stateful_pointer<record_relay_state> self, record_news told) {
  auto& state = self->state;
  state.self = self;
  state.told = std::move(told);
  state.follow();
  return {
      [&state](atom::changed, const std::string&, versioned_list& records) {
        state.changed(records);
      },
      [&state](atom::session, coordinator_session now) { state.set_session(now); },
      [&state](const errand_ptr& errand) { state.run(errand); },
      [&state](atom::tick) { state.follow(); },
  };
}

record_relay_actor spawn_record_relay(caf::actor_system& system, record_news told) {
  return system.spawn<caf::hidden>(record_relay, std::move(told));
}

} // namespace waybill::amqp
