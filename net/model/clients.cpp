// The tables of connections and of group members.
#include "net/model/clients.hpp"

#include "net/model/call_table.hpp"

namespace waybill::model {

WAYBILL_TABLE(
    traffic, "", "",
    {
        WAYBILL_FIELD(received_bytes, "receivedBytes", "received_bytes"),
        WAYBILL_FIELD(sent_bytes, "sentBytes", "sent_bytes"),
        WAYBILL_FIELD(receive_rate, "receiveRate", "received_bytes_per_s",
                      "The mean since an earlier listing, or since the connection opened"),
        WAYBILL_FIELD(send_rate, "sendRate", "sent_bytes_per_s", "Likewise"),
    });
WAYBILL_TABLE(
    listed_connection, "ConnectionRow", "Of HTTP, only event streams, WebSockets and waiting takes",
    {
        WAYBILL_FIELD(node, "node", "node"),
        WAYBILL_FIELD(id, "id", "id", "Unique on its node until that restarts"),
        WAYBILL_FIELD(protocol, "protocol", "protocol",
                      "native, amqp, kafka, http, or the name of an added protocol"),
        WAYBILL_FIELD(user, "user", "user"),
        WAYBILL_FIELD(login, "login", "login", "How the user has logged in"),
        WAYBILL_FIELD(address, "address", "address", "Empty: a Unix socket"),
        WAYBILL_FIELD(client, "client", "client", "As the client describes itself"),
        WAYBILL_FIELD(has_tls, "tls", "tls"),
        WAYBILL_FIELD(opened, "opened", "opened"),
        WAYBILL_FIELD(consumers, "consumers", "consumers"),
        WAYBILL_FIELD(port, "port", "port", "The client's").or_null(),
        WAYBILL_FIELD(name, "name", "name", "AMQP's `connection_name`").or_null(),
        WAYBILL_FIELD(vhost, "vhost", "vhost", "Null unless the protocol is AMQP").or_null(),
        WAYBILL_FIELD(channels, "channels", "channels"),
        WAYBILL_FIELD(is_blocked, "blocked", "blocked", "An AMQP publisher is held back"),
        WAYBILL_FIELD(can_close, "closable", "closable"),
        WAYBILL_FIELD(traffic, "traffic", "traffic", "Null for HTTP and for Unix sockets")
            .or_null()
            .sent_with("hasTraffic"),
    });
WAYBILL_TABLE(connection_listing, "", "",
              {WAYBILL_WIRE(connections, "connections"), WAYBILL_WIRE(missing, "missing"),
               WAYBILL_WIRE(is_truncated, "truncated")});
WAYBILL_CALL(list_connections_request, "listConnections",
             {WAYBILL_WIRE(node, "node"), WAYBILL_WIRE(pattern, "match")});
WAYBILL_CALL(close_connection_request, "closeConnection",
             {WAYBILL_WIRE(node, "node"), WAYBILL_WIRE(id, "id"), WAYBILL_WIRE(reason, "reason")});

WAYBILL_TABLE(
    group_member, "GroupMember", "",
    {
        WAYBILL_FIELD(id, "id", "member"),
        WAYBILL_FIELD(client_id, "clientId", "client_id"),
        WAYBILL_FIELD(user, "user", "user", "Null unless the caller is an administrator").or_null(),
        WAYBILL_FIELD(address, "address", "address", "Likewise").or_null(),
        WAYBILL_FIELD(partitions, "partitions", "partitions", "Its assignment in this topic"),
    });
WAYBILL_TABLE(group_membership, "", "",
              {WAYBILL_WIRE(state, "state"), WAYBILL_WIRE(members, "members")});
WAYBILL_CALL(list_group_members_request, "listGroupMembers",
             {WAYBILL_WIRE(topic, "topic"), WAYBILL_WIRE(group, "group")});
WAYBILL_TABLE(kafka_id_listing, "", "", {WAYBILL_WIRE(ids, "ids")});
WAYBILL_CALL(list_kafka_ids_request, "listKafkaIds",
             {WAYBILL_WIRE(topic, "topic"), WAYBILL_WIRE(groups, "groups")});

} // namespace waybill::model
