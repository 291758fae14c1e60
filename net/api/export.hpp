// A whole list, as one line of JSON for each item or as CSV.
#pragma once

#include "net/api/endpoint.hpp"

namespace waybill::api {

enum class list_format : std::uint8_t { page, ndjson, csv };
/// By the parameter `format`, or else by `Accept`. @throws problem
[[nodiscard]] list_format format_of(const call& c);

/// Turns the pages of one list into text.
class list_writer {
public:
  enum class cells : std::uint8_t {
    guarded, ///< a text that a spreadsheet would take for a formula gets a `'` before it
    exact
  };
  /// @param columns of CSV
  list_writer(list_format format, std::vector<std::string> columns, cells how)
      : format_{format}, columns_{std::move(columns)}, how_{how} {}
  [[nodiscard]] std::string_view type() const;
  /// The first call also gives the head of a table.
  [[nodiscard]] std::string write(const json& items);

private:
  [[nodiscard]] std::string cell(const json& value) const;

  const list_format format_;
  const std::vector<std::string> columns_;
  const cells how_;
  bool has_begun_ = false;
};

} // namespace waybill::api
