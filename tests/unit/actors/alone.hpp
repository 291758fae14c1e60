// One actor alone, under CAF's test scheduler and its clock. Its neighbours are typed dummies.
#pragma once

#include "actors/context.hpp"
#include "storage/model/entries_codec.hpp"
#include "storage/model/records_codec.hpp"
#include "tests/support/fault_env.hpp"

#include <caf/scheduler/test_coordinator.hpp>
#include <catch2/catch.hpp>

#include <algorithm>
#include <functional>
#include <map>

namespace waybill::test::alone {

inline constexpr partition_id orders{topic_id{77}, 0};
inline constexpr milliseconds instant{1}; ///< the least span that the rules can see
inline const member_record here{"node-1", copy_id{7}, process_id{1}};
inline const member_record there{"node-2", copy_id{8}, process_id{2}};

using words = std::vector<std::string>;
using numbers = std::vector<std::uint64_t>;

inline shared_bytes one_message() { return shared_bytes{batch_of_bodies({"an order"})}; }

/// A neighbour. Its answers go out at once, unless the test holds them back.
struct dummy {
  virtual ~dummy() = default;

  template <class Handle>
  [[nodiscard]] Handle as() const {
    return caf::actor_cast<Handle>(handle);
  }

  /// The dummy's actor gets these signatures, and `flush` for the work that was held back.
  template <class... Signatures, class Handlers>
  void spawn(caf::actor_system& system, Handlers given) {
    using actor = caf::typed_actor<Signatures..., caf::reacts_to<atom::flush>>;
    const auto behave = [this](typename actor::pointer self,
                               const Handlers& handlers) -> actor::behavior_type {
      const auto flush = [this](atom::flush) {
        for (const auto& each : std::exchange(held, {}))
          each();
      };
      return std::apply(
          [&](auto... each) {
            return typename actor::behavior_type{each..., flush};
          },
          handlers(self));
    };
    // CAF 0.17 reads through a null pointer when a function is spawned without arguments.
    handle = caf::actor_cast<caf::actor>(system.spawn(behave, std::move(given)));
  }

  void in_turn(std::function<void()> work) {
    if (holds)
      held.push_back(std::move(work));
    else
      work();
  }

  /// The message at hand is answered with what `work` gives, when its turn has come.
  template <class T, class Self, class Work>
  caf::result<T> answer(Self self, Work work) {
    auto promise = self->template make_response_promise<T>();
    in_turn([promise, work]() mutable { promise.deliver(T{work()}); });
    return promise;
  }

  caf::actor handle;
  bool holds = false;
  std::vector<std::function<void()>> held;
};

/// A node without threads. Nothing runs and no time passes unless the test says so.
class stage {
public:
  stage() {
    system.await_actors_before_shutdown(false);
    scheduler_.clock().current_time += std::chrono::hours{1};
    store_options options;
    options.directory = "/data/node";
    options.env = &env_;
    auto opened = store::open(options);
    REQUIRE(opened);
    REQUIRE((*opened)->begin_copy(orders, here.copy));
    node = std::make_shared<node_context>(limits{}, here.node, here.process, *std::move(opened));
  }
  ~stage() {
    for (const auto& each : actors_)
      caf::anon_send_exit(each, caf::exit_reason::kill);
    scheduler_.run();
    scheduler_.clock().cancel_all();
  }

  /// The actor ends with the stage.
  template <class Handle>
  Handle keep(Handle actor) {
    actors_.push_back(caf::actor_cast<caf::actor>(actor));
    return actor;
  }

  template <class Dummy>
  Dummy& add() {
    auto made = std::make_shared<Dummy>(*this);
    dummies_.push_back(made);
    keep(made->handle);
    return *made;
  }
  template <class Dummy>
  Dummy& add(caf::atom_value role) {
    auto& made = add<Dummy>();
    system.registry().put(role, made.handle);
    return made;
  }

  /// All actors run until they are idle. The clock stands still.
  void run() {
    constexpr std::size_t steps_max = 100'000;
    if (scheduler_.run(steps_max) == steps_max)
      FAIL("the actors never come to rest");
  }

