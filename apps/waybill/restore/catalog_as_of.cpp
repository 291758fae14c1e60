// Goes through the records that differ between the two catalogs, by their kind.
#include "apps/waybill/restore/catalog_as_of.hpp"

#include "actors/access/user_records.hpp"
#include "actors/metadata/rows.hpp"
#include "apps/waybill/restore/topics_as_of.hpp"
#include "net/admin/text.hpp"
#include "storage/amqp/saved_queue.hpp"
#include "storage/kafka/group_state.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace waybill::cli::restoring {

namespace {

/// The keys of a policy's definition under which messages go.
constexpr std::array<std::string_view, 5> discarding_keys{"expires", "message-ttl", "max-length",
                                                          "max-age", "delivery-limit"};

bool can_discard(const amqp::policy_record& policy) {
  return std::ranges::any_of(discarding_keys, [&policy](std::string_view key) {
    return policy.definition.find(key) != std::string::npos;
  });
}

std::optional<amqp::policy_record> policy_in(const std::string& text) {
  const auto record = amqp::parse_record(text);
  const auto* const policy = std::get_if<amqp::policy_record>(&record);
  return policy ? std::optional{*policy} : std::nullopt;
}

std::optional<amqp::queue_record> queue_in(const catalog_records& records, const std::string& key) {
  const auto found = key.starts_with(amqp::record_prefix) ? records.find(key) : records.end();
  const auto record =
      found == records.end() ? amqp::any_record{} : amqp::parse_record(found->second);
  const auto* const queue = std::get_if<amqp::queue_record>(&record);
  return queue ? std::optional{*queue} : std::nullopt;
}

bool has_same_effect(const amqp::policy_record& a, const amqp::policy_record& b) {
  return std::tie(a.pattern, a.target, a.priority, a.definition) ==
         std::tie(b.pattern, b.target, b.priority, b.definition);
}

/// None: it is no record of a user.
std::optional<user> user_in(const std::string& key, const std::string& text) {
  user_table table;
  if (!key.starts_with(user_prefix) || !read_record(key, text, table))
    return std::nullopt;
  const auto* const found = table.record_of(key.substr(user_prefix.size()));
  return found ? std::optional{*found} : std::nullopt;
}

class catalog_dating {
public:
  catalog_dating(wall_time until, catalog_records before, const catalog_records& after)
      : until_{until}, after_{after}, found_{std::move(before)}, topics_{date_topics(until, found_,
                                                                                     after)} {}

  dated_catalog run() && {
    take_moved_queues();
    for_each_change(security_prefix, &catalog_dating::take_user);
    for_each_change(kafka::group_prefix, &catalog_dating::take_group);
    for_each_change(amqp::record_prefix, &catalog_dating::take_binding);
    remove_uncertain_policies();
    for_each_change(amqp::record_prefix, &catalog_dating::take_definition);
    for (const auto& [name, id] : vhosts_)
      found_.records.emplace(amqp::vhost_key(name), to_text(amqp::vhost_record{name, id}));
    if (const auto version = after_.find(std::string{version_key});
        topics_.needs_later_version && version != after_.end())
      found_.records[version->first] = version->second;
    return std::move(found_);
  }

private:
  using text = const std::string&;

  [[nodiscard]] bool is_due(std::uint64_t revision) const { return is_due_by(until_, revision); }

  void for_each_change(std::string_view prefix, void (catalog_dating::*take)(text, text)) {
    for (const auto& [key, value] : after_)
      if (const auto had = found_.records.find(key);
          key.starts_with(prefix) && (had == found_.records.end() || had->second != value))
        (this->*take)(key, value);
  }

  /// The later catalog has such a queue, or else its trash has.
  void take_moved_queues() {
    for (const auto& [key, value] : after_)
      if (const auto queue = queue_in(after_, key); queue && is_moved(*queue))
        take_queue(*queue);
    for (const auto& [id, topic] : topics_.moved) {
      const auto& deletion = topic.record.deletion;
      const auto saved = amqp::parse_saved(deletion ? deletion->definitions : std::string{});
      if (!saved.queue || !is_moved(*saved.queue) || !take_queue(*saved.queue))
        continue;
      for (const auto& each : saved.bindings)
        take_binding(amqp::sharded_key_of(each), to_text(each));
      if (saved.omitted != 0U)
        found_.doubts.push_back("The " + amqp::named(*saved.queue) +
                                " may lack bindings that did not fit into the trash: check them "
                                "with `waybill amqp bindings`.");
    }
  }

  [[nodiscard]] bool is_moved(const amqp::queue_record& queue) const {
    const auto found = topics_.moved.find(queue.topic_number);
    return found != topics_.moved.end() && found->second.name == queue.topic;
  }

  /// A queue gets a new id, and new bindings, when it leaves the trash.
  /// @returns false if the earlier catalog's record still held at that time
  bool take_queue(amqp::queue_record queue) {
    const auto key = amqp::queue_key(queue.vhost, queue.name);
    const auto had = queue_in(found_.records, key);
    if (had && had->topic_number == queue.topic_number && had->id != queue.id &&
        (queue.restored > until_ || queue.restored == wall_time{}))
      return false;
    if (queue.restored > until_)
      rebound_.insert(queue.id);
    if (queue.vhost != amqp::default_vhost) // it may have been deleted; any unused id will do
      vhosts_[queue.vhost] = amqp::entity_id{queue.id.value ^ 1U};
    queue.stage = amqp::queue_stage::ready;
    queue.was_consumed = queue.is_abandoned = false;
    if (!had || had->id != queue.id)
      found_.records[key] = to_text(queue);
    return true;
  }

