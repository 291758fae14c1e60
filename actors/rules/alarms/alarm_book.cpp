// Raises and clears alarms, numbers the changes, and counts restarts.
#include "actors/rules/alarms/alarm_book.hpp"

#include <algorithm>

namespace waybill {

void alarm_book::put(alarm_report report, const moment& now, std::vector<alarm_report>& told) {
  const std::pair key{report.name, report.subject};
  const auto found = raised_.find(key);
  const bool was_raised = found != raised_.end();
  if (!report.raised && !was_raised)
    return;
  if (const auto* kind = find_alarm_kind(report.name); kind && report.raised)
    report.advice = kind->advice;
  report.at = now.wall;
  report.since = was_raised ? found->second.since : now.wall;
  if (report.raised && was_raised && !report.anew) {
    report.number = found->second.number;
    found->second = std::move(report); // keeps the newer words; announced already
    return;
  }
  report.number = ++last_;
  if (report.raised)
    raised_[key] = report;
  else
    raised_.erase(found);
  changes_.push_back(report);
  if (changes_.size() > alarm_news_max)
    changes_.pop_front();
  told.push_back(std::move(report));
}

std::vector<alarm_report> alarm_book::take(alarm_report report, const moment& now) {
  std::vector<alarm_report> told;
  const bool is_restart = report.raised && report.name.ends_with("-restarted");
  const auto subject = report.subject;
  if (report.raised && report.name == unclean_restart_alarm)
    unclean_.emplace(subject, now.steady + unclean_restart_stays);
  put(std::move(report), now, told);
  if (!is_restart || told.empty())
    return told;
  if (const auto times = restarts_.restarted(subject, now.steady); times > 0)
    put({"restarts-often", subject, alarm_level::warning,
         subject_text(subject) + " was restarted " + std::to_string(times) +
             " times within supervision.restarts-within",
         true},
        now, told);
  return told;
}

result<std::vector<alarm_report>> alarm_book::hear(const told_alarms& what, const moment& now) {
  auto reports = of_clients_.take(what, now.steady);
  if (!reports)
    return reports;
  std::vector<alarm_report> told;
  for (auto& each : *reports)
    put(std::move(each), now, told);
  return told;
}

std::optional<milliseconds> alarm_book::next_tick() const {
  auto first = unclean_ ? std::optional{unclean_->second} : std::nullopt;
  for (const auto each : {restarts_.next(), of_clients_.next()})
    if (each && (!first || *each < *first))
      first = each;
  return first;
}

std::vector<alarm_report> alarm_book::tick(const moment& now) {
  std::vector<alarm_report> told;
  for (auto& each : of_clients_.over(now.steady))
    put(std::move(each), now, told);
  if (unclean_ && unclean_->second <= now.steady) {
    const auto subject = std::exchange(unclean_, std::nullopt)->first;
    put({std::string{unclean_restart_alarm}, subject, alarm_level::notice,
         subject + " has been running for an hour", false},
        now, told);
  }
  for (const auto& subject : restarts_.over(now.steady))
    put({"restarts-often", subject, alarm_level::warning,
         subject_text(subject) + " has not been restarted for supervision.restarts-within", false},
        now, told);
  return told;
}

std::vector<alarm_report> alarm_book::raised() const {
  std::vector<alarm_report> result;
  result.reserve(raised_.size());
  for (const auto& [key, report] : raised_)
    result.push_back(report);
  return result;
}

alarm_news alarm_book::news_after(std::uint64_t number) const {
  alarm_news news;
  news.last = last_;
  news.raised = raised();
  std::ranges::stable_sort(news.raised, {}, &alarm_report::number);
  if (news.raised.size() > alarms_listed_max) {
    news.unlisted = news.raised.size() - alarms_listed_max;
    news.raised.resize(alarms_listed_max);
  }
  if (number >= last_)
    return news;
  const auto first = std::ranges::find_if(
      changes_, [number](const alarm_report& each) { return each.number > number; });
  news.changes.assign(first, changes_.end());
  news.missed = last_ - number - news.changes.size();
  return news;
}

} // namespace waybill
