// Transactional messages over HTTP: a page of the undecided ones, commit and rollback.
#include "net/api/commands/parts.hpp"

#include "config/amounts.hpp"
#include "storage/model/text_encoding.hpp"

#include <algorithm>

namespace waybill::api::commands {

namespace {

/// `after` is `PARTITION.OFFSET`: the first message of the page.
void read_page_start(const call& c, admin::transactions_request& request) {
  const auto after = c.text("after");
  if (!after)
    return;
  const auto words = parts_of(*after, '.');
  const auto partition = parse_count(words.empty() ? "" : words.front());
  const auto offset = parse_count(words.size() == 2 ? words.back() : "");
  if (partition.how != amount_is::fine || offset.how != amount_is::fine ||
      partition.value > UINT32_MAX)
    throw bad_argument("`after` is not a value from `next`: start the list again");
  request.from_partition = static_cast<std::uint32_t>(partition.value);
  request.from = message_offset{offset.value};
}

reply list_undecided(call& c) {
  admin::transactions_request request{c.name("topic")};
  c.read(admin::list_transactions_arguments(request));
  read_page_start(c, request);
  const auto limit = c.limit();
  auto items = json::array();
  next_page next;
  admin::transaction_finder finder{c.depot()};
  const auto add = [&](const undecided& each) {
    if (items.size() == limit) {
      next.link = c.link_with({{"after", std::to_string(each.receipt.partition) + "." +
                                             std::to_string(each.receipt.offset.value)}});
      return false;
    }
    items.push_back(admin::transaction_json(each, finder.of(each)));
    return true;
  };
  std::vector<missing_partition> missing;
  const auto skip = [&](std::uint32_t partition, const failure& why) {
    if (c.text("format").value_or("json") != "json") // lines could not tell what is missing
      throw problem{why};
    missing.push_back({partition, why.detail});
  };
  admin::list_transactions(c.depot(), request, add, skip);
  return json_of(transaction_page{{std::move(items)}, std::move(next), std::move(missing)});
}

/// The code is that of a failure which a retry can mend, if there is one: a client that retries
/// until `retry` is false then leaves nothing undecided that could be decided.
void check_all_decided(const std::vector<admin::decided_receipt>& results) {
  const auto has_failed = [](const auto& each) { return !each.code.empty(); };
  const auto failures = std::ranges::count_if(results, has_failed);
  if (failures == 0)
    return;
  auto cause = std::ranges::find_if(results, &admin::decided_receipt::retry);
  if (cause == results.end())
    cause = std::ranges::find_if(results, has_failed);
  auto items = json::array();
  for (const auto& each : results)
    items.push_back(json_of(each));
  const auto count = std::to_string(failures) + " of " + std::to_string(results.size()) +
                     " decisions have failed, and `items` has each result. One of them: ";
  throw problem{{code_named(cause->code), (results.size() > 1 ? count : "") + cause->detail},
                json_of(problem_progress{.items = {std::move(items)}})};
}

reply decide_receipts(const call& c, admin::decision_kind kind) {
  std::vector<std::string> receipts;
  c.read(admin::decide_arguments(receipts));
  const auto results = admin::decide_transactions(c.depot(), receipts, kind, c.name("topic"));
  check_all_decided(results);
  return admin::decided_json(results);
}

} // namespace

endpoints transaction_endpoints() {
  using enum admin::decision_kind;
  return {
      {"listTransactions", lane::asking, list_undecided},
      {"commitTransactions", lane::asking, [](call& c) { return decide_receipts(c, commit); }},
      {"rollBackTransactions", lane::asking, [](call& c) { return decide_receipts(c, rollback); }}};
}

} // namespace waybill::api::commands
