// The driver for PostgreSQL, over libpqxx. The session sends BEGIN and COMMIT itself, so that
// each shares its round trip with another statement.
#include "net/ends/postgresql.hpp"

#include "net/ends/call_watchdog.hpp"
#include "net/ends/parts.hpp"
#include "net/ends/postgresql_connection.hpp"
#include "net/ends/postgresql_values.hpp"

#include <algorithm>
#include <cstdlib>
#include <libpq-fe.h>
#include <map>

namespace waybill {
namespace {

constexpr std::size_t prepared_statements_max = 256;
constexpr std::chrono::seconds connect_timeout{5}; ///< for each address
/// The sum of two of them fits into the 31 bits that the server and the kernel have for a timeout.
constexpr milliseconds timeout_max = std::chrono::days{12};
/// SAVEPOINT fails unless the transaction is open and sound, where COMMIT alone would report
/// success. A stricter level stays, whether it is the server's or the handler's.
const std::string commit_text =
    "SAVEPOINT waybill; SELECT set_config('synchronous_commit', 'on', true) WHERE "
    "current_setting('synchronous_commit') = 'off'; COMMIT";

using ends::bound_values;
using ends::call_watchdog;
using ends::plain_arguments;
using ends::rows_in;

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

sql_error outage(sql_error error) {
  error.is_outage = true;
  return error;
}

/// A quota has no SQLSTATE of its own, and a server that panics leaves only its words. Both ends of
/// the line are compared, since other errors quote the message's data.
bool says_no_space(std::string_view said) {
  said = said.substr(0, said.find('\n'));
  return (said.starts_with("ERROR:  could not ") || said.starts_with("PANIC:  could not ")) &&
         (said.ends_with(": No space left on device") || said.ends_with(": Disk quota exceeded"));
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
  if (dynamic_cast<const pqxx::disk_full*>(&e) || says_no_space(e.what()))
    return {kind::again, failure{ec::disk_full, text}};
  // 25006: after a failover the old primary is read-only, and a new connection may find the new.
  // Hosted servers also turn read-only when they are full. Then: no descriptors; an I/O error.
  if (state == "25006" || state == "53000" || state == "58030")
    return outage(unreachable(name, e));
  // An error without a state is libpq's own: a failed write, after which it still seems connected.
  const bool is_cut = typeid(e) == typeid(pqxx::failure) ||
                      (typeid(e) == typeid(pqxx::sql_error) && state.empty()) ||
                      state.starts_with("08") || state.starts_with("57P");
  if (is_cut || dynamic_cast<const pqxx::broken_connection*>(&e))
    return unreachable(name, e);
  if (state == "25P02")
    return {kind::other, "a statement failed in " + name +
                             " and the handler continued, but the transaction is aborted: let the "
                             "exception propagate, or use a SAVEPOINT"};
  return {kind::other, text};
}

class postgresql_session final : public session {
public:
  postgresql_session(const std::string& connection, std::string name, postgresql_options options,
                     std::shared_ptr<std::atomic<bool>> has_given_up)
      : name_{std::move(name)}, options_{std::move(options)}, has_given_up_{std::move(
                                                                  has_given_up)},
        connection_{connection}, watchdog_{connection_.sock(), connection_.canceller(),
                                           options_.is_stopping} {
    guarded(sql_timeout::routine, cancellation::allowed, [&] { return set_up(); });
  }

  void begin() override {
    is_open_ = true;
    run_script(begin_text_);
  }

