// Every typed interface between actors, and the types that messages may carry. The interfaces stand
// in actors/messages/, by subject. Source: docs/architecture.md.
//
// There are two ways to ask. Publishing and settling have many questions under way: both sides send
// plain messages, and a number pairs answer and question. The asker monitors the other side, since
// a dead actor answers nothing. Rare questions use CAF's request with a time-out.
#pragma once

#include "actors/messages/client_calls.hpp"
#include "actors/messages/node.hpp"

// After the types above, whose crossing it declares.
#include "actors/crossing.hpp"

// Types that cross to other nodes, which know them by these names.
CAF_ADD_TYPE_ID(waybill, (waybill::done))
CAF_ADD_TYPE_ID(waybill, (waybill::shared_bytes))
CAF_ADD_TYPE_ID(waybill, (waybill::milliseconds))
CAF_ADD_TYPE_ID(waybill, (waybill::message_offset))
CAF_ADD_TYPE_ID(waybill, (waybill::log_position))
CAF_ADD_TYPE_ID(waybill, (waybill::partition_id))
CAF_ADD_TYPE_ID(waybill, (waybill::epoch))
CAF_ADD_TYPE_ID(waybill, (waybill::consumer_id))
CAF_ADD_TYPE_ID(waybill, (waybill::publisher_actor))
CAF_ADD_TYPE_ID(waybill, (waybill::receiver_actor))
CAF_ADD_TYPE_ID(waybill, (waybill::publish_request))
CAF_ADD_TYPE_ID(waybill, (waybill::publish_outcomes))
CAF_ADD_TYPE_ID(waybill, (waybill::opened_here))
CAF_ADD_TYPE_ID(waybill, (waybill::join_request))
CAF_ADD_TYPE_ID(waybill, (waybill::leaving))
CAF_ADD_TYPE_ID(waybill, (waybill::settle_request))
CAF_ADD_TYPE_ID(waybill, (waybill::settle_outcomes))
CAF_ADD_TYPE_ID(waybill, (waybill::chunks))
CAF_ADD_TYPE_ID(waybill, (waybill::policy_update))
CAF_ADD_TYPE_ID(waybill, (waybill::seek_target))
CAF_ADD_TYPE_ID(waybill, (waybill::seek_result))
CAF_ADD_TYPE_ID(waybill, (waybill::partition_view))
CAF_ADD_TYPE_ID(waybill, (waybill::redrive_result))
CAF_ADD_TYPE_ID(waybill, (waybill::transfer_wish))
CAF_ADD_TYPE_ID(waybill, (waybill::transfers_ptr))
CAF_ADD_TYPE_ID(waybill, (waybill::letter_list))
CAF_ADD_TYPE_ID(waybill, (waybill::audit_answer))
CAF_ADD_TYPE_ID(waybill, (waybill::verify_result))
CAF_ADD_TYPE_ID(waybill, (waybill::replication))
CAF_ADD_TYPE_ID(waybill, (waybill::replica_answer))
CAF_ADD_TYPE_ID(waybill, (waybill::replica_mark))
CAF_ADD_TYPE_ID(waybill, (waybill::follow_request))
CAF_ADD_TYPE_ID(waybill, (waybill::following))
CAF_ADD_TYPE_ID(waybill, (waybill::forced_leader))
CAF_ADD_TYPE_ID(waybill, (waybill::stray_copies))
CAF_ADD_TYPE_ID(waybill, (waybill::replica_end))
CAF_ADD_TYPE_ID(waybill, (waybill::install_piece))
CAF_ADD_TYPE_ID(waybill, (waybill::node_greeting))
CAF_ADD_TYPE_ID(waybill, (std::vector<waybill::message_offset>))
CAF_ADD_TYPE_ID(waybill, (std::vector<waybill::led_partition>))
CAF_ADD_TYPE_ID(waybill, (waybill::story_ptr))
CAF_ADD_TYPE_ID(waybill, (waybill::found_messages))
CAF_ADD_TYPE_ID(waybill, (waybill::log_index))
CAF_ADD_TYPE_ID(waybill, (waybill::naming))
CAF_ADD_TYPE_ID(waybill, (waybill::purge_wish))
CAF_ADD_TYPE_ID(waybill, (waybill::purge_result))
CAF_ADD_TYPE_ID(waybill, (waybill::finding))
CAF_ADD_TYPE_ID(waybill, (waybill::browse_wish))
CAF_ADD_TYPE_ID(waybill, (waybill::browsed_ptr))
CAF_END_TYPE_ID_BLOCK(waybill)

// Types for one node alone: CAF leaves their contents out when it writes a message. None of them
// may be a member of a type above.
#define WAYBILL_LOCAL_MESSAGE(type) CAF_ALLOW_UNSAFE_MESSAGE_TYPE(type)
WAYBILL_LOCAL_MESSAGE(waybill::entries)
WAYBILL_LOCAL_MESSAGE(waybill::record_list)
WAYBILL_LOCAL_MESSAGE(waybill::checkpoint_ptr)
WAYBILL_LOCAL_MESSAGE(waybill::letter_changes)
WAYBILL_LOCAL_MESSAGE(waybill::entry_list)
WAYBILL_LOCAL_MESSAGE(waybill::basis_ptr)
WAYBILL_LOCAL_MESSAGE(waybill::recovered_ptr)
WAYBILL_LOCAL_MESSAGE(waybill::versioned_record)
WAYBILL_LOCAL_MESSAGE(waybill::versioned_list)
WAYBILL_LOCAL_MESSAGE(waybill::carried)
WAYBILL_LOCAL_MESSAGE(waybill::retention_settings)
WAYBILL_LOCAL_MESSAGE(waybill::topic_update)
WAYBILL_LOCAL_MESSAGE(waybill::topic_ptr)
WAYBILL_LOCAL_MESSAGE(waybill::topic_list)
WAYBILL_LOCAL_MESSAGE(waybill::admin_call)
WAYBILL_LOCAL_MESSAGE(waybill::port_ptr)
WAYBILL_LOCAL_MESSAGE(waybill::open_producer_call)
WAYBILL_LOCAL_MESSAGE(waybill::subscribe_call)
WAYBILL_LOCAL_MESSAGE(waybill::follower_write)
WAYBILL_LOCAL_MESSAGE(waybill::lost_tail)
WAYBILL_LOCAL_MESSAGE(waybill::snapshot_ptr)
WAYBILL_LOCAL_MESSAGE(waybill::coordinator_session)
WAYBILL_LOCAL_MESSAGE(waybill::topic_wish)
WAYBILL_LOCAL_MESSAGE(waybill::move_wish)
WAYBILL_LOCAL_MESSAGE(waybill::adopt_wish)
WAYBILL_LOCAL_MESSAGE(waybill::adoption_ptr)
WAYBILL_LOCAL_MESSAGE(waybill::node_list)
WAYBILL_LOCAL_MESSAGE(waybill::peer_news)
WAYBILL_LOCAL_MESSAGE(waybill::alarm_report)
WAYBILL_LOCAL_MESSAGE(std::vector<waybill::alarm_report>)
WAYBILL_LOCAL_MESSAGE(waybill::alarm_news_ptr)
WAYBILL_LOCAL_MESSAGE(waybill::question_of_story)
#undef WAYBILL_LOCAL_MESSAGE

CAF_ERROR_CODE_ENUM(waybill::ec, "waybill")
