// A parsed filter. `NOT` has no node: the parser moves it down to the conditions by De Morgan's
// laws, which hold in SQL's three-valued logic too.
#pragma once

#include "actors/rules/filter/decimal.hpp"
#include "storage/model/error.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace waybill::filtering {

enum class node_kind : std::uint8_t {
  all_of,      ///< of `children`; true if there are none
  any_of,      ///< of `children`; false if there are none
  is_null,     ///< the subject is missing
  in_texts,    ///< it is one of `texts`
  in_numbers,  ///< it is one of `numbers`
  less,        ///< than `numbers[0]`
  greater,     ///< than `numbers[0]`
  between,     ///< `numbers[0]` and `numbers[1]`, both included
  is_true,     ///< it is a boolean, and true
  starts_with, ///< `texts`, with any one character between each and the next
};

struct syntax_node {
  node_kind kind = node_kind::all_of;
  std::vector<syntax_node> children{};

  // Of a condition:
  bool is_negated = false;
  bool is_of_key = false; ///< its subject is the key, and not `header`
  std::string header{};
  std::vector<std::string> texts{};
  std::vector<decimal> numbers{};
};

/// Not copyable, because its numbers point into its text.
struct syntax_tree {
  explicit syntax_tree(std::string_view source) : text{source} {}
  syntax_tree(const syntax_tree&) = delete;
  syntax_tree& operator=(const syntax_tree&) = delete;

  const std::string text;
  syntax_node root{};
};

/// The nodes point into `text`. @errors as `filter_expression::parse`
[[nodiscard]] result<syntax_node> parse_syntax(std::string_view text);

} // namespace waybill::filtering
