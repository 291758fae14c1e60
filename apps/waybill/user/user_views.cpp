// `waybill user list`, `show` and `may`.
#include "apps/waybill/user/user_views.hpp"

#include "apps/waybill/alarms/node_alarms.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "config/wrap.hpp"

namespace waybill::cli {

namespace {

/// To the minute.
std::string time_or(wall_time at, const char* never) {
  return at == wall_time{} ? never : iso_time(at).substr(0, 16) + "Z";
}

std::string logins_text(const user_info& who) {
  std::vector<std::string> ways;
  if (who.has_password)
    ways.emplace_back("password");
  if (!who.tokens.empty())
    ways.push_back(counted(who.tokens.size(), "token"));
  for (const auto& each : who.certificates)
    ways.push_back("certificate " + each);
  if (who.is_local)
    ways.emplace_back("system user");
  if (who.name == "anonymous")
    ways.emplace_back("no credentials");
  return ways.empty() ? "-" : joined(ways, ", ");
}

/// Nodes store and report the grant `monitor` under its older name.
std::string grants_text(std::vector<std::string> grants) {
  constexpr std::string_view older_name = "look";
  for (auto& each : grants)
    if (each.starts_with(older_name))
      each.replace(0, older_name.size(), "monitor");
  return joined(grants, ", ");
}

status list_users(context& c) {
  const auto all = c.connect().list_users();
  table t{{{"USER"}, {"LOGIN"}, {"GRANTS"}}};
  for (const auto& each : all.users) {
    if (c.json_wanted)
      print(json_line(user_json(each)));
    t.add({each.name, logins_text(each), each.grants.empty() ? "-" : grants_text(each.grants)});
  }
  if (!c.json_wanted)
    print(t.empty() ? "There are no users: only the node's own system user can log in.\n"
                    : t.text());
  if (!all.banned_nodes.empty())
    c.err.note("Banned nodes: " + joined(all.banned_nodes, ", ") + ".");
  return status::done;
}

std::string tokens_text(const user_info& who) {
  table t{{{"TOKEN"}, {"CREATED"}, {"EXPIRES"}, {"LAST USED"}, {"FROM"}}};
  for (const auto& each : who.tokens)
    t.add({each.name, time_or(each.made, "?"), time_or(each.ends, "never"),
           time_or(each.seen, "never"), each.from.empty() ? "anywhere" : joined(each.from, ", ")});
  return t.empty() ? "" : "\n" + t.text();
}

status show_user(context& c, const std::string& name) {
  client depot = c.connect();
  const auto who = user_called(depot.list_users(), name);
  const auto visits = visits_of(c, depot, who);
  table t{{{"NODE"},
           {"FROM"},
           {"CLIENT"},
           {"BY"},
           {"TLS"},
           {"OPEN", align::right},
           {"LAST"},
           {"TOPICS"}}};
  for (const auto& [node, v] : visits) {
    t.add({node, origin_of(v), printable(v.client, 40), v.by, v.has_tls ? "yes" : "no",
           grouped(v.open), time_or(v.last, "?"), joined(v.topics, ", ")});
  }
  auto text = grants_sentence(who) + "Logs in with: " + logins_text(who) + "\n";
  for (const auto& [limit, value] : who.limits)
    text += "Limit " + limit + ": " + (value == 0 ? "none" : grouped(value)) + "\n";
  answer(c, user_json(who, visits),
         text + tokens_text(who) +
             (t.empty() ? "\nThis user has not connected since the nodes started.\n"
                        : "\n" + t.text()));
  return status::done;
}

struct may_question {
  std::string name, verb, what;
};

status may(context& c, const may_question& q) {
  const auto wanted = wanted_grant(q.verb, q.what);
  const auto who = user_called(c.connect().list_users(), q.name);
  const auto [fitting, alike] = grants_for(who, wanted);
  const auto text = !fitting.empty() ? "yes: it has the grant " + grants_text({fitting.front()})
                    : alike.empty()  ? "no: it has no grant to " + q.verb
                                     : "no: it may " + q.verb + " " + joined(alike, ", ");
  answer(c, may_json(who, fitting), text + "\n");
  return fitting.empty() ? status::failed : status::done;
}

} // namespace

std::string grants_sentence(const user_info& who) {
  return wrapped(who.name + " may " +
                     (who.grants.empty() ? "do nothing yet" : grants_text(who.grants)) + ".",
                 0, 2) +
         "\n";
}

std::vector<node_visit> visits_of(context& c, client& depot, const user_info& who) {
  std::vector<node_info> nodes;
  try {
    nodes = depot.list_nodes();
  } catch (const client_error& e) {
    if (e.code() != ec::not_allowed) // `not_allowed`: only the asked node's visits are shown
      throw;
  }
  std::vector<node_visit> all;
  const auto add = [&all](const std::string& node, const user_info& there) {
    for (const auto& each : there.visits)
      all.push_back({node, each});
  };
  if (nodes.size() <= 1) {
    add(nodes.empty() ? "?" : nodes.front().name, who);
    return all;
  }
  c.as.learn_from(depot);
  for (const auto& each : nodes)
    try {
      if (!each.clients.empty())
        add(each.name, user_called(impatient_client(c, each.clients).list_users(), who.name));
    } catch (const client_error& e) {
      c.err.note("Node " + each.name + " did not report its connections: " + e.what());
    }
  return all;
}

void add_user_views(command_spec& user, context& c) {
  auto* list = user.add_subcommand("list", "List users with their login methods and grants");
  list->footer("Example: waybill user list");
  list->callback([&c] { c.run = [&c] { return list_users(c); }; });

  auto q = std::make_shared<may_question>();
  auto* show = user.add_subcommand("show", "Show a user's tokens and connections");
  show->add_option("USER", q->name, "The user")->required()->check(name_of_something());
  show->footer("Example: waybill user show anonymous");
  show->callback([q, &c] { c.run = [q, &c] { return show_user(c, q->name); }; });

  auto* ask =
      user.add_subcommand("may", "Check whether a user has a permission; exit status 1 means no");
  ask->add_option("USER", q->name, "The user")->required()->check(name_of_something());
  ask->add_option("VERB", q->verb, "publish, consume, monitor, manage, backup or administer")
      ->required();
  ask->add_option("WHAT", q->what, "A topic, or TOPIC/GROUP for consume");
  ask->footer("Example: waybill user may shop publish refunds");
  ask->callback([q, &c] { c.run = [q, &c] { return may(c, *q); }; });
}

} // namespace waybill::cli
