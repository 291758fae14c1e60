// The figures desk's part that counts dead letters by reason. The onlooker reads them, one piece
// at a time, and only after somebody has asked. No leader hears of it, so it is not a look that
// ends the alarm `dead-letters-growing`.
#pragma once

#include "actors/figures/desk/desk_scope.hpp"
#include "actors/figures/letter_count.hpp"
#include "actors/figures/own_summary.hpp"

#include <deque>

namespace waybill {

class letter_walks {
public:
  letter_walks(desk_scope& scope, const own_summary& reports) : scope_{scope}, reports_{reports} {}

  /// Waits a moment for walks that it begins: a few dead letters are counted in the first answer.
  void tell_reasons(const group_wish_ptr& wish, answer_to<group_part_ptr> answer);

private:
  using key = std::pair<partition_id, std::string>;
  struct kept {
    letter_count count;
    milliseconds asked{};
    std::shared_ptr<const void> awaited{}; ///< held until the walk ends
  };
  /// Calls `visit` for each partition that this node is to count; with null if it has no letters.
  void each_partition(const group_wish& wish,
                      const std::function<void(const key&, const group_view*)>& visit) const;
  [[nodiscard]] group_part part_for(const group_wish& wish) const;
  void read_on();
  void take(const result<letter_list>& piece);
  void forget_old();

  desk_scope& scope_;
  const own_summary& reports_;
  std::map<key, kept> counts_;
  std::deque<key> turns_; ///< the walks; the first is being read, or pauses
};

} // namespace waybill
