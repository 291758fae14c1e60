// From KJ's promises to values that a coroutine awaits.
#include "net/amqp/guest.hpp"

namespace waybill::amqp {

namespace {

/// The promise, and the function that keeps it.
std::pair<kj::Promise<client_answer>, bridge::reply_to> promised_answer() {
  auto made = kj::newPromiseAndFulfiller<client_answer>();
  const auto keeper =
      std::make_shared<kj::Own<kj::PromiseFulfiller<client_answer>>>(kj::mv(made.fulfiller));
  return {kj::mv(made.promise), [keeper](client_answer what) { (*keeper)->fulfill(kj::mv(what)); }};
}

} // namespace

guest::guest(bridge& over, rpc::gate& at, const tls::stream& line)
    : bridge_{over}, gate_{at}, line_{line}, address_{line.origin().address},
      visitor_{at, *this, line, edge_protocol::amqp},
      tasks_{kj::heap<kj::TaskSet>(static_cast<kj::TaskSet::ErrorHandler&>(*this))} {}

guest::~guest() {
  tasks_ = nullptr;
  visitor_.leave();
}

bool guest::has_certificate() const { return line_.secured() && line_.secured()->peer(); }

template <class T>
pending<T> guest::adopt(kj::Promise<T> promise) {
  const pending<T> told{bridge_.on()};
  tasks_->add(promise.then([told](T&& value) { told.give(kj::mv(value)); }));
  return told;
}

void guest::taskFailed(kj::Exception&& e) {
  gate_.options().log("a call of an AMQP client failed: " + std::string{e.getDescription().cStr()});
}

rpc::caller::waiting_call guest::begin(caf::actor_addr by) {
  auto [promise, keep] = promised_answer();
  return {bridge_.expect(std::move(keep), std::move(by), milliseconds::max()), kj::mv(promise)};
}

kj::Promise<client_answer> guest::ask_admin(admin_call what) {
  auto [promise, keep] = promised_answer();
  bridge_.ask_admin(std::move(what), std::move(keep));
  return kj::mv(promise);
}

pending<result<void>> guest::log_in(const credentials& given, std::string client) {
  return adopt(visitor_.log_in(std::string{given.user}, secret{given.secret}, std::move(client)));
}

task<verdict> guest::permit(need what) {
  if (may(what))
    co_return std::nullopt;
  const auto answer = adopt(visitor_.refusal(std::vector(1, what)));
  const auto why = co_await answer;
  if (!why)
    co_return std::nullopt;
  co_return refusal{reply::access_refused, why->detail};
}

pending<client_answer> guest::ask(admin_call what) { return adopt(visitor_.ask(std::move(what))); }

void guest::note(const std::string& what, const verdict& outcome) {
  if (!visitor_.has_name())
    return;
  const failure why{ec::not_allowed, outcome ? outcome->words : std::string{}};
  visitor_.begin_line("amqp " + what)->answered(outcome ? &why : nullptr);
}

} // namespace waybill::amqp
