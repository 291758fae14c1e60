// Random filters on random messages, beside SQLite. It gets the filter's own text as the WHERE of a
// table with a row for each message, and a column of the right affinity for each header.
#include "actors/rules/filter/expression.hpp"

#include <catch2/catch.hpp>
#include <sqlite3.h>

#include <map>
#include <random>

namespace waybill::test {

namespace {

using text_pool = std::vector<std::string>;

// SQLite reads numbers as doubles, so these differ within 15 digits or not at all.
const text_pool number_pool{"0",  "-0.0", "1",     "+1.00", "-1",    "007",  "7.",   "9.99",
                            "10", "1e1",  "10.01", ".5",    "50E-2", "-0.5", "0.05", "-10.01",
                            "-2", "100",  "1.2e2", "120",   "1e15",  "1e-9", "101"};
const text_pool string_pool{"",   "eu",   "EU", "eu-west", "e",   "it's", "é",
                            "éu", "e_u%", "1",  "1.0",     "e!u", "NULL", "eu "};
const text_pool pattern_pool{"'%'",
                             "'e%'",
                             "'eu%'",
                             "'E%'",
                             "'_%'",
                             "'_u%'",
                             "'e_u%'",
                             "'é%'",
                             "'__%'",
                             "'1.%'",
                             "'it''%'",
                             "'e!_u!%%' ESCAPE '!'",
                             "'e!!%' escape '!'"};
const text_pool number_names{"amount", "size"};
const text_pool string_names{"region", "TAGS", "KEY", "\"content-type\""};

std::string sql_string(std::string_view text) {
  std::string quoted = "'";
  for (const char each : text)
    quoted.append(each == '\'' ? 2 : 1, each);
  return quoted + "'";
}

/// A filter, and its SQL. They differ only in each comparison of `broken`, a header that is never a
/// number: the SQL has one bit of the column `guess` there.
struct random_filter {
  std::string text;
  std::string sql;
};

class filter_generator {
public:
  static constexpr int guesses_max = 3;

  random_filter filter() {
    guesses_ = 0;
    made_ = {};
    add_expression(3);
    return made_;
  }

  /// By SQL's names of the columns; a header that is missing has no entry.
  std::map<std::string, std::string> message() {
    std::map<std::string, std::string> values{{"vip", pick({"0", "1"})}};
    for (const auto& name : number_names)
      values[name] = pick(number_pool);
    for (const auto& name : string_names)
      values[name] = pick(string_pool);
    std::erase_if(values, [this](const auto& each) {
      return below(4) == 0 || (each.first == "KEY" && each.second.empty());
    });
    return values;
  }

private:
  std::size_t below(std::size_t end) { return random_() % end; }
  std::string pick(const text_pool& pool) { return pool[below(pool.size())]; }

  void add(const std::string& part) {
    made_.text += part + " ";
    made_.sql += part + " ";
  }

  void add_expression(int depth) {
    for (auto more = below(3);; --more) {
      while (below(4) == 0)
        add(pick({"NOT", "not"}));
      if (depth > 0 && below(3) == 0) {
        add("(");
        add_expression(depth - 1);
        add(")");
      } else {
        add_condition();
      }
      if (more == 0)
        return;
      add(pick({"AND", "OR", "and", "Or"}));
    }
  }

  void add_condition() {
    const auto kind = below(16);
    if (kind == 0) {
      add(pick({"TRUE", "false"}));
    } else if (kind == 1) {
      add_comparison("vip", {"=", "<>"}, pick({"TRUE", "FALSE"}));
    } else if (kind == 2) {
      add(pick(below(2) == 0 ? number_names : string_names));
      add(pick({"IS NULL", "IS NOT NULL"}));
    } else if (kind == 3 && guesses_ < guesses_max) {
      made_.text += "broken " + pick({"> 1 ", "<> 1 ", "NOT IN (1) ", "BETWEEN 1 AND 2 "});
      made_.sql += "(guess & " + std::to_string(1 << guesses_++) + " > 0) ";
    } else if (kind < 10) {
      add_number_condition();
    } else {
      add_string_condition();
    }
  }

  void add_comparison(std::string left, const text_pool& operators, std::string right) {
    if (below(4) == 0)
      std::swap(left, right);
    add(left + pick(operators) + right);
  }

  void add_number_condition() {
    const auto name = pick(number_names);
    const auto first = pick(number_pool);
    const auto second = pick(number_pool);
    const auto form = below(4);
    if (form == 0)
      add(name + pick({" BETWEEN ", " NOT BETWEEN "}) + first + " AND " + second);
    else if (form == 1)
      add(name + pick({" IN (", " NOT IN("}) + first + "," + second + ")");
    else
      add_comparison(name, {"=", "<>", "!=", "<", "<=", " > ", " >= "}, first);
  }

