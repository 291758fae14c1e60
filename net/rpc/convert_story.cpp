// Browsed messages and their histories: for `browseMessages`, `traceMessage` and `findMessages`.
#include "net/rpc/convert_parts.hpp"

namespace waybill::rpc {

namespace {

std::string_view word_of(story_step::kind what) {
  using enum story_step::kind;
  switch (what) {
  case received:
    return "received";
  case came_back:
    return "came-back";
  case stored:
    return "stored";
  case committed:
    return "committed";
  case leader_changed:
    return "leader-changed";
  case group_created:
    return "group-created";
  case left_out:
    return "left-out";
  case begun:
    return "begun";
  case delivered:
    return "delivered";
  case given_back:
    return "given-back";
  case failed:
    return "failed";
  case acked:
    return "acked";
  case skipped:
    return "skipped";
  case dropped_unread:
    return "dropped-unread";
  case dead:
    return "dead";
  case went_back:
    return "went-back";
  case redriven:
    return "redriven";
  case purged:
    return "purged";
  case transfer_begun:
    return "transfer-begun";
  case transferred:
    return "transferred";
  case transfer_ended:
    return "transfer-ended";
  case transfer_doubted:
    return "transfer-doubted";
  case group_removed:
    return "group-removed";
  }
  return "unknown";
}

std::string_view word_of(standing::place now) {
  switch (now) {
  case standing::place::ready:
    return "ready";
  case standing::place::out:
    return "out";
  case standing::place::delayed:
    return "delayed";
  case standing::place::dead_letter:
    return "dead-letter";
  case standing::place::settled:
    return "settled";
  }
  return "unknown";
}

template <class Group>
void put_groups(capnp::List<wire::Standing>::Builder to, const std::vector<Group>& from) {
  for (kj::uint i = 0; i < to.size(); ++i) {
    to[i].setGroup(text(from[i].group));
    to[i].setNow(text(word_of(from[i].now)));
  }
}

void put_ranges(capnp::List<wire::Range>::Builder to, const std::vector<offset_range>& from) {
  for (kj::uint i = 0; i < to.size(); ++i) {
    to[i].setFirst(from[i].first.value);
    to[i].setEnd(from[i].end.value);
  }
}

void put(wire::StoryStep::Builder to, const story_step& from) {
  to.setAt(millis(from.at));
  to.setWhat(text(word_of(from.what)));
  to.setGroup(text(from.group));
  to.setWho(text(from.who));
  to.setAttempt(from.attempt);
  if (from.what == story_step::kind::failed || from.what == story_step::kind::dead)
    to.setWhy(text(name_of(from.why)));
  to.setReason(text(from.reason));
  to.setUntil(millis(from.until));
  to.setId(text(from.id));
  to.setEntry(from.entry.value);
  to.setEpoch(from.written.value);
}

} // namespace

void write(wire::TraceOutcome::Builder to, const client_answer& from) {
  const auto* found = expect<story_ptr>(to, from);
  if (!found)
    return;
  const auto& story = **found;
  auto ok = to.initOk();
  ok.setOffset(story.offset.value);
  ok.setIsThere(story.is_there);
  write(ok.initEntry(), story.entry);
  ok.setProducer(text(story.producer));
  ok.setNumber(story.number.value);
  ok.setPlace(story.place);
  ok.setMessages(story.messages);
  ok.setBytes(story.bytes);
  ok.setKey(data_of(story.key));
  ok.setCameFrom(text(story.came_from));
  auto steps = ok.initSteps(static_cast<kj::uint>(story.steps.size()));
  for (kj::uint i = 0; i < steps.size(); ++i)
    put(steps[i], story.steps[i]);
  put_groups(ok.initGroups(static_cast<kj::uint>(story.groups.size())), story.groups);
  ok.setToldFrom(millis(story.told_from));
  ok.setToldUntil(millis(story.told_until));
}

void write(wire::FindMessagesOutcome::Builder to, const client_answer& from) {
  const auto* found = expect<found_messages>(to, from);
  if (!found)
    return;
  auto ok = to.initOk();
  auto offsets = ok.initOffsets(static_cast<kj::uint>(found->newest.size()));
  for (kj::uint i = 0; i < offsets.size(); ++i)
    offsets.set(i, found->newest[i].value);
  ok.setOthers(found->others);
  ok.setReached(found->reached.value);
  ok.setToldFrom(millis(found->told_from));
}

void write(wire::BrowseOutcome::Builder to, const client_answer& from) {
  const auto* answer = expect<browsed_ptr>(to, from);
  if (!answer)
    return;
  const auto& found = **answer;
  auto ok = to.initOk();
  write(ok.initChunks(static_cast<kj::uint>(found.found.size())), found.found.data());
  ok.setFirst(found.first.value);
  ok.setNext(found.next.value);
  ok.setEnd(found.end.value);
  put_ranges(ok.initGone(static_cast<kj::uint>(found.gone.size())), found.gone);
  ok.setMaybeUnread(found.may_be_unread);
  put_ranges(ok.initSettled(static_cast<kj::uint>(found.settled.size())), found.settled);
  put_groups(ok.initGroups(static_cast<kj::uint>(found.groups.size())), found.groups);
}

browse_wish read(wire::BrowseWish::Reader from) {
  browse_wish wish;
  switch (from.getFrom().which()) {
  case wire::BrowseWish::From::OFFSET:
    wish.offset = message_offset{from.getFrom().getOffset()};
    break;
  case wire::BrowseWish::From::TIME:
    wish.from = browse_wish::start::time;
    wish.at = wall_time{milliseconds{from.getFrom().getTime()}};
    break;
  case wire::BrowseWish::From::BEFORE:
    wish.from = browse_wish::start::before;
    wish.offset = message_offset{from.getFrom().getBefore()};
    break;
  }
  if (from.getOnly().isKey()) {
    const auto key = from.getOnly().getKey().asChars();
    wish.key = std::string{key.begin(), key.size()};
  }
  wish.messages_max = from.getMessagesMax();
  wish.bytes_max = from.getBytesMax();
  wish.only_places = from.getOnlyPlaces();
  wish.accepts_compressed = from.getAcceptsCompressed();
  wish.wants_groups = from.getWithGroups();
  return wish;
}

} // namespace waybill::rpc
