// Writes the access log's lines. The node publishes them like any client, through sessions of its
// own.
#include "actors/access/access_log.hpp"

#include "actors/context.hpp"
#include "storage/job_queue.hpp"
#include "storage/model/records_codec.hpp"
#include "tls/authority.hpp"

#include <nlohmann/json.hpp>

namespace waybill {

namespace {

constexpr std::size_t lines_waiting_max = 10'000;
constexpr std::size_t lines_batch_bytes = 4'096;    ///< fits the lowest limit that a node can have
constexpr std::uint64_t topic_bytes_max = 1u << 30; ///< strangers can cause lines
constexpr milliseconds session_patience{5'000}, parting_patience{1'000};

/// Stands in for a client's connection: one call at a time, and the caller waits.
class own_port final : public client_port, public std::enable_shared_from_this<own_port> {
public:
  /// @param send is given the port and the call's number
  template <class Answer, class Send>
  result<Answer> ask(Send send) {
    std::unique_lock lock{guard_};
    answer_.reset();
    if (!is_ended_)
      send(port_ptr{shared_from_this()}, call_id{++asked_});
    changed_.wait_for(lock, session_patience, [this] { return answer_ || is_ended_; });
    ++asked_;
    if (!answer_)
      return failure{ec::timed_out, "the node did not respond in time"};
    if (const auto* why = std::get_if<failure>(&*answer_))
      return *why;
    return std::get<Answer>(*std::move(answer_));
  }

  void end() {
    const std::lock_guard lock{guard_};
    is_ended_ = true;
    changed_.notify_all();
  }

  void answer(call_id call, client_answer what) override {
    const std::lock_guard lock{guard_};
    if (call == call_id{asked_}) {
      answer_ = std::move(what);
      return changed_.notify_all();
    }
    // End a session whose answer comes too late: it would otherwise stay for ever.
    if (const auto* in = std::get_if<logged_in>(&what))
      caf::anon_send(in->session, atom::vanished_v);
    if (const auto* opened = std::get_if<opened_producer>(&what))
      caf::anon_send(opened->session, atom::vanished_v);
  }
  void deliver(subscription_id, chunks) override {}
  void settled(subscription_id, std::uint32_t, std::vector<offset_range>) override {}
  void leases_ended(subscription_id, std::uint32_t) override {}
  void session_ended(caf::actor_addr, failure) override {}

private:
  std::mutex guard_;
  std::condition_variable changed_;
  std::uint64_t asked_ = 0;
  std::optional<client_answer> answer_;
  bool is_ended_ = false;
};

/// Appends each batch to the topic once, however often it has to be sent. Blocks.
class topic_writer {
public:
  topic_writer(caf::actor_system& system, std::shared_ptr<own_port> port)
      : system_{system}, port_{std::move(port)} {}

  /// After a failure the next call must bring the same batch.
  result<void> write(const shared_bytes& batch) {
    auto done = session_ ? result<void>{} : open();
    if (done && !is_taken_)
      done = publish(batch);
    if (done) {
      ++taken_.value;
      is_taken_ = false;
    } else {
      close();
    }
    return done;
  }

  void close() {
    if (const auto gone = std::exchange(session_, producer_session_actor{}))
      caf::anon_send(gone, atom::vanished_v);
  }

private:
  result<void> open() {
    const auto sessions = find_role<session_supervisor_actor>(system_, role::session_supervisor);
    if (!sessions)
      return failure{ec::stopping, "the node is starting or stopping"};
    const auto ask = [&] {
      return port_->ask<opened_producer>([&](const port_ptr& port, call_id call) {
        caf::anon_send(sessions, atom::open_v, port, call,
                       open_producer_call{.topic = std::string{access_topic},
                                          .name = name_,
                                          .instance = 1,
                                          .take_over = true,
                                          .named = naming::drawn});
      });
    };
    auto opened = ask();
    if (!opened && opened.error().code == ec::unknown_topic) {
      if (const auto made = make_topic(sessions); !made && made.error().code != ec::topic_exists)
        return made.error();
      opened = ask();
    }
    if (!opened)
      return opened.error();
    session_ = opened->session;
    const auto& there = opened->partitions.front();
    if (there.why.code != ec::none)
      return there.why;
    is_taken_ = there.last.number > taken_;
    taken_ = std::min(taken_, there.last.number); // the topic may have been made anew
    return {};
  }

  result<done> make_topic(const session_supervisor_actor& sessions) {
    const auto in = port_->ask<logged_in>([&](const port_ptr& port, call_id call) {
      caf::anon_send(sessions, atom::login_v, port, call);
    });
    if (!in)
      return in.error();
    topic_wish wish;
    wish.retention.bytes = topic_bytes_max;
    auto made = port_->ask<done>([&](const port_ptr&, call_id call) {
      caf::anon_send(in->session, atom::admin_v, call,
                     admin_call{create_topic_call{std::string{access_topic}, wish}});
    });
    caf::anon_send(in->session, atom::vanished_v);
    return made;
  }