  void add_string_condition() {
    const auto name = pick(string_names);
    const auto first = sql_string(pick(string_pool));
    const auto second = sql_string(pick(string_pool));
    const auto pattern = pick(pattern_pool);
    const auto form = below(3);
    if (form == 0)
      add(name + pick({" LIKE ", " NOT LIKE "}) + pattern);
    else if (form == 1)
      add(name + pick({" IN (", " not in ("}) + first + ", " + second + ")");
    else
      add_comparison(name, {" = ", " <> ", " != "}, first);
  }

  std::mt19937_64 random_{Catch::rngSeed()};
  random_filter made_{};
  int guesses_ = 0;
};

class sqlite_oracle {
public:
  sqlite_oracle() {
    REQUIRE(sqlite3_open(":memory:", &database_) == SQLITE_OK);
    run("PRAGMA case_sensitive_like = ON;"
        "CREATE TABLE messages (id INTEGER PRIMARY KEY, amount NUMERIC, size NUMERIC, vip NUMERIC,"
        "  region TEXT, TAGS TEXT, KEY TEXT, \"content-type\" TEXT);"
        "CREATE TABLE guesses (guess INTEGER)");
    for (int guess = 0; guess < guess_count; ++guess)
      run("INSERT INTO guesses VALUES (" + std::to_string(guess) + ")");
  }
  sqlite_oracle(const sqlite_oracle&) = delete;
  sqlite_oracle& operator=(const sqlite_oracle&) = delete;
  ~sqlite_oracle() { sqlite3_close(database_); }

  void add(const std::map<std::string, std::string>& message) {
    std::string columns = "id";
    std::string values = "NULL";
    for (const auto& [name, value] : message) {
      columns += "," + name;
      values += "," + sql_string(value);
    }
    run("INSERT INTO messages (" + columns + ") VALUES (" + values + ")");
  }

  /// For each message: it matches with every guess, with none, or the verdict depends on the guess.
  std::vector<filter_outcome> outcomes(const std::string& condition) {
    std::vector<filter_outcome> all;
    for (const auto& matches : run("SELECT (SELECT count(*) FROM guesses WHERE " + condition +
                                   ") FROM messages ORDER BY id"))
      all.push_back(matches == 0             ? filter_outcome::filtered
                    : matches == guess_count ? filter_outcome::matches
                                             : filter_outcome::invalid);
    return all;
  }

private:
  static constexpr int guess_count = 1 << filter_generator::guesses_max;

  std::vector<int> run(const std::string& sql) {
    std::vector<int> column;
    const auto add_row = [](void* to, int, char** values, char**) {
      static_cast<std::vector<int>*>(to)->push_back(std::stoi(values[0]));
      return 0;
    };
    if (sqlite3_exec(database_, sql.c_str(), add_row, &column, nullptr) != SQLITE_OK)
      FAIL(sql << ": " << sqlite3_errmsg(database_));
    return column;
  }

  sqlite3* database_ = nullptr;
};

message_view view_of(const std::map<std::string, std::string>& values) {
  message_view view{"", {{"broken", "many"}}, ""};
  for (const auto& [name, value] : values) {
    if (name == "KEY")
      view.key = value;
    else if (name == "TAGS")
      view.headers.emplace_back("tag", value);
    else if (name.starts_with('"'))
      view.headers.emplace_back(std::string_view{name}.substr(1, name.size() - 2), value);
    else
      view.headers.emplace_back(name, value);
  }
  return view;
}

} // namespace

TEST_CASE("random filters and headers give the same verdicts as SQLite") {
  const auto seed = Catch::rngSeed();
  filter_generator generator;
  sqlite_oracle oracle;
  std::vector<std::map<std::string, std::string>> messages(40);
  std::vector<message_view> views;
  for (auto& each : messages) {
    each = generator.message();
    oracle.add(each);
    views.push_back(view_of(each));
  }
  std::map<filter_outcome, int> seen;
  for (int round = 0; round < 5'000; ++round) {
    const auto filter = generator.filter();
    const auto parsed = filter_expression::parse(filter.text);
    if (!parsed)
      FAIL("seed " << seed << ": " << filter.text << ": " << parsed.error().detail);
    const auto expected = oracle.outcomes(filter.sql);
    for (std::size_t i = 0; i < views.size(); ++i) {
      ++seen[expected.at(i)];
      if (parsed->evaluate(views[i]).outcome == expected[i])
        continue;
      CAPTURE(seed, filter.text);
      for (const auto& [name, value] : messages[i])
        UNSCOPED_INFO(name << " is " << sql_string(value));
      FAIL("SQLite gives the outcome " << static_cast<int>(expected[i]));
    }
  }
  CHECK(seen[filter_outcome::matches] > 20'000);
  CHECK(seen[filter_outcome::filtered] > 20'000);
  CHECK(seen[filter_outcome::invalid] > 2'000);
}

} // namespace waybill::test
