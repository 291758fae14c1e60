// Compares message lengths to explain why a resumed input is refused.
#include "apps/waybill/publish/other_input.hpp"

#include "apps/waybill/common/text.hpp"

#include <algorithm>
#include <optional>

namespace waybill::cli {

namespace {

/// How many messages of others may lie behind the producer's last one; each costs a call.
constexpr std::uint64_t others_max = 20;
/// So many of the batch's last messages are compared.
constexpr std::uint64_t compared_max = 20;

/// The last message of that batch; none: the message is too far back, or gone.
std::optional<message_trace> find_last(client& depot, const std::string& topic,
                                       const std::string& producer, const compared_batch& what) {
  const auto partitions = depot.describe_topic(topic).partitions;
  if (what.partition >= partitions.size())
    return std::nullopt;
  const auto end = partitions[what.partition].next_offset.value;
  for (std::uint64_t back = 1; back <= std::min(end, others_max); ++back) {
    auto found = depot.trace(topic, what.partition, message_offset{end - back});
    if (found.is_there && found.producer == grown_producer(producer, what.growths) &&
        found.number == what.number)
      return found;
  }
  return std::nullopt;
}

} // namespace

length_change compare_lengths(const std::vector<std::uint64_t>& then,
                              const std::vector<std::uint64_t>& now) {
  if (then.empty() || then.size() > now.size())
    return length_change::other;
  const auto* same = now.data() + (now.size() - then.size());
  std::vector<std::int64_t> more;
  for (std::size_t i = 0; i < then.size(); ++i)
    more.push_back(static_cast<std::int64_t>(same[i] - then[i]));
  if (std::ranges::all_of(more, [&](auto each) { return each == more.front(); }) &&
      (more.size() > 1 || more.front() == 0))
    return length_change::none;
  const auto last = more.back();
  more.pop_back();
  return last > 0 && std::ranges::all_of(more, [](auto each) { return each == 0; })
             ? length_change::last_grew
             : length_change::other;
}

std::string likely_cause(client& depot, const std::string& topic, const std::string& producer,
                         const compared_batch& what) {
  try {
    const auto last = find_last(depot, topic, producer, what);
    if (!last || last->messages != what.bytes.size())
      return {};
    std::vector<std::uint64_t> then;
    for (auto left = std::min<std::uint64_t>(last->messages, compared_max); left > 1; --left)
      then.push_back(
          depot.trace(topic, what.partition, message_offset{last->offset.value - left + 1}).bytes);
    then.push_back(last->bytes);
    switch (compare_lengths(then, what.bytes)) {
    case length_change::last_grew:
      return "Line " + grouped(what.last_line) + " is " +
             counted(what.bytes.back() - last->bytes, "byte") +
             " longer than before: if it was still being written, use --growing from the first run "
             "on, which waits for such a line to be complete.";
    case length_change::none:
      if (what.has_headers)
        return "Its lines have the same lengths as before: if only a --header differs, use the one "
               "from the first run, because a resent message must be identical.";
      break;
    case length_change::other:
      break;
    }
  } catch (const client_error&) {
    // Without the node's answer no cause is named.
  }
  return {};
}

} // namespace waybill::cli
