// Runs the statements of `--sql` as the handler of `consume_once`.
#include "apps/waybill/work/sql_work.hpp"

#include "apps/waybill/common/text.hpp"
#include "apps/waybill/work/last_line.hpp"
#include "net/ends/tables.hpp"

namespace waybill::cli {

namespace {

database database_for_statements(const consume_settings& s) {
  auto options = s.db_options;
  options.work_timeout = s.exec_timeout;
  return [open = database_from(s.inbox, missing_file::refuse, options)] {
    auto db = open();
    // SQLite enforces them only for a connection that asks, and --sql takes no PRAGMA.
    if (db->dialect() == sql_dialect::sqlite)
      db->run_script("PRAGMA foreign_keys = ON");
    return db;
  };
}

} // namespace

sql_work::sql_work(context& c, const consume_settings& s)
    : c_{c}, s_{s}, where_{database_for_statements(s)} {
  const auto db = where_();
  for (const auto& each : s.sql)
    statements_.emplace_back(each, db->dialect());
  make_tables(*db); // a statement may write to the outbox
  for (const auto& each : statements_)
    each.check(*db);
}

std::uint64_t sql_work::consume(client& depot, const consume_options& options,
                                const failure_handler& failed) {
  const auto work = [this, &failed](const message& m, any_step& step) {
    try {
      for (const auto& each : statements_)
        each.run(step.sql(), m, step.id());
    } catch (const sql_error& e) {
      // All other errors are the database's own, and the library knows what follows from them.
      if (e.code() != ec::bad_argument)
        throw;
      const auto said = printable(e.what(), last_line::characters_max);
      failed(m, {"the statement failed", "statement failed", said, said});
    }
  };
  once_options once;
  once.consume = options;
  once.together = s_.together.value_or(1);
  once.log = [this](const std::string& line) { c_.err.note(line); };
  once.counts = &counts_;
  return consume_once(depot, s_.topic, s_.named_group, where_, work, once);
}

} // namespace waybill::cli
