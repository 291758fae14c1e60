// A receipt that all replicas are asked about: gathers what they say, and answers.
#pragma once

#include "actors/pass_on.hpp"
#include "actors/rules/books/receipts.hpp"

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

namespace waybill {

struct receipt_survey {
  using judgement = verify_result (*)(std::vector<replica_finding>);

  kept_promise<verify_result> answer;
  judgement judge;
  std::vector<replica_finding> all{};
  std::size_t left = 0; ///< that have not answered yet
  std::function<void()> afterwards{};

  void answered(std::size_t who, const verify_result& what) {
    all[who].has_answered = true;
    all[who].found = what.found;
    all[who].detail = what.detail;
    one_less();
  }
  void failed(std::size_t who, const caf::error& error) {
    const auto why = to_failure(error);
    all[who].has_answered = why.code == ec::damaged; // it has lost the entry: nobody else can tell
    all[who].detail = why.detail;
    if (why.code == ec::unknown_partition)
      all[who].node.clear(); // it has no copy
    one_less();
  }
  void one_less() {
    if (--left > 0)
      return;
    answer.deliver(judge(std::move(all)));
    if (afterwards)
      afterwards();
  }
};

} // namespace waybill
