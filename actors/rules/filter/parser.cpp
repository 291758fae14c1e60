// A recursive-descent parser, with a function for each rule:
//
//   disjunction = conjunction {OR conjunction}
//   conjunction = factor {AND factor}
//   factor      = NOT factor | "(" disjunction ")" | TRUE | FALSE | constant operator name
//               | constant operator constant | name [predicate]
//   predicate   = operator constant | IS [NOT] NULL | [NOT] BETWEEN number AND number
//               | [NOT] IN "(" constant {"," constant} ")" | [NOT] LIKE string [ESCAPE string]
//               | [NOT] (CONTAINS | STARTSWITH | ENDSWITH) string
//
// The last three words are not reserved, so that headers may have these names.
#include "actors/rules/filter/expression.hpp"
#include "actors/rules/filter/syntax_tree.hpp"
#include "actors/rules/filter/tokens.hpp"

#include <algorithm>
#include <array>
#include <optional>

namespace waybill::filtering {

namespace {

constexpr std::array<std::string_view, 11> keywords{
    "AND", "BETWEEN", "ESCAPE", "FALSE", "IN", "IS", "LIKE", "NOT", "NULL", "OR", "TRUE"};

bool is_boolean_token(const token& what) { return what.is("TRUE") || what.is("FALSE"); }

bool is_constant_token(const token& what) {
  return what.kind == token_kind::string || what.kind == token_kind::number ||
         is_boolean_token(what);
}

bool is_name_token(const token& what) {
  return what.kind == token_kind::quoted_name ||
         (what.kind == token_kind::word &&
          std::ranges::none_of(keywords, [&what](auto keyword) { return what.is(keyword); }));
}

bool is_operator_token(const token& what) {
  return what.kind == token_kind::symbol && !what.is("(") && !what.is(")") && !what.is(",");
}

void negate_node(syntax_node& node) {
  if (node.kind != node_kind::all_of && node.kind != node_kind::any_of) {
    node.is_negated = !node.is_negated;
    return;
  }
  node.kind = node.kind == node_kind::all_of ? node_kind::any_of : node_kind::all_of;
  for (auto& child : node.children)
    negate_node(child);
}

/// The first error is kept and skips all remaining tokens, so every rule ends without a check.
class filter_parser {
public:
  filter_parser(std::string_view text, std::vector<token> tokens)
      : text_{text}, tokens_{std::move(tokens)} {
    std::erase_if(tokens_, [](const token& each) { return each.kind == token_kind::comment; });
  }

  result<syntax_node> parse() {
    auto root = disjunction();
    if (next().kind != token_kind::end)
      fail_expecting("AND, OR or the end of the filter");
    if (error_)
      return *error_;
    return root;
  }

private:
  enum class name_side : std::uint8_t { left, right };

  [[nodiscard]] const token& next() const { return tokens_[next_]; }

  const token& take() {
    const auto& taken = next();
    next_ = std::min(next_ + 1, tokens_.size() - 1);
    return taken;
  }

  bool accept(std::string_view spelling) {
    const bool is_there = next().is(spelling);
    if (is_there)
      take();
    return is_there;
  }

  void expect(std::string_view spelling, const std::string& expected) {
    if (!accept(spelling))
      fail_expecting(expected);
  }

  void fail(const token& at, const std::string& what) {
    if (!error_)
      error_ = wrong_filter(text_, at.position, what);
    next_ = tokens_.size() - 1;
  }

  void fail_expecting(const std::string& expected) {
    fail(next(), "expected " + expected + ", but " +
                     (next().kind == token_kind::end ? "the filter ends"
                                                     : "found " + excerpt_of(next().text)));
  }

  syntax_node disjunction() {
    syntax_node node{.kind = node_kind::any_of};
    do
      node.children.push_back(conjunction());
    while (accept("OR"));
    return std::move(node.children.size() == 1 ? node.children.front() : node);
  }

  syntax_node conjunction() {
    syntax_node node{.kind = node_kind::all_of};
    do
      node.children.push_back(factor());
    while (accept("AND"));
    return std::move(node.children.size() == 1 ? node.children.front() : node);
  }

