// A parsed filter. `NOT` has no node: the parser moves it down to the conditions by De Morgan's
// laws, which hold in SQL's three-valued logic too.
#pragma once

#include "actors/rules/filter/decimal.hpp"
#include "storage/model/error.hpp"

#include <cstdint>
#include <optional>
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
  ends_with,   ///< `texts[0]`
  contains,    ///< `texts[0]`
};

enum class subject_kind : std::uint8_t {
  header,
  key,
  header_or_key ///< the key, if the message lacks the header
};

struct syntax_node {
  node_kind kind = node_kind::all_of;
  std::vector<syntax_node> children{};

  // Of a condition:
  bool is_negated = false;
  subject_kind subject = subject_kind::header;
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

/// Fills the tree from its text. @errors as `filter_expression::parse`
[[nodiscard]] result<void> parse_syntax(syntax_tree& tree);

/// Whether a condition holds for this text, without regard to `is_negated`. None: the text is not
/// of the condition's type.
[[nodiscard]] std::optional<bool> satisfies(std::string_view text, const syntax_node& condition);

} // namespace waybill::filtering
