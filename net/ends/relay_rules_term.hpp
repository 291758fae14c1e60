// What a relay knows during one term: its notes, its topics, and the rows that it has taken. Pure.
// Source: docs/outbox.md.
//
// Why no row is lost or sent twice:
// - A batch is sent only under a note that is on the disk. A number never stands for other rows.
// - A partition takes an opening's batches in order, and an opening fences all earlier ones. So the
//   last number that an opening tells divides the open notes: taken, and never to be taken.
// - That holds only while the partition has known the name without a gap, which `since` shows.
//   Otherwise the rows are in doubt, and a person decides.
// - A copy of the database may send under the same name. So a number ends in digits that stand for
//   its relay, and a last number that is none of the notes' confirms nothing.
// - After any failure the topic is opened again. No answer but a confirm is relied on.
//
// Why memory is bounded: rows that cannot go now are passed over. Only the lowest such id of a
// partition or topic is kept, and reading begins there again when they can go.
#pragma once

#include "net/ends/relay_ports.hpp"
#include "net/ends/relay_rules_unread.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <set>

namespace waybill::relaying {

struct relay_limits {
  std::size_t notes_max = 8;                 ///< open in one partition
  std::size_t batch_rows_max = 1'000;        ///< of one note
  std::uint64_t batch_bytes_max = 256 << 10; ///< of one note, unless it has one row
  std::uint64_t row_bytes_max = 17 << 20;    ///< no node takes more, so it is not even read
  /// Of all open notes. Each partition may have one note all the same.
  std::uint64_t under_way_bytes_max = 32 << 20;
  std::size_t page_rows_max = 1'000;     ///< read at once
  std::size_t queued_rows_max = 16'000;  ///< read and not noted; reading pauses beyond it
  std::size_t gaps_max = 32;             ///< see `unread_rows`
  std::size_t held_keys_max = 100'000;   ///< beyond it a held row holds back its topic's keys
  std::size_t topics_max = 1'024;        ///< with rows at one time; further topics wait
  std::size_t openings_max = 8;          ///< at one time
  milliseconds stalled_after{1'000};     ///< without a confirm: others no longer wait for it
  milliseconds pause_min{50};            ///< after a failure; doubles
  milliseconds pause_max{2'000};         ///< of that doubling
  milliseconds close_idle_after{60'000}; ///< long before the broker forgets the name
};

struct relay_names {
  std::string outbox; ///< the producer's name
  std::string holder; ///< as in `relay_settings`
};

class term_work {
public:
  /// @param tickets the last ticket that was given out; lives longer than a term
  term_work(const relay_limits& limits, const relay_names& names, const std::vector<note>& notes,
            broker_port& broker, ticket& tickets);

  // ---- relay_rules_topics.cpp: the broker
  /// Opens and closes topics, and finds what may go on. @returns whether a round is worth while
  bool tend(instant now);
  void opened(ticket opening, const result<opened_topic>& outcome, instant now);
  void answered(const sent_batch& batch, const result<void>& outcome, instant now);
  void close_all();
  /// Why rows wait, if the broker has said so.
  [[nodiscard]] std::string trouble() const;

  // ---- relay_rules_rows.cpp: the rows
  [[nodiscard]] unread_rows& unread() { return unread_; }
  [[nodiscard]] bool has_room() const { return queued_ < limits_.queued_rows_max; }
  /// Rows in ascending order, as `unread` asks for them. @pre `!is_urgent()`
  void take(const std::vector<row_head>& rows, instant now);
  /// Forgets what was passed over or held, so that changes made by hand are found.
  void read_all_again();
  /// Holds and alarms are written before anything else is read.
  [[nodiscard]] bool is_urgent() const;
  [[nodiscard]] bool has_changes(instant now) const;
  /// Whether a batch would go after the next transaction.
  [[nodiscard]] bool can_send(instant now) const;
  /// Makes notes of the rows that were taken.
  void make_notes(changes& into, instant now);
  /// Hands over what is confirmed, held or void. If these changes fail, the term is over.
  void settle(changes& into);
  /// @pre all notes are on the disk. @returns how many batches were sent before
  std::uint64_t send(instant now);
  [[nodiscard]] bool is_idle() const { return taken_.empty(); }
  [[nodiscard]] bool has_queued() const { return queued_ > 0; }

private:
  /// From one batch's number to the next. It leaves room for 4 * 10^11 batches in a partition.
  static constexpr std::uint64_t number_step = 10'000'000;

  struct open_note {
    batch_number number{};
    std::uint64_t since = 0;
    std::vector<row_id> ids{};
    std::uint64_t bytes = 0;
    bool is_new = false; ///< this term has noted it, and has not sent it yet
    ticket sent_by{};
    bool is_confirmed = false;
    std::optional<failure> refusal{};
  };
  struct log_notes {
    std::string topic{};
    std::deque<open_note> open{}; ///< all above `closed`
    batch_number closed{};        ///< the highest number that is confirmed or void
    batch_number confirmed{};
    std::uint64_t confirmed_since = 0;
    instant waits_since{};
    [[nodiscard]] batch_number highest() const {
      return open.empty() ? closed : open.back().number;
    }
  };
  struct queued_row {
    row_id id = 0;
    std::uint64_t bytes = 0;
    milliseconds wait{};
  };
  /// The lowest id that was passed over. All later rows are passed over too.
  struct passed_over {
    std::optional<row_id> from{};
    void add(row_id id) { from = std::min(id, from.value_or(id)); }
  };
  struct lane { ///< one partition of an opened topic
    std::string log{};
    log_notes* notes = nullptr;
    bool is_open = false;
    std::uint64_t since = 0;
    std::deque<queued_row> queue{};
    passed_over behind{};
    instant not_before{};
    milliseconds pause{0}; ///< 0: nothing has failed since the last confirm
    std::string trouble{};
  };
  enum class stage : std::uint8_t { closed, opening, open };
  struct topic_work {
    stage at = stage::closed;
    ticket opening{};
    topic_id id{};
    std::vector<lane> lanes{};
    key_partitioner partitioner = key_partitioner::fnv1a;
    passed_over behind{};
    std::size_t keyless = 0;        ///< the lane whose turn it is
    std::size_t count_in_check = 0; ///< of partitions, when a row named a higher one
    instant asked{}, open_at{}, used{}, count_holds_until{};
    milliseconds pause{0};
    std::uint64_t batch_bytes_max = 0;
    std::optional<row_id> keys_held_from{};
    std::string trouble{};
  };

  // relay_rules_topics.cpp
  topic_work* topic_named(const std::string& name);
  bool tend_open(topic_work& t, instant now);
  void open_due(instant now);
  void close(topic_work& t);
  bool finds_restore(const std::string& name, const opened_topic& told);
  void make_lanes(const std::string& name, topic_work& t, const opened_topic& told);
  void reconcile(const std::string& name, topic_work& t, std::uint32_t partition,
                 batch_number last);
  void confirm_first(const std::string& log, log_notes& notes);
  void hold_in_doubt(const std::string& log, log_notes& notes, const std::string& why);
  void narrow(topic_work& t, lane& l);
  void route_anew(topic_work& t, std::uint32_t first_count);
  bool checks_growth(topic_work& t, instant now);
  [[nodiscard]] milliseconds longer(milliseconds pause) const;
  [[nodiscard]] bool is_moving(const lane& l, instant now) const;
  [[nodiscard]] static bool has_rows(const topic_work& t);

  // relay_rules_rows.cpp
  void take(const row_head& row, instant now);
  lane* keyless_lane(topic_work& t, instant now);
  void hold_key(topic_work& t, const row_head& row);
  [[nodiscard]] bool is_key_held(const topic_work& t, const row_head& row) const;
  void hold_row(row_id id, std::string reason);
  void give_back(lane& l);
  bool go_back(passed_over& rows);
  [[nodiscard]] std::uint64_t bytes_under_way() const;
  [[nodiscard]] bool may_note(const lane& l, std::uint64_t under_way, instant now) const;
  open_note next_note(const topic_work& t, lane& l);

  relay_limits limits_;
  std::string name_;
  std::uint64_t own_digits_; ///< below `number_step`
  broker_port& broker_;
  ticket& tickets_;
  unread_rows unread_;
  std::map<std::string, log_notes> logs_;
  std::map<std::string, topic_work> topics_;
  passed_over further_topics_;
  std::set<row_id> taken_; ///< queued, noted, or among the changes
  std::size_t queued_ = 0;
  std::map<std::size_t, row_id> held_keys_; ///< by the hash of topic and key: the first held row
  std::map<row_id, std::size_t> suspects_;  ///< rows of refused batches: their next batch's size
  bool is_stopped_ = false;                 ///< the database was put back

  // For the next transaction.
  std::vector<row_id> confirmed_;
  std::vector<hold> held_;
  std::set<std::string> changed_logs_;
  std::string restored_, unproved_;
};

} // namespace waybill::relaying
