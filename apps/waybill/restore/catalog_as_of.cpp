// Goes through the records that differ between the two catalogs, by their kind.
#include "apps/waybill/restore/catalog_as_of.hpp"

#include "actors/access/user_records.hpp"
#include "actors/coordination/known_topics.hpp"
#include "actors/metadata/rows.hpp"
#include "actors/rules/amqp/saved_queue.hpp"
#include "actors/rules/kafka/group_state.hpp"
#include "net/admin/text.hpp"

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

std::optional<known_topic> topic_in(const std::string& key, const std::string& text) {
  const auto record = key.starts_with(topic_prefix) ? parse_topic_record(text) : failure{};
  if (!record || record->deleted)
    return std::nullopt;
  return known_topic{record->deletion ? record->deletion->name : key.substr(topic_prefix.size()),
                     *record};
}

class catalog_dating {
public:
  catalog_dating(wall_time until, catalog_records before, const catalog_records& after)
      : until_{static_cast<std::uint64_t>(until.time_since_epoch().count())}, after_{after},
        found_{std::move(before)} {
    for (const auto& [key, text] : found_.records)
      if (const auto record = key.starts_with(topic_prefix) ? parse_topic_record(text) : failure{})
        earlier_topics_[record->id] = key;
  }

  dated_catalog run() && {
    for_each_change(topic_prefix, &catalog_dating::take_out_of_trash);
    for_each_change(topic_prefix, &catalog_dating::take_topic);
    for_each_change(security_prefix, &catalog_dating::take_user);
    for_each_change(kafka::group_prefix, &catalog_dating::take_group);
    for_each_change(amqp::record_prefix, &catalog_dating::take_binding);
    remove_uncertain_policies();
    for_each_change(amqp::record_prefix, &catalog_dating::take_definition);
    for (const auto& [name, id] : saved_vhosts_)
      found_.records.emplace(amqp::vhost_key(name), to_text(amqp::vhost_record{name, id}));
    if (const auto version = after_.find(std::string{version_key});
        needs_later_version_ && version != after_.end())
      found_.records[version->first] = version->second;
    return std::move(found_);
  }

private:
  using text = const std::string&;

  [[nodiscard]] bool is_due(std::uint64_t revision) const {
    return revision != 0 && revision <= until_;
  }

  [[nodiscard]] bool is_created(const topic_record& topic) const {
    return static_cast<std::uint64_t>(topic.created.time_since_epoch().count()) <= until_;
  }

  void for_each_change(std::string_view prefix, void (catalog_dating::*take)(text, text)) {
    for (const auto& [key, value] : after_)
      if (const auto had = found_.records.find(key);
          key.starts_with(prefix) && (had == found_.records.end() || had->second != value))
        (this->*take)(key, value);
  }

  /// Whether another topic may have had its name at that time.
  [[nodiscard]] bool has_rival(const known_topic& topic) const {
    std::map<topic_id, topic_record> others; // the later record of each
    for (const auto* const records : {&found_.records, &after_})
      for (const auto& [key, value] : *records)
        if (const auto other = topic_in(key, value); other && other->name == topic.name)
          others[other->record.id] = other->record;
    others.erase(topic.record.id);
    return std::ranges::any_of(others, [this](const auto& each) {
      return is_created(each.second) && !(each.second.deletion && is_due(each.second.revision));
    });
  }

  /// Nothing says when a topic has left the trash, so it counts as new since the earlier catalog.
  void take_out_of_trash(text key, text value) {
    const auto later = topic_in(key, value);
    const auto had = later ? earlier_topics_.find(later->record.id) : earlier_topics_.end();
    if (had == earlier_topics_.end())
      return;
    const auto earlier = topic_in(had->second, found_.records[had->second]);
    if (!earlier || !earlier->record.deletion || earlier->record.renames >= later->record.renames)
      return;
    const bool is_certain = is_due(later->record.revision);
    const bool stays = !is_certain && has_rival(*later);
    if (!is_certain)
      found_.doubts.push_back("Topic " + admin::printable(later->name, 128) +
                              " left the trash around that time. " +
                              (stays ? "It is in the restored trash, since another had its name."
                                     : "It is restored: delete it if you do not need it."));
    if (stays)
      return;
    found_.records.erase(had->second);
    earlier_topics_.erase(had);
    found_.returned.insert(later->record.id);
  }

