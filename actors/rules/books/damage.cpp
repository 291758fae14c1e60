// Turns the results of audits and of receipt checks into `damaged` failures.
#include "actors/rules/books/damage.hpp"

#include <algorithm>

namespace waybill {

std::optional<failure> damage_in(const audited_partition& books) {
  const auto unread = std::ranges::find_if(books.faults, [](const std::string& each) {
    return each.find(unread_fault) != std::string::npos;
  });
  if (unread == books.faults.end())
    return std::nullopt;
  return failure{ec::damaged, unread->substr(unread->find(unread_fault) + unread_fault.size())};
}

std::optional<failure> damage_in(const verify_result& found) {
  if (found.found != verify_finding::lost)
    return std::nullopt;
  return failure{ec::damaged, found.detail};
}

} // namespace waybill