  sql_rows run(const std::string& statement, const std::vector<sql_value>& values) override {
    const bound_values bound{values};
    return guarded(timeout_, cancellation::allowed, [&] {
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
    return guarded(timeout_, cancellation::allowed, [&] {
      return rows_in(tx_->exec(begin_text_ + "; EXECUTE " + kept->second + *arguments));
    });
  }

  void run_script(const std::string& statements) override {
    guarded(timeout_, cancellation::allowed, [&] {
      tx_->exec(statements);
      return sql_rows{};
    });
  }

  void commit() override {
    is_lent_ = false;
    // A cancelled wait for a synchronous replica would show others a commit that it lacks.
    guarded(sql_timeout::routine, cancellation::forbidden, [&] {
      tx_->exec(commit_text);
      return sql_rows{};
    });
    is_open_ = false;
  }

  void rollback() noexcept override {
    is_lent_ = false;
    if (!std::exchange(is_open_, false))
      return;
    try {
      guarded(sql_timeout::routine, cancellation::forbidden, [&] {
        tx_.emplace(connection_); // the work may have closed the old object
        tx_->exec("ROLLBACK");
        return sql_rows{};
      });
    } catch (const std::exception&) {
      connection_.disconnect(); // the server rolls back
    }
  }

  void use_timeout(sql_timeout which) noexcept override { timeout_ = which; }

  [[nodiscard]] sql_dialect dialect() const noexcept override { return sql_dialect::postgresql; }
  [[nodiscard]] std::string name() const override { return name_; }

  [[nodiscard]] std::string home() override {
    const auto* question =
        "SELECT system_identifier || '/' || current_database() FROM pg_control_system()";
    return sql_bytes(run(question, {}).at(0).at(0));
  }

  [[nodiscard]] std::optional<sql_error> caught() const override {
    if (auto late = missed_deadline())
      return late;
    try {
      throw;
    } catch (const pqxx::failure& e) {
      return connection_.is_open() ? error_for(name_, e) : lost(e);
    } catch (const pqxx::usage_error& e) {
      return sql_error{sql_error::kind::other,
                       "only Waybill may commit or abort the transaction in " + name_ +
                           ", but libpqxx says: " + first_line(e.what())};
    } catch (...) {
      // A handler may have wrapped the error into an exception of its own.
      if (const auto said = connection_.last_error(); says_no_space(said))
        return error_for(name_, pqxx::failure{std::string{said}});
      return std::nullopt;
    }
  }

  /// Calls through the handle are not seen here, so one deadline covers all of them.
  [[nodiscard]] pqxx::transaction_base& handle() {
    is_lent_ = is_open_;
    if (is_lent_ && !missed_deadline())
      arm(sql_timeout::work, cancellation::allowed);
    return tx_.value();
  }

private:
  using cancellation = call_watchdog::cancellation;

  sql_rows set_up() {
    connection_.set_client_encoding("UTF8");
    tx_.emplace(connection_);
    const auto facts = tx_->exec1("SELECT pg_backend_pid(), current_setting('server_encoding'), "
                                  "current_setting('idle_in_transaction_session_timeout')");
    // Such a database stores any bytes as text, and would fail to give them out as UTF-8.
    if (facts[1].as<std::string>() == "SQL_ASCII")
      connection_.set_client_encoding("SQL_ASCII");
    // A pooler makes up the process id that it tells at the login.
    keeps_statements_ = facts[0].as<int>() == connection_.backendpid();
    // The server may never hear that a connection was given up, and would keep its locks.
    if (facts[2].as<std::string>() == "0")
      begin_text_ += "; SET LOCAL idle_in_transaction_session_timeout = " +
                     std::to_string((options_.work_timeout + options_.timeout).count());
    return {};
  }

  [[nodiscard]] milliseconds duration_of(sql_timeout which) const {
    return which == sql_timeout::work ? options_.work_timeout : options_.timeout;
  }

  void arm(sql_timeout which, cancellation how) {
    armed_ = which;
    watchdog_.arm(duration_of(which), how);
  }

  /// Ends the current deadline. @returns the error, if this or an earlier one was missed
  [[nodiscard]] std::optional<sql_error> missed_deadline() const {
    using verdict = call_watchdog::verdict;
    const auto found = watchdog_.disarm();
    if (found == verdict::in_time)
      return std::nullopt;
    if (options_.is_stopping && options_.is_stopping())
      *has_given_up_ = true;
    const auto limit = std::to_string(duration_of(armed_).count()) + " ms";
    const auto text =
        found == verdict::stopped  ? name_ + " did not answer while this program was stopping"
        : found == verdict::silent ? "no answer from " + name_ + " within " + limit
                                   : "a statement in " + name_ + " was cancelled after " + limit;
    sql_error error{sql_error::kind::again, failure{ec::unreachable, text}};
    error.is_outage = found != verdict::too_slow || armed_ != sql_timeout::work;
    return error;
  }

  [[nodiscard]] sql_error lost(const std::exception& why) const {
    const auto error = unreachable(name_, why);
    return says_no_space(connection_.last_error()) ? outage(error) : error;
  }

  /// Runs the call under a deadline, and translates what it throws.
  template <class Call>
  sql_rows guarded(sql_timeout which, cancellation how, const Call& call) {
    expect_in_time();
    arm(which, how);
    sql_rows rows;
    try {
      if (!connection_.is_open())
        throw pqxx::broken_connection{"it was lost"};
      rows = call();
    } catch (const std::exception& e) {
      const auto known = connection_.is_open() ? caught() : lost(e);
      end_call();
      if (known)
        throw *known;
      throw;
    }
    end_call();
    return rows;
  }

  void end_call() {
    expect_in_time();
    if (is_lent_)
      arm(sql_timeout::work, cancellation::allowed);
  }

  /// A request to cancel may still be under way, and would hit a later statement.
  void expect_in_time() {
    if (const auto late = missed_deadline()) {
      connection_.disconnect();
      throw *late;
    }
  }

  /// Null: the statement is sent whole each time.
  const std::string* prepared_name(const std::string& statement) {
    if (const auto kept = prepared_.find(statement); kept != prepared_.end())
      return &kept->second;
    if (!keeps_statements_ || prepared_.size() >= prepared_statements_max)
      return nullptr;
    const auto name = "waybill_" + std::to_string(prepared_.size());
    connection_.prepare_on_server(name, statement);
    return &prepared_.emplace(statement, name).first->second;
  }

  std::string name_;
  postgresql_options options_;
  std::shared_ptr<std::atomic<bool>> has_given_up_;
  ends::server_connection connection_;
  mutable call_watchdog watchdog_;
  std::optional<pqxx::nontransaction> tx_;
  sql_timeout timeout_ = sql_timeout::work, armed_ = sql_timeout::routine;
  bool keeps_statements_ = false;
  bool is_open_ = false;
  bool is_lent_ = false; ///< the open transaction's handle was given out
  std::string begin_text_ = "BEGIN ISOLATION LEVEL READ COMMITTED";
  std::map<std::string, std::string> prepared_; // by text: the name
};

/// With these the kernel notices a vanished machine long before `work_timeout`. Options that follow
/// replace them.
std::string default_options(milliseconds timeout) {
  const auto tcp = "keepalives_idle=5 keepalives_interval=2 keepalives_count=3 tcp_user_timeout=" +
                   std::to_string(timeout.count());
  const auto connecting =
      std::min(std::chrono::ceil<std::chrono::seconds>(timeout), connect_timeout);
  return std::getenv("PGCONNECT_TIMEOUT")
             ? tcp
             : tcp + " connect_timeout=" + std::to_string(connecting.count());
}

postgresql_options with_checked_timeouts(postgresql_options options) {
  for (auto* each : {&options.timeout, &options.work_timeout}) {
    if (each->count() <= 0)
      throw client_error{{ec::bad_argument, "a timeout for PostgreSQL must be at least 1 ms"}};
    *each = std::min(*each, timeout_max);
  }
  return options;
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

postgresql::postgresql(std::string connection, postgresql_options options)
    : connection_{std::move(connection)}, options_{with_checked_timeouts(std::move(options))} {
  // libpq's reason is left out: it quotes the text, which may have a password.
  const std::unique_ptr<PQconninfoOption, decltype(&PQconninfoFree)> parsed{
      PQconninfoParse(connection_.c_str(), nullptr), PQconninfoFree};
  const client_error unreadable{
      {ec::bad_argument, "libpq cannot parse the connection string: write `dbname=shop host=db1`, "
                         "or `postgresql://db1/shop`"}};
  if (!parsed)
    throw client_error{unreadable};
  connection_ = default_options(options_.timeout);
  for (const auto* each = parsed.get(); each->keyword; ++each) {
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
    if (*has_given_up_)
      throw pqxx::broken_connection{"this program is stopping"};
    return std::make_unique<postgresql_session>(connection_, name_, options_, has_given_up_);
  } catch (const std::exception& e) {
    if (options_.is_stopping && options_.is_stopping())
      *has_given_up_ = true;
    if (const auto* known = dynamic_cast<const sql_error*>(&e); known && known->is_outage)
      throw;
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
