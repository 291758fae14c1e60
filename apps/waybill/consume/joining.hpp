// How `waybill consume` joins its group: with a filter, as an instance of a broadcast, or from a
// position.
#pragma once

#include "apps/waybill/consume/consume.hpp"

#include <atomic>

namespace waybill::cli {

/// Adds `--tag`, `--filter`, `--broadcast`, `--instance`, `--expires` and `--priority`. @pre
/// `--from` was added
void add_joining_options(command_spec& command, consume_settings& s);
/// Sets `s.group` and `s.filter` from the options. @throws usage_error
void settle_group(consume_settings& s);

class group_joining {
public:
  /// Adds the group's settings to `options`, for a subscription to `s.named_group`. Announces a new
  /// group, and starts it at `s.from`.
  void begin(context& c, client& depot, const consume_settings& s, consume_options& options);
  [[nodiscard]] bool is_new_group() const { return *is_new_; }
  /// After the work: reads how many messages the group's filter has excluded, if `s` names one.
  void count_filtered(client& cluster, const consume_settings& s);
  [[nodiscard]] std::uint64_t filtered() const { return filtered_; }
  /// A sentence for the summary; empty: it has excluded none.
  [[nodiscard]] std::string filtered_text(const consume_settings& s) const;

private:
  std::uint64_t filtered_ = 0;
  /// The library's thread sets it for a broadcast.
  std::shared_ptr<std::atomic<bool>> is_new_ = std::make_shared<std::atomic<bool>>(false);
};

} // namespace waybill::cli