  syntax_node factor() {
    if (next().is("NOT") || next().is("("))
      return nested_factor();
    if (is_constant_token(next()))
      return factor_with_constant_first();
    const bool is_text = next().is("KEY") || next().text == "KEYS" || next().is("TAGS");
    auto node = name("a condition such as region = 'eu'");
    const bool stands_alone =
        next().is("AND") || next().is("OR") || next().is(")") || next().kind == token_kind::end;
    if (stands_alone && !is_text)
      node.kind = node_kind::is_true;
    else
      predicate(node);
    return node;
  }

  syntax_node nested_factor() {
    const auto& opening = take();
    if (depth_ == depth_max) {
      fail(opening,
           "parentheses and NOT are nested more than " + std::to_string(depth_max) + " deep");
      return {};
    }
    ++depth_;
    auto node = opening.is("NOT") ? factor() : disjunction();
    --depth_;
    if (opening.is("NOT"))
      negate_node(node);
    else
      expect(")", "AND, OR or `)`");
    return node;
  }

  syntax_node factor_with_constant_first() {
    const auto& value = constant();
    if (is_boolean_token(value) && !is_operator_token(next()))
      return {.kind = value.is("TRUE") ? node_kind::all_of : node_kind::any_of};
    if (!is_operator_token(next()))
      fail_expecting("a comparison such as `=`");
    const auto& comparator = take();
    if (is_constant_token(next()))
      return compare_constants(value, comparator);
    auto node = name("the name of a header to compare the constant with");
    compare(node, comparator, name_side::right, value);
    return node;
  }

  /// The result is `TRUE` or `FALSE`.
  syntax_node compare_constants(const token& left, const token& comparator) {
    const auto& right = constant();
    if (left.kind != right.kind)
      fail(right, "compare a constant with the name of a header, or with a constant of its type");
    syntax_node condition;
    compare(condition, comparator, name_side::left, right);
    if (error_)
      return {};
    const auto text =
        left.kind == token_kind::string ? left.unquoted() : std::string{left.digits()};
    const bool is_true = satisfies(text, condition) != condition.is_negated;
    return {.kind = is_true ? node_kind::all_of : node_kind::any_of};
  }

  /// A condition that has only its subject yet.
  syntax_node name(const std::string& expected) {
    if (!is_name_token(next())) {
      fail_expecting(expected);
      return {};
    }
    const auto& given = take();
    if (given.text == "KEY")
      return {.subject = subject_kind::key};
    if (given.text == "KEYS")
      return {.subject = subject_kind::header_or_key, .header = "KEYS"};
    if (given.text == "TAGS")
      return {.header = std::string{tag_header}};
    // Either guess would silently filter every message of those who meant the other.
    if (given.is("KEY") || given.is("TAGS"))
      fail(given, std::string{"write "} +
                      (given.is("KEY") ? "KEY for the key" : "TAGS for the tag") + ", or \"" +
                      std::string{given.text} + "\" for a header of this name");
    return {.header = given.kind == token_kind::word ? std::string{given.text} : given.unquoted()};
  }

  void predicate(syntax_node& node) {
    if (is_operator_token(next())) {
      const auto& comparator = take();
      compare(node, comparator, name_side::left, constant());
      return;
    }
    if (accept("IS")) {
      node.kind = node_kind::is_null;
      node.is_negated = accept("NOT");
      expect("NULL", node.is_negated ? "NULL" : "NULL or NOT NULL");
      return;
    }
    node.is_negated = accept("NOT");
    if (accept("BETWEEN"))
      between(node);
    else if (accept("IN"))
      list(node);
    else if (accept("LIKE"))
      like(node);
    else if (accept("CONTAINS"))
      substring(node, node_kind::contains);
    else if (accept("STARTSWITH"))
      substring(node, node_kind::starts_with);
    else if (accept("ENDSWITH"))
      substring(node, node_kind::ends_with);
    else
      fail_expecting(node.is_negated ? "BETWEEN, IN, LIKE, CONTAINS, STARTSWITH or ENDSWITH"
                                     : "a comparison such as `=`, BETWEEN, IN, IS or LIKE");
  }

  void substring(syntax_node& node, node_kind kind) {
    node.kind = kind;
    add_value(node, constant_of(token_kind::string, "a string in single quotes"));
  }

