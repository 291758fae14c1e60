// What the handlers of Kafka's APIs get: a request, and the cluster's brokers.
#pragma once

#include "actors/rules/serving/transaction_requests.hpp"
#include "net/frontend/client_context.hpp"
#include "net/kafka/rules/log_identity.hpp"
#include "storage/kafka/broker_table.hpp"
#include "storage/kafka/wire.hpp"

namespace waybill::kafka {

struct request {
  frontend::client_context::pointer client; ///< logged in, with an admin session of its own
  std::int16_t api_key = 0;
  wire_format format{};
  std::string client_id{};
  shared_bytes body{};        ///< after the header
  std::string dialled_host{}; ///< for a broker without a host
  client_connection connection{};
  bool names_software = false; ///< the client has done so in ApiVersions, as of version 3
};

/// The body of the response, after its header; none: the request is malformed. Empty: its
/// connection is outdated, as `connection_order` says.
using response = std::optional<std::string>;

/// Any thread.
class broker_list {
public:
  /// The live nodes that serve Kafka's protocol, by id. While the coordinator is away: the last
  /// known ones.
  [[nodiscard]] virtual std::vector<broker_info> live() const = 0;
  /// Whether a node has replicas that await `waybill cluster adopt`. Until then, an unknown topic
  /// may have records and positions.
  [[nodiscard]] virtual bool awaits_adoption() const = 0;
  /// Whether this node is in a minority that cannot reach the others, which may well be serving
  /// without it.
  [[nodiscard]] virtual bool is_cut_off() const = 0;
  /// The same pointer until one changes.
  [[nodiscard]] virtual std::shared_ptr<const log_identities> logs() const = 0;

protected:
  ~broker_list() = default;
};

} // namespace waybill::kafka
