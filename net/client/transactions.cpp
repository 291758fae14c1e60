// The administrative calls about transactional messages: decide, and list the undecided.
#include "net/client/ask.hpp"

#include "net/wire_codec.hpp"

#include <algorithm>
#include <iterator>
#include <map>

namespace waybill {

namespace {

/// One call. @param places in `all` and in `results`, of receipts of one partition
/// @returns the failure of the whole call
std::optional<failure> decide_some(admin_api& api, std::span<const receipt_decision> all,
                                   std::span<const std::size_t> places,
                                   std::vector<result<void>>& results) {
  const auto& first = all[places.front()].receipt;
  model::decide_request request{first.topic, first.partition, {}};
  for (const auto place : places) {
    const auto& [prepared, outcome] = all[place];
    request.decisions.push_back(
        {prepared.offset, prepared.entry, outcome == transaction_outcome::commit});
  }
  const auto answer = api.send(model::erased(std::move(request))).answer;
  if (!answer)
    return answer.error();
  for (const auto& each : answer_as<model::decide_answer>(*answer).refused)
    if (each.index < places.size())
      results[places[each.index]] = each.why;
  return std::nullopt;
}

void decide_one(admin_api& api, const receipt_decision& decision) {
  if (const auto results = api.decide({&decision, 1}); !results.front())
    throw client_error{results.front().error()};
}

} // namespace

std::vector<result<void>> admin_api::decide(std::span<const receipt_decision> decisions) {
  std::map<std::pair<std::string_view, std::uint32_t>, std::vector<std::size_t>> partitions;
  for (std::size_t i = 0; i < decisions.size(); ++i)
    if (const auto& [prepared, outcome] = decisions[i]; outcome != transaction_outcome::unknown)
      partitions[{prepared.topic, prepared.partition}].push_back(i);
  std::vector<result<void>> results(decisions.size());
  // A failed call may have taken the whole timeout, so it also fails those that would fare alike.
  std::optional<failure> failed;
  for (const auto& [partition, places] : partitions) {
    if (failed && failed->code != ec::unreachable)
      failed.reset();
    for (std::span<const std::size_t> rest = places; !rest.empty();) {
      const auto some = rest.first(std::min(rest.size(), wire::request_items_max));
      rest = rest.subspan(some.size());
      if (!failed)
        failed = decide_some(*this, decisions, some, results);
      if (failed)
        for (const auto place : some)
          results[place] = *failed;
    }
  }
  return results;
}

void admin_api::commit(const receipt& prepared) {
  decide_one(*this, {prepared, transaction_outcome::commit});
}

void admin_api::rollback(const receipt& prepared) {
  decide_one(*this, {prepared, transaction_outcome::rollback});
}

undecided_page admin_api::list_undecided(const std::string& topic, std::uint32_t partition,
                                         const undecided_options& which, message_offset from,
                                         std::uint32_t most) {
  auto found = ask(
      *this, model::list_undecided_request{topic, partition, which.group, which.older, from, most});
  undecided_page page{{}, found.next, found.more && found.next > from};
  for (auto& each : found.transactions)
    page.transactions.push_back({{topic, partition, each.offset, each.entry},
                                 std::move(each.group),
                                 std::move(each.id),
                                 std::move(each.user),
                                 each.prepared,
                                 each.age,
                                 each.is_part,
                                 each.is_in_doubt,
                                 each.producer_id});
  return page;
}

std::vector<undecided> admin_api::undecided(const std::string& topic,
                                            const undecided_options& which) {
  std::vector<waybill::undecided> all;
  const auto add_partition = [&](std::uint32_t partition) {
    for (undecided_page page{.more = true}; page.more;) {
      page = list_undecided(topic, partition, which, page.next);
      std::ranges::move(page.transactions, std::back_inserter(all));
    }
  };
  if (which.partition)
    add_partition(*which.partition);
  else
    for (const auto& each : describe_topic(topic).partitions)
      add_partition(each.number);
  return all;
}

} // namespace waybill