  /// The clock goes on, and stops at each timer until the actors are idle.
  void pass(milliseconds span) {
    auto& clock = scheduler_.clock();
    const auto end = clock.now() + span;
    run();
    for (int timers = 0; !clock.schedule().empty() && clock.schedule().begin()->first <= end;) {
      if (++timers == 100'000)
        FAIL("the timers never come to rest");
      clock.current_time = std::max(clock.now(), clock.schedule().begin()->first);
      clock.trigger_expired_timeouts();
      run();
    }
    clock.current_time = end;
  }

  template <class Handle, class... Content>
  void send(const Handle& to, Content... content) {
    caf::anon_send(to, std::move(content)...);
    run();
  }

  /// The dummy gives the answers that it has held back, and holds no more.
  void release(dummy& who) {
    who.holds = false;
    send(who.handle, atom::flush_v);
  }

  void end(const dummy& who) {
    caf::anon_send_exit(who.handle, caf::exit_reason::user_shutdown);
    run();
  }

  /// Holds the actor's exit reason once it has ended.
  template <class Handle>
  [[nodiscard]] static std::shared_ptr<failure> exit_reason(const Handle& actor) {
    auto why = std::make_shared<failure>(failure{ec::none, {}});
    actor->attach_functor([why](const caf::error& reason) { *why = to_failure(reason); });
    return why;
  }

  /// The delayed messages that are under way to the actor. Time-outs of requests do not count.
  [[nodiscard]] std::ptrdiff_t timers_of(const caf::actor_addr& who) const {
    using clock = caf::detail::simple_actor_clock;
    return std::ranges::count_if(scheduler_.clock().schedule(), [&](const auto& each) {
      return each.second->subtype == clock::actor_msg_type &&
             static_cast<const clock::actor_msg&>(*each.second).receiver->id() == who.id();
    });
  }

private:
  struct testing_config : caf::actor_system_config {
    testing_config() {
      add_message_types<caf::id_block::waybill>();
      set("scheduler.policy", caf::atom("testing"));
      set("logger.inline-output", true);
    }
  };
  fault_env env_;
  testing_config config_;

public:
  caf::actor_system system{config_};
  context_ptr node;
  words asked; ///< of the disk and the coordinator, in order: "put", "promise", "append"

private:
  caf::scheduler::test_coordinator& scheduler_ =
      dynamic_cast<caf::scheduler::test_coordinator&>(system.scheduler());
  std::vector<caf::actor> actors_;
  std::vector<std::shared_ptr<dummy>> dummies_;
};

// ---- The neighbours of a session ----------------------------------------------------------------

/// A client's connection.
struct recording_port final : session_port {
  void opened(call_id call, caf::actor /*session*/, session_answer what) override {
    respond(call, std::move(what));
  }
  void respond(call_id call, session_answer what) override {
    answered.push_back(call.value);
    answers.insert_or_assign(call.value, std::move(what));
  }
  void deliver(subscription_id, chunks what) override {
    for (const auto& each : what)
      for (const auto& message : each.messages)
        delivered.push_back(message.offset.value);
  }
  void settled(subscription_id, std::uint32_t, std::vector<offset_range>) override {}
  void leases_ended(subscription_id, std::uint32_t partition) override {
    without_leases.push_back(partition);
  }
  void session_ended(caf::actor_addr, failure) override {}

  template <class T>
  [[nodiscard]] const T& answer_of(std::uint64_t call) const {
    REQUIRE(answers.contains(call));
    REQUIRE(std::holds_alternative<T>(answers.at(call)));
    return std::get<T>(answers.at(call));
  }

  numbers answered;       ///< calls, in the order of their answers
  numbers delivered;      ///< offsets
  numbers without_leases; ///< partitions
  std::map<std::uint64_t, session_answer> answers;
};

/// The partition supervisor, as sessions see it.
struct directory_dummy : dummy {
  explicit directory_dummy(stage& on) {
    spawn<caf::replies_to<atom::resolve, std::string>::with<topic_ptr>>(on.system, [this](auto) {
      return std::tuple{[this](atom::resolve, const std::string& name) {
        ++look_ups;
        auto view = std::make_shared<topic_view>();
        view->name = name;
        view->id = topic;
        for (const auto* const each : leaders)
          if (each)
            view->partitions.push_back({each->as<partition_leader_actor>()});
          else
            view->partitions.push_back({{}, {ec::partition_offline, "nobody leads"}});
        return topic_ptr{view};
      }};
    });
  }

