// A table of settings: one row for each, which every interface walks. Values travel as text: whole
// milliseconds or bytes, `true` or `false`. Plain values.
#pragma once

#include "storage/model/error.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace waybill {

/// By `setting_row::key`. In a change, an empty text asks for the default.
using setting_texts = std::map<std::string, std::string>;

enum class setting_type : std::uint8_t {
  flag,
  int32,
  int64,
  duration,
  size,
  fraction, ///< from 0 to 1
  text,
  list ///< with commas
};

/// Which change of a value lets more messages go.
enum class deletes_more : std::uint8_t {
  never,
  when_lower,
  when_tighter, ///< a limit, of which 0 is none
  when_on
};

struct setting_row {
  std::string_view key; ///< in Kafka's protocol, in records, and in `setting_texts`
  setting_type type = setting_type::text;
  std::string_view usual{};       ///< the default
  std::string_view broker_name{}; ///< of Kafka's broker setting for that default; empty: none
  std::int64_t low = 0, high = INT64_MAX;
  std::string_view choices{}; ///< with spaces between them; empty: any value
  deletes_more risk = deletes_more::never;
  std::string_view name{};     ///< in options, JSON and definitions; empty: it has only its key
  std::string_view sentence{}; ///< for a row with a name
  bool takes_default = false;  ///< its default differs from every number that can be set
  bool is_described = true;    ///< to Kafka's clients, also while it is not set
  bool is_new = false;         ///< release 0.3.0 stores it without any effect
};
using setting_table = std::span<const setting_row>;

/// Null: there is no such row.
[[nodiscard]] const setting_row* find_setting(setting_table table, std::string_view key);
/// The value as it is stored; empty: the default.
/// @errors `bad_argument`: the key is unknown, or the value is not valid
[[nodiscard]] result<std::string> checked_setting(setting_table table, std::string_view key,
                                                  std::string_view text);
/// Whether messages can go under `after` that stay under `before`. An empty text is the default.
[[nodiscard]] bool lets_more_go(const setting_row& row, const std::string& before,
                                const std::string& after);
/// None: the text is no whole number.
[[nodiscard]] std::optional<std::int64_t> setting_integer(std::string_view text);
/// Commas or spaces separate them.
[[nodiscard]] std::vector<std::string_view> setting_items(std::string_view list);

} // namespace waybill
