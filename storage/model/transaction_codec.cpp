// Decisions and a checkpoint's transactions, to Cap'n Proto and back.
#include "storage/model/transaction_codec.hpp"

#include "storage/model/records_codec.hpp"
#include "storage/model/records_leaves.hpp"

namespace waybill {
namespace detail {
namespace {

void put_pages(capnp::List<format::RollbackPage>::Builder out,
               const std::vector<rollback_page>& from) {
  for (unsigned i = 0; i < out.size(); ++i) {
    detail::put(out[i].initSpan(), from[i].span);
    out[i].setRanges(from[i].ranges);
    put_tally(out[i].initMessages(), from[i].messages);
    out[i].setLoaded(from[i].is_loaded);
  }
}
std::vector<rollback_page> take_pages(capnp::List<format::RollbackPage>::Reader in) {
  std::vector<rollback_page> all;
  for (const auto each : in) {
    const auto span = detail::take(each.getSpan());
    if (!all.empty() && all.back().span.end > span.first)
      throw bad_content{"the pages of rollbacks do not ascend"};
    all.push_back({span, each.getRanges(), take_tally(each.getMessages()), each.getLoaded()});
  }
  return all;
}

void put_pages(capnp::List<format::PageChange>::Builder out, const std::vector<page_change>& from) {
  for (unsigned i = 0; i < out.size(); ++i) {
    out[i].setAction(static_cast<std::uint8_t>(from[i].action));
    out[i].setEnd(from[i].end.value);
    put_ranges(out[i].initRolledBack(static_cast<unsigned>(from[i].rolled_back.size())),
               from[i].rolled_back);
  }
}
std::vector<page_change> take_pages(capnp::List<format::PageChange>::Reader in) {
  std::vector<page_change> all;
  for (const auto each : in) {
    const auto action = static_cast<page_action>(each.getAction());
    if (action < page_action::store || action > page_action::load)
      throw bad_content{"a page of rollbacks has an action that is not known here"};
    all.push_back({action, message_offset{each.getEnd()}, take_ranges(each.getRolledBack())});
  }
  return all;
}

} // namespace

void put(format::Transactions::Builder out, const transactions_snapshot& from) {
  auto list = out.initUndecided(static_cast<unsigned>(from.undecided.size()));
  unsigned i = 0;
  for (const auto& [offset, message] : from.undecided) {
    auto each = list[i++];
    each.setOffset(offset.value);
    each.setGroup(text_of(message.name.group));
    each.setId(text_of(message.name.id));
    each.setUser(text_of(message.user));
    put(each.initEntry(), message.entry);
    each.setPrepared(stamp_of(message.prepared));
  }
  put_ranges(out.initRolledBackRanges(static_cast<unsigned>(from.rolled_back.size())),
             from.rolled_back);
  out.setKnownFrom(from.known_from.value);
  put_tally(out.initPrepared(), from.counts.prepared);
  put_tally(out.initCommitted(), from.counts.committed);
  put_tally(out.initRolledBack(), from.counts.rolled_back);
  put_tally(out.initExpired(), from.counts.expired);
  if (from.parts != parts_snapshot{})
    put(out.initParts(), from.parts);
  if (from.home != home_snapshot{})
    put(out.initHome(), from.home);
  if (!from.pages.empty())
    put_pages(out.initPages(static_cast<unsigned>(from.pages.size())), from.pages);
}

transactions_snapshot take(format::Transactions::Reader in) {
  transactions_snapshot into{.rolled_back = take_ranges(in.getRolledBackRanges()),
                             .known_from = message_offset{in.getKnownFrom()},
                             .counts = {.prepared = take_tally(in.getPrepared()),
                                        .committed = take_tally(in.getCommitted()),
                                        .rolled_back = take_tally(in.getRolledBack()),
                                        .expired = take_tally(in.getExpired())},
                             .parts = take(in.getParts()),
                             .home = take(in.getHome()),
                             .pages = take_pages(in.getPages())};
  for (const auto each : in.getUndecided()) {
    const message_offset offset{each.getOffset()};
    if (!into.undecided.empty() && into.undecided.rbegin()->first >= offset)
      throw bad_content{"the offsets of its undecided messages do not ascend"};
    into.undecided.emplace_hint(
        into.undecided.end(), offset,
        undecided_message{.name = {string_of(each.getGroup()), string_of(each.getId())},
                          .user = string_of(each.getUser()),
                          .entry = take(each.getEntry()),
                          .prepared = time_of(each.getPrepared())});
  }
  return into;
}

} // namespace detail

std::string encode(const decision_record& r) {
  capnp::MallocMessageBuilder builder;
  auto out = builder.initRoot<format::DecisionRecord>();
  detail::put_ranges(out.initCommitted(static_cast<unsigned>(r.committed.size())), r.committed);
  detail::put_ranges(out.initRolledBack(static_cast<unsigned>(r.rolled_back.size())),
                     r.rolled_back);
  detail::put_steps(out, r.steps);
  if (!r.pages.empty())
    detail::put_pages(out.initPages(static_cast<unsigned>(r.pages.size())), r.pages);
  return detail::flatten(builder);
}

result<decision_record> decode_decision_record(std::string_view bytes) {
  const auto read = [](detail::flat_message& message) -> result<decision_record> {
    const auto in = message.root<format::DecisionRecord>();
    return decision_record{detail::take_ranges(in.getCommitted()),
                           detail::take_ranges(in.getRolledBack()), detail::take_steps(in),
                           detail::take_pages(in.getPages())};
  };
  return detail::read_flat<decision_record>(bytes, ec::damaged, "the decision record", read);
}

} // namespace waybill
