// The relay's tables in SQL. For the relay's thread alone.
#pragma once

#include "net/ends/database.hpp"
#include "net/ends/relay_ports.hpp"
#include "net/ends/turns.hpp"

namespace waybill::relaying {

/// Every call may throw `client_error`, mostly `sql_error`.
class sql_tables final : public tables_port {
public:
  /// @param writers shared with this process's other writer; must outlive this object
  sql_tables(database where, turns& writers) : where_{std::move(where)}, writers_{writers} {}

  relay_row read_relay() override;
  std::optional<claim> write(const changes& what) override;
  std::vector<note> read_notes() override;
  row_id highest_id(row_id known) override;
  head_page read_heads(id_range range, std::size_t most) override;
  std::vector<std::string> open_writers() override;
  tally_page count(row_id after) override;

  /// In the order of `ids`.
  /// @errors a row is no message for this topic, or is gone, or the last write's claim is
  result<std::vector<outgoing_message>> read_messages(const std::string& topic,
                                                      const std::vector<row_id>& ids);
  /// The next call connects again.
  void disconnect() { session_.reset(); }

private:
  session& db();
  std::optional<claim> renew(const changes& what);
  void apply(const changes& what);

  database where_;
  turns& writers_;
  std::unique_ptr<session> session_;
  std::string here_;
  claim written_;
};

} // namespace waybill::relaying
