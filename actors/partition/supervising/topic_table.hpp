// The topics that a node serves. Each begins, changes and ends by its record in the metadata
// replica.
#pragma once

#include "actors/partition/supervising/own_copy.hpp"
#include "storage/model/topic_settings.hpp"
#include "storage/model/trash.hpp"

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace waybill {

/// A topic, as this node knows it.
struct known_topic_state {
  std::string name;
  topic_record record;
  std::deque<own_copy> partitions{}; ///< none: the topic's record is being written
  topic_ptr view{};                  ///< for clients; null: it must be made anew
  std::uint32_t read_count = 0;      ///< so many first partitions have had their records
  bool is_unread = false;            ///< the records of its partitions could not be read yet
  bool is_being_read = false;        ///< those records were asked for
  bool is_gone = false;              ///< the coordinator has no record of it any more
  // Its end: the record says so, leaders end, copies end, and at last the record goes.
  bool is_ours_to_forget = false; ///< this node removes the record
  bool is_ending = false, has_ended = false;
  std::optional<topic_record> next{}; ///< a new topic of the same name waits

  [[nodiscard]] bool is_in_trash() const { return record.deletion && is_trash_topic_name(name); }
};

/// Before the keys of AMQP's queues.
inline constexpr std::string_view queue_records_prefix = "amqp/queues/";

class topic_table {
public:
  using topic = known_topic_state;
  using map = std::map<std::string, topic>;

  explicit topic_table(partition_supervisor_state& all);

  // ---- Events
  void take(versioned_list records);
  /// While the settings are in doubt, leaders discard nothing because of them.
  void take_doubt(const versioned_list& records);
  /// A queue's topic has no history.
  void take_queues(const versioned_list& records);
  /// With cluster version 12, all settings are read in their current form.
  void look_at_version();
  void take(const std::string& name, const topic_record& record);
  /// Holds a name for a topic whose record is being written.
  topic& reserve(const std::string& name, const topic_record& record);
  /// Frees a reserved name, unless another node's topic has come under it.
  void release(const std::string& name);
  /// Reads the partitions' records of topics for which that has failed.
  void read_unread();
  /// The topic is deleted: its leaders and followers end, and then its copies.
  void end(topic& t);
  /// A leader or a follower of this topic has ended.
  void child_ended(topic& t);
  /// Forgets the topic at once, and takes the next one of its name.
  void forget(topic& t);
  /// Something has changed that the views of all topics tell of.
  void forget_views();
  void for_each_copy(const std::function<void(own_copy&)>& visit);

  // ---- Questions
  [[nodiscard]] map& all() { return topics_; }
  /// Null, for these three: there is none.
  [[nodiscard]] topic* find(topic_id id);
  /// Not a topic that is being deleted.
  [[nodiscard]] topic* find(const std::string& name);
  [[nodiscard]] own_copy* copy_of(partition_id id);
  /// Whether the coordinator has told of the topics.
  [[nodiscard]] bool is_listed() const { return is_listed_; }
  [[nodiscard]] bool is_in_doubt() const { return is_in_doubt_; }
  [[nodiscard]] settings_form newest_form() const;
  /// Converted, if the cluster's version allows it.
  [[nodiscard]] topic_settings settings_of(const topic_record& record) const;
  [[nodiscard]] topic_traits traits_of(const std::string& name, const topic_record& record) const;
  [[nodiscard]] retention_settings leaders_retention(const topic& t) const;
  [[nodiscard]] bool is_private_queue(const std::string& name) const;
  /// These two leave out the trash.
  [[nodiscard]] std::uint64_t topics_in_all() const { return topics_.size() - in_trash_.size(); }
  [[nodiscard]] std::uint64_t partitions_in_all() const { return partitions_in_all_; }
  [[nodiscard]] const std::set<topic_id>& in_trash() const { return in_trash_; }
  /// For people, also of an unknown topic.
  [[nodiscard]] std::string subject_of(partition_id id);
  /// Why there is no topic of that name.
  [[nodiscard]] failure unknown(const std::string& name) const;
  [[nodiscard]] caf::result<topic_ptr> resolve(const std::string& name);
  /// Without the trash.
  [[nodiscard]] topic_list list();
  [[nodiscard]] topic_ptr view_of(topic& t);

private:
  void begin(topic& t);
  /// Begins the partitions that the record has gained.
  void add_partitions(topic& t);
  void rename(topic& t, const std::string& name, const topic_record& record);
  void read_partitions(topic& t);
  void tell_leaders(const topic& t) const;
  /// After a change of the topic with that name, or of its queue.
  void update_kafka_name(const std::string& name) const;
  void set_record(topic& t, topic_record record);
  /// Takes the topic out of the sums.
  void uncount(const topic& t);
  void erase(const std::string& name);
  void look_at_gauges();
  void gone(const std::string& name);
  void end_copies(topic& t);
  void copies_ended(topic& t);
  void overwrite(topic_id id, const std::string& key, const std::string& value,
                 std::function<void()> then);

  partition_supervisor_state& all_;
  map topics_;
  std::map<topic_id, std::string> names_; ///< of topics that have begun
  std::set<topic_id> in_trash_;
  using queue_topic = std::pair<std::string, bool>; ///< its name, and `needs_sharing`
  std::map<std::string, queue_topic> queue_topics_; ///< by the keys of their queues' records
  std::multiset<queue_topic> of_queues_;            ///< the same
  settings_form told_form_ = settings_form::of_0_3; ///< in which views and leaders have settings
  std::uint64_t partitions_in_all_ = 0;
  bool is_listed_ = false, is_in_doubt_ = true;
  limit_gauge topics_gauge_, partitions_gauge_;
};

} // namespace waybill
