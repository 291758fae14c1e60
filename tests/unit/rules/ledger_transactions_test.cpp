// The ledger's books of filters and transactions: each message has one outcome.
#include "tests/unit/rules/books_history.hpp"

#include <catch2/catch.hpp>

namespace waybill::test {
namespace {

/// Messages 0 to 3 are prepared: 0 is committed and filtered, 1 rolled back, 2 undecided, and 3
/// committed and ready.
struct prepared_log {
  static constexpr message_offset filtered{0}, rolled_back{1}, undecided{2}, ready{3}, end{4};

  prepared_log() {
    only.partition = basis.partition;
    only.index = log_index{1};
    only.kind = entry_kind::prepared;
    only.message_count = 4;
    auto& state = basis.state;
    state.next_offset = end;
    state.confirmed = tally_of(offset_range{filtered, end});
    transactions().undecided[undecided] = {};
    transactions().rolled_back = {just(rolled_back)};
    transactions().counts = {
        state.confirmed, tally_of(filtered) + tally_of(ready), tally_of(rolled_back), {}};
    state.groups.emplace_back().group = "billing";
    group().floor = undecided;
    group().counts.arrived = state.confirmed;
    group().counts.filtered = tally_of(filtered);
    group().counts.rolled_back = tally_of(rolled_back);
  }
  transactions_snapshot& transactions() { return basis.state.transactions; }
  group_snapshot& group() { return basis.state.groups.front(); }
  audited_partition audit() {
    books_history::seal(only);
    basis.state.at = position_of(only);
    auditor books{basis, {}};
    books.entry(only);
    return books.close();
  }

  audit_basis basis{"orders", {topic_id{77}, 3}, {}, {}};
  entry only;
};

TEST_CASE_METHOD(prepared_log, "filtered, undecided and rolled-back messages have their own terms",
                 "[ledger]") {
  const auto books = audit();
  INFO(all_of(books));
  CHECK(books.balances);
  CHECK(books.undecided == tally_of(undecided));
  CHECK(books_of(books, "billing").undecided == tally_of(undecided));
  CHECK(books_of(books, "billing").ready == tally_of(ready));
  CHECK(differences(basis.state, books).empty());
  transactions().counts.expired = tally_of(undecided);
  group().counts.filtered = tally_of(ready);
  CHECK(differences(basis.state, books).size() == 2);
}

TEST_CASE_METHOD(prepared_log, "a transaction without exactly one outcome is found", "[ledger]") {
  std::string fault;
  SECTION("forgotten while undecided") {
    transactions().undecided.clear();
    fault = "4 messages were prepared, but 3 are";
  }
  SECTION("another message counted as committed") {
    transactions().counts.committed = tally_of(filtered) + tally_of(rolled_back);
    fault = "but not the same ones";
  }
  SECTION("undecided and rolled back") {
    transactions().rolled_back.push_back(just(undecided));
    fault = "message 2: both undecided and rolled back";
  }
  SECTION("stored as a plain message") {
    only.kind = entry_kind::messages;
    fault = "message 2: undecided, and not in the log as prepared";
  }
  SECTION("reopened after its rollback") {
    group().floor = rolled_back;
    group().counts.reopened = tally_of(rolled_back);
    fault = "message 1: rolled back, and not settled";
  }
  SECTION("delivered while undecided") {
    basis.out.push_back({"billing", {just(undecided)}, {}});
    fault = "message 2: held although its transaction is undecided";
  }
  const auto books = audit();
  INFO(all_of(books));
  CHECK(names(books, fault));
  CHECK_FALSE(books.balances);
}

} // namespace
} // namespace waybill::test
