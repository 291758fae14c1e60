// The changes that clients make to records of every row, and what they were promised for them.
#pragma once

#include "actors/rules/replication/deleted_topics.hpp"
#include "metadata_world.hpp"

#include <random>
#include <stdexcept>

namespace waybill::simulation {

class metadata_clients {
public:
  struct options {
    bool has_revisions = true; ///< false: as releases before 0.3.0 wrote their records
    bool stamps_by_clock = false, answers_early = false;
    bool has_trash = false, evicts_in_doubt = false;
  };

  metadata_clients(metadata_world& world, std::mt19937_64& random, options how)
      : world_{world}, random_{random}, how_{how} {}

  /// One change through this node. @pre it carries out requests @returns what was done
  std::string change(std::size_t node);
  void set_membership(std::size_t node, std::size_t of, membership state);
  /// A disk is gone. A deletion of which these nodes have no evidence may come undone.
  void forget_unwitnessed(const std::vector<std::size_t>& active);

  // ---- Deleted topics: metadata_trash.cpp
  /// The node's disk is short, and it removes the deleted topics that the product's rules pick.
  /// No restore that was answered may be undone by that. @pre and @returns as `change`
  std::string make_space(std::size_t node);
  /// The coordinator has lost its data. A restore that most of these nodes lack may come undone.
  void forget_unstored_restores(const std::vector<std::size_t>& active);

  /// A node that may discard has every revision that most of these nodes have stored.
  void check_discards(std::size_t node, const std::vector<std::size_t>& active) const;
  /// Every confirmed change holds. @pre all active nodes have had time
  void check_outcome(const std::vector<std::size_t>& active) const;

private:
  struct topic_fate {
    std::string key;
    topic_record last; ///< that was confirmed
    std::vector<std::uint64_t> revisions{};
    bool is_deleted = false, is_forgotten = false;
    bool may_lose_restore = false;
  };
  struct object_fate {
    std::string text;       ///< empty: deleted
    bool is_certain = true; ///< false: the last change was not confirmed
    metadata::object_id id{};
  };

  [[nodiscard]] std::uint64_t draw(std::uint64_t below) { return random_() % below; }
  [[nodiscard]] std::uint64_t now_at(std::size_t node) const;
  /// @returns the text as it is recorded
  std::string write(std::size_t node, const std::string& key, std::string text);
  /// Waits for the node's marker. @returns false: the client gets no confirm
  bool await_marker(std::size_t node);
  /// None: there is no record below the prefix.
  [[nodiscard]] std::optional<std::string> any_key(std::string_view prefix);

  std::string create_topic(std::size_t node);
  std::string change_topic(std::size_t node);
  void write_topic(std::size_t node, const std::string& key, const topic_record& record);
  void delete_topic(std::size_t node, const std::string& key, topic_record record);
  /// @param record its `next_name` is the new name
  void rename_topic(std::size_t node, const std::string& key, topic_record record);
  /// A node changes only the topic that has the name in its own records.
  [[nodiscard]] bool knows(std::size_t node, const std::string& key, topic_id id) const;
  /// Moves a topic into the trash, or restores one.
  std::string use_trash(std::size_t node);
  [[nodiscard]] std::vector<deleted_topic> trash_seen_by(std::size_t node) const;
  /// Whether most of these nodes have the topic's last revision on their disks.
  [[nodiscard]] bool is_stored_by_most(const topic_fate& fate,
                                       const std::vector<std::size_t>& active) const;
  std::string change_user(std::size_t node);
  std::string enter_broker(std::size_t node);
  std::string raise_version(std::size_t node);
  std::string create_object(std::size_t node);
  std::string change_object(std::size_t node);
  void write_object(std::size_t node, const std::string& key, const std::string& text);
  void check_topic(const topic_fate& fate) const;

  metadata_world& world_;
  std::mt19937_64& random_;
  const options how_;
  std::uint64_t ids_ = 100;
  std::map<topic_id, topic_fate> topics_;
  std::map<std::string, std::set<topic_id>> topics_by_key_;
  std::map<std::string, object_fate> objects_; ///< of rows whose absence is a deletion
  std::set<std::string> revoked_, brokers_;
  std::uint64_t serial_ = 0;
  std::uint32_t version_ = 0;
  std::map<std::string, std::string> members_;
};

} // namespace waybill::simulation
