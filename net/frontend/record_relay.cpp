// Follows whichever actor is the coordinator now.
#include "net/frontend/record_relay.hpp"

namespace waybill::frontend {

struct relayed_errand : record_errand {
  callback<result<versioned_record>> then; ///< is called once, on the actor's thread
};
using errand_ptr = std::shared_ptr<const relayed_errand>;

} // namespace waybill::frontend

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(waybill::frontend::errand_ptr)

namespace waybill::frontend {

using record_relay_actor =
    record_follower_actor::extend<caf::reacts_to<errand_ptr>, caf::reacts_to<atom::tick>>;

struct record_relay_state {
  static inline const char* name = "record-relay";

  record_relay_actor::pointer self = nullptr;
  std::string prefix;
  std::function<void(versioned_list, news_kind)> told;
  coordinator_actor followed;
  news_kind next = news_kind::everything;
  coordinator_session session = coordinator_session::up;

  void follow() {
    const auto now = find_role<coordinator_actor>(self->system(), role::coordinator);
    if (!now || now == followed)
      return;
    followed = now;
    next = news_kind::everything;
    self->send(now, atom::follow_v, caf::actor_cast<record_follower_actor>(self), prefix);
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
    self->request(followed, errand->patience, atom::flush_v, prefix)
        .then([read](done) { read({}); }, failed);
  }

  void set_session(coordinator_session now) {
    session = now;
    if (now == coordinator_session::down)
      told({}, news_kind::interrupted);
  }
};

static record_relay_actor::behavior_type
relay_records(record_relay_actor::stateful_pointer<record_relay_state> self, std::string prefix,
              std::function<void(versioned_list, news_kind)> told) {
  auto& state = self->state;
  state.self = self;
  state.prefix = std::move(prefix);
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

record_relay::record_relay(loop& on, std::string prefix, record_news told) : loop_{on} {
  std::function<void(versioned_list, news_kind)> to_loop =
      [post = on.make_poster(), told = std::move(told)](versioned_list records, news_kind kind) {
        post([told, records = std::move(records), kind] { told(records, kind); });
      };
  actor_ = caf::actor_cast<caf::actor>(
      on.node().system.spawn<caf::hidden>(relay_records, std::move(prefix), std::move(to_loop)));
}

record_relay::~record_relay() { caf::anon_send_exit(actor_, caf::exit_reason::user_shutdown); }

pending<result<versioned_record>> record_relay::run(record_errand errand) {
  pending<result<versioned_record>> told{loop_};
  const auto then = [told, post = loop_.make_poster()](result<versioned_record> answer) {
    post([told, answer = std::move(answer)] { told.give(answer); });
  };
  caf::anon_send(actor_,
                 std::make_shared<const relayed_errand>(relayed_errand{std::move(errand), then}));
  return told;
}

void record_relay::tick() { caf::anon_send(actor_, atom::tick_v); }

} // namespace waybill::frontend
