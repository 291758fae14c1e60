// Follows the coordinator's records below one prefix for a loop, and carries its requests. News and
// answers reach the loop in the order in which the coordinator gave them.
#pragma once

#include "net/frontend/loop.hpp"

namespace waybill::frontend {

/// One request to the coordinator, or to the node's store.
struct record_errand {
  enum class kind : std::uint8_t { get, put, flush, store };
  kind what = kind::get;
  std::string key{};
  versioned_record over{}; ///< for `put`: the version to write over, and the value
  milliseconds patience{};
  record_list lines{}; ///< for `store`
};

enum class news_kind : std::uint8_t {
  changes,
  everything, ///< records that the news does not name are gone
  interrupted ///< names none: the coordinator is away, and may come back with other records
};
using record_news = std::function<void(const versioned_list&, news_kind)>;

/// On the loop. It lives until that loop ends.
class record_relay {
public:
  /// @param told is called on the loop
  record_relay(loop& on, std::string prefix, record_news told);
  ~record_relay();
  record_relay(const record_relay&) = delete;
  record_relay& operator=(const record_relay&) = delete;

  /// `flush` and `store` answer an empty record.
  [[nodiscard]] pending<result<versioned_record>> run(record_errand errand);
  /// Finds a coordinator that was started again. Call now and then.
  void tick();

private:
  loop& loop_;
  caf::actor actor_;
};

} // namespace waybill::frontend
