// Splits a JSON array into its elements as its text comes, so that an array of any length takes
// little memory. It follows only brackets and strings: the elements are parsed elsewhere.
#pragma once

#include "storage/model/error.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace waybill::cli {

class json_array_splitter {
public:
  explicit json_array_splitter(std::size_t element_bytes_max) : bytes_max_{element_bytes_max} {}

  /// Whether an input is an array, by its first text that is not blank.
  [[nodiscard]] static bool begins_array(std::string_view text);

  /// Takes the next text, and appends the elements that are complete now, each as one line.
  /// @errors `bad_argument`, after the elements before the fault were appended
  [[nodiscard]] result<void> add(std::string_view text, std::vector<std::string>& elements);
  /// Whether the closing bracket has come.
  [[nodiscard]] bool is_closed() const noexcept { return state_ == state::closed; }

private:
  enum class state : std::uint8_t { before, first, next, closed };
  [[nodiscard]] result<void> take(char c, std::vector<std::string>& elements);

  std::size_t bytes_max_;
  state state_ = state::before;
  std::string element_;
  std::size_t depth_ = 0; ///< within the element
  bool is_in_string_ = false, is_escaped_ = false;
};

} // namespace waybill::cli
