// Answers a Cap'n Proto call from one of the frontend's callbacks. On the loop.
#pragma once

#include <kj/async.h>
#include <kj/function.h>

#include <memory>

namespace waybill::rpc {

class pending_reply {
public:
  /// For the RPC system. It breaks if the callback is dropped without a call.
  [[nodiscard]] kj::Promise<void> promise() { return kj::mv(pair_->promise); }

  /// @param write fills in the call's results. It runs only while the call is alive, and an
  /// exception from it fails that call. @returns the callback
  template <class Write>
  [[nodiscard]] auto with(Write write) const {
    return [pair = pair_, write = kj::mv(write)](auto&&... answer) mutable {
      send(*pair->fulfiller, [&] { write(kj::fwd<decltype(answer)>(answer)...); });
    };
  }

private:
  static void send(kj::PromiseFulfiller<void>& to, kj::FunctionParam<void()> write) {
    if (to.isWaiting() && to.rejectIfThrows(write))
      to.fulfill();
  }

  const std::shared_ptr<kj::PromiseFulfillerPair<void>> pair_ =
      std::make_shared<kj::PromiseFulfillerPair<void>>(kj::newPromiseAndFulfiller<void>());
};

} // namespace waybill::rpc
