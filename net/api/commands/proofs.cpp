// What shows that nothing is lost: a message's life, its body, receipts, and audits.
#include "net/api/commands/parts.hpp"

#include "net/admin/auditing.hpp"
#include "net/admin/browsing.hpp"
#include "net/admin/text.hpp"
#include "net/admin/tracing.hpp"
#include "net/admin/verifying.hpp"
#include "net/api/commands/jobs.hpp"

namespace waybill::api::commands {

namespace {

constexpr std::size_t receipts_max = 10'000;
constexpr milliseconds verify_within{30'000}, key_search_within{5'000};

json trace_of(const call& c, const admin::message_place& at) {
  return without_hidden(
      c, admin::trace_json(at.topic, at.id.partition,
                           c.depot().trace(at.topic, at.id.partition, at.id.offset)));
}

reply trace_message(call& c) {
  const auto at = place_of(c);
  const auto body_max = c.count("body_max");
  const auto trace = c.depot().trace(at.topic, at.id.partition, at.id.offset);
  shown_trace made{{at.topic, at.id.partition, &trace}};
  try {
    c.by()->require({need::kind::read, at.topic});
    made.message.value = shown_message(
        c, at.topic, std::move(admin::look_at(c.depot(), at).messages.front()), body_max);
  } catch (const std::runtime_error& e) { // the life is told all the same
    made.not_shown = e.what();
  }
  return without_hidden(c, json_of(made));
}

reply message_body(call& c) {
  expect_contents(c);
  const auto at = place_of(c);
  reply told{std::move(admin::look_at(c.depot(), at).messages.front().body),
             "application/octet-stream"};
  told.headers.emplace_back("Content-Disposition", "attachment; filename=" + at.topic + "-" +
                                                       std::to_string(at.id.partition) + "-" +
                                                       std::to_string(at.id.offset.value) + ".bin");
  return told;
}

reply trace_key(call& c) {
  expect_contents(c);
  const admin::key_wish wish{c.name("topic"), c.required("key"),
                             static_cast<std::uint32_t>(c.count("max"))};
  const auto until = std::chrono::steady_clock::now() + key_search_within;
  std::vector<admin::message_place> places;
  std::vector<std::string> notes;
  const auto is_early = [until] { return std::chrono::steady_clock::now() < until; };
  const auto take = [&](std::uint32_t partition, const key_search& found) {
    if (found.newest.empty() && std::chrono::steady_clock::now() > until + verify_within)
      throw problem{
          {ec::timed_out, "the search for the key takes too long: use `waybill trace --key`"}};
    for (const auto offset : found.newest)
      if (places.size() < wish.most)
        places.push_back({wish.topic, {partition, offset}});
    for (const auto& each : admin::left_out(partition_text(wish.topic, partition), found,
                                            "`waybill trace --key` with --max"))
      notes.push_back(each);
  };
  admin::find_key(
      c.depot(), wish, [&](std::uint32_t, wall_time) { return is_early(); }, take);
  auto list = list_of(places, [&c](const auto& at) { return trace_of(c, at); });
  list.update(json_of(search_notes{std::move(notes)}));
  return list;
}

std::string text_of_body(const call& c) {
  auto text = plain_text(c.request().body);
  if (!text)
    throw bad_argument("the body is not valid text: " + text.error().detail);
  return *std::move(text);
}

std::vector<std::string> receipts_of(const call& c) {
  const auto text = text_of_body(c);
  if (!bare_line(text).starts_with('{')) {
    const auto lines = admin::receipts_in(text);
    return {lines.begin(), lines.end()};
  }
  const auto object = parse_body(text);
  const auto list = object.value("receipts", json{});
  if (object.size() != 1 || !list.is_array() || !std::ranges::all_of(list, &json::is_string))
    throw bad_argument(R"(the body must be {"receipts": ["…"]}, or one receipt per line)");
  return list.get<std::vector<std::string>>();
}

reply verify_receipts(call& c) {
  const auto texts = receipts_of(c);
  if (texts.empty() || texts.size() > receipts_max)
    throw bad_argument("the body must have 1 to " + admin::grouped(receipts_max) +
                       " receipts, not " + admin::grouped(texts.size()));
  const bool is_quiet = is_on(c, "quiet");
  const auto until = std::chrono::steady_clock::now() + verify_within;
  auto object = items_json(json::array());
  admin::verifier all;
  all.verify(c.depot(), texts, [&](const std::string& text, const admin::receipt_verdict& found) {
    if (found.verdict == "not-asked" && std::chrono::steady_clock::now() > until)
      throw problem{{ec::timed_out, "several partitions do not respond: try again later"}};
    if (!is_quiet || !found.good)
      object["items"].push_back(admin::verdict_json(text, found));
  });
  object.update(all.summary());
  return object;
}

/// Several ledgers stand one after the other, each with its first line.
own_sums ledgers_of(const call& c) {
  const auto text = text_of_body(c);
  auto head = own_sums{}.to_text();
  head.pop_back();
  own_sums all;
  for (std::size_t at = 0; at < text.size();) {
    const auto end = std::min(text.find(head, at + 1), text.size());
    const auto one = own_sums::parse(text.substr(at, end - at));
    if (!one)
      throw problem{one.error()};
    all.add(*one);
    at = end;
  }
  return all;
}

json run_audit(job& j, admin_api& depot, const admin::audit_wish& wish) {
  const auto plan = admin::plan_audit(depot, wish);
  j.set_total(plan.places.size());
  std::uint64_t done = 0;
  const auto tell = [&](const admin::audited& one) {
    j.add_result(admin::audited_json(one),
                 one.books && one.balances() ? job::news::good : job::news::trouble);
    j.set_done(++done);
  };
  return admin::verdict_json(
      admin::run_audit(depot, plan, {j.stop_check(), [](const auto&, const auto&) {}, tell}));
}

reply start_audit(jobs& work, const call& c) {
  const admin::audit_wish wish{c.text("topic") ? c.name("topic") : "",
                               is_on(c, "deep") ? admin::audit_depth::every_replica
                                                : admin::audit_depth::leaders,
                               ledgers_of(c)};
  if (!wish.topic.empty()) {
    c.by()->require({need::kind::look, wish.topic});
    static_cast<void>(c.depot().describe_topic(wish.topic));
  }
  return work.start(c, {"audit", wish.topic},
                    [wish](job& j, admin_api& depot) { return run_audit(j, depot, wish); });
}

} // namespace

endpoints proof_endpoints(jobs& work) {
  return {
      {"traceMessage", lane::walking, trace_message},
      {"getMessageBody", lane::walking, message_body},
      {"traceKey", lane::walking, trace_key},
      {"verifyReceipts", lane::walking, verify_receipts, effect::looks},
      {"audit", lane::asking, [&work](call& c) { return start_audit(work, c); }, effect::looks}};
}

} // namespace waybill::api::commands
