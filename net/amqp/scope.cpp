// A connection's grants and its lines in the access log, for coroutines.
#include "net/amqp/scope.hpp"

namespace waybill::amqp {

/// Many connections share an address, and each process numbers its own from 1.
std::string client_scope::consumer_prefix() const {
  constexpr std::uint64_t processes = 1'000'000'000;
  return "amqp " + socket->address() + " #" + std::to_string(owner.process.value % processes) +
         "." + std::to_string(owner.connection) + " ";
}

task<verdict> client_scope::permit(need what) const {
  if (user().may(what))
    co_return std::nullopt;
  const pending<result<void>> answer{all.on()};
  user().authorize({what}, answer.callback());
  const auto granted = co_await answer;
  if (granted)
    co_return std::nullopt;
  co_return refusal{reply::access_refused, granted.error().detail};
}

void client_scope::note(const std::string& what, const verdict& outcome) const {
  if (!user().has_name())
    return;
  const failure why{ec::not_allowed, outcome ? outcome->words : std::string{}};
  user()
      .begin_line("amqp " + what + (vhost == default_vhost ? "" : " in " + escaped(vhost)))
      ->answered(outcome ? &why : nullptr);
}

/// If the client has gone, no answer comes; the step that waits for it is cancelled then.
queue_desk::topic_maker client_scope::topic_maker() const {
  return [weak = user().weak_from_this(), &here = all.on(),
          &home = all.at_home.get()](const model::any_request& request) {
    pending<model::any_answer> told{home};
    here.post([weak, &home, request, told] {
      if (const auto client = weak.lock())
        client->ask(request, [&home, told](const model::any_answer& answer) {
          home.post([told, answer] { told.give(answer); });
        });
    });
    return told;
  };
}

} // namespace waybill::amqp
