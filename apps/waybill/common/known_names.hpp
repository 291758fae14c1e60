// Names of topics and groups, for a shell that completes a line:
// `waybill __names topics|groups WORD…`, with all words that are on the line already. The names
// come from the node. If the node is missing or slow, nothing is printed, not even an error.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace waybill::cli {

inline constexpr std::string_view known_names_command = "__names";

/// Prints one name a line. `words`: the words that follow the command.
void print_known_names(const std::vector<std::string>& words);

/// The servers that the line names; empty: none.
[[nodiscard]] std::string servers_of_line(const std::vector<std::string>& line);
/// The last word of the line that is one of the topics; empty: none is.
[[nodiscard]] std::string topic_of_line(const std::vector<std::string>& line,
                                        const std::vector<std::string>& topics);

} // namespace waybill::cli
