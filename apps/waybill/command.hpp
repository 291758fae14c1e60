// The parts that all commands share: the global options, the exit status, and error reports.
#pragma once

#include "apps/waybill/common/access.hpp"
#include "apps/waybill/common/console.hpp"
#include "apps/waybill/common/options.hpp"
#include "apps/waybill/common/presence.hpp"
#include "apps/waybill/common/text.hpp"
#include "net/admin/argument.hpp"
#include "net/admin/filters.hpp"
#include "net/admin/operation.hpp"
#include "net/admin/seeking.hpp"
#include "net/client/client.hpp"

#include <functional>
#include <optional>
#include <string>

namespace waybill::cli {

/// 0 only if everything that was asked for was done.
enum class status : int { done = 0, failed = 1, usage = 2, given_up = 3, alarmed = 4 };

struct context {
  std::string servers; ///< as named; after `connect`, the servers that were used
  cli::access as;
  bool json_wanted = false;
  std::optional<milliseconds> timeout; ///< of one call, looking for a node included
  std::string ledger;                  ///< as in `client_options`
  console err{console::style::text};
  std::function<status()> run; ///< the chosen command, set by its callback
  /// Of common/queue_names.hpp: `--vhost`, and the argument that may hold a queue's name.
  std::optional<std::string> queue_vhost{};
  std::string* named_topic = nullptr;
  std::string* named_group = nullptr; ///< of common/group_names.hpp

  /// @throws client_error `unreachable`, at once, when all servers are on this machine and nothing
  ///   listens there. Not if a node was just started, or `timeout` is given
  [[nodiscard]] client connect();
  /// The same for a command that has work to do while no node is there: looks for none.
  [[nodiscard]] client connect_later();

private:
  void expect_node();
  bool told_of_start_ = false;
};

/// Empty: the text is no list of servers.
[[nodiscard]] std::vector<place> places_of(const std::string& servers);
/// `{"error": {"code", "detail", "retry"}}` or a line for people, on standard error.
void report_error(context& c, std::string_view code, const std::string& detail, bool retry);
/// The same with `effect` and `remedy`, for the messages that `which` names.
void report_unconfirmed(context& c, const std::string& which, const failure& why);
/// Prints the object with `--json`, the text for people without.
void answer(const context& c, const json& object, const std::string& text);

/// Checks of an option's value that say in words what is wanted, and what was given.
[[nodiscard]] described_check whole_number(std::uint64_t low, std::uint64_t high);
[[nodiscard]] described_check number(double low, double high);
/// Checks the name of a topic or a group.
[[nodiscard]] described_check name_of_something();
/// Adds the option of a row of a request's table (net/admin/requests.hpp).
option_spec* add_argument(command_spec& app, admin::argument row);
/// The same for every row that has an option.
void add_arguments(command_spec& app, const admin::argument_list& table);
/// `--no-NAME`, for a setting whose flag has been added.
void add_negation(command_spec& app, std::string_view setting, std::function<void()> turn_off);
/// An option whose value is a span of time; a wrong one is wrong usage. A bare number is seconds,
/// in every command.
option_spec* add_duration(command_spec& app, const std::string& names,
                          std::optional<milliseconds>& target, const std::string& description);
/// Likewise a size, as in config/amounts.hpp.
option_spec* add_size(command_spec& app, const std::string& names,
                      std::optional<std::uint64_t>& target, const std::string& description);
/// `--ledger FILE`, for commands whose client publishes or consumes.
void add_ledger(command_spec& app, context& c);
/// Why the ledger file is incomplete; empty: the file is complete, or none is kept.
[[nodiscard]] std::string ledger_trouble(client& depot);
/// An option whose value is a span of time, or a time.
option_spec* add_when(command_spec& app, const std::string& names, std::optional<when>& target,
                      const std::string& description);
/// `--compress` or `--compress=LEVEL`. The option is a flag, so the next word is never taken for
/// the level. `level` stays 0 unless the option is given.
option_spec* add_compress(command_spec& app, int& level);
/// Sets the compression that `--compress` asked for.
void compress(producer_options& options, int level);
/// Call before using a group that may be new. A new group is announced, since a mistyped name makes
/// one too. The group begins at `start.target`; empty: at the oldest message.
/// @param policy if the group is created here, it has this filter and expiry from the start
/// @returns whether the group is new
bool begin_group(context& c, client& depot, const seek_wish& start, const policy_change& policy);
/// Makes the group if it does not exist. @returns a sentence, with a space before it, on the
/// messages that the log has and the group does not get; empty: there are none, or nobody can tell
[[nodiscard]] std::string missed_by_new_group(client& depot, const std::string& topic,
                                              const std::string& group,
                                              const policy_change& policy = {});
/// As `filter_of`, but what is wrong is wrong usage. @throws usage_error
[[nodiscard]] std::optional<std::string> checked_filter(const filter_request& request);
/// Asks on the terminal. @throws usage_error when there is no terminal
[[nodiscard]] bool confirmed_by_user(const std::string& question);

/// The program, with its global options and all commands. `c` outlives it.
[[nodiscard]] std::unique_ptr<command_spec> all_commands(context& c);
/// Parses the arguments, runs the chosen command, and reports its error.
[[nodiscard]] status run_command_line(context& c, int argc, char** argv);
// Each adds its commands to `app`.
void add_topic_commands(command_spec& app, context& c);
void add_publish_command(command_spec& app, context& c);
void add_consume_command(command_spec& app, context& c);
void add_browse_command(command_spec& app, context& c);
void add_export_command(command_spec& app, context& c);
void add_import_command(command_spec& app, context& c);
void add_copy_command(command_spec& app, context& c);
void add_group_commands(command_spec& app, context& c);
void add_seek_command(command_spec& group, context& c);  ///< of `group`
void add_purge_command(command_spec& topic, context& c); ///< of `topic`
void add_dlq_commands(command_spec& app, context& c);
void add_trash_commands(command_spec& app, context& c);
void add_transaction_commands(command_spec& app, context& c);
void add_audit_command(command_spec& app, context& c);
void add_verify_command(command_spec& app, context& c);
void add_lost_command(command_spec& app, context& c);
void add_restore_command(command_spec& app, context& c);
void add_trace_command(command_spec& app, context& c);
void add_alarms_command(command_spec& app, context& c);
void add_backup_commands(command_spec& app, context& c);
void add_bench_commands(command_spec& app, context& c);
void add_user_commands(command_spec& app, context& c);
void add_user_views(command_spec& user, context& c); ///< of `user`: the commands that only read
void add_login_commands(command_spec& app, context& c);
void add_certs_commands(command_spec& app, context& c);
void add_node_commands(command_spec& app, context& c);
void add_connection_commands(command_spec& app, context& c);
void add_partition_commands(command_spec& app, context& c);
void add_rebalance_command(command_spec& app, context& c);
void add_relay_command(command_spec& app, context& c);
void add_outbox_commands(command_spec& app, context& c);
void add_inbox_commands(command_spec& app, context& c);
void add_amqp_commands(command_spec& app, context& c);
void add_definition_commands(command_spec& app, context& c);
void add_cluster_commands(command_spec& app, context& c);

} // namespace waybill::cli
