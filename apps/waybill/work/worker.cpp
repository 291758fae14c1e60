// The work of `--worker`: what a worker's answer or end means for the message.
#include "apps/waybill/common/text.hpp"
#include "apps/waybill/work/idle_ones.hpp"
#include "apps/waybill/work/work.hpp"
#include "apps/waybill/work/worker_process.hpp"

#include <atomic>

namespace waybill::cli {

namespace {

constexpr std::string_view never_word = "never";
/// The shell reports a program that a signal has ended with a status above this.
constexpr int own_status_max = 128;

class worker_work : public message_work {
public:
  worker_work(context& c, const consume_settings& s) : c_{c}, s_{s} {}

  ~worker_work() override {
    std::vector<std::unique_ptr<worker_process>> all;
    while (auto one = idle_.take()) {
      one->close_input();
      all.push_back(std::move(one));
    }
    const auto closed = std::chrono::steady_clock::now();
    for (const auto& each : all)
      each->finish(closed);
  }

  std::optional<work_failure> on(const message& m) override {
    const auto line = s_.together ? array_line({&m, 1}) : work_line(m, s_.group);
    // A worker may have ended since its last message, which is not this message's fault.
    if (auto worker = idle_.take(); worker && worker->is_in_step())
      if (const auto reply = worker->ask(line); reply.was_read)
        return judge(std::move(worker), reply);
    auto worker = start();
    const auto reply = worker->ask(line);
    if (!reply.was_read)
      throw_for_unread(reply);
    return judge(std::move(worker), reply);
  }

  bool on_all(std::span<const message> all) override {
    auto worker = idle_.take();
    try {
      if (!worker || !worker->is_in_step())
        worker = start();
    } catch (const cannot_work&) {
      return false; // `on` meets the same, and tells it
    }
    const auto reply = worker->ask(array_line(all));
    if (!reply.was_read)
      return false;
    const auto failed = judge(std::move(worker), reply);
    if (failed && !has_told_of_parting_.exchange(true))
      c_.err.note(counted(all.size(), "message") + " are retried one by one, because " +
                  failed->told + ".");
    return !failed;
  }

private:
  [[nodiscard]] std::string array_line(std::span<const message> all) const {
    std::string line = "[";
    for (const auto& each : all) {
      line += work_line(each, s_.group);
      line.back() = ',';
    }
    line.back() = ']';
    return line + '\n';
  }

  std::unique_ptr<worker_process> start() {
    try {
      return std::make_unique<worker_process>(
          shell_command{s_.worker, s_.exec_timeout},
          [this](std::string_view bytes) { c_.err.pass(bytes); });
    } catch (const not_started& e) {
      throw cannot_work{"the worker cannot be started: " + std::string{e.what()}};
    }
  }

  /// A program that has never read a line is most likely the wrong one. A program that has may lack
  /// its database for a while.
  [[noreturn]] void throw_for_unread(const worker_reply& reply) const {
    const auto what = reply.answer ? "the worker wrote `" + printable(*reply.answer, 80) + "`"
                                   : failure_of_process("the worker", reply.end, {}, s_).told;
    const auto text =
        what + " before it had read a message" + (reply.said.empty() ? "" : ": " + reply.said);
    const bool is_own_doing =
        reply.answer || (reply.end.status >= 0 && reply.end.status <= own_status_max);
    if (is_own_doing && !has_read_)
      throw cannot_work{text};
    throw not_there{text};
  }

  /// Only a worker that keeps to the protocol stays. After a stray line its later answers would be
  /// taken for those to other messages.
  std::optional<work_failure> judge(std::unique_ptr<worker_process> worker,
                                    const worker_reply& reply) {
    has_read_ = true;
    if (!reply.answer)
      return failure_of_process("the worker", reply.end, reply.said, s_);
    if (*reply.answer == "ok" || *reply.answer == "ok\r") {
      idle_.keep(std::move(worker));
      return std::nullopt;
    }
    last_line cut;
    cut.add(*reply.answer);
    const auto answer = cut.text();
    if (answer.substr(0, answer.find(' ')) == never_word) {
      idle_.keep(std::move(worker));
      const auto why = without_controls(answer.substr(never_word.size()));
      return work_failure{"the worker answered `never`", "never", why, why.empty() ? answer : why,
                          true};
    }
    return work_failure{"the worker did not answer `ok`", "another answer", answer,
                        answer.empty() ? "an empty answer" : answer};
  }

  context& c_;
  const consume_settings& s_;
  idle_ones<worker_process> idle_;
  std::atomic<bool> has_read_ = false; ///< some worker has read a message
  std::atomic<bool> has_told_of_parting_ = false;
};

} // namespace

std::unique_ptr<message_work> work_by_worker(context& c, const consume_settings& s) {
  return std::make_unique<worker_work>(c, s);
}

} // namespace waybill::cli
