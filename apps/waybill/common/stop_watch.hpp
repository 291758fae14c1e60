// Ends a client's `consume` or `check_back` at the first signal. Running commands are waited for.
#pragma once

#include "apps/waybill/common/signals.hpp"
#include "net/client/client.hpp"

#include <poll.h>
#include <thread>

namespace waybill::cli {

class stop_watch {
public:
  explicit stop_watch(client& depot)
      : thread_{[&depot](const std::stop_token& done) {
          while (!done.stop_requested()) {
            pollfd asked{stop_signal::descriptor(), POLLIN, 0};
            if (::poll(&asked, 1, 100) > 0)
              return depot.stop();
          }
        }} {}

private:
  std::jthread thread_;
};

} // namespace waybill::cli
