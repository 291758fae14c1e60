// Evaluates a syntax tree. As its negations are all at the conditions, SQL's "unknown" can never
// become true, and counts as false here.
#include "actors/rules/filter/expression.hpp"

#include "actors/rules/filter/header_reader.hpp"
#include "actors/rules/filter/syntax_tree.hpp"
#include "actors/rules/filter/tokens.hpp"
#include "storage/model/text_encoding.hpp"

#include <algorithm>
#include <cstring>

namespace waybill {

namespace filtering {

namespace {

/// Whether a node is true: yes, no, or that depends on a header of the wrong type.
struct node_answer {
  bool is_true = false;
  const syntax_node* depends_on = nullptr;
};

/// Release 0.2 took `KEYS` for a header alone, and a null header of Kafka's for an empty one.
enum class reading : std::uint8_t { current, of_0_2 };

/// What the names of a filter stand for in one message.
class filter_subjects {
public:
  filter_subjects(const message_view& message, reading how) : headers_{message}, how_{how} {}

  header_value of(const syntax_node& condition) {
    if (condition.subject == subject_kind::key)
      return headers_.key();
    const auto header = headers_.find(condition.header);
    if (how_ == reading::of_0_2)
      return header;
    const bool is_null = header.kind == header_kind::text && header.text.empty() &&
                         headers_.is_null_in_kafka(condition.header);
    const bool is_key = condition.subject == subject_kind::header_or_key &&
                        (is_null || header.kind == header_kind::missing);
    differs_from_0_2_ |= is_null || is_key;
    if (is_key)
      return headers_.key();
    return is_null ? header_value{} : header;
  }
  /// Whether an answer so far may have been another one in that release.
  [[nodiscard]] bool differs_from_0_2() const { return differs_from_0_2_; }

private:
  header_reader headers_;
  reading how_;
  bool differs_from_0_2_ = false;
};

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

node_answer answer_condition(const syntax_node& condition, filter_subjects& subjects) {
  const auto subject = subjects.of(condition);
  if (condition.kind == node_kind::is_null)
    return {(subject.kind == header_kind::missing) != condition.is_negated};
  if (subject.kind == header_kind::missing)
    return {false};
  if (subject.kind == header_kind::text)
    if (const auto holds = satisfies(subject.text, condition))
      return {*holds != condition.is_negated};
  return {false, &condition};
}

node_answer answer_node(const syntax_node& node, filter_subjects& subjects) {
  if (node.kind != node_kind::all_of && node.kind != node_kind::any_of)
    return answer_condition(node, subjects);
  const bool decisive = node.kind == node_kind::any_of; // one such child settles the answer
  node_answer so_far{!decisive};
  for (const auto& child : node.children) {
    const auto answer = answer_node(child, subjects);
    if (!answer.depends_on && answer.is_true == decisive)
      return answer;
    if (!so_far.depends_on)
      so_far = answer;
  }
  return so_far;
}

/// Without the value: users who may not read messages see the reasons of dead letters.
std::string wrong_type_reason(const syntax_node& condition, filter_subjects& subjects) {
  const auto name = condition.subject == subject_kind::header
                        ? "the header " + excerpt_of(condition.header)
                    : condition.subject == subject_kind::key ? "the key"
                                                             : "KEYS";
  if (subjects.of(condition).kind == header_kind::compound)
    return name + " is an AMQP array or table, which cannot be compared";
  return name +
         (condition.kind == node_kind::is_true ? " is neither true nor false" : " is not a number");
}

filter_verdict verdict_of(const syntax_node& root, filter_subjects& subjects) {
  const auto answer = answer_node(root, subjects);
  if (answer.depends_on)
    return {filter_outcome::invalid, wrong_type_reason(*answer.depends_on, subjects)};
  return {answer.is_true ? filter_outcome::matches : filter_outcome::filtered, {}};
}

} // namespace

std::optional<bool> satisfies(std::string_view text, const syntax_node& condition) {
  if (condition.kind == node_kind::in_texts)
    return std::ranges::find(condition.texts, text) != condition.texts.end();
  if (condition.kind == node_kind::starts_with)
    return has_prefix(text, condition.texts);
  if (condition.kind == node_kind::ends_with)
    return text.ends_with(condition.texts[0]);
  if (condition.kind == node_kind::contains) // unlike `find`, in linear time
    return condition.texts[0].empty() ||
           (!text.empty() && ::memmem(text.data(), text.size(), condition.texts[0].data(),
                                      condition.texts[0].size()) != nullptr);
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

} // namespace filtering

result<filter_expression> filter_expression::parse(std::string_view text) {
  auto tree = std::make_shared<filtering::syntax_tree>(text);
  if (const auto parsed = filtering::parse_syntax(*tree); !parsed)
    return parsed.error();
  return filter_expression{std::move(tree)};
}

filter_verdict filter_expression::evaluate(const message_view& message) const {
  filtering::filter_subjects subjects{message, filtering::reading::current};
  return filtering::verdict_of(tree_->root, subjects);
}

filter_verdict filter_expression::evaluate_leniently(const message_view& message) const {
  filtering::filter_subjects subjects{message, filtering::reading::current};
  auto verdict = filtering::verdict_of(tree_->root, subjects);
  if (verdict.outcome == filter_outcome::matches || !subjects.differs_from_0_2())
    return verdict;
  filtering::filter_subjects as_before{message, filtering::reading::of_0_2};
  return filtering::verdict_of(tree_->root, as_before);
}

} // namespace waybill
