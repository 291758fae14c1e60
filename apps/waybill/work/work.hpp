// What `waybill consume` does with each message when it does not write it out: a command, a worker,
// a server, and an inbox around any of these. Source: docs/outbox.md.
#pragma once

#include "apps/waybill/consume/consume.hpp"
#include "apps/waybill/work/shell_command.hpp"

#include <memory>

namespace waybill::cli {

/// An attempt that counts.
struct work_failure {
  std::string told;   ///< the kind of failure, as a clause: `the command ended with exit status 3`
  std::string kind;   ///< the same in short, by which failures are counted: `exit status 3`
  std::string said;   ///< the other side's last words; may be empty
  std::string reason; ///< for the dead letter
  bool is_for_good = false;
};

/// Nobody is there to do the work just now. This says nothing about the message, which is tried
/// again without an attempt being counted. The text is a clause.
struct not_there : std::runtime_error {
  using runtime_error::runtime_error;
};

/// No message can be worked on, and waiting will not help. The text is a clause.
struct cannot_work : std::runtime_error {
  using runtime_error::runtime_error;
};

class message_work {
public:
  message_work() = default;
  message_work(const message_work&) = delete;
  message_work& operator=(const message_work&) = delete;
  virtual ~message_work() = default;

  /// Blocks until the work has ended. Any thread; `jobs` at once.
  /// @returns nothing: the work is done @throws not_there, cannot_work
  [[nodiscard]] virtual std::optional<work_failure> on(const message& m) = 0;
  /// As `on`, for several at once. @returns whether all are done. False says nothing about any one
  ///   of them: give each to `on`
  [[nodiscard]] virtual bool on_all(std::span<const message>) { return false; }
  /// How many messages were found to be done before, and were not worked on.
  [[nodiscard]] virtual std::uint64_t repeats() const { return 0; }
};

// `c` and `s` outlive what these return.
/// `--exec`: a process for each message.
[[nodiscard]] std::unique_ptr<message_work> work_by_command(context& c, const consume_settings& s);
/// `--worker`: a process for each job, a line for each message.
[[nodiscard]] std::unique_ptr<message_work> work_by_worker(context& c, const consume_settings& s);
/// `--post`: a request for each message. @throws usage_error, client_error
[[nodiscard]] std::unique_ptr<message_work> work_by_server(const consume_settings& s);
/// `--inbox`: `inner` gets only the messages that the inbox does not have.
/// @throws usage_error, client_error
[[nodiscard]] std::unique_ptr<message_work> work_behind_inbox(context& c, client& depot,
                                                              const consume_settings& s,
                                                              std::unique_ptr<message_work> inner);

/// Runs `--exec` once, as `message_work::on`. @param output as for `run`
[[nodiscard]] std::optional<work_failure> run_exec(context& c, const consume_settings& s,
                                                   const message& m, const stream_reader& output);

/// The headers of W3C Trace Context. Empty: the message has none that can be sent on.
struct trace_context {
  std::string parent, state; ///< printable ASCII; no `state` without a `parent`
};
[[nodiscard]] trace_context trace_context_of(const message& m);

/// How a process has ended, as a failed attempt. @param who `the command`
[[nodiscard]] work_failure failure_of_process(const std::string& who, const command_failure& how,
                                              const std::string& said, const consume_settings& s);
/// The message as `--format json` has it, with `topic`, `group`, `log` and `place`: one line of
/// ASCII, with its newline.
[[nodiscard]] std::string work_line(const message& m, const std::string& group);

} // namespace waybill::cli