  const token& constant() {
    if (next().is("NULL"))
      fail(next(), "nothing can be compared with NULL; write IS NULL or IS NOT NULL");
    else if (!is_constant_token(next()))
      fail_expecting("a number, a string in single quotes, TRUE or FALSE");
    else if (++values_ > values_max)
      fail(next(), "it has more than " + std::to_string(values_max) + " constants");
    return take();
  }

  const token& constant_of(token_kind kind, const std::string& expected) {
    if (next().kind != kind)
      fail_expecting(expected);
    return constant();
  }

  static void add_value(syntax_node& node, const token& value) {
    if (value.kind == token_kind::string)
      node.texts.push_back(value.unquoted());
    else if (const auto number = decimal::read(value.digits()))
      node.numbers.push_back(*number);
  }

  void compare(syntax_node& node, const token& comparator, name_side side, const token& value) {
    add_value(node, value);
    if (comparator.is("=") || comparator.is("<>") || comparator.is("!=")) {
      node.kind = is_boolean_token(value)            ? node_kind::is_true
                  : value.kind == token_kind::string ? node_kind::in_texts
                                                     : node_kind::in_numbers;
      node.is_negated = comparator.is("=") == value.is("FALSE");
      return;
    }
    if (value.kind != token_kind::number)
      fail(value, excerpt_of(comparator.text) + " compares only numbers, which have no quotes");
    // `a >= 1` is `NOT a < 1`, and `1 > a` is `a < 1`.
    const bool is_less = comparator.is("<") || comparator.is(">=");
    node.kind = is_less == (side == name_side::left) ? node_kind::less : node_kind::greater;
    node.is_negated = comparator.is("<=") || comparator.is(">=");
  }

  void between(syntax_node& node) {
    node.kind = node_kind::between;
    add_value(node, constant_of(token_kind::number, "a number"));
    expect("AND", "the AND of BETWEEN");
    add_value(node, constant_of(token_kind::number, "a number"));
  }

  void list(syntax_node& node) {
    expect("(", "`(`");
    const bool has_numbers = next().kind == token_kind::number;
    node.kind = has_numbers ? node_kind::in_numbers : node_kind::in_texts;
    do
      add_value(node, has_numbers ? constant_of(token_kind::number, "another number")
                                  : constant_of(token_kind::string, "a string in single quotes"));
    while (accept(","));
    expect(")", "`,` or `)`");
  }

  void like(syntax_node& node) {
    node.kind = node_kind::starts_with;
    const auto& pattern = constant_of(token_kind::string, "a pattern such as 'prefix%'");
    const auto escape = escape_character();
    const auto text = pattern.unquoted();
    node.texts.emplace_back();
    std::size_t at = 0;
    for (; at + 1 < text.size() && text[at] != '%'; ++at) {
      if (text[at] == escape)
        node.texts.back() += text[++at];
      else if (text[at] == '_')
        node.texts.emplace_back();
      else
        node.texts.back() += text[at];
    }
    if (std::string_view{text}.substr(at) != "%")
      fail(pattern, "LIKE matches only a prefix, so its pattern needs exactly one `%`, at the end");
  }

  std::optional<char> escape_character() {
    if (!accept("ESCAPE"))
      return std::nullopt;
    const auto& given = constant_of(token_kind::string, "a character in single quotes");
    const auto text = given.unquoted();
    if (text.size() == 1 && text != "%" && text != "_")
      return text.front();
    fail(given, "ESCAPE needs one ASCII character other than `%` and `_`");
    return std::nullopt;
  }

  std::string_view text_;
  std::vector<token> tokens_;
  std::size_t next_ = 0;
  std::size_t depth_ = 0;
  std::size_t values_ = 0;
  std::optional<failure> error_{};
};

} // namespace

result<void> parse_syntax(syntax_tree& tree) {
  auto tokens = tokens_of(tree.text);
  if (!tokens)
    return tokens.error();
  filter_parser parser{tree.text, std::move(*tokens)};
  auto root = parser.parse();
  if (!root)
    return root.error();
  tree.root = std::move(*root);
  return {};
}

} // namespace waybill::filtering
