// Receipts against the log: one by one, and many at once.
#include "net/client/ask.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

namespace waybill {

namespace {

/// Questions under way at once: fewer than a node takes from one client, unless told otherwise.
constexpr std::size_t questions_max = 64;

using verdicts = std::vector<std::optional<verification>>;

/// Asks about some of `all`, a few at a time. A partition that leaves a receipt open is not asked
/// again.
class survey {
public:
  survey(admin_api& api, std::span<const receipt> all) : api_{api}, all_{all}, found_(all.size()) {}

  void ask(const std::vector<std::size_t>& which) {
    std::vector<std::size_t> some;
    for (const auto each : which) {
      if (!silent_.contains(partition_of(each)))
        some.push_back(each);
      if (some.size() == questions_max)
        ask_some(std::exchange(some, {}));
    }
    ask_some(some);
  }

  verdicts found_of_all() && { return std::move(found_); }
  std::optional<verification>& operator[](std::size_t place) { return found_[place]; }

private:
  [[nodiscard]] std::pair<std::string_view, std::uint32_t> partition_of(std::size_t place) const {
    return {all_[place].topic, all_[place].partition};
  }

  void ask_some(const std::vector<std::size_t>& some) {
    std::vector<model::any_request> requests;
    requests.reserve(some.size());
    for (const auto each : some)
      requests.push_back(model::erased(model::verify_request{all_[each]}));
    const auto answers = api_.send_all(requests);
    for (std::size_t i = 0; i < some.size(); ++i)
      if (answers[i])
        found_[some[i]] = answer_as<verification>(answers[i]);
      else
        silent_.insert(partition_of(some[i]));
  }

  admin_api& api_;
  std::span<const receipt> all_;
  verdicts found_;
  std::set<std::pair<std::string_view, std::uint32_t>> silent_;
};

bool proves(const std::optional<verification>& v) {
  return v && (v->found == verdict::in_log || v->found == verdict::dropped);
}

} // namespace

verification admin_api::verify(const receipt& r) { return ask(*this, model::verify_request{r}); }

/// An entry's offsets have no gaps. So if its lowest and highest receipt are in that very entry,
/// all receipts between them are too.
std::vector<std::optional<verification>> admin_api::verify_all(std::span<const receipt> all) {
  std::map<std::tuple<std::string_view, std::uint32_t, log_position>, std::vector<std::size_t>>
      entries;
  for (std::size_t i = 0; i < all.size(); ++i)
    entries[{all[i].topic, all[i].partition, all[i].entry}].push_back(i);
  std::vector<std::size_t> ends, others;
  for (auto& [place, its] : entries) {
    std::ranges::sort(its, {}, [&](std::size_t i) { return all[i].offset; });
    ends.push_back(its.front());
    if (its.size() > 1)
      ends.push_back(its.back());
  }
  survey found{*this, all};
  found.ask(ends);
  for (const auto& [place, its] : entries) {
    const auto &first = found[its.front()], &last = found[its.back()];
    const bool all_there = proves(first) && proves(last) && first->found == last->found &&
                           first->compaction == compaction_fate::none &&
                           last->compaction == compaction_fate::none;
    for (std::size_t i = 1; i + 1 < its.size(); ++i)
      if (all_there)
        found[its[i]] = first;
      else
        others.push_back(its[i]);
  }
  found.ask(others);
  return std::move(found).found_of_all();
}

} // namespace waybill