  /// A user's logins count from its creation on, or from later.
  void take_user(text key, text value) {
    if (is_due(metadata::serial_of(value)))
      return void(found_.records[key] = value);
    const auto later = user_in(key, value);
    const auto had = found_.records.find(key);
    if (!later)
      return;
    if (had == found_.records.end()) {
      if (!is_due(later->logins_from))
        return;
      found_.records.emplace(key, value);
      return doubt_user(*later, "It has the settings of a little later");
    }
    auto earlier = user_in(key, had->second);
    if (!earlier || earlier->is_removed)
      return;
    // Nothing says whether the last change was the only one.
    const auto withdrawn = std::erase_if(earlier->grants, [&later](const grant& each) {
      return std::ranges::count(later->grants, each) == 0;
    });
    if (withdrawn > 0 && !later->is_removed) {
      had->second = to_text(*earlier);
      doubt_user(*earlier, "It has only the grants that it had both before and after");
    } else if (withdrawn > 0 || earlier->password != later->password ||
               earlier->certificates != later->certificates) {
      doubt_user(*earlier, "It has the settings of a little earlier");
    }
  }

  void doubt_user(const user& who, const char* outcome) {
    found_.doubts.push_back("User " + admin::printable(who.name, 128) +
                            " was changed around that time. " + outcome +
                            ": check them with `waybill user list`.");
  }

  /// Its positions are in the logs, so a group that came later is empty, and expires.
  void take_group(text key, text value) {
    const auto group = kafka::decode_group(value);
    if (group && (found_.records.contains(key) || topics_.has_new_topics))
      found_.records[key] = value;
  }

  void take_binding(text key, text value) {
    constexpr int noise_bits = 20; // of a binding's id, after its time
    const auto record = amqp::parse_record(value);
    const auto* const binding = std::get_if<amqp::binding_record>(&record);
    if (!binding)
      return;
    const auto made =
        std::max(binding->id.value >> noise_bits, metadata::facts_of(key, value).rank.revision);
    if (made != 0 && !is_due(made) && !rebound_.contains(binding->destination))
      return;
    found_.records[key] = value;
    bound_.insert({binding->source, binding->destination});
  }

  /// Nothing says when a policy was deleted, nor whether its last change was the only one.
  void remove_uncertain_policies() {
    std::erase_if(found_.records, [this](const auto& each) {
      const auto& [key, value] = each;
      const auto record = key.starts_with(amqp::record_prefix) ? policy_in(value) : std::nullopt;
      if (!record || !can_discard(*record))
        return false;
      const auto found = after_.find(key);
      const auto later = found == after_.end() ? std::nullopt : policy_in(found->second);
      if (later && (is_due(later->revision) || has_same_effect(*record, *later)))
        return false;
      leave_out(*record);
      return true;
    });
  }

  void take_definition(text key, text value) {
    const auto record = amqp::parse_record(value);
    const auto revision = metadata::facts_of(key, value).rank.revision;
    const auto* const queue = std::get_if<amqp::queue_record>(&record);
    const auto* const policy = std::get_if<amqp::policy_record>(&record);
    if (std::holds_alternative<amqp::binding_record>(record) ||
        (queue && topics_.displaced.contains(queue->topic_number)))
      return;
    if (is_due(revision))
      found_.records[key] = value;
    else if (policy && revision == 0 && can_discard(*policy))
      leave_out(*policy);
    else if (queue && !found_.records.contains(key) && has_topic(*queue))
      found_.doubts.push_back("The " + amqp::named(*queue) +
                              " took over its topic around that time. Only the topic is restored: "
                              "declare the queue and its bindings if you need them.");
    else if (!queue && (revision == 0 || bound_.contains(amqp::identity_of(record)) ||
                        std::holds_alternative<amqp::vhost_record>(record)))
      found_.records.emplace(key, value);
  }

  [[nodiscard]] bool has_topic(const amqp::queue_record& queue) const {
    const auto found = found_.records.find(topic_key(queue.topic));
    const auto record =
        found == found_.records.end() ? failure{} : parse_topic_record(found->second);
    return record && record->id == queue.topic_number;
  }

  void leave_out(const amqp::policy_record& policy) {
    auto sentence = "The " + amqp::named("policy", policy.name, policy.vhost) +
                    " can delete messages, and was changed around that time. It is left out: set "
                    "it again if you need it.";
    if (std::ranges::count(found_.doubts, sentence) == 0)
      found_.doubts.push_back(std::move(sentence));
  }

  const wall_time until_;
  const catalog_records& after_;
  dated_catalog found_;
  const topic_changes topics_;
  std::set<amqp::entity_id> bound_;
  std::set<amqp::entity_id> rebound_; ///< queues whose bindings are older than their records say
  std::map<std::string, amqp::entity_id> vhosts_; ///< of the moved queues
};

} // namespace

dated_catalog catalog_as_of(wall_time until, catalog_records before, const catalog_records& after) {
  return catalog_dating{until, std::move(before), after}.run();
}

/// Earlier releases keep no list of revoked tokens, so all count that the newer record lacks.
void remove_revoked_tokens(catalog_records& records, const catalog_records& latest) {
  for (auto& [key, value] : records) {
    const auto found = latest.find(key);
    const auto own = user_in(key, value);
    auto later = own && found != latest.end() ? user_in(key, found->second) : std::nullopt;
    if (!later)
      continue;
    for (const auto& each : own->tokens)
      if (later->serial > own->serial &&
          std::ranges::count(later->tokens, each.id, &user_token::id) == 0)
        later->revoked.push_back(each.id);
    value = metadata::without_revoked_tokens(value, to_text(*later));
  }
}

} // namespace waybill::cli::restoring
