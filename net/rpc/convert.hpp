// Converts what producers and subscriptions send and get. Administrative calls are converted by
// their tables instead (net/wire_codec.hpp).
#pragma once

#include "actors/rules/serving/requests.hpp"
#include "net/frontend/transaction_plan.hpp"
#include "net/wire_codec.hpp"

namespace waybill::rpc {

inline void write(wire::Error::Builder to, const failure& from) { wire::write_error(to, from); }
void write(wire::PublishOutcome::Builder to, const result<publish_outcome>& from);
void write(wire::SettleOutcome::Builder to, const result<settle_outcome>& from);
void write(wire::TakeOutcome::Builder to, const result<taken_message>& from);
void write(wire::TransactOutcome::Builder to, const frontend::transaction_report& from);
/// Fills the list with one delivery's chunks, from `first` on.
void write(capnp::List<wire::Chunk>::Builder to, const chunk* first);
[[nodiscard]] std::vector<offset_range> read(capnp::List<wire::Range>::Reader from);
[[nodiscard]] naming read(wire::Naming from);

/// The text as a string; capnp gives it with its length.
[[nodiscard]] inline std::string read(capnp::Text::Reader from) {
  return {from.cStr(), from.size()};
}

} // namespace waybill::rpc
