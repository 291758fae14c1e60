// Reads just enough SQL to tell the names of values from quotes, comments and casts.
#include "apps/waybill/work/bound_statement.hpp"

#include "apps/waybill/command.hpp"
#include "apps/waybill/common/text.hpp"
#include "net/ends/put.hpp"

#include <algorithm>

namespace waybill::cli {

namespace {

const std::vector<std::string> value_names{"id",      "key",       "body",
                                           "headers", "key_bytes", "body_bytes"};
/// Others could end the transaction, which holds the record.
const std::vector<std::string> statement_verbs{"INSERT", "UPDATE", "DELETE", "REPLACE",
                                               "MERGE",  "WITH",   "SELECT", "CALL"};

bool is_word_byte(char each) {
  const auto byte = static_cast<unsigned char>(each);
  return std::isalnum(byte) != 0 || each == '_' || byte >= 0x80;
}

std::size_t word_length(std::string_view text) {
  return static_cast<std::size_t>(std::ranges::find_if_not(text, is_word_byte) - text.begin());
}

/// Up to and with `end`, looked for from `from` on; all of the text if there is none.
std::size_t length_through(std::string_view text, std::string_view end, std::size_t from) {
  const auto at = text.find(end, from);
  return at == text.npos ? text.size() : at + end.size();
}

/// 0: the text begins with neither white space nor a comment.
std::size_t blank_length(std::string_view text) {
  if (text.starts_with("--"))
    return length_through(text, "\n", 2);
  if (text.starts_with("/*"))
    return length_through(text, "*/", 2);
  return std::isspace(static_cast<unsigned char>(text.front())) != 0 ? 1 : 0;
}

/// Of PostgreSQL's `E'…'`, in which a backslash takes the next byte along.
std::size_t escaped_length(std::string_view text) {
  for (std::size_t at = 2; at < text.size(); ++at) {
    if (text[at] == '\\' || text.substr(at).starts_with("''"))
      ++at;
    else if (text[at] == '\'')
      return at + 1;
  }
  return text.size();
}

/// Of what the text begins with: something in quotes, a cast, a word, or one sign.
std::size_t token_length(std::string_view text, sql_dialect dialect) {
  const char first = text.front();
  if (first == '\'' || first == '"' || first == '`')
    return length_through(text, text.substr(0, 1), 1);
  if (dialect == sql_dialect::sqlite && first == '[')
    return length_through(text, "]", 1);
  if (dialect == sql_dialect::postgresql && (text.starts_with("E'") || text.starts_with("e'")))
    return escaped_length(text);
  const auto behind_word = 1 + word_length(text.substr(1));
  if (dialect == sql_dialect::postgresql && first == '$' &&
      text.substr(behind_word).starts_with('$'))
    return length_through(text, text.substr(0, behind_word + 1), behind_word + 1);
  if (text.starts_with("::"))
    return 2;
  return is_word_byte(first) || first == ':' || first == '$' ? behind_word : 1;
}

sql_value text_value(const std::string& name, const std::string& bytes) {
  if (!is_utf8(bytes) || bytes.find('\0') != bytes.npos)
    throw sql_error{sql_error::kind::other, "the " + name +
                                                " is not UTF-8, or contains a NUL: use :" + name +
                                                "_bytes instead of :" + name};
  return bytes;
}

} // namespace

bound_statement::bound_statement(std::string_view typed, sql_dialect dialect) {
  bool has_ended = false;
  while (!typed.empty()) {
    const auto blank = blank_length(typed);
    const auto token = typed.substr(0, blank > 0 ? blank : token_length(typed, dialect));
    typed.remove_prefix(token.size());
    has_ended = has_ended || token == ";";
    if (blank > 0 || token == ";") {
      text_ += ' ';
      continue;
    }
    if (has_ended)
      throw usage_error{"--sql accepts one statement: repeat the option for more"};
    if (verb_.empty())
      for (const char each : token)
        verb_ += static_cast<char>(std::toupper(static_cast<unsigned char>(each)));
    const bool is_placeholder = (token.starts_with('$') && !token.ends_with('$')) ||
                                (dialect == sql_dialect::sqlite && (token == "?" || token == "@"));
    const bool is_name = token.size() > 1 && token.starts_with(':') && token != "::" &&
                         std::isdigit(static_cast<unsigned char>(token[1])) == 0;
    if (is_placeholder || (is_name && !contains(value_names, std::string{token.substr(1)})))
      throw usage_error{"--sql has no parameter `" + printable(token, 80) +
                        "`; the parameters are: :" + joined(value_names, ", :")};
    if (is_name)
      add_name(token.substr(1), dialect);
    else
      text_ += token;
  }
  if (!contains(statement_verbs, verb_))
    throw usage_error{"--sql must be a statement that begins with one of " +
                      joined(statement_verbs, ", ")};
}

void bound_statement::add_name(std::string_view name, sql_dialect dialect) {
  if (!contains(names_, std::string{name}))
    names_.emplace_back(name);
  const auto number = "$" + std::to_string(std::ranges::find(names_, name) - names_.begin() + 1);
  // Without a type PostgreSQL would read text as a `bytea` literal, and take backslashes out.
  text_ += dialect == sql_dialect::sqlite
               ? number
               : "(" + number + (name.ends_with("_bytes") ? "::bytea)" : "::text)");
}

void bound_statement::check(session& db) const {
  if (verb_ == "CALL") // no database explains it
    return;
  try {
    db.run("EXPLAIN " + text_, std::vector<sql_value>(names_.size()));
  } catch (const sql_error& e) {
    if (e.why == sql_error::kind::again)
      throw;
    throw usage_error{"--sql: " + std::string{e.what()}};
  }
}

void bound_statement::run(session& db, const message& m, const std::string& id) const {
  std::vector<sql_value> values;
  for (const auto& name : names_) {
    const auto& bytes = name.starts_with("key") ? m.key() : m.body();
    if (name == "id")
      values.emplace_back(id);
    else if (name == "headers")
      values.emplace_back(headers_to_json(m.headers()));
    else if (name.ends_with("_bytes"))
      values.emplace_back(blob{bytes});
    else
      values.push_back(text_value(name, bytes));
  }
  db.run(text_, values);
}

} // namespace waybill::cli
