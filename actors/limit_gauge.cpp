// Raises and clears standing alarms, and words `limit-near`.
#include "actors/limit_gauge.hpp"

#include "actors/context.hpp"
#include "storage/model/assert.hpp"

namespace waybill {

alarm_way alarms_to_desk(caf::actor_system& system) {
  return [&system](alarm_report report) {
    if (const auto desk = find_role<alarm_desk_actor>(system, role::alarm_desk))
      caf::anon_send(desk, atom::alarm_v, std::move(report));
  };
}

alarm_way alarms_of(caf::local_actor& self) {
  return [&self](alarm_report report) { raise_alarm(self, std::move(report)); };
}

standing_alarm::~standing_alarm() {
  if (report_.raised)
    take_back({});
}

void standing_alarm::raise(std::string why) {
  report_.raised = true;
  report_.detail = std::move(why);
  to_(report_);
}

void standing_alarm::raise_anew(std::string why) {
  report_.anew = true;
  raise(std::move(why));
  report_.anew = false;
}

void standing_alarm::take_back(std::string why) {
  report_.raised = false;
  report_.detail = std::move(why);
  to_(report_);
}

namespace {

std::string subject_of(std::string_view key, const std::string& whose) {
  return std::string{key} + (whose.empty() ? "" : " of " + whose);
}

} // namespace

alarm_report near_alarm(std::string_view key, const std::string& whose, std::uint64_t limit,
                        std::uint64_t value) {
  const auto* line = find_limit(key);
  WAYBILL_ASSERT(line && line->at_end.ends_with('.'));
  const auto end = line->at_end.substr(0, line->at_end.size() - 1); // the viewer adds the full stop
  return {"limit-near", subject_of(key, whose), alarm_level::warning,
          subject_text(subject_of(key, whose)) + " is " + std::to_string(limit) + " " +
              std::string{line->unit} + ", and current usage is " + std::to_string(value) +
              "; at the limit: " + std::string{end},
          true};
}

limit_gauge::limit_gauge(alarm_way to, std::string_view key, const std::string& whose,
                         near_limit limit)
    : key_{key}, whose_{whose}, limit_{limit}, alarm_{std::move(to), "limit-near",
                                                      subject_of(key, whose),
                                                      alarm_level::warning} {}

void limit_gauge::tell(std::uint64_t value) {
  if (limit_.is_near())
    alarm_.raise(near_alarm(key_, whose_, limit_.limit(), value).detail);
  else
    alarm_.take_back(alarm_.subject() + " is back at " + std::to_string(value));
}

} // namespace waybill
