// Evaluates a syntax tree. As its negations are all at the conditions, SQL's "unknown" can never
// become true, and counts as false here.
#include "actors/rules/filter/expression.hpp"

#include "actors/rules/filter/header_reader.hpp"
#include "actors/rules/filter/syntax_tree.hpp"
#include "actors/rules/filter/tokens.hpp"
#include "storage/model/text_encoding.hpp"

#include <algorithm>

namespace waybill {

namespace filtering {

namespace {

/// Whether a node is true: yes, no, or that depends on a header of the wrong type.
struct node_answer {
  bool is_true = false;
  const syntax_node* depends_on = nullptr;
};

header_value subject_of(const syntax_node& condition, header_reader& headers) {
  return condition.is_of_key ? headers.key() : headers.find(condition.header);
}

bool has_prefix(std::string_view text, const std::vector<std::string>& parts) {
  for (const auto& part : parts) {
    if (&part != &parts.front()) {
      if (text.empty())
        return false;
      text.remove_prefix(std::max<std::size_t>(utf8_length(text), 1));
    }
    if (!text.starts_with(part))
      return false;
    text.remove_prefix(part.size());
  }
  return true;
}

std::optional<bool> read_boolean(std::string_view text) {
  if (text == "1" || equals_in_any_case(text, "TRUE"))
    return true;
  if (text == "0" || equals_in_any_case(text, "FALSE"))
    return false;
  return std::nullopt;
}

/// None: the text is not of the condition's type.
std::optional<bool> satisfies(std::string_view text, const syntax_node& condition) {
  if (condition.kind == node_kind::in_texts)
    return std::ranges::find(condition.texts, text) != condition.texts.end();
  if (condition.kind == node_kind::starts_with)
    return has_prefix(text, condition.texts);
  if (condition.kind == node_kind::is_true)
    return read_boolean(text);
  const auto number = decimal::read(text);
  if (!number)
    return std::nullopt;
  const auto& constants = condition.numbers;
  if (condition.kind == node_kind::less)
    return *number < constants[0];
  if (condition.kind == node_kind::greater)
    return *number > constants[0];
  if (condition.kind == node_kind::between)
    return *number >= constants[0] && *number <= constants[1];
  return std::ranges::find(constants, *number) != constants.end();
}

node_answer answer_condition(const syntax_node& condition, header_reader& headers) {
  const auto subject = subject_of(condition, headers);
  if (condition.kind == node_kind::is_null)
    return {(subject.kind == header_kind::missing) != condition.is_negated};
  if (subject.kind == header_kind::missing)
    return {false};
  if (subject.kind == header_kind::text)
    if (const auto holds = satisfies(subject.text, condition))
      return {*holds != condition.is_negated};
  return {false, &condition};
}

node_answer answer_node(const syntax_node& node, header_reader& headers) {
  if (node.kind != node_kind::all_of && node.kind != node_kind::any_of)
    return answer_condition(node, headers);
  const bool decisive = node.kind == node_kind::any_of; // one such child settles the answer
  node_answer so_far{!decisive};
  for (const auto& child : node.children) {
    const auto answer = answer_node(child, headers);
    if (!answer.depends_on && answer.is_true == decisive)
      return answer;
    if (!so_far.depends_on)
      so_far = answer;
  }
  return so_far;
}

std::string wrong_type_reason(const syntax_node& condition, header_reader& headers) {
  const auto name = condition.is_of_key ? "the key" : "the header " + excerpt_of(condition.header);
  const auto subject = subject_of(condition, headers);
  if (subject.kind == header_kind::compound)
    return name + " is an AMQP array or table, which cannot be compared";
  return name +
         (condition.kind == node_kind::is_true ? " is neither true nor false: "
                                               : " is not a number: ") +
         excerpt_of(subject.text);
}

} // namespace

} // namespace filtering

result<filter_expression> filter_expression::parse(std::string_view text) {
  auto tree = std::make_shared<filtering::syntax_tree>(text);
  auto root = filtering::parse_syntax(tree->text);
  if (!root)
    return root.error();
  tree->root = std::move(*root);
  return filter_expression{std::move(tree)};
}

filter_verdict filter_expression::evaluate(const message_view& message) const {
  filtering::header_reader headers{message};
  const auto answer = filtering::answer_node(tree_->root, headers);
  if (answer.depends_on)
    return {filter_outcome::invalid, filtering::wrong_type_reason(*answer.depends_on, headers)};
  return {answer.is_true ? filter_outcome::matches : filter_outcome::filtered, {}};
}

} // namespace waybill
