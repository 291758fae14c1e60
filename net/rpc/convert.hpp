// Converts between the contract's structs and the actors' messages, field by field. Decides
// nothing.
#pragma once

#include "net/frontend/session.hpp"
#include "net/waybill.capnp.h"

namespace waybill::rpc {

void write(wire::Error::Builder to, const failure& from);
void write(wire::Position::Builder to, const log_position& from);
[[nodiscard]] log_position read(wire::Position::Reader from);
[[nodiscard]] std::vector<offset_range> read(capnp::List<wire::Range>::Reader from);

void write(wire::Done::Builder to, const client_answer& from);
void write(wire::PublishOutcome::Builder to, const client_answer& from);
void write(wire::LeadersOutcome::Builder to, const client_answer& from);
void write(wire::SettleOutcome::Builder to, const client_answer& from);
void write(wire::TopicOutcome::Builder to, const client_answer& from);
void write(wire::TopicsOutcome::Builder to, const client_answer& from);
void write(wire::GroupsOutcome::Builder to, const client_answer& from);
void write(wire::DeadLettersOutcome::Builder to, const client_answer& from, std::uint32_t partition,
           bool with_bodies);
void write(wire::SeekOutcome::Builder to, const client_answer& from);
// convert_groups.cpp
void write(wire::ExplainOutcome::Builder to, const client_answer& from);
void write(wire::PurgeOutcome::Builder to, const client_answer& from);
void write(wire::RedriveOutcome::Builder to, const client_answer& from);
void write(wire::AuditOutcome::Builder to, const client_answer& from);
void write(wire::EdgesOutcome::Builder to, const client_answer& from);
void write(wire::VerifyOutcome::Builder to, const client_answer& from);
void write(wire::AlarmsOutcome::Builder to, const client_answer& from);
void write(wire::NodeStatsOutcome::Builder to, const client_answer& from);
void write(wire::NodesOutcome::Builder to, const client_answer& from);
void write(wire::ForceLeaderOutcome::Builder to, const client_answer& from);
void write(wire::AdoptOutcome::Builder to, const client_answer& from);
void write(wire::TraceOutcome::Builder to, const client_answer& from);
void write(wire::FindMessagesOutcome::Builder to, const client_answer& from);
void write(wire::BrowseOutcome::Builder to, const client_answer& from);
void write(wire::TakeOutcome::Builder to, const client_answer& from);
void write(wire::CloseOutcome::Builder to, const client_answer& from);
/// Fills the list with one delivery's chunks, from `first` on.
void write(capnp::List<wire::Chunk>::Builder to, const chunk* first);
[[nodiscard]] policy_update read(wire::Policy::Reader from);
[[nodiscard]] retention_update read(wire::Retention::Reader from);
[[nodiscard]] seek_target read(wire::SeekTarget::Reader from);
[[nodiscard]] seek_target read(wire::SeekTarget::Reader from, bool for_good);
[[nodiscard]] naming read(wire::Naming from);
[[nodiscard]] browse_wish read(wire::BrowseWish::Reader from);

/// The text as a string; capnp gives it with its length.
[[nodiscard]] inline std::string read(capnp::Text::Reader from) {
  return {from.cStr(), from.size()};
}

} // namespace waybill::rpc
