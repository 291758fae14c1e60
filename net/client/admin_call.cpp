// One administrative call: waits for a session, asks, and repeats in the next session if the answer
// was lost. The call time-out bounds the whole.
#include "net/client/alarm_teller.hpp"
#include "net/client/ask.hpp"
#include "net/client/client_impl.hpp"
#include "net/client/link.hpp"
#include "net/client/node_search.hpp"
#include "net/client/waiting.hpp"
#include "net/client/wire_values.hpp"
#include "net/wire_codec.hpp"

#include <capnp/dynamic.h>

#include <future>

namespace waybill::client_parts {

namespace {

using wire::received_answer;

/// The wait for one call among many; a single call waits longer.
constexpr milliseconds batched_call_timeout{5'000};

class admin_call final : public link_user, public std::enable_shared_from_this<admin_call> {
public:
  /// Sends the request and reads its answer. Runs on the loop, perhaps several times.
  using ask = std::function<kj::Promise<received_answer>(wire::Session::Client)>;

  admin_call(std::shared_ptr<core> owner, const char* what, ask how)
      : core_{std::move(owner)}, what_{what}, ask_{std::move(how)} {}

  /// Blocks.
  model::call_outcome run() {
    core_->must_not_be_on_loop(what_);
    auto answer = promised_.get_future();
    core_->post([self = this->shared_from_this()] { self->begin(); });
    return answer.get();
  }

  void session_up() override { send(); }
  void session_down(const failure& why) override {
    ++asking_;
    is_refused_ = false;
    last_ = why;
  }
  void refused(const failure& why) override { settle(why); }
  [[nodiscard]] bool is_waiting() const override { return was_asked_ && !is_refused_; }

private:
  void begin() {
    auto* net = core_->net();
    if (!net) {
      settle(failure{ec::stopping, "the client is closed"});
      return;
    }
    const auto span = core_->options.call_timeout;
    net->tasks().add(
        net->timer().afterDelay(to_kj(span)).then([weak = this->weak_from_this(), span] {
          if (const auto self = weak.lock())
            self->expire(span);
        }));
    net->add(this->shared_from_this());
  }

  void expire(milliseconds span) {
    auto* net = core_->net();
    if (is_refused_) {
      last_.detail += " (retried for " + span_text(span) + ")";
      return settle(last_);
    }
    auto why = last_.detail;
    if (why.empty() && net)
      why = net->trouble();
    const auto text = "no answer from a node within " + span_text(span) +
                      (why.empty() ? std::string{} : ": " + why);
    if (!was_asked_ || !net)
      return settle(failure{was_asked_ ? ec::timed_out : ec::unreachable, text});
    net->tasks().add(ask_for_coordinator(*net).then([self = this->shared_from_this(),
                                                     text](std::string&& lost) {
      self->settle(failure{
          ec::timed_out,
          lost.empty()
              ? text
              : text +
                    ": it is waiting for the coordinator, and may still carry out the request. " +
                    lost});
    }));
  }

  void send() {
    auto* net = core_->net();
    if (is_settled_ || !net || !net->is_up())
      return;
    is_refused_ = false;
    const auto id = ++asking_;
    was_repeated_ = std::exchange(was_asked_, true);
    ++open_attempts_;
    net->tasks().add(ask_(net->session())
                         .then([self = this->shared_from_this(),
                                id](received_answer&& a) { self->answered(id, kj::mv(a)); },
                               [self = this->shared_from_this(), id](kj::Exception&& e) {
                                 if (is_disconnect(e))
                                   return; // the next session asks again
                                 self->answered(id, {to_failure(e), false});
                               }));
  }

  void answered(std::uint64_t id, received_answer&& a) {
    auto* net = core_->net();
    if (net)
      net->heard();
    if (!a.value && a.value.error().effect == request_effect::not_applied)
      --open_attempts_;
    if (id != asking_ || is_settled_)
      return;
    if (a.value || !a.retry || !net) {
      settle(std::move(a.value));
      return;
    }
    last_ = a.value.error();
    is_refused_ = true;
    if (last_.code == ec::unreachable)
      net->try_others(last_.detail);
    net->tasks().add(
        net->timer().afterDelay(to_kj(again_after)).then([weak = this->weak_from_this(), id] {
          if (const auto self = weak.lock(); self && id == self->asking_)
            self->send();
        }));
  }

  void settle(model::any_answer outcome) {
    if (std::exchange(is_settled_, true))
      return;
    const auto self = this->shared_from_this(); // the link drops its reference below
    if (auto* net = core_->net())
      net->remove(*this);
    if (!outcome && open_attempts_ > 0)
      outcome = perhaps_applied(outcome.error());
    else if (!outcome)
      outcome = not_applied(outcome.error());
    promised_.set_value({std::move(outcome), was_repeated_});
  }

  static constexpr milliseconds again_after{200};

  const std::shared_ptr<core> core_;
  const char* what_;
  ask ask_;
  std::promise<model::call_outcome> promised_;
  std::uint64_t asking_ = 0;
  std::uint32_t open_attempts_ = 0; ///< that may have taken effect
  bool was_asked_ = false, was_repeated_ = false;
  bool is_refused_ = false; ///< the node refused with `last_`, and may be asked again
  bool is_settled_ = false;
  failure last_{ec::none, {}};
};

kj::Promise<received_answer> send_request(wire::Session::Client session,
                                          const model::any_request& request) {
  auto call =
      capnp::DynamicCapability::Client{kj::mv(session)}.newRequest(wire::method_of(*request.call));
  capnp::DynamicStruct::Builder& parameters = call;
  wire::write_request(parameters, request);
  return call.send().then([request](capnp::Response<capnp::DynamicStruct>&& response) {
    const capnp::DynamicStruct::Reader& results = response;
    auto answer = wire::read_answer(*request.call, results);
    if (!answer.value)
      request.refused(answer.value.error().code);
    return answer;
  });
}

using answer_list = std::vector<std::shared_ptr<void>>;

/// A refusal leaves its own answer null; a lost connection fails all calls.
kj::Promise<received_answer> send_requests(core& owner, wire::Session::Client session,
                                           const std::vector<model::any_request>& requests) {
  const auto timeout = to_kj(std::min(batched_call_timeout, owner.options.call_timeout / 2));
  const auto answers = std::make_shared<answer_list>(requests.size());
  kj::Vector<kj::Promise<void>> calls;
  for (std::size_t i = 0; i < requests.size(); ++i)
    calls.add(owner.net()
                  ->timer()
                  .timeoutAfter(timeout, send_request(session, requests[i]))
                  .then(
                      [answers, i](received_answer&& answer) {
                        if (answer.value)
                          (*answers)[i] = *answer.value;
                      },
                      [](kj::Exception&& e) {
                        if (is_disconnect(e))
                          kj::throwFatalException(kj::mv(e));
                      }));
  return kj::joinPromises(calls.releaseAsArray()).then([answers] {
    return received_answer{std::shared_ptr<void>{answers}};
  });
}

model::call_outcome run_call(const std::shared_ptr<core>& owner, const char* name,
                             admin_call::ask how) {
  return std::make_shared<admin_call>(owner, name, std::move(how))->run();
}

} // namespace

model::call_outcome send_call(const std::shared_ptr<core>& owner,
                              const model::any_request& request) {
  return run_call(owner, request.call->method, [request](wire::Session::Client session) {
    return send_request(kj::mv(session), request);
  });
}

} // namespace waybill::client_parts

namespace waybill {

model::call_outcome client::send(const model::any_request& request) {
  return client_parts::send_call(impl_->core, request);
}

std::vector<std::shared_ptr<void>>
client::send_all(const std::vector<model::any_request>& requests) {
  if (requests.empty())
    return {};
  const auto how = [core = impl_->core.get(), requests](wire::Session::Client session) {
    return client_parts::send_requests(*core, kj::mv(session), requests);
  };
  return answer_as<client_parts::answer_list>(answer_or_throw(
      client_parts::run_call(impl_->core, requests.front().call->method, how).answer));
}

known_cluster client::cluster() {
  const auto how = [core = impl_->core](wire::Session::Client session) {
    return client_parts::find_nodes(kj::mv(session))
        .then([core](const std::vector<known_node>& found) {
          core->known.learn(found);
          return wire::received_answer{
              std::shared_ptr<void>{std::make_shared<known_cluster>(core->known.cluster())}};
        });
  };
  return answer_as<known_cluster>(
      answer_or_throw(client_parts::run_call(impl_->core, "cluster", how).answer));
}

void client::tell_alarms(const std::string& source, const std::vector<told_alarm>& alarms,
                         milliseconds stays) {
  impl_->core->post([core = impl_->core.get(), source, alarms, stays] {
    for (const auto& each : alarms)
      core->alarms()->tell(source, each, stays);
  });
}

alarm_list client::alarms_after(const alarm_list& known, milliseconds patience) {
  const auto wait = std::clamp(patience, milliseconds{0}, impl_->core->options.call_timeout / 2);
  return ask(*this, model::alarms_request{known.started, known.last, wait});
}

} // namespace waybill
