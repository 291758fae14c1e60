// A leader's reads for Kafka's consumers.
#include "actors/partition/leading/fetch_host.hpp"

#include "actors/backlog_board.hpp"
#include "actors/rules/delivery/offset_reading.hpp"

namespace waybill {

fetch_host::~fetch_host() { scope_.node->backlogs->update(backlog_bytes_, scope_.topic, 0); }

void fetch_host::endangered(message_offset /*below*/) {
  const auto& settings = served_.retention().settings();
  auto& state = served_.lead().state();
  const bool only_keeps = (settings.keep.count() > 0 || settings.history.count() > 0) &&
                          settings.age.count() == 0 && settings.bytes == 0;
  scope_.node->backlogs->update(
      backlog_bytes_, scope_.topic,
      only_keeps ? state.keeper().bytes_from(
                       std::max(first_unread(state.groups()), state.groups().compaction().horizon))
                 : 0);
}

void fetch_host::read(message_offset from, std::uint64_t bytes_max,
                      host_answer<entry_list> then) const {
  if (const auto* const piece = piece_with(served_.context().groups().compaction().pieces, from))
    return when_answered<entry_list>(
        scope_.self->request(scope_.reader(role::fetcher), scope_.patience(), atom::fetch_v,
                             scope_.partition, piece->entry, from, bytes_max),
        scope_.gate(std::move(then)));
  entries found;
  for (std::uint64_t bytes = 0; bytes < bytes_max;) {
    const auto cached = scope_.node->cache.find(scope_.partition, from);
    if (!cached)
      break;
    found.push_back(cached->content);
    from = offsets_of(cached->content).end;
    bytes += entry_header_bytes + cached->content.body.size();
  }
  if (!found.empty())
    return then(std::make_shared<const entries>(std::move(found)), served_.context().time());
  when_answered<entry_list>(scope_.self->request(scope_.reader(role::fetcher), scope_.patience(),
                                                 atom::fetch_v, scope_.partition, from, bytes_max),
                            scope_.gate(std::move(then)));
}

caf::result<fetch_result> fetch_host::fetch(const fetch_request& request) {
  return answer_surely<fetch_result>(scope_.self, [&](const answer_to<fetch_result>& answer) {
    served_.fetches(scope_.now()).fetch(request, std::bind_front(&fetch_host::read, this), answer);
  });
}

caf::result<found_offset> fetch_host::find(const offset_query& query) {
  return answer_surely<found_offset>(
      scope_.self, [&](const answer_to<found_offset>& answer) { find_offset(query, answer); });
}

caf::result<seek_result> fetch_host::seek(const std::string& group, const seek_target& target) {
  return answer_surely<seek_result>(scope_.self, [&](const answer_to<seek_result>& answer) {
    const auto& lead = served_.lead();
    const auto policy = lead.refusal() ? std::nullopt : lead.state().groups().policy_of(group);
    if (target.where != seek_target::kind::time || !policy || policy->kind != group_kind::offsets)
      return served_.groups(scope_.now()).seek(group, target, answer);
    const offset_query query{.what = offset_query::kind::time,
                             .timestamp = target.at.time_since_epoch().count(),
                             .ignores_times = true};
    find_offset(query, [this, group, target, answer](const result<found_offset>& found) {
      if (const auto why = found ? served_.lead().refusal() : found.error())
        return answer(*why);
      auto exact = target;
      exact.where = seek_target::kind::offset;
      exact.offset = found->offset.value_or(served_.fetches(scope_.now()).high_watermark());
      served_.groups(scope_.now()).seek(group, exact, answer);
    });
  });
}

void fetch_host::find_offset(const offset_query& query, const answer_to<found_offset>& answer) {
  const auto search = [this](time_search request, answer_to<found_offset> then) {
    when_answered<found_offset>(scope_.self->request(scope_.reader(role::onlooker),
                                                     scope_.patience(), atom::find_v,
                                                     scope_.partition, std::move(request)),
                                std::move(then));
  };
  served_.fetches(scope_.now()).find(query, search, answer);
}

} // namespace waybill
