// Reads the leases of a request, and reports what has become of each.
#include "net/api/messages/operations.hpp"
#include "storage/model/text_encoding.hpp"

#include "net/api/answers/answers.hpp"

#include <charconv>
#include <set>

namespace waybill::api {

namespace {

std::vector<std::string> lease_texts(const std::string& body) {
  const auto text = plain_text(body);
  if (!text)
    throw bad_argument("the leases cannot be read: " + text.error().detail);
  std::vector<std::string> all;
  if (const auto first = text->find_first_not_of(" \t\r\n");
      first == std::string::npos || ((*text)[first] != '[' && (*text)[first] != '{')) {
    for (const auto line : parts_of(*text, '\n'))
      if (!bare_line(line).empty())
        all.emplace_back(bare_line(line));
    return all;
  }
  const auto whole = parse_body(*text);
  const auto& list =
      whole.is_object() && whole.size() == 1 && whole.contains("leases") ? whole["leases"] : whole;
  if (!list.is_array() || !std::ranges::all_of(list, &json::is_string))
    throw bad_argument(
        R"(as JSON, leases must be ["…"] or {"leases":["…"]}; other arguments go in the query)");
  return list.get<std::vector<std::string>>();
}

/// Each once, in their order.
std::vector<frontend::detached_lease> leases_in(const call& c) {
  std::vector<frontend::detached_lease> all;
  std::set<std::string> seen;
  for (const auto& each : lease_texts(c.request().body)) {
    if (seen.insert(each).second)
      all.push_back(read_lease(each));
    if (all.size() > leases_max)
      throw bad_argument("a request can have at most " + std::to_string(leases_max) +
                         " leases: send them in parts");
  }
  if (all.empty())
    throw bad_argument(
        "the body holds no lease: send the `lease` field of each message, one per line");
  return all;
}

settle_request settlement_in(const call& c, settle_kind kind) {
  settle_request how;
  how.kind = c.flag("bury").value_or(false) ? settle_kind::bury : kind;
  how.span = lease_span(c, kind == settle_kind::nack ? "delay" : "lease");
  how.reason = c.text("reason").value_or("");
  if (how.kind == settle_kind::bury && how.span)
    throw bad_argument("a message that is dead-lettered is not redelivered: omit `delay`");
  return how;
}

reply format_settled(const std::vector<frontend::detached_lease>& leases,
                     const std::vector<settle_outcome>& outcomes) {
  settled_leases lists;
  std::optional<failure> error; // why a lease is in neither
  for (std::size_t at = 0; at < leases.size(); ++at)
    if (const auto& outcome = outcomes.at(at); outcome.why.code != ec::none)
      error = outcome.why;
    else
      (outcome.lost.empty() ? lists.done : lists.lost).push_back(lease_text(leases[at]));
  if (error)
    throw problem{*error, json_of(lists)};
  if (const auto lost = lists.lost.size(); lost > 0)
    throw problem{{ec::lease_lost,
                   std::to_string(lost) + " of " + std::to_string(leases.size()) +
                       " leases are no longer valid: they expired, were already settled, or their "
                       "leader has changed. Unacknowledged messages will be redelivered"},
                  json_of(lists)};
  return json_of(lists);
}

} // namespace

frontend::detached_lease read_lease(std::string_view text) {
  const auto words = parts_of(text, '.');
  const auto read = [](std::string_view word, auto& into, int base) {
    const auto [end, error] = std::from_chars(word.begin(), word.end(), into, base);
    return error == std::errc{} && end == word.end();
  };
  frontend::detached_lease name;
  if (words.size() != 3 || !read(words[0], name.partition, 10) ||
      !read(words[1], name.offset.value, 10) || !read(words[2], name.borrower.value, 16) ||
      name.offset.value == UINT64_MAX || lease_text(name) != text)
    throw bad_argument(
        "`" + http::shown(text) +
        "` is not a lease: send the `lease` field of each received message, one per line");
  return name;
}

std::string lease_text(const frontend::detached_lease& what) {
  return std::to_string(what.partition) + "." + std::to_string(what.offset.value) + "." +
         to_string(hash128{what.borrower.value, 0}).substr(0, 16);
}

std::optional<milliseconds> lease_span(const call& c, std::string_view name) {
  const auto span = c.span(name);
  if (const auto most = c.node().bounds.delivery.lease_max; span > most)
    throw bad_argument("`" + std::string{name} + "` must be at most " +
                       to_string(limit_value{most}) + " (delivery.lease-max): ask for less");
  if (name == "lease" && span == milliseconds{0})
    throw bad_argument(
        "`lease` must be at least 1ms; without it, the group's lease duration applies");
  return span;
}

void settle_leases(request_limit& limit, const call& c, settle_kind kind, responder respond) {
  const need on{need::kind::consume, c.name("topic"), c.name("group")};
  c.by()->require(on);
  auto how = settlement_in(c, kind);
  const auto leases = leases_in(c);
  c.node().requests->settle(
      c.by()->login(), {on.topic, on.group, leases, std::move(how)},
      [leases, bytes = c.request().body.size(),
       respond = limit.admit(std::move(respond))](result<std::vector<settle_outcome>> outcomes) {
        respond(bytes, [leases, outcomes = std::move(outcomes)] {
          return format_settled(leases, value_of(outcomes));
        });
      });
}

} // namespace waybill::api
