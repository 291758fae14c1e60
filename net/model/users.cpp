// The tables of users, and of the calls that list and change them.
#include "net/model/call_table.hpp"

namespace waybill {

WAYBILL_TABLE(token_info, "", "",
              {
                  WAYBILL_FIELD(id, "id", "id"),
                  WAYBILL_FIELD(name, "name", "name"),
                  WAYBILL_FIELD(made, "made", "made"),
                  WAYBILL_FIELD(ends, "ends", "ends").or_null(),
                  WAYBILL_FIELD(seen, "seen", "seen", "Its last use, to an hour").or_null(),
                  WAYBILL_FIELD(from, "from", "from", "Networks; empty for any"),
              });

WAYBILL_TABLE(visit_info, "", "",
              {
                  WAYBILL_WIRE(address, "address"),
                  model::computed<model::origin_of>("from"),
                  WAYBILL_FIELD(client, "client", "client"),
                  WAYBILL_FIELD(by, "by", "by"),
                  WAYBILL_FIELD(has_tls, "tls", "tls"),
                  WAYBILL_FIELD(open, "open", "open"),
                  WAYBILL_FIELD(last, "last", "last", "The last login"),
                  WAYBILL_FIELD(topics, "topics", "topics",
                                "Published to or consumed; the first ten"),
              });

// The visits of all nodes are added by net/admin/users.cpp.
WAYBILL_TABLE(user_info, "", "",
              {
                  WAYBILL_FIELD(name, "name", "user"),
                  WAYBILL_FIELD(grants, "grants", "grants"),
                  WAYBILL_FIELD(is_local, "local", "local"),
                  WAYBILL_FIELD(has_password, "hasPassword", "password"),
                  WAYBILL_FIELD(certificates, "certificates", "certificates"),
                  WAYBILL_FIELD(tokens, "tokens", "tokens"),
                  WAYBILL_FIELD(limits, "limits", "limits",
                                "The user's own limits; 0 means no limit")
                      .sent_with("name value"),
                  WAYBILL_WIRE(visits, "visits"),
              });

WAYBILL_TABLE(user_list, "", "",
              {
                  WAYBILL_WIRE(users, "users"),
                  WAYBILL_WIRE(authority, "authority"),
                  WAYBILL_WIRE(banned_nodes, "banned"),
              });

WAYBILL_TABLE(token_wish, "", "",
              {
                  WAYBILL_WIRE(name, "name"),
                  WAYBILL_WIRE(lasts, "lastsMs"),
                  WAYBILL_WIRE(from, "from"),
              });

WAYBILL_TABLE(user_update, "", "",
              {
                  WAYBILL_WIRE(grant, "grant"),
                  WAYBILL_WIRE(withdraw, "withdraw"),
                  WAYBILL_WIRE(certify, "certify"),
                  WAYBILL_WIRE(uncertify, "uncertify"),
                  WAYBILL_WIRE(is_local, "local.value"),
                  WAYBILL_WIRE(password, "password.value"),
                  WAYBILL_WIRE(token, "token.make"),
                  WAYBILL_WIRE(revoke, "revoke"),
                  WAYBILL_WIRE(limits, "limits").sent_with("name value"),
                  WAYBILL_WIRE(end_connections, "endConnections"),
              });

WAYBILL_TABLE(updated_user, "", "", {WAYBILL_WIRE(user, "user"), WAYBILL_WIRE(token, "token")});

} // namespace waybill

namespace waybill::model {

std::string origin_of(const visit_info& visit) {
  return visit.address.empty() ? "socket" : visit.address;
}

WAYBILL_METHOD(list_users_request, "listUsers");
WAYBILL_CALL(change_user_request, "changeUser",
             {
                 WAYBILL_WIRE(name, "change.name"),
                 WAYBILL_WIRE(what, "change.kind"),
                 WAYBILL_WIRE(update, "change"),
             });
WAYBILL_TABLE(password_verdict, "", "", {WAYBILL_WIRE(matches, "matches")});
WAYBILL_CALL(check_password_request, "checkPassword",
             {WAYBILL_WIRE(user, "user"), WAYBILL_WIRE(password, "password")});
WAYBILL_CALL(ban_node_request, "banNode",
             {WAYBILL_WIRE(node, "node"), WAYBILL_WIRE(banned, "banned")});

} // namespace waybill::model