  void take_topic(text key, text value) {
    const auto later = parse_topic_record(value);
    if (!later || later->deleted || !is_created(*later))
      return;
    const auto had = earlier_topics_.find(later->id);
    const bool is_new = had == earlier_topics_.end();
    if (is_new)
      new_topics_.insert(later->id);
    needs_later_version_ = needs_later_version_ || is_new || is_due(later->revision);
    if (is_due(later->revision))
      return void(found_.records[key] = value);
    // What was moved to the trash later gets its name back.
    const auto name = later->deletion ? later->deletion->name : key.substr(topic_prefix.size());
    if (is_new && later->deletion)
      take_saved_queue(amqp::parse_saved(later->deletion->definitions));
    const auto own_key = is_new ? topic_key(name) : had->second;
    const auto earlier = is_new ? failure{} : parse_topic_record(found_.records[own_key]);
    if (!is_new && (!earlier || earlier->id != later->id)) // a later topic has its name by then
      return;
    if (earlier && later->revision != 0 && metadata::previous_revision(value) == earlier->revision)
      return; // it has changed once, and only afterwards
    auto record = earlier ? *earlier : *later;
    const auto assumed = record.retention;
    record.retention = metadata::deleting_least(record.retention, later->retention);
    if (later->revision != 0)
      record.retention = metadata::deleting_least(record.retention, {.trash = assumed.trash});
    if (record.retention != assumed || record.retention != later->retention)
      found_.doubts.push_back("The retention of topic " + admin::printable(name, 128) +
                              " was changed around that time. It has the settings that delete "
                              "least: check them with `waybill topic describe`.");
    found_.records[own_key] = to_text(record);
  }

  /// Of a queue that neither catalog has. Its virtual host may have been deleted with it.
  void take_saved_queue(const amqp::saved_queue& saved) {
    if (!saved.queue)
      return;
    take_queue(*saved.queue);
    if (const auto& vhost = saved.queue->vhost; vhost != amqp::default_vhost)
      saved_vhosts_[vhost] = amqp::entity_id{saved.queue->id.value ^ 1U}; // any unused id will do
    for (const auto& each : saved.bindings)
      take_binding(amqp::sharded_key_of(each), to_text(each));
  }

  /// A queue whose deletion began only afterwards.
  void take_queue(amqp::queue_record queue) {
    queue.stage = amqp::queue_stage::ready;
    queue.is_abandoned = false;
    found_.records[amqp::queue_key(queue.vhost, queue.name)] = to_text(queue);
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
    if (group && (found_.records.contains(key) || !new_topics_.empty()))
      found_.records[key] = value;
  }

  void take_binding(text key, text value) {
    constexpr int noise_bits = 20; // of a binding's id, after its time
    const auto record = amqp::parse_record(value);
    const auto* const binding = std::get_if<amqp::binding_record>(&record);
    if (!binding || std::max(binding->id.value >> noise_bits,
                             metadata::facts_of(key, value).rank.revision) > until_)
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
    if (std::holds_alternative<amqp::binding_record>(record))
      return;
    const bool is_new_queue = queue && new_topics_.contains(queue->topic_number);
    if (is_new_queue && !is_due(revision) && queue->stage == amqp::queue_stage::deleting)
      take_queue(*queue);
    else if (is_due(revision) || is_new_queue)
      found_.records[key] = value;
    else if (policy && revision == 0 && can_discard(*policy))
      leave_out(*policy);
    else if (!queue && (revision == 0 || bound_.contains(amqp::identity_of(record)) ||
                        std::holds_alternative<amqp::vhost_record>(record)))
      found_.records.emplace(key, value);
  }

  void leave_out(const amqp::policy_record& policy) {
    auto sentence = "The " + amqp::named("policy", policy.name, policy.vhost) +
                    " can delete messages, and was changed around that time. It is left out: set "
                    "it again if you need it.";
    if (std::ranges::count(found_.doubts, sentence) == 0)
      found_.doubts.push_back(std::move(sentence));
  }

  const std::uint64_t until_;
  const catalog_records& after_;
  dated_catalog found_;
  std::map<topic_id, std::string> earlier_topics_; ///< their keys
  std::set<topic_id> new_topics_;                  ///< created between the first catalog and then
  std::set<amqp::entity_id> bound_;
  std::map<std::string, amqp::entity_id> saved_vhosts_;
  bool needs_later_version_ = false;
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
