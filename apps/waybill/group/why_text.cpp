// Words the findings of `waybill group why`.
#include "apps/waybill/group/why_text.hpp"

#include "apps/waybill/common/text.hpp"
#include "config/wrap.hpp"

#include <algorithm>
#include <map>

namespace waybill::cli {

namespace {

constexpr std::size_t reasons_max = 4'000;

/// Partitions with the same cause and the same way out.
struct same_finding {
  const group_finding* most = nullptr; ///< the finding with most messages
  std::size_t partitions = 0;
  std::uint64_t messages = 0;
};

std::string told(const std::string& topic, const same_finding& same) {
  const auto place = topic + "/" + std::to_string(same.most->partition);
  auto says = printable(same.most->says, reasons_max);
  if (same.partitions > 1)
    says += " The same in " + counted(same.partitions - 1, "other partition") + ", " +
            counted(same.messages, "message") + " in total.";
  const auto command = same.most->command.empty()
                           ? std::string{}
                           : "\n  " + printable(same.most->command, reasons_max) + "\n";
  return place + "\n  " + wrapped(says, 2, 2) + '\n' + command;
}

} // namespace

std::string why_text(const std::string& topic, const std::vector<group_finding>& partitions) {
  std::map<std::pair<std::string, std::string>, same_finding> stuck;
  std::vector<const group_finding*> flowing;
  for (const auto& each : partitions) {
    if (each.cause == "nothing") {
      flowing.push_back(&each);
      continue;
    }
    auto& same = stuck[{each.cause, each.command}];
    if (!same.most || each.messages > same.most->messages)
      same.most = &each;
    ++same.partitions;
    same.messages += each.messages;
  }
  std::vector<same_finding> order;
  for (const auto& [key, same] : stuck)
    order.push_back(same);
  std::ranges::stable_sort(order, std::greater{}, &same_finding::messages);
  std::string text;
  for (const auto& each : order)
    text += (text.empty() ? "" : "\n") + told(topic, each);
  if (flowing.empty())
    return text;
  if (!text.empty())
    text += "\nNothing is stuck in " + counted(flowing.size(), "other partition") + ".\n";
  else if (flowing.size() == 1)
    text = wrapped(flowing.front()->says, 0, 0) + '\n';
  else
    text = "Nothing is stuck in its " + counted(flowing.size(), "partition") + ".\n";
  const auto letters =
      std::ranges::find_if(flowing, [](const auto* f) { return !f->command.empty(); });
  if (letters != flowing.end()) // the command was given for one partition only
    text += (partitions.size() == 1 || !(*letters)->command.starts_with("waybill dlq")
                 ? "\n  "
                 : "It has dead letters:\n\n  ") +
            printable((*letters)->command, reasons_max) + "\n";
  return text;
}

} // namespace waybill::cli
