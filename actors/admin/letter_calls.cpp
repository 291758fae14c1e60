// The calls that list dead letters, or send them on.
#include "actors/admin/exchange.hpp"
#include "actors/figures/edge_counters.hpp"
#include "actors/figures/figures_board.hpp"
#include "actors/partition/actor_hosts.hpp"

namespace waybill {

namespace {

constexpr std::uint32_t letters_per_call_max = 1'000;

// ---- Listing ------------------------------------------------------------------------------------

struct letter_query {
  std::string group;
  std::uint32_t partition = 0;
  message_offset from;
  std::uint32_t most = 0;
  bool is_by_person = false; ///< then the alarm of growing dead letters is over
  std::function<void(letters_page)> then;

  void answer(const letter_list& letters, const transfers_ptr& transfers) const {
    const auto next = letters->empty() ? from : message_offset{letters->back().offset.value + 1};
    then({letters, next, !letters->empty(), transfers});
  }
};

void read_at_leader(const admin_exchange& exchange, const partition_leader_actor& leader,
                    const letter_query& query) {
  exchange.await<transfers_ptr>(
      exchange.request(leader, atom::transfers_v, query.group),
      [exchange, leader, query](const transfers_ptr& transfers) {
        exchange.await<letter_list>(
            exchange.request(leader, atom::letters_v, query.group, query.from, query.most),
            [exchange, leader, query, transfers](const letter_list& letters) {
              query.answer(letters, transfers);
              if (query.is_by_person)
                exchange.session().self->send(leader, atom::looked_v, query.group);
            });
      });
}

/// In a cluster this node's replica may be behind, or missing. So only a leader can say that there
/// is no further dead letter, unless none will come before a person acts.
void read_from_store(const admin_exchange& exchange, const topic_view& topic,
                     const letter_query& query) {
  const auto& partition = topic.partitions[query.partition];
  const auto reader =
      find_role<storage_reader_actor>(exchange.session().self->system(), role::storage_reader);
  const bool may_lack = exchange.node().cluster.is_clustered && !partition.out_of_service;
  when_answered<letter_list>(
      exchange.request(reader, atom::letters_v, partition_id{topic.id, query.partition},
                       query.group, query.from, query.most),
      [exchange, query, may_lack, offline = partition.why](const result<letter_list>& letters) {
        if (!letters && letters.error().code != ec::unknown_partition)
          exchange.refuse(letters.error());
        else if (!letters || (may_lack && (*letters)->empty()))
          exchange.refuse(offline);
        else
          query.answer(*letters, nullptr);
      });
}

void read_letters(const admin_exchange& exchange, const std::string& topic, letter_query query) {
  query.most = std::clamp(query.most, std::uint32_t{1}, letters_per_call_max);
  exchange.with_topic(topic, [exchange, query = std::move(query)](const topic_view& found) {
    if (query.partition >= found.partitions.size())
      exchange.refuse(no_partition(found, query.partition));
    else if (const auto& leader = found.partitions[query.partition].leader)
      read_at_leader(exchange, leader, query);
    else
      read_from_store(exchange, found, query);
  });
}

/// Bodies are for those who may consume them.
call_terms terms(const model::list_dead_letters_request& request, const admin_caller& /*caller*/) {
  const need state{need::kind::see_group, request.topic, request.group};
  if (request.with_bodies)
    return {{{need::kind::consume, request.topic, request.group}, state}};
  return {{state}};
}

void serve(const model::list_dead_letters_request& request,
           const admin_reply<model::dead_letter_page>& reply) {
  read_letters(
      reply, request.topic,
      {request.group, request.partition, request.from, request.most, true,
       [&request, reply](const letters_page& page) { reply.send(to_model(page, request)); }});
}

void serve(const model::read_dead_letters_request& request,
           const admin_reply<letters_page>& reply) {
  read_letters(reply, request.topic,
               {request.group, 0, request.from, request.most, false,
                [reply](letters_page page) { reply.send(std::move(page)); }});
}

// ---- Moving -------------------------------------------------------------------------------------

using moved_reply = admin_reply<model::moved_dead_letters>;

call_terms moving(const model::dead_letter_selection& letters, const std::string& verb,
                  const std::string& rest = {}) {
  call_terms made{{{need::kind::consume, letters.topic, letters.group}},
                  verb + " " + letters.topic + " " + letters.group + ", " +
                      std::to_string(letters.offsets.size()) + " dead letters" +
                      in_partition(letters.partition) + rest};
  if (letters.offsets.size() > letters_per_call_max)
    made.refusal = too_many("dead letters", letters_per_call_max);
  return made;
}

template <class Verb, class... More>
void move_letters(const model::dead_letter_selection& letters, const moved_reply& reply, Verb verb,
                  const More&... more) {
  reply.with_leader(letters.topic, letters.partition,
                    [&letters, reply, verb, more...](const partition_leader_actor& leader) {
                      reply.relay<redrive_result>(
                          reply.request(leader, verb, letters.group, letters.offsets, more...));
                    });
}

call_terms terms(const model::redrive_dead_letters_request& request,
                 const admin_caller& /*caller*/) {
  return moving(request.letters, "dlq redrive");
}
void serve(const model::redrive_dead_letters_request& request, const moved_reply& reply) {
  move_letters(request.letters, reply, atom::redrive_v);
}

call_terms terms(const model::release_dead_letters_request& request,
                 const admin_caller& /*caller*/) {
  return moving(request.letters, "dlq release");
}
void serve(const model::release_dead_letters_request& request, const moved_reply& reply) {
  move_letters(request.letters, reply, atom::release_v);
}

call_terms terms(const model::transfer_dead_letters_request& request,
                 const admin_caller& /*caller*/) {
  auto made = moving(request.letters, "dlq redrive", " to " + request.to_topic);
  made.needs = {{need::kind::manage, request.letters.topic},
                {need::kind::publish, request.to_topic}};
  return made;
}
void serve(const model::transfer_dead_letters_request& request, const moved_reply& reply) {
  transfer_wish target{request.to_topic, {}};
  if (request.to_partition) // a huge number is clamped, and refused as an unknown partition
    target.partition = std::min<std::uint32_t>(*request.to_partition, INT32_MAX);
  move_letters(request.letters, reply, atom::transfer_v, target);
}

// ---- Purging ------------------------------------------------------------------------------------

void purge_letters(const admin_exchange& exchange, const model::dead_letter_selection& letters,
                   const discard_options& discard,
                   const std::function<void(const redrive_result&)>& then) {
  exchange.with_leader(
      letters.topic, letters.partition,
      [exchange, letters, discard, then](const partition_leader_actor& leader) {
        exchange.await<redrive_result>(
            exchange.request(leader, atom::purge_v, letters.group, letters.offsets, discard), then);
      });
}

/// The leader does not count them, because the removal of a forwarded dead letter looks the same.
void purge_and_count(const model::dead_letter_selection& letters, disposal how,
                     const moved_reply& reply) {
  purge_letters(reply, letters, discarded_by(reply.caller(), how),
                [reply](const redrive_result& purged) {
                  reply.node().figures->edges->count_dropped(drop_reason::dead_letters_purged,
                                                             purged.removed.size());
                  reply.send(to_model(purged));
                });
}

call_terms terms(const model::purge_dead_letters_request& request, const admin_caller& /*caller*/) {
  return moving(request.letters, "dlq purge");
}
void serve(const model::purge_dead_letters_request& request, const moved_reply& reply) {
  purge_and_count(request.letters, disposal::to_trash, reply);
}

call_terms terms(const model::purge_dead_letters_permanently_request& request,
                 const admin_caller& /*caller*/) {
  return moving(request.plain.letters, "dlq purge", permanence(disposal::permanent));
}
void serve(const model::purge_dead_letters_permanently_request& request, const moved_reply& reply) {
  purge_and_count(request.plain.letters, disposal::permanent, reply);
}

void serve(const model::discard_dead_letters_request& request, const plain_reply& reply) {
  purge_letters(reply, {request.topic, request.group, 0, request.offsets}, request.discard,
                [reply, cause = request.discard.cause](const redrive_result& purged) {
                  if (cause == discard_cause::rejected)
                    reply.node().figures->edges->count_dropped(drop_reason::rejected,
                                                               purged.removed.size());
                  reply.send({});
                });
}

} // namespace

std::span<const call_row> letter_rows() {
  static constexpr std::array rows{
      row<model::list_dead_letters_request, terms, serve>,
      row<model::read_dead_letters_request, node_only, serve>,
      row<model::redrive_dead_letters_request, terms, serve>,
      row<model::release_dead_letters_request, terms, serve>,
      row<model::transfer_dead_letters_request, terms, serve>,
      row<model::purge_dead_letters_request, terms, serve>,
      row<model::purge_dead_letters_permanently_request, terms, serve>,
      row<model::discard_dead_letters_request, node_only, serve>,
  };
  return rows;
}

} // namespace waybill
