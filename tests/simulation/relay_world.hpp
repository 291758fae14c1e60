// One outbox in virtual time: a modelled database, the relay's real rules, a modelled client
// library, and partitions that judge with the broker's real `producers`.
#pragma once

#include "actors/rules/delivery/producers.hpp"
#include "net/ends/relay_rules.hpp"

#include <functional>
#include <list>
#include <random>

namespace waybill::relay_simulation {

using namespace relaying;

/// Each is planted in a port, so the rules have no switch for it.
enum class mistake : std::uint8_t {
  none,
  note_after_sending, ///< a note reaches the disk only with the next transaction
  no_term,            ///< a write does not look at the claim
  no_doubt,           ///< `since` never changes
  only_a_flag,        ///< the broker says only whether it knew the name
  no_restore_check    ///< a last number above all notes is passed over
};

/// What the histories have met, to show that they meet it.
struct coverage {
  std::uint64_t arrived = 0, crashes = 0, sent_again = 0, fenced = 0, late_commits = 0;
  std::uint64_t refused = 0, in_doubt = 0, restores_noticed = 0;
};

/// @returns the broken promise, which begins with one word for its kind; empty: none
[[nodiscard]] std::string run_history(std::uint64_t seed, mistake planted, coverage& met);

using message_number = std::size_t; ///< never given twice, whereas an id is after a restore

struct stored_row {
  message_number message = 0;
  std::string held{};
};
struct model_database {
  std::map<row_id, stored_row> rows{};
  std::map<std::pair<std::string, batch_number>, note> notes{};
  relay_row relay{.name = "outbox.0"};
  row_id next_id = 1;
};

struct model_message {
  std::string topic, key;
  bool is_poison = false;
  std::uint64_t began = 0, committed = 0; ///< in the order of events; 0: never
  std::uint64_t arrived = 0;
  bool is_excused = false; ///< dropped by a person, or gone with a restore
};

struct model_partition {
  producers known{{.producers_max = 2}, {}};
  std::uint64_t entries = 0;
  bool has_leader = true;
};
struct model_topic {
  topic_id id{}; ///< 0: the topic is missing
  std::vector<model_partition> partitions{};
};

class world;

/// A process with a relay. Any call of a port may hang while the world goes on, or crash.
class relay_process final : public tables_port, public broker_port {
public:
  struct crash {};
  relay_process(world& in, const relay_settings& settings);

  relay_row read_relay() override;
  std::optional<claim> write(const changes& what) override;
  std::vector<note> read_notes() override;
  row_id highest_id(row_id known) override;
  head_page read_heads(id_range range, std::size_t most) override;
  std::vector<std::string> open_writers() override;
  tally_page count(row_id after) override;
  void open(ticket opening, const std::string& topic, const std::string& name) override;
  void send(const sent_batch& batch, const std::vector<row_id>& ids) override;
  void close(ticket opening) override;

  /// The library's part: requests go out, also again, or time out.
  void transmit();
  void run();
  bool is_busy = false, is_dead = false;

private:
  struct batch_under_way {
    sent_batch batch;
    batch_number number, previous;
    std::vector<message_number> messages;
  };
  struct opened_lane {
    producer_epoch opened{};
    batch_number last{};
    std::uint64_t shift = 0; ///< of `no_restore_check`
  };
  struct library_producer {
    std::string topic, name;
    std::uint64_t instance = 0;
    topic_id id{}; ///< 0: not open yet
    std::vector<opened_lane> lanes{};
    std::vector<batch_under_way> unconfirmed{};
  };
  void ask_to_open(ticket opening, const library_producer& asking);
  opened_partition as_told(const std::string& log, opened_partition truth, bool was_known);
  void publish(const library_producer& from, const batch_under_way& what);
  void hear(const sent_batch& batch, const result<void>& outcome);
  void end_producer(ticket opening, const failure& why);

  world& world_;
  std::map<ticket, library_producer> producers_;
  std::vector<std::function<void()>> answers_;
  std::vector<note> unwritten_; ///< of `note_after_sending`
  claim written_;
  relay_rules rules_;
};

class world {
public:
  world(std::uint64_t seed, mistake planted_here, coverage& met_here);
  [[nodiscard]] std::string run();

  [[nodiscard]] std::size_t below(std::size_t end) { return random_() % end; }
  /// Never once the troubles are over.
  [[nodiscard]] bool goes_wrong(std::size_t one_in) { return !is_calm_ && below(one_in) == 0; }
  /// Before and after each call of a port. @throws relay_process::crash
  void meanwhile();
  [[nodiscard]] wall_time clock() const;
  /// The partition's part of an opening. @returns the opening's number
  producer_epoch open_in(model_partition& partition, const std::string& name,
                         std::uint64_t instance);
  result<void> publish_in(model_partition& partition, batch_claim claim,
                          const std::vector<message_number>& batch);

  const mistake planted;
  coverage& met;
  instant now{1};
  std::uint64_t events = 0;
  model_database db;
  std::vector<model_message> messages;
  std::map<row_id, message_number> open_transactions;
  std::map<std::string, model_topic> topics;
  std::vector<std::function<void()>> network; ///< requests and answers on their way

private:
  void happen();
  void begin_transaction();
  void end_transaction();
  void deliver();
  void run_a_relay();
  void trouble();
  void make_topic(const std::string& name);
  void put_back();
  [[nodiscard]] bool comes_to_rest();
  [[nodiscard]] bool waits_for_nothing(row_id id) const;
  [[nodiscard]] std::string rows_text() const;
  [[nodiscard]] bool person_decides();
  void judge();
  void broken(const std::string& what);

  std::mt19937_64 random_;
  const bool forgets_, restores_, is_cramped_;
  relay_settings settings_;
  std::list<relay_process> relays_;
  std::optional<model_database> backup_;
  bool is_calm_ = false, has_forgotten_ = false, was_put_back_ = false;
  std::string broken_;
};

} // namespace waybill::relay_simulation
