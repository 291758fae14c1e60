// The driver for PostgreSQL, over libpqxx 6. The session sends BEGIN and COMMIT itself, so that
// each shares its round trip with another statement.
#include "net/ends/postgresql.hpp"

#include "net/ends/parts.hpp"

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <libpq-fe.h>
#include <map>

namespace waybill {
namespace {

constexpr std::size_t prepared_statements_max = 256;
const std::string begin_text = "BEGIN ISOLATION LEVEL READ COMMITTED";

/// The numbers of the server's built-in types.
enum type_number : pqxx::oid { truth = 16, bytea = 17, int8 = 20, int2 = 21, int4 = 23 };

std::string bytea_text(std::string_view bytes) {
  std::string text(2 + 2 * bytes.size(), '\\');
  char* to = text.data() + 1;
  *to++ = 'x';
  for (const unsigned char byte : bytes) {
    *to++ = "0123456789abcdef"[byte >> 4];
    *to++ = "0123456789abcdef"[byte & 15];
  }
  return text;
}

sql_value value_of(const pqxx::field& field) {
  if (field.is_null())
    return {};
  const std::string_view text{field.c_str(), field.size()};
  const auto type = field.type();
  if (type == truth)
    return std::int64_t{text == "t"};
  if (type == bytea)
    return blob{pqxx::binarystring{field}.str()};
  constexpr pqxx::oid numeric = 1700; // what `sum` gives
  if (type == int2 || type == int4 || type == int8 || type == numeric) {
    std::int64_t number = 0;
    const auto read = std::from_chars(text.data(), text.data() + text.size(), number);
    if (read.ec == std::errc{} && read.ptr == text.data() + text.size())
      return number;
  }
  return std::string{text};
}

sql_rows rows_in(const pqxx::result& answer) {
  sql_rows rows;
  rows.reserve(answer.size());
  for (const auto& each : answer) {
    auto& row = rows.emplace_back();
    row.reserve(each.size());
    for (const auto& field : each)
      row.push_back(value_of(field));
  }
  return rows;
}

/// Values as libpqxx takes a list of them: texts, or null. Points into the values.
class bound_values {
public:
  explicit bound_values(const std::vector<sql_value>& values) {
    made_.reserve(values.size());
    for (const auto& value : values) {
      const auto* text = std::get_if<std::string>(&value);
      if (text && text->find('\0') != std::string::npos)
        throw sql_error{sql_error::kind::other, "PostgreSQL takes no NUL in a text: pass bytes"};
      if (const auto* any = std::get_if<blob>(&value))
        text = &made_.emplace_back(bytea_text(any->bytes));
      else if (const auto* number = std::get_if<std::int64_t>(&value))
        text = &made_.emplace_back(std::to_string(*number));
      pointers_.push_back(text ? text->c_str() : nullptr);
    }
  }
  [[nodiscard]] auto list() const { return pqxx::prepare::make_dynamic_params(pointers_); }

private:
  std::vector<std::string> made_;
  std::vector<const char*> pointers_;
};

/// `('a','17')`, if all values are numbers or plain names, in which nothing has a meaning for SQL.
std::optional<std::string> plain_arguments(const std::vector<sql_value>& values) {
  const auto is_plain = [](char c) {
    return (c >= '-' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || c == '_';
  };
  std::string list;
  for (const auto& value : values) {
    const auto text = sql_bytes(value);
    if (is_null(value) || std::holds_alternative<blob>(value) ||
        !std::ranges::all_of(text, is_plain))
      return std::nullopt;
    list += (list.empty() ? "('" : ",'") + text + '\'';
  }
  return list.empty() ? list : list + ')';
}

/// The server's first line, without its label.
std::string first_line(std::string_view said) {
  said = said.substr(0, said.find('\n'));
  if (said.starts_with("ERROR:  "))
    said.remove_prefix(8);
  return std::string{said};
}

sql_error unreachable(const std::string& name, const std::exception& why) {
  return {sql_error::kind::again,
          failure{ec::unreachable, "no connection to " + name + ": " + first_line(why.what())}};
}

sql_error error_for(const std::string& name, const pqxx::failure& e) {
  using kind = sql_error::kind;
  const auto text = name + " says: " + first_line(e.what());
  const auto* refusal = dynamic_cast<const pqxx::sql_error*>(&e);
  const auto state = refusal ? refusal->sqlstate() : std::string{};
  if (dynamic_cast<const pqxx::unique_violation*>(&e))
    return {kind::exists, text};
  if (dynamic_cast<const pqxx::transaction_rollback*>(&e) || state.starts_with("40") ||
      state == "55P03" || state == "57014") // deadlock; lock_timeout; statement_timeout
    return {kind::again, text};
  if (dynamic_cast<const pqxx::disk_full*>(&e))
    return {kind::again, failure{ec::disk_full, text}};
  // An error without a state is libpq's own: a failed write, after which it still seems connected.
  const bool is_cut = typeid(e) == typeid(pqxx::failure) ||
                      (typeid(e) == typeid(pqxx::sql_error) && state.empty()) ||
                      state.starts_with("08") || state.starts_with("57P");
  // 25006: after a failover the old primary is read-only, and a new connection may find the new.
  if (is_cut || dynamic_cast<const pqxx::broken_connection*>(&e) || state == "25006")
    return unreachable(name, e);
  if (state == "25P02")
    return {kind::other, "a statement failed in " + name +
                             " and the work went on, but the transaction is lost: let the error "
                             "out, or use a SAVEPOINT"};
  return {kind::other, text};
}

class postgresql_session final : public session {
public:
  postgresql_session(const std::string& connection, std::string name)
      : name_{std::move(name)}, connection_{connection}, quiet_{connection_} {
    // Else libpqxx connects again by itself, and the rest of a transaction runs outside of it.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
    connection_.inhibit_reactivation(true);
#pragma GCC diagnostic pop
    connection_.set_client_encoding("UTF8");
    tx_.emplace(connection_);
    const auto facts = tx_->exec1("SELECT pg_backend_pid(), current_setting('synchronous_commit'), "
                                  "current_setting('server_encoding')");
    // Such a database stores any bytes as text, and would fail to give them out as UTF-8.
    if (facts[2].as<std::string>() == "SQL_ASCII")
      connection_.set_client_encoding("SQL_ASCII");
    // A pooler makes up the process id that it tells at the login.
    keeps_statements_ = facts[0].as<int>() == connection_.backendpid();
    // A stricter level stays. SAVEPOINT fails unless the transaction is open and sound, where
    // COMMIT alone would report success.
    const auto level = facts[1].as<std::string>();
    commit_text_ = "SAVEPOINT waybill; SET LOCAL synchronous_commit = " +
                   connection_.quote(level == "off" ? "on" : level) + "; COMMIT";
  }

  void begin() override {
    is_open_ = true;
    run_script(begin_text);
  }

  sql_rows run(const std::string& statement, const std::vector<sql_value>& values) override {
    const bound_values bound{values};
    return translated([&] {
      const auto* name = prepared_name(statement);
      return rows_in(name ? tx_->exec_prepared(*name, bound.list())
                          : tx_->exec_params(statement, bound.list()));
    });
  }

  sql_rows begin_with(const std::string& statement, const std::vector<sql_value>& values) override {
    const auto kept = prepared_.find(statement);
    const auto arguments = kept == prepared_.end() ? std::nullopt : plain_arguments(values);
    if (!arguments)
      return session::begin_with(statement, values);
    is_open_ = true;
    return translated(
        [&] { return rows_in(tx_->exec(begin_text + "; EXECUTE " + kept->second + *arguments)); });
  }

  void run_script(const std::string& statements) override {
    translated([&] {
      tx_->exec(statements);
      return sql_rows{};
    });
  }

  void commit() override {
    run_script(commit_text_);
    is_open_ = false;
  }

  void rollback() noexcept override {
    if (!std::exchange(is_open_, false))
      return;
    try {
      tx_.emplace(connection_); // the work may have closed the old object
      tx_->exec("ROLLBACK");
    } catch (const std::exception&) {
      connection_.disconnect(); // the server rolls back
    }
  }

  [[nodiscard]] sql_dialect dialect() const noexcept override { return sql_dialect::postgresql; }
  [[nodiscard]] std::string name() const override { return name_; }

  [[nodiscard]] std::string home() override {
    const auto* question =
        "SELECT system_identifier || '/' || current_database() FROM pg_control_system()";
    return sql_bytes(run(question, {}).at(0).at(0));
  }

  [[nodiscard]] std::optional<sql_error> caught() const override {
    try {
      throw;
    } catch (const pqxx::failure& e) {
      return connection_.is_open() ? error_for(name_, e) : unreachable(name_, e);
    } catch (const pqxx::usage_error& e) {
      return sql_error{sql_error::kind::other, "the transaction in " + name_ +
                                                   " is Waybill's to commit or abort, but libpqxx "
                                                   "says: " +
                                                   first_line(e.what())};
    } catch (...) {
      return std::nullopt;
    }
  }

  [[nodiscard]] pqxx::transaction_base& handle() { return tx_.value(); }

private:
  template <class Call>
  sql_rows translated(const Call& call) {
    try {
      if (!connection_.is_open())
        throw pqxx::broken_connection{"it was lost"};
      return call();
    } catch (const std::exception& e) {
      if (!connection_.is_open())
        throw unreachable(name_, e);
      if (auto known = caught())
        throw *known;
      throw;
    }
  }

  /// Null: the statement is sent whole each time.
  const std::string* prepared_name(const std::string& statement) {
    if (const auto kept = prepared_.find(statement); kept != prepared_.end())
      return &kept->second;
    if (!keeps_statements_ || prepared_.size() >= prepared_statements_max)
      return nullptr;
    const auto name = "waybill_" + std::to_string(prepared_.size());
    connection_.prepare(name, statement);
    try {
      connection_.prepare_now(name);
    } catch (const std::exception&) {
      connection_.unprepare(name);
      throw;
    }
    return &prepared_.emplace(statement, name).first->second;
  }

  std::string name_;
  pqxx::connection connection_;
  pqxx::quiet_errorhandler quiet_; // the server's notices are not for stderr
  std::optional<pqxx::nontransaction> tx_;
  bool keeps_statements_ = false;
  bool is_open_ = false;
  std::string commit_text_;
  std::map<std::string, std::string> prepared_; // by text: the name
};

/// By libpq's own defaults a server that hangs or is cut off is waited for without end. Options
/// that follow these replace them.
std::string default_options() {
  const std::string keepalives = "keepalives_idle=20 keepalives_interval=5 keepalives_count=4";
  return std::getenv("PGCONNECT_TIMEOUT") ? keepalives : keepalives + " connect_timeout=5";
}

std::string option_value(std::string_view text) {
  std::string quoted = "'";
  for (const char each : text)
    quoted += each == '\'' || each == '\\' ? std::string{'\\', each} : std::string(1, each);
  return quoted + '\'';
}

/// A mistyped URI puts its password where the name or the port belongs, and those go into logs.
bool is_misread(const std::string& keyword, std::string_view value) {
  if (keyword == "port")
    return value.find_first_not_of("0123456789,") != std::string_view::npos;
  return keyword == "dbname" && value.find('@') != std::string_view::npos;
}

} // namespace

postgresql::postgresql(std::string connection) : connection_{std::move(connection)} {
  // libpq's reason is left out: it quotes the text, which may have a password.
  const std::unique_ptr<PQconninfoOption, decltype(&PQconninfoFree)> options{
      PQconninfoParse(connection_.c_str(), nullptr), PQconninfoFree};
  const client_error unreadable{{ec::bad_argument,
                                 "libpq cannot read the text that names the database: "
                                 "write `dbname=shop host=db1`, or `postgresql://db1/shop`"}};
  if (!options)
    throw client_error{unreadable};
  connection_ = default_options();
  for (const auto* each = options.get(); each->keyword; ++each) {
    const std::string keyword = each->keyword;
    if (!each->val)
      continue;
    if (is_misread(keyword, each->val))
      throw client_error{unreadable};
    connection_ += ' ' + keyword + '=' + option_value(each->val);
    has_password_ = has_password_ || keyword.ends_with("password");
    if (keyword == "service" || keyword == "dbname" || keyword == "host" || keyword == "port")
      name_ += (name_.empty() ? "" : " ") + keyword + '=' + each->val;
  }
  name_.insert(0, "postgresql:");
}

std::unique_ptr<session> postgresql::operator()() const {
  try {
    return std::make_unique<postgresql_session>(connection_, name_);
  } catch (const std::exception& e) {
    throw unreachable(name_, e);
  }
}

postgresql::handle postgresql::handle_of(session& db) {
  return dynamic_cast<postgresql_session&>(db).handle();
}

std::int64_t put(pqxx::transaction_base& tx, const std::string& topic, const outgoing_message& m,
                 const log_sink& log) {
  const auto name = [&] { return std::string{"postgresql:dbname="} + tx.conn().dbname(); };
  const auto run = [&](const std::string& text, const std::vector<sql_value>& values) {
    try {
      return rows_in(tx.exec_params(text, bound_values{values}.list()));
    } catch (const pqxx::undefined_function&) {
      throw ends::no_tables(name());
    }
  };
  return ends::put_by({sql_dialect::postgresql, run, name}, topic, m, log);
}

} // namespace waybill
