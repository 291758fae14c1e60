// Leases go from whatever node to their partitions' leaders, which alone know them.
#include "net/api/messages/operations.hpp"
#include "net/api/messages/session_line.hpp"
#include "storage/model/text_encoding.hpp"

#include <charconv>

namespace waybill::api {

namespace {

constexpr std::size_t leases_max = 1'000; ///< of one request

struct named_lease {
  std::string text;
  lease_name name;
};

named_lease read_lease(std::string_view text) {
  const auto words = parts_of(text, '.');
  const auto read = [](std::string_view word, auto& into, int base) {
    const auto [end, error] = std::from_chars(word.begin(), word.end(), into, base);
    return error == std::errc{} && end == word.end();
  };
  lease_name name;
  if (words.size() != 3 || !read(words[0], name.partition, 10) ||
      !read(words[1], name.offset.value, 10) || !read(words[2], name.borrower.value, 16) ||
      name.offset.value == UINT64_MAX || lease_text(name) != text)
    throw bad_argument(
        "`" + http::shown(text) +
        "` is not a lease: send the `lease` field of each received message, one per line");
  return {std::string{text}, name};
}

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
std::vector<named_lease> leases_in(const call& c) {
  std::vector<named_lease> all;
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

settle_request wish_in(const call& c, settle_kind kind) {
  settle_request wish;
  wish.kind = c.flag("bury").value_or(false) ? settle_kind::bury : kind;
  wish.span = lease_span(c, kind == settle_kind::nack ? "delay" : "lease");
  wish.reason = c.text("reason").value_or("");
  if (wish.kind == settle_kind::bury && wish.span)
    throw bad_argument("a message that is dead-lettered is not redelivered: omit `delay`");
  return wish;
}

struct settled_leases {
  json done = json::array(), lost = json::array();
  std::optional<failure> trouble; ///< why a lease is in neither

  void note(const named_lease& lease, const settle_outcome& outcome) {
    if (outcome.why.code != ec::none)
      trouble = outcome.why;
    else
      (outcome.lost.empty() ? done : lost).push_back(lease.text);
  }
};

/// All questions are under way at once, so that a leader commits them together.
settled_leases ask_leaders(const call& c, const topic_view& topic,
                           const std::vector<named_lease>& leases, settle_request wish) {
  const auto group = c.name("group");
  caf::scoped_actor self{c.node().system};
  const auto ask = [&](const lease_name& name) {
    wish.consumer = name.borrower;
    wish.ranges = {just(name.offset)};
    return self->request(topic.partitions[name.partition].leader, commit_patience, atom::settle_v,
                         group, wish);
  };
  settled_leases all;
  std::vector<std::pair<const named_lease*, decltype(ask({}))>> asked;
  for (const auto& each : leases) {
    if (each.name.partition >= topic.partitions.size())
      all.lost.push_back(each.text); // of a topic that had this name before
    else if (const auto& there = topic.partitions[each.name.partition]; !there.leader)
      all.trouble = there.why;
    else
      asked.emplace_back(&each, ask(each.name));
  }
  for (auto& each : asked)
    each.second.receive([&](const settle_outcome& outcome) { all.note(*each.first, outcome); },
                        [&](const caf::error& why) { all.trouble = to_failure(why); });
  return all;
}

} // namespace

std::string lease_text(const lease_name& what) {
  return std::to_string(what.partition) + "." + std::to_string(what.offset.value) + "." +
         to_string(hash128{what.borrower.value, 0}).substr(0, 16);
}

std::optional<milliseconds> lease_span(const call& c, std::string_view name) {
  const auto span = c.span(name);
  if (const auto most = c.node().node->bounds.delivery.lease_max; span > most)
    throw bad_argument("`" + std::string{name} + "` must be at most " +
                       to_string(limit_value{most}) + " (delivery.lease-max): ask for less");
  if (name == "lease" && span == milliseconds{0})
    throw bad_argument(
        "`lease` must be at least 1ms; without it, the group's lease duration applies");
  return span;
}

reply settle_leases(message_desk& desk, const call& c, settle_kind kind) {
  const need on{need::kind::consume, c.name("topic"), c.name("group")};
  desk.usage.admit(c, on);
  const auto wish = wish_in(c, kind);
  const auto leases = leases_in(c);
  const auto topic = find_topic(c.node(), on.topic);
  if (!topic)
    throw problem{topic.error()};
  const auto told = ask_leaders(c, **topic, leases, wish);
  const json lists{{"done", told.done}, {"lost", told.lost}};
  if (told.trouble)
    throw problem{*told.trouble, lists};
  if (!told.lost.empty())
    throw problem{{ec::lease_lost,
                   std::to_string(told.lost.size()) + " of " + std::to_string(leases.size()) +
                       " leases are no longer valid: they expired, were already settled, or their "
                       "leader has changed. Unacknowledged messages will be redelivered"},
                  lists};
  return lists;
}

} // namespace waybill::api
