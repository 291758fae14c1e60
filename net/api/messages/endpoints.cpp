// Publishing and consuming: the operations and their lanes.
#include "net/api/messages/operations.hpp"

namespace waybill::api {

area message_area(const node_parts& /*node*/) {
  const auto desk = std::make_shared<message_desk>();
  const auto settling = [desk](const char* operation, settle_kind kind) {
    return endpoint{operation, lane::publishing,
                    [desk, kind](call& c) { return settle_leases(*desk, c, kind); }};
  };
  return {{{"publishMessages", lane::publishing,
            [desk](call& c) { return publish_messages(*desk, c); }},
           {"takeMessages", lane::waiting, [desk](call& c) { return take_messages(*desk, c); }},
           settling("ackLeases", settle_kind::ack),
           settling("nackLeases", settle_kind::nack),
           settling("extendLeases", settle_kind::extend),
           settling("giveBackLeases", settle_kind::give_back)},
          [desk] { desk->is_stopping = true; }};
}

} // namespace waybill::api
