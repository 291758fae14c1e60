// Messages as `waybill browse` shows them to people, and its sentences about messages that are
// gone.
#pragma once

#include "apps/waybill/common/text.hpp"
#include "net/admin/browsing.hpp"

#include <string>
#include <vector>

namespace waybill::cli {

/// Two lines. The first has the message's place, its time of publishing and its other properties.
/// The second has the body, cut to the given number of characters.
[[nodiscard]] std::string short_text(const std::string& topic, const browsed_message& m,
                                     std::size_t body_max);
/// Everything known of the message, and its whole body. @param queue as `queue_text` gives it
[[nodiscard]] std::string whole_text(const std::string& topic, const browsed_message& m,
                                     const std::vector<group_standing>& groups,
                                     std::string_view queue = {});

/// For a reader of the log that has stopped at an undecided message.
[[nodiscard]] std::string undecided_text(const std::string& topic, std::uint32_t partition,
                                         message_offset offset);

/// Gathers the gaps: a log may lack many stretches, and nobody reads so many lines.
class gap_list {
public:
  static constexpr std::size_t told_max = 5;
  void add(const browse_gap& gap);
  /// A sentence for each of the first gaps, and one for all others.
  [[nodiscard]] std::vector<std::string> sentences(const std::string& topic) const;

private:
  std::vector<browse_gap> first_;
  std::uint64_t others_ = 0, other_messages_ = 0;
};

} // namespace waybill::cli
