// The life of a message in words and as JSON, and the search for the messages of a key.
#pragma once

#include "net/admin/operation.hpp"

namespace waybill::admin {

struct trace_view {
  std::string_view topic;
  std::uint32_t partition = 0;
  const message_trace* trace = nullptr;
};
WAYBILL_HAS_TABLE(trace_view);
[[nodiscard]] json trace_json(std::string_view topic, std::uint32_t partition,
                              const message_trace& story);
/// `+3 ms`, `+1.034 s`, `+2 m 05 s`, `+3 h 20 m`, `+12 d 07 h`.
[[nodiscard]] std::string elapsed(milliseconds since);
/// A step in words, without its group.
[[nodiscard]] std::string step_text(const trace_step& s);
/// Likewise, but a commit of the log cannot be taken for that of the message's transaction.
[[nodiscard]] std::string step_text(const message_trace& of, const trace_step& s);
/// A client's name, or its words, as one printable line.
[[nodiscard]] std::string traced_name(const std::string& text);
[[nodiscard]] std::string traced_words(const std::string& text);

struct key_wish {
  std::string topic, key;
  std::uint32_t most = 0; ///< of each partition
};
/// Hears that the search goes on before a time; false ends it in that partition.
using key_progress = std::function<bool(std::uint32_t partition, wall_time before)>;
/// Searches the key's own partition; if nothing is there, the others.
/// @returns whether any message was found
bool find_key(admin_api& depot, const key_wish& wish, const key_progress& goes_on,
              const std::function<void(std::uint32_t partition, const key_search&)>& tell);
/// Sentences on what a search has not shown. @param option asks for more
[[nodiscard]] std::vector<std::string> left_out(const std::string& partition,
                                                const key_search& found, std::string_view option);

} // namespace waybill::admin
