// Lays out the diagnosis of `waybill group why`.
#include "apps/waybill/group/why_text.hpp"

#include "apps/waybill/common/text.hpp"
#include "config/wrap.hpp"
#include "net/admin/duration.hpp"

namespace waybill::cli {

namespace {

constexpr std::size_t reasons_max = 4'000;

std::string indented_text(const std::string& text) {
  return "  " + wrapped(printable(text, reasons_max), 2, 2) + '\n';
}

std::string command_text(const std::string& command) {
  return command.empty() ? command : "\n  " + printable(command, reasons_max) + "\n";
}

std::string cause_text(const std::string& topic, const group_cause& found) {
  if (found.level == cause_level::good)
    return wrapped(printable(found.says, reasons_max), 0, 0) + '\n' + command_text(found.command);
  auto text = topic + "/" + std::to_string(found.partition) + ": " + std::string{found.title} +
              '\n' + indented_text(found.says);
  if (found.partitions > 1 && !found.consumers.empty())
    text += indented_text("Consumers: " + joined(found.consumers, ", "));
  text += command_text(found.command);
  for (const auto& each : found.transactions)
    text += '\n' +
            indented_text("Transaction " + (each.id.empty() ? each.receipt : each.id) + " (" +
                          producer_text(each) + ") has been open for " +
                          admin::to_string(std::chrono::ceil<std::chrono::seconds>(each.age)) +
                          ". After a rollback: " + std::string{each.on_rollback}) +
            command_text("waybill transaction rollback " + each.receipt);
  return text;
}

} // namespace

std::string why_text(const std::string& topic, const group_diagnosis& found) {
  std::string text;
  for (const auto& each : found.causes)
    text += (text.empty() ? "" : "\n") + cause_text(topic, each);
  return text;
}

} // namespace waybill::cli
