// What the relay's rules know of a database and of a broker: plain values, and two interfaces. The
// product fills these with SQL and the client library, the simulation with its own.
#pragma once

#include "storage/model/error.hpp"
#include "storage/model/types.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace waybill::relaying {

using std::chrono::milliseconds;
using instant = std::chrono::microseconds; ///< of a steady clock, from any origin
using row_id = std::int64_t;               ///< above 0
using ticket = tagged<struct ticket_tag>;  ///< one opening of one topic's producer

struct id_range {
  row_id first = 0, last = 0; ///< both belong to it
};

/// A row without its headers and body.
struct row_head {
  row_id id = 0;
  std::string topic{};
  std::optional<std::int64_t> part{};
  std::string key{};
  std::uint64_t bytes = 0;
  bool is_held = false;
  milliseconds wait{}; ///< until its message may be delivered; 0: it is not delayed
};
struct head_page {
  std::vector<row_head> rows{}; ///< ascending
  row_id reached = 0;           ///< the range was read up to here
};

/// A row of `waybill_outbox_batch`. Without ids it is a mark: this number was confirmed under
/// `since`, or, with `since` 0, was only used up.
struct note {
  std::string log{}; ///< `TOPIC-ID/PARTITION`
  batch_number number{};
  std::uint64_t since = 0;
  std::vector<row_id> ids{};
  std::string topic{}; ///< of its rows, when read; empty: none of them is there
};

/// What every write of a relay is conditional on. Each write changes `leased_until`, so a database
/// that was put back under a running relay refuses its next write, too.
struct claim {
  std::int64_t term = 0;
  wall_time leased_until{};
  friend bool operator==(const claim&, const claim&) = default;
};

/// The row of `waybill_relay`.
struct relay_row {
  claim lease{};
  wall_time clock{}; ///< the database's, when the row was read
  std::string name{}, holder{};
  std::string home{}, here{};
  std::string restored{}, unproved{}; ///< the texts of these alarms; empty: not raised
  bool is_full = false;
};

struct tally {
  std::uint64_t waiting = 0, held = 0, bytes = 0;
  milliseconds oldest{0};   ///< of the rows that wait
  std::string first_held{}; ///< its id, topic, key and reason, for people
  void add(const tally& later);
};
struct tally_page {
  tally sum{};
  std::optional<row_id> goes_on_after{};
};

struct hold {
  row_id id = 0;
  std::string reason{};
};
struct closed_notes {
  std::string log{};
  batch_number up_to{};
};

/// One transaction of a relay.
struct changes {
  claim expected{};
  std::int64_t term = 0;
  std::string holder{}; ///< empty: the lease is given up
  milliseconds lease{0};
  std::vector<row_id> confirmed{}; ///< rows to delete
  std::vector<hold> held{};
  std::vector<closed_notes> closed{}; ///< notes to delete, before `noted` is written
  std::vector<note> noted{};
  std::string restored{}, unproved{}; ///< empty: as it is
  std::uint64_t waiting = 0, bytes = 0;
  bool is_full = false;
};

/// The outbox's tables. Every call sees all that was committed before it, and may throw.
class tables_port {
public:
  virtual ~tables_port() = default;
  virtual relay_row read_relay() = 0;
  /// Returns when all of it is on the disk. @returns the new claim; none: `expected` did not hold,
  /// and nothing was changed
  virtual std::optional<claim> write(const changes& what) = 0;
  virtual std::vector<note> read_notes() = 0; ///< each log's in ascending order
  /// The highest id of a row, or `known` if no row is above it.
  virtual row_id highest_id(row_id known) = 0;
  virtual head_page read_heads(id_range range, std::size_t most) = 0;
  /// A name for each open transaction that may have taken an id. An empty name stands for one whose
  /// name has changed.
  virtual std::vector<std::string> open_writers() = 0;
  /// Counts a bounded number of rows.
  virtual tally_page count(row_id after) = 0;
};

struct opened_partition {
  bool is_open = false;
  batch_number last{};
  std::uint64_t since = 0; ///< above 0 if it is open
};
struct opened_topic {
  topic_id id{};
  std::vector<opened_partition> partitions{};
  key_partitioner partitioner = key_partitioner::fnv1a;
  std::uint32_t first_count = 0; ///< of partitions, before the topic has grown; 0: as now
};

/// A note as the broker's answer names it.
struct sent_batch {
  ticket opening{};
  std::uint32_t partition = 0;
  batch_number number{};
};

/// No call waits for the broker. Answers go to the rules later, never from within a call.
class broker_port {
public:
  virtual ~broker_port() = default;
  /// Takes the name over in all partitions of the topic. Always answered, unless closed.
  virtual void open(ticket opening, const std::string& topic, const std::string& name) = 0;
  /// The broker must take an opening's batches in this order, and none after one that it has not
  /// taken. The rows are read only while the last write's claim holds. Always answered, unless
  /// closed. May throw what the tables throw.
  virtual void send(const sent_batch& batch, const std::vector<row_id>& ids) = 0;
  virtual void close(ticket opening) = 0;
};

} // namespace waybill::relaying
