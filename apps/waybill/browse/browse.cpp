// `waybill browse`: a look at messages that takes nothing and leaves nothing behind.
#include "apps/waybill/browse/browse_text.hpp"
#include "apps/waybill/command.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/queue_names.hpp"
#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/common/text.hpp"
#include "net/admin/filters.hpp"
#include "net/admin/letter_id.hpp"
#include "net/admin/outcomes.hpp"
#include "net/admin/requests.hpp"
#include "net/admin/seeking.hpp"

#include <algorithm>
#include <limits>
#include <sys/ioctl.h>
#include <unistd.h>

namespace waybill::cli {

namespace {

constexpr const char* browse_explanation =
    R"(Example:
  waybill browse orders                     the newest 10
  waybill browse orders --follow            these, then new ones
  waybill browse orders --from 15m --key order-17
  waybill browse orders --filter "region = 'eu' AND amount > 100"
  waybill browse orders --partition 2 --from 1041 --max 5
  waybill browse orders/2/1041              one message in full
  waybill browse orders --from earliest --json | jq .body

Browsing is read-only: it creates no group, and no message is leased, counted or retained because of
it. Messages that every group has settled are shown while they are still in the log, marked
`settled`. One that a group has lost is marked `purged`, `skipped` or the like ("discarded" in JSON)
for as long as the trash has it; later, `waybill trace` tells. For deleted messages, the reason is
shown. Partitions are merged by publish time. Without --follow, the command stops after the messages
that existed when it started.

--filter and --tag select messages as a group's filter does. A message for which the filter cannot
be evaluated is shown too, with the reason ("filter_error" in JSON).

A message from an AMQP client is shown with its exchange and routing key, and in full also with its
properties and headers ("amqp" in JSON). A filter can name them: amqp.routing_key = 'user.created'.

A prepared message that is not committed is marked `undecided` or `rolled back` ("transaction" in
JSON). With --follow or --format raw, only committed messages are written, and with --follow a
partition waits at an undecided message until it is decided.

On a terminal, each body is truncated to one line; in a pipe, it is written in full on one line.
--format raw writes the bodies unchanged, each followed by a newline (for a single message, only the
body). --json or --format json writes one object per line, with the fields of `consume --format
json` and "settled"; "attempt" is 0. A single message also has "groups".

Exit status: 0 success, even if no message matched; 1 a partition is unavailable, the given message
does not exist, or any other failure.)";

constexpr std::size_t columns_usual = 80;
constexpr std::size_t written_at_once = 64 * 1024;
constexpr std::uint64_t newest_max = 1'000'000;
constexpr milliseconds wait_noted_after{2'000};

struct browse_settings {
  std::string what, from, format = "text";
  std::optional<std::uint64_t> last, max;
  std::optional<std::uint32_t> partition;
  std::optional<std::string> key;
  bool follow = false;
  admin::filter_request filter;
};

/// How many characters of a body fit behind its indent. Into a pipe, all fit.
std::size_t body_room() {
  if (::isatty(STDOUT_FILENO) != 1)
    return std::numeric_limits<std::size_t>::max();
  winsize size{};
  const bool is_known = ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 20;
  return (is_known ? size.ws_col : columns_usual) - 4;
}

class browse_run {
public:
  browse_run(context& c, browse_settings s) : c_{c}, s_{std::move(s)}, body_room_{body_room()} {
    if (c_.json_wanted)
      s_.format = "json";
  }

  status run() {
    const auto what = options();
    client depot = c_.connect();
    if (what.from == browse_options::start::offset)
      check_offset(depot.describe_topic(s_.what), s_.from);
    if (what.from == browse_options::start::time)
      c_.err.note("From " + told_time(what.at) + " on. The time of arrival counts.");
    depot.browse(s_.what, what, [this](const browsed_message& m) { return take(m); });
    flush();
    if (omitted_ > 0)
      c_.err.note(counted(omitted_, "prepared message") + " omitted: not known to be committed.");
    else if (count_ == 0 && !s_.follow)
      c_.err.note("There is no such message in " + s_.what + ".");
    for (const auto& each : gaps_.sentences(s_.what))
      c_.err.note(each);
    return is_whole_ ? status::done : status::failed;
  }

private:
  /// @returns whether to go on
  bool take(const browsed_message& m) {
    if (const auto wait = waits_.find(m.partition);
        wait != waits_.end() && wait->second.first <= m.offset)
      waits_.erase(wait);
    const bool is_raw = s_.format == "raw"; // has no room for remarks
    if (m.transaction != transaction_state::committed && (s_.follow || is_raw)) {
      ++omitted_;
      return true;
    }
    if (is_raw && !m.filter_error.empty())
      c_.err.note("The filter cannot be evaluated for " +
                  message_id(s_.what, m.partition, m.offset) + ": " +
                  sentence(printable(m.filter_error, 400)));
    text_ += shown(m);
    return ++count_ != s_.max && (text_.size() < written_at_once || flush());
  }

  /// Most transactions are decided at once, and need no remark.
  void note_long_waits() {
    const auto now = std::chrono::steady_clock::now();
    std::erase_if(waits_, [this, now](const auto& each) {
      const auto& [offset, since] = each.second;
      if (now - since < wait_noted_after)
        return false;
      c_.err.note(undecided_text(s_.what, each.first, offset));
      return true;
    });
  }

  browse_options options() {
    browse_options o;
    o.partition = s_.partition;
    o.key = s_.key;
    o.filter = admin::filter_of(s_.filter).value_or("");
    o.follow = o.stop_at_undecided = s_.follow;
    o.stopped_at = [this](const browsed_message& m) {
      waits_[m.partition] = {m.offset, std::chrono::steady_clock::now()};
    };
    o.from = browse_options::start::newest;
    o.newest = newest_wanted(o.newest);
    if (!s_.from.empty())
      begin_at(place_in_log(s_.from), o);
    o.goes_on = [this] {
      note_long_waits();
      return flush() && !stop_signal::requested();
    };
    o.gone = [this](const browse_gap& gap) { gaps_.add(gap); };
    o.absent = [this](std::uint32_t partition, const std::string& why) {
      is_whole_ = false;
      report_error(c_, to_string(ec::partition_offline),
                   s_.what + "/" + std::to_string(partition) + " is not shown: " + sentence(why),
                   true);
    };
    return o;
  }

  /// A limit of twenty means the newest twenty. With --follow, the usual number of the newest comes
  /// first, and then new messages.
  [[nodiscard]] std::uint64_t newest_wanted(std::uint64_t usual) const {
    if (s_.last || !s_.max)
      return s_.last.value_or(usual);
    return std::min(*s_.max, s_.follow ? usual : newest_max);
  }

  static void begin_at(const seek_to& place, browse_options& o) {
    using start = browse_options::start;
    switch (place.where) {
    case seek_to::kind::earliest:
      o.from = start::earliest;
      break;
    case seek_to::kind::latest:
      o.from = start::latest;
      break;
    case seek_to::kind::offset:
      o.from = start::offset;
      o.offset = place.offset;
      break;
    case seek_to::kind::time:
      o.from = start::time;
      o.at = place.at;
      break;
    }
  }

  [[nodiscard]] std::string shown(const browsed_message& m) const {
    if (s_.format == "raw")
      return m.body + "\n";
    if (s_.format == "text")
      return short_text(s_.what, m, body_room_);
    return json_line(browsed_json(s_.what, m));
  }

  /// @returns whether somebody still reads
  bool flush() {
    if (text_.empty())
      return has_reader_;
    const auto outcome =
        write_out(STDOUT_FILENO, for_stdout(std::move(text_)), stop_signal::descriptor());
    text_.clear();
    if (outcome.end == write_end::failed)
      throw output_error{"Standard output cannot be written: " + outcome.reason + "."};
    return has_reader_ = outcome.end == write_end::whole;
  }

  context& c_;
  browse_settings s_;
  std::size_t body_room_;
  std::string text_; ///< output that is not written yet
  gap_list gaps_;
  std::uint64_t count_ = 0, omitted_ = 0;
  /// By partition: the undecided message at which it waits, and since when.
  std::map<std::uint32_t, std::pair<message_offset, std::chrono::steady_clock::time_point>> waits_;
  bool has_reader_ = true, is_whole_ = true;
};

// ---- One message --------------------------------------------------------------------------------

status show_one(context& c, const browse_settings& s, const admin::message_place& at) {
  client depot = c.connect();
  const auto page = look_at(depot, at);
  const auto& found = page.messages.front();
  if (c.json_wanted || s.format == "json") {
    auto object = browsed_json(at.topic, found);
    object["groups"] = json::array();
    for (const auto& each : page.groups) {
      object["groups"].push_back({{"group", each.group}, {"now", each.now}});
      if (const auto outcome = outcome_in_log(found, each); !outcome.empty())
        object["groups"].back()["outcome"] = outcome;
    }
    print(json_line(object));
  } else {
    print_bytes(s.format == "raw" ? for_stdout(found.body)
                                  : visible(whole_text(at.topic, found, page.groups,
                                                       queue_text(depot, at.topic))));
  }
  return status::done;
}

status browse(context& c, browse_settings s) {
  if (const auto one = admin::parse_place(s.what)) {
    if (!s.from.empty() || s.last || s.max || s.partition || s.key || s.follow ||
        admin::filter_of(s.filter))
      throw usage_error{"A message id selects exactly one message: omit the filter options."};
    return show_one(c, s, *one);
  }
  try {
    s.what = topic_meant(c, s.what);
  } catch (const usage_error&) {
    throw usage_error{"`" + printable(s.what, 200) +
                      "` is neither a topic, a queue nor a message id (TOPIC/PARTITION/OFFSET)."};
  }
  return browse_run{c, std::move(s)}.run();
}

} // namespace

void add_browse_command(command_spec& app, context& c) {
  auto* command = app.add_subcommand("browse", "Show messages without consuming them");
  auto s = std::make_shared<browse_settings>();
  command
      ->add_option("TOPIC", s->what,
                   "A topic, an AMQP queue, or one message: TOPIC/PARTITION/OFFSET")
      ->required();
  add_queue_vhost_option(*command, c);
  auto* last = command->add_option("--last", s->last, "Show the newest N messages (10)")
                   ->type_name("N")
                   ->check(whole_number(1, newest_max));
  command
      ->add_option("--from", s->from,
                   "Start at an OFFSET, a TIME, a DURATION ago, earliest or latest")
      ->type_name("POSITION")
      ->excludes(last);
  command->add_option("-p,--partition", s->partition, "Only this partition")->type_name("P");
  command->add_option("-k,--key", s->key, "Only messages with this key")->may_be_empty();
  add_arguments(*command, admin::filter_arguments(s->filter));
  command->add_option("-n,--max,--most", s->max, "Stop after N messages")
      ->type_name("N")
      ->check(whole_number(1, std::numeric_limits<std::uint64_t>::max()));
  command->add_flag("-f,--follow", s->follow, "Keep showing new messages until interrupted");
  command->add_option("--format", s->format, "text, raw (bodies) or json")
      ->check(one_of({"text", "raw", "json"}))
      ->capture_default_str();
  command->footer(browse_explanation);
  command->callback([s, &c] { c.run = [s, &c] { return browse(c, *s); }; });
}

} // namespace waybill::cli