  std::vector<const dummy*> leaders; ///< by partition; null: nobody leads
  topic_id topic = orders.topic;
  int look_ups = 0;
};

// ---- The neighbours of a leader -----------------------------------------------------------------

/// The storage writer. The store gets a write when its answer goes out.
struct writer_dummy : dummy {
  explicit writer_dummy(stage& on) : data{*on.node->data} {
    spawn<caf::replies_to<atom::promise, partition_id, epoch>::with<recovered_ptr>,
          caf::replies_to<atom::append, entries>::with<log_index>,
          caf::replies_to<atom::replicate, follower_write>::with<log_index>,
          caf::replies_to<atom::checkpoint, partition_id, checkpoint_ptr>::with<done>,
          caf::replies_to<atom::record, record_list>::with<done>,
          caf::reacts_to<atom::letters, partition_id>,
          caf::replies_to<atom::copy, partition_id>::with<copy_id>>(
        on.system, [this, &on](auto self) {
          return std::tuple{
              [this, &on, self](atom::promise, partition_id, epoch next) {
                on.asked.push_back("promise");
                return answer<recovered_ptr>(self, [this, next] { return promise(next); });
              },
              [this, &on, self](atom::append, const entries& what) {
                on.asked.push_back("append");
                return answer<log_index>(self, [this, what] { return write(what); });
              },
              [this, self](atom::replicate, const follower_write& write_of) {
                return answer<log_index>(self, [this, write_of] { return write(write_of.what); });
              },
              [](atom::checkpoint, partition_id, const checkpoint_ptr&) { return done{}; },
              [](atom::record, const record_list&) { return done{}; },
              [](atom::letters, partition_id) {},
              [](atom::copy, partition_id) { return here.copy; }};
        });
  }

  recovered_ptr promise(epoch next) {
    CHECK(data.write({.entries = {}, .records = {}, .promises = {{orders, next}}}));
    return std::make_shared<const recovered_partition>(*data.current(orders));
  }
  log_index write(const entries& what) {
    CHECK(data.write({.entries = what, .records = {}, .promises = {}}));
    return data.current(orders)->last.index;
  }

  store& data;
};

struct reader_dummy : dummy {
  explicit reader_dummy(stage& on) {
    spawn<caf::replies_to<atom::replay, partition_id, log_index, std::uint64_t>::with<entry_list>>(
        on.system, [&on](auto) {
          return std::tuple{
              [&on](atom::replay, partition_id id, log_index from, std::uint64_t bytes) {
                return std::make_shared<const entries>(*on.node->data->read(id, from, bytes));
              }};
        });
  }
};

/// The coordinator. A record changes when the answer to its `put` goes out.
struct coordinator_dummy : dummy {
  explicit coordinator_dummy(stage& on) {
    using text = const std::string&;
    spawn<
        caf::replies_to<atom::get, std::string>::with<versioned_record>,
        caf::replies_to<atom::put, std::string, std::uint64_t, std::string>::with<versioned_record>,
        caf::replies_to<atom::list, std::string>::with<versioned_list>,
        caf::reacts_to<atom::follow, record_follower_actor, std::string>>(
        on.system, [this, &on](auto self) {
          return std::tuple{[this](atom::get, text key) { return get(key); },
                            [this, &on, self](atom::put, text key, std::uint64_t over, text value) {
                              on.asked.push_back("put");
                              proposed.push_back(value);
                              return answer<versioned_record>(self, [this, key, over, value] {
                                if (get(key).version == over)
                                  records[key] = {over + 1, value};
                                return get(key);
                              });
                            },
                            [this](atom::list, text prefix) { return list(prefix); },
                            [this](atom::follow, const record_follower_actor& who, text prefix) {
                              caf::anon_send(who, atom::session_v, coordinator_session::up);
                              caf::anon_send(who, atom::changed_v, prefix, list(prefix));
                            }};
        });
  }

  [[nodiscard]] versioned_record get(const std::string& key) const {
    return records.contains(key) ? records.at(key) : versioned_record{};
  }
  [[nodiscard]] versioned_list list(const std::string& prefix) const {
    versioned_list found;
    for (const auto& each : records)
      if (each.first.starts_with(prefix))
        found.emplace_back(each);
    return found;
  }
  [[nodiscard]] partition_record only_proposal() const {
    REQUIRE(proposed.size() == 1);
    const auto parsed = parse_partition_record(proposed.front());
    REQUIRE(parsed);
    return *parsed;
  }

  std::map<std::string, versioned_record> records;
  words proposed; ///< the values of all `put`s
};

} // namespace waybill::test::alone
