// Prints the tables of topic and group settings as JSON, so that the model draws every row.
#include "storage/model/group_settings.hpp"
#include "storage/model/topic_settings.hpp"

#include <array>
#include <print>

namespace {

void print(std::string_view owner, const waybill::setting_row& row) {
  constexpr std::array types{"flag", "int32",    "int64", "duration",
                             "size", "fraction", "text",  "list"};
  constexpr std::array risks{"never", "when lower", "when tighter", "when on"};
  std::println(R"({{"owner": "{}", "key": "{}", "name": "{}", "type": "{}", "usual": "{}", )"
               R"("low": {}, "high": {}, "choices": "{}", "takes_default": {}, "risk": "{}"}})",
               owner, row.key, row.name, types.at(static_cast<std::size_t>(row.type)), row.usual,
               row.low, row.high, row.choices, row.takes_default,
               risks.at(static_cast<std::size_t>(row.risk)));
}

} // namespace

int main() {
  for (const auto& row : waybill::topic_setting_rows())
    print("topic", row);
  waybill::for_each_group_setting([](const auto& setting) { print("group", setting.row); });
}