  result<void> publish(const shared_bytes& batch) {
    const auto told = port_->ask<publish_outcome>([&](const port_ptr&, call_id call) {
      caf::anon_send(session_, atom::publish_v, call, std::uint32_t{0},
                     batch_number{taken_.value + 1}, taken_, batch);
    });
    if (!told)
      return told.error();
    return told->why.code == ec::none ? result<void>{} : told->why;
  }

  caf::actor_system& system_;
  const std::shared_ptr<own_port> port_;
  const std::string name_ = "access-log-" + tls::random_text(22);
  producer_session_actor session_;
  batch_number taken_;    ///< the last batch that is known to be in the log
  bool is_taken_ = false; ///< the next batch is in the log, though its answer was lost
};

} // namespace

struct access_log::impl {
  impl(caf::actor_system& system, access_log_options o)
      : options{std::move(o)}, writer{system, port} {}

  const access_log_options options;
  const std::shared_ptr<own_port> port = std::make_shared<own_port>();
  topic_writer writer; ///< used only by `thread`

  std::mutex guard; ///< guards the next six
  std::condition_variable rests;
  std::deque<std::string> waiting;
  std::size_t under_way = 0; ///< this many lines at the front form the batch
  std::uint64_t dropped = 0; ///< since the alarm was raised
  std::uint64_t told = 0;    ///< unwritten lines at the last alarm; 0: no alarm stands
  bool is_writing = false;

  job_queue thread{1};

  /// @pre `guard` is held
  void begin_writing() {
    if (!waiting.empty() && !is_writing)
      is_writing = thread.add([this] { write(); });
  }

  void write() {
    std::unique_lock lock{guard};
    result<void> done;
    while (done && !waiting.empty()) {
      const auto batch = next_batch();
      lock.unlock();
      done = writer.write(batch);
      lock.lock();
      if (done)
        waiting.erase(waiting.begin(),
                      waiting.begin() + static_cast<long>(std::exchange(under_way, 0)));
    }
    tell(done);
    is_writing = false;
    rests.notify_all();
  }

  shared_bytes next_batch() {
    if (under_way == 0)
      for (std::size_t bytes = 0; under_way < waiting.size(); ++under_way)
        if (bytes += waiting[under_way].size() + 32; bytes > lines_batch_bytes && under_way > 0)
          break;
    return shared_bytes{
        batch_of_bodies({waiting.begin(), waiting.begin() + static_cast<long>(under_way)})};
  }

  void tell(const result<void>& done) {
    const std::string topic{access_topic};
    const auto missing = waiting.size() + dropped;
    if (done && std::exchange(told, 0) > 0)
      options.alarms({"access-log-behind", topic, alarm_level::warning,
                      "the topic accepts the access log again; " +
                          std::to_string(std::exchange(dropped, 0)) +
                          " lines are only in the node's log",
                      false});
    if (!done && std::exchange(told, missing) != missing)
      options.alarms({"access-log-behind", topic, alarm_level::warning,
                      "lines missing from the topic " + topic + ": " + std::to_string(missing) +
                          " (" + done.error().detail + ")"});
  }
};

access_log::access_log(caf::actor_system& system, access_log_options options)
    : impl_{std::make_unique<impl>(system, std::move(options))} {}

access_log::~access_log() { stop(); }

void access_log::note(const access_event& what) {
  nlohmann::ordered_json line{{"at", iso_time(tls::time_now())},
                              {"node", impl_->options.node},
                              {"user", what.user},
                              {"by", what.by},
                              {"from", what.from.empty() ? "socket" : what.from},
                              {"what", what.what.substr(0, 400)},
                              {"done", what.refusal.empty()}};
  if (!what.is_answered)
    line["done"] = nullptr;
  if (!what.refusal.empty())
    line["why"] = what.refusal.substr(0, 300);
  auto text = line.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  impl_->options.log("access " + text);
  if (!impl_->options.has_users())
    return;
  const std::lock_guard lock{impl_->guard};
  if (impl_->waiting.size() < lines_waiting_max)
    impl_->waiting.push_back(std::move(text));
  else
    ++impl_->dropped;
  if (impl_->told == 0) // else at the next look
    impl_->begin_writing();
}

void access_log::look() {
  const std::lock_guard lock{impl_->guard};
  impl_->begin_writing();
}

void access_log::stop() {
  {
    std::unique_lock lock{impl_->guard};
    impl_->rests.wait_for(lock, parting_patience, [this] { return !impl_->is_writing; });
  }
  impl_->port->end();
  impl_->thread.stop();
  impl_->writer.close();
}

} // namespace waybill
