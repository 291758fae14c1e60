// Shows how far the moves of partitions are.
#include "apps/waybill/node/partition_moves.hpp"

#include "apps/waybill/common/signals.hpp"

namespace waybill::cli {

std::string state_text(const partition_info& p) { return p.waiting ? "not confirming" : p.state; }

std::string state_text(const node_load& load) {
  return (load.state() == "away" ? "down" : load.state()) +
         (load.node.is_leaving() ? ", " + load.node.membership : "");
}

shown_moves::shown_moves(context& c)
    : shown_{c.err,
             [this] { return grouped(done_) + " of " + counted(of_, "partition") + " in place"; }} {
}

moving_hooks shown_moves::hooks() {
  return {stop_signal::requested, [this](moves_done now) {
            done_ = now.done;
            of_ = now.of;
          }};
}

} // namespace waybill::cli
