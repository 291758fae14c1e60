// `waybill export`: messages into a file, a line each, as `waybill import` takes them.
#include "apps/waybill/browse/browse_text.hpp"
#include "apps/waybill/command.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/queue_names.hpp"
#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/common/text.hpp"
#include "apps/waybill/export/export_file.hpp"
#include "net/admin/message_json.hpp"

#include <atomic>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <thread>
#include <unistd.h>

namespace waybill::cli {

namespace {

constexpr const char* export_explanation =
    R"(Example:
  waybill export orders orders.jsonl
  waybill export orders --key order-17 | gzip > order-17.jsonl.gz
  waybill import other-orders orders.jsonl

Writes all messages in the log, including those that every group has settled. Nothing is consumed,
and no group is needed. Each message is a line of JSON, as written by `consume --format json`, with
id, key, headers, published, deliver_at, expires and body. Bytes that are not UTF-8 are written as
key_base64 and body_base64.

Of prepared messages, only committed ones are written. At an undecided message the export waits for
up to 5 seconds, or --timeout. Then that partition ends there and the exit status is 1, so that a
later run continues with that message.

If FILE exists, the export is appended to it: the same command resumes an interrupted run, or adds
the messages published since. It stops after the messages that existed when it started. A file from
before a restore, or from another topic of that name, is refused.

Exit status: 0 everything was written; 1 something is missing, as the error message explains.)";

constexpr std::size_t exported_at_once = 1 << 20;
constexpr milliseconds decision_timeout{5'000}, decision_poll_interval{100};

struct export_settings {
  std::string topic, file = "-";
  std::optional<std::uint32_t> partition;
  std::optional<std::string> key;
};

class export_run {
public:
  export_run(context& c, export_settings s) : c_{c}, s_{std::move(s)} {}

  status run() {
    if (s_.file != "-")
      go_on_in_file();
    client depot = c_.connect();
    const auto topic = depot.describe_topic(s_.topic);
    if (before_.messages > 0)
      must_be_the_same(depot, topic);
    for (const auto& [partition, place] : before_.places)
      if (const auto& its = topic.partitions.at(partition).compaction;
          its.removed > 0 && place < its.horizon)
        c_.err.note("Warning: " + partition_text(s_.topic, partition) +
                    " was compacted since the last export, so the file may lack tombstones: use a "
                    "new file to get the table.");
    start_ = std::chrono::steady_clock::now();
    {
      std::optional<progress> shown;
      if (out_ || ::isatty(STDOUT_FILENO) != 1) // else the text would run into the messages
        shown.emplace(c_.err, [this] { return progress_text({count_, "message", seconds()}); });
      depot.browse(s_.topic, options(), [this](const browsed_message& m) { return take(m); });
      await_decisions(depot, topic);
      write();
    }
    if (out_ && trouble_.empty())
      make_it_last();
    tell();
    return trouble_.empty() ? status::done : status::failed;
  }

private:
  /// @returns whether to go on
  bool take(const browsed_message& m) {
    rolled_back_ += m.transaction == transaction_state::rolled_back ? 1 : 0;
    unknown_ += m.transaction == transaction_state::unknown ? 1 : 0;
    if (m.transaction != transaction_state::committed)
      return true;
    text_ += json_line(message_json(s_.topic, m));
    ++waiting_;
    return text_.size() < exported_at_once || write();
  }

  /// Continues the partitions that have stopped at undecided messages, up to their ends in `topic`.
  void await_decisions(client& depot, const topic_info& topic) {
    const auto timeout = c_.timeout.value_or(decision_timeout);
    auto deadline = std::chrono::steady_clock::now() + timeout;
    for (;;) {
      std::erase_if(held_, [&topic](const auto& each) {
        const auto& p = topic.partitions.at(each.first);
        return p.state == "leading" && each.second >= p.next_offset;
      });
      if (held_.empty() || !trouble_.empty() || std::chrono::steady_clock::now() >= deadline)
        return;
      std::this_thread::sleep_for(decision_poll_interval);
      const auto before = std::exchange(held_, {});
      for (const auto& [partition, offset] : before) {
        auto rest = options();
        rest.partition = partition;
        rest.places = {{partition, offset}};
        depot.browse(s_.topic, rest, [this](const browsed_message& m) { return take(m); });
      }
      if (held_ != before)
        deadline = std::chrono::steady_clock::now() + timeout;
    }
  }

  /// Why prepared messages are missing; empty: none is.
  [[nodiscard]] std::string transactions_trouble() const {
    std::string text;
    if (!held_.empty())
      text = undecided_text(s_.topic, held_.begin()->first, held_.begin()->second) +
             (held_.size() > 1
                  ? " The same holds in " + counted(held_.size() - 1, "other partition") + "."
                  : "") +
             " Run the export again after the decision.";
    if (unknown_ > 0)
      text += (text.empty() ? "" : " ") + counted(unknown_, "prepared message") +
              " omitted, because their outcome is no longer known: `waybill browse` shows them.";
    return text;
  }

  void go_on_in_file() {
    auto before = continue_export(s_.file, s_.topic);
    if (!before)
      throw client_error{before.error()};
    before_ = *std::move(before);
    out_.emplace(s_.file, output_file::opening::go_on);
  }

  /// After a restore, or in another topic of that name, other messages have the same ids.
  void must_be_the_same(client& cluster, const topic_info& topic) const {
    bool is_same = topic.created <= before_.written;
    for (const auto& [partition, place] : before_.places)
      is_same = is_same && partition < topic.partitions.size() &&
                (topic.partitions[partition].state == "offline" ||
                 (place <= topic.partitions[partition].next_offset &&
                  has_same_past(cluster, partition, place)));
    if (!is_same)
      throw client_error{
          {ec::bad_argument, "`" + s_.file +
                                 "` has messages of an earlier topic that was also named " +
                                 s_.topic + ", or from before a restore: use another file."}};
  }

  /// Compares the time of the file's last message with the log's. If the log has dropped that
  /// message, the one before it must not be newer.
  [[nodiscard]] bool has_same_past(client& cluster, std::uint32_t partition,
                                   message_offset place) const {
    const auto published = before_.last_published.find(partition);
    for (auto end = place; published != before_.last_published.end() && end > message_offset{};) {
      const auto page = cluster.browse_page(s_.topic, partition,
                                            {.from = browse_question::start::before,
                                             .offset = end,
                                             .messages_max = 1,
                                             .only_places = true});
      if (!page.messages.empty()) {
        const auto& last = page.messages.back();
        return after(last.offset) == place ? last.published == published->second
                                           : last.published <= published->second;
      }
      end = page.first < end ? page.first : message_offset{};
    }
    return true;
  }

  browse_options options() {
    browse_options o;
    o.places = before_.places;
    o.partition = s_.partition;
    o.key = s_.key;
    o.stop_at_undecided = true;
    o.stopped_at = [this](const browsed_message& m) { held_[m.partition] = m.offset; };
    o.goes_on = [this] {
      if (stop_signal::requested())
        trouble_ = "Interrupted: not all messages were written.";
      return trouble_.empty();
    };
    o.gone = [this](const browse_gap& gap) { gaps_.add(gap); };
    o.absent = [this](std::uint32_t partition, const std::string& why) {
      trouble_absent_ = s_.topic + "/" + std::to_string(partition) +
                        " is unavailable, so its messages are missing: " + sentence(why);
    };
    return o;
  }

  /// @returns whether to go on
  bool write() {
    if (out_) {
      out_->write(text_);
    } else {
      const auto outcome = write_out(STDOUT_FILENO, for_stdout(text_), stop_signal::descriptor());
      if (outcome.end != write_end::whole)
        trouble_ = "Not all messages could be written out: " + outcome.reason + ".";
    }
    text_.clear();
    count_ += std::exchange(waiting_, 0);
    return trouble_.empty();
  }

  /// Syncs the file: a copy that a power cut can take is no copy.
  void make_it_last() {
    const int fd = ::open(s_.file.c_str(), O_RDONLY | O_CLOEXEC);
    const bool is_synced = fd >= 0 && (::fsync(fd) == 0 || errno == EINVAL); // EINVAL: a pipe
    if (!is_synced)
      trouble_ = "`" + s_.file + "` could not be synced to disk: " + std::strerror(errno) + ".";
    if (fd >= 0)
      ::close(fd);
  }

  [[nodiscard]] double seconds() const {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - start_).count();
  }

  void tell() {
    if (trouble_.empty())
      trouble_ = trouble_absent_;
    if (trouble_.empty())
      trouble_ = transactions_trouble();
    for (const auto& each : gaps_.sentences(s_.topic))
      c_.err.note(each);
    if (!trouble_.empty())
      report_error(c_, "incomplete", trouble_, true);
    if (c_.json_wanted) {
      auto line = json_line({{"topic", s_.topic},
                             {"messages", count_.load()},
                             {"messages_before", before_.messages},
                             {"rolled_back", rolled_back_},
                             {"seconds", seconds()}});
      line.pop_back();
      c_.err.line(line);
      return;
    }
    std::string text = counted(count_, "message") + " of " + s_.topic + " written";
    if (before_.messages > 0)
      text += ", after " + grouped(before_.messages) + " from an earlier run";
    if (rolled_back_ > 0)
      text += ", " + grouped(rolled_back_) + " rolled back and omitted";
    c_.err.note(text + "; " + fixed(seconds(), 1) + " s.");
  }

  context& c_;
  export_settings s_;
  exported before_;
  std::optional<output_file> out_;
  std::string text_;                     ///< output that is not written yet
  std::uint64_t waiting_ = 0;            ///< messages in `text_`
  std::atomic<std::uint64_t> count_ = 0; // read by the progress thread
  gap_list gaps_;
  std::map<std::uint32_t, message_offset>
      held_; ///< by partition: the undecided message that ends it
  std::uint64_t rolled_back_ = 0, unknown_ = 0;
  std::string trouble_, trouble_absent_;
  std::chrono::steady_clock::time_point start_;
};

} // namespace

void add_export_command(command_spec& app, context& c) {
  auto* command = app.add_subcommand("export", "Write messages to a file without consuming them");
  auto s = std::make_shared<export_settings>();
  add_topic_argument(*command, c, s->topic, "The topic to export")->required();
  command->add_option("FILE", s->file, "The output file; - or omitted for standard output");
  command->add_option("-p,--partition", s->partition, "Only this partition")->type_name("P");
  command->add_option("-k,--key", s->key, "Only messages with this key")->may_be_empty();
  command->footer(export_explanation);
  command->callback([s, &c] { c.run = [s, &c] { return export_run{c, *s}.run(); }; });
}

} // namespace waybill::cli
