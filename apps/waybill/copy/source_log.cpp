// Browses single messages, and rebuilds a batch by reading backwards from its end.
#include "apps/waybill/copy/source_log.hpp"

namespace waybill::cli::copying {

bool may_be_redriven(const browsed_message& m) {
  return std::ranges::any_of(
      m.headers, [](const auto& header) { return header.first == "waybill-original-id"; });
}

/// The source's count is its first one, so that every run and every partition routes alike.
source_log::source_log(const job& j, std::uint32_t partition)
    : job_{j}, partition_{partition}, counts_{static_cast<std::uint32_t>(j.from.partitions.size()),
                                              1, j.from.kafka.partitioner, j.to.kafka.partitioner} {
  if (!j.from.earlier_counts.empty())
    counts_.source = j.from.earlier_counts.front();
}

bool source_log::has_grown_to_target() const {
  const auto& earlier = job_.from.earlier_counts;
  return !earlier.empty() && counts_.target != earlier.front() &&
         (counts_.target == job_.from.partitions.size() ||
          std::ranges::count(earlier, counts_.target) > 0);
}

std::uint32_t source_log::target_of(const browsed_message& m) const {
  return target_partition(m, counts_);
}

bool source_log::has(message_offset offset) const {
  const auto page = job_.source.browse_page(
      job_.from.name, partition_, {.offset = offset, .messages_max = 1, .only_places = true});
  return !page.messages.empty() && page.messages.front().offset == offset;
}

std::string source_log::standing_of(message_offset offset) const {
  const auto page = job_.source.browse_page(
      job_.from.name, partition_, {.offset = offset, .messages_max = 1, .with_groups = true});
  if (page.messages.empty() || page.messages.front().offset != offset)
    return {};
  const auto ours = std::ranges::find(page.groups, job_.group, &group_standing::group);
  return ours == page.groups.end() ? "" : ours->now;
}

bool source_log::is_settled_for_group(message_offset offset) const {
  const auto now = standing_of(offset);
  return now.empty() || now == "settled" || now == "dead-letter";
}

group_partition_info source_log::group() const {
  const auto all = group_partitions(job_);
  const auto here = std::ranges::find(all, partition_, &group_partition_info::partition);
  if (here == all.end())
    throw client_error{{ec::partition_offline, "the source's " +
                                                   partition_text(job_.from.name, partition_) +
                                                   " has no leader, or lacks the group"}};
  return *here;
}

std::optional<source_log::rebuilt_batch>
source_log::rebuild(const last_batch& last, std::uint32_t to, batch_members members) const {
  const auto is_member = [&](const browsed_message& m) {
    if (target_of(m) != to || m.transaction == transaction_state::rolled_back ||
        m.transaction == transaction_state::undecided)
      return false;
    if (members == batch_members::unsettled)
      return !is_settled_for_group(m.offset);
    return !may_be_redriven(m) || !standing_of(m.offset).empty();
  };
  numbered_batch batch{last.number, {}};
  browse_question question{.from = browse_question::start::before, .offset = end_of(last)};
  // A batch is cut from one page.
  for (std::size_t seen = 0; seen < question.messages_max && question.offset.value > 0;) {
    auto page = job_.source.browse_page(job_.from.name, partition_, question);
    for (auto each = page.messages.rbegin(); each != page.messages.rend(); ++each, ++seen) {
      if (!is_member(*each))
        continue;
      if (batch.messages.empty() && after(each->offset) != end_of(last))
        return std::nullopt;
      const auto offset = each->offset;
      batch.messages.push_back(outgoing(std::move(*each)));
      if (batch.messages.size() == last.messages) {
        std::ranges::reverse(batch.messages);
        return rebuilt_batch{std::move(batch), offset};
      }
    }
    if (page.first >= question.offset)
      break;
    question.offset = page.first;
  }
  return std::nullopt;
}

} // namespace waybill::cli::copying
