// The relay's broker, over the client library: one producer for each opened topic. For the relay's
// thread alone; answers come back to it through `post`.
#pragma once

#include "net/client/client.hpp"
#include "net/ends/relay_rules.hpp"
#include "net/ends/relay_tables.hpp"

#include <functional>
#include <map>
#include <thread>

namespace waybill::relaying {

/// Something that the relay's thread shall do.
using errand = std::function<void(relay_rules&, instant)>;

class client_producers final : public broker_port {
public:
  /// @param post any thread; must not block
  client_producers(client& depot, sql_tables& tables, std::function<void(errand)> post)
      : depot_{depot}, tables_{tables}, post_{std::move(post)} {}
  ~client_producers() override;

  void open(ticket opening, const std::string& topic, const std::string& name) override;
  void send(const sent_batch& batch, const std::vector<row_id>& ids) override;
  void close(ticket opening) override;

private:
  struct topic_producer {
    std::string topic;
    std::optional<producer> opened{}; ///< none: not yet, or a batch could not be read
  };
  void take_opened(ticket opening, result<producer>& outcome, relay_rules& rules, instant now);

  client& depot_;
  sql_tables& tables_;
  std::function<void(errand)> post_;
  std::map<ticket, topic_producer> topics_;
  /// The library's opening blocks, so each has a thread.
  std::map<ticket, std::jthread> openers_;
};

} // namespace waybill::relaying
