// Makes a filter's expression, and tries it on the newest messages of all partitions.
#include "net/admin/filters.hpp"

#include "actors/rules/filter/expression.hpp"
#include "net/admin/groups.hpp"
#include "net/admin/letter_choice.hpp"
#include "net/admin/text.hpp"
#include "storage/model/records_codec.hpp"

#include <algorithm>

namespace waybill::admin {

namespace {

constexpr std::chrono::seconds trial_timeout{5};
constexpr std::uint64_t trial_page_messages_min = 16;

std::string_view without_spaces_around(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
  return text.substr(0, text.find_last_not_of(" \t") + 1);
}

filter_expression parsed_filter(const std::string& text) {
  auto parsed = filter_expression::parse(text);
  if (!parsed)
    throw client_error{parsed.error()};
  return *std::move(parsed);
}

struct trial_sample {
  wall_time published{};
  std::uint32_t partition = 0;
  message_offset offset{};
  filter_verdict verdict{};
  bool is_unwanted = false;
};

/// Reads each partition backwards, always the one that may still have the newest unread message.
class trial_run {
public:
  trial_run(admin_api& depot, std::string topic, const std::string& filter)
      : depot_{depot}, topic_{std::move(topic)}, filter_{parsed_filter(filter)} {}

  filter_trial run(const std::string& group) {
    filter_trial trial;
    try {
      find_partitions(trial);
      find_other_filters(group);
      const auto deadline = std::chrono::steady_clock::now() + trial_timeout;
      while (read_page())
        if (std::chrono::steady_clock::now() >= deadline)
          throw client_error{{ec::timed_out, "reading them took too long"}};
    } catch (const client_error& e) {
      if (e.code() == ec::unknown_topic || e.code() == ec::unreachable)
        throw;
      trial.incomplete_why = e.what();
    }
    for (const auto& each : samples_)
      count(each, trial);
    return trial;
  }

private:
  struct cursor {
    std::uint32_t partition = 0;
    message_offset first{}, before{};
    wall_time oldest_read = wall_time::max();
  };

  void find_partitions(filter_trial& trial) {
    for (const auto& p : depot_.describe_topic(topic_).partitions) {
      if (p.state != "leading")
        trial.incomplete_why = partition_text(topic_, p.number) + " has no leader";
      else if (p.first_offset < p.next_offset)
        cursors_.push_back({p.number, p.first_offset, p.next_offset});
    }
    page_messages_ = std::max(trial_messages_max / std::max<std::uint64_t>(cursors_.size(), 1),
                              trial_page_messages_min);
  }

  void find_other_filters(const std::string& group) {
    for (const auto& each : depot_.list_groups(topic_)) {
      if (each.name == group)
        continue;
      const auto text = each.policy.filter.value_or("");
      auto parsed = filter_expression::parse(text);
      if (text.empty() || !parsed)
        other_takes_all_ = true;
      else
        others_.push_back(*std::move(parsed));
    }
  }

  /// @returns whether there was anything to read
  bool read_page() {
    const auto next = std::ranges::max_element(cursors_, {}, &cursor::oldest_read);
    if (next == cursors_.end() ||
        (samples_.size() == trial_messages_max && next->oldest_read <= samples_.back().published))
      return false;
    const auto page =
        depot_.browse_page(topic_, next->partition,
                           {.from = browse_question::start::before,
                            .offset = next->before,
                            .messages_max = static_cast<std::uint32_t>(page_messages_)});
    for (const auto& each : page.messages) {
      samples_.push_back(sample_of(each));
      next->oldest_read = std::min(next->oldest_read, each.published);
    }
    if (page.first <= next->first || page.first >= next->before)
      cursors_.erase(next);
    else
      next->before = page.first;
    std::ranges::sort(samples_, std::greater{}, [](const trial_sample& each) {
      return std::pair{each.published, each.offset};
    });
    samples_.resize(std::min<std::size_t>(samples_.size(), trial_messages_max));
    return true;
  }

  [[nodiscard]] trial_sample sample_of(const browsed_message& m) const {
    const waybill::message_view view{m.key, {m.headers.begin(), m.headers.end()}, {}};
    const auto filters = [&view](const filter_expression& each) {
      return each.evaluate(view).outcome == filter_outcome::filtered;
    };
    trial_sample made{m.published, m.partition, m.offset, filter_.evaluate(view)};
    made.is_unwanted = made.verdict.outcome == filter_outcome::filtered && !other_takes_all_ &&
                       std::ranges::all_of(others_, filters);
    return made;
  }

  void count(const trial_sample& sample, filter_trial& trial) const {
    ++trial.tried;
    trial.matched += sample.verdict.outcome == filter_outcome::matches;
    trial.filtered += sample.verdict.outcome == filter_outcome::filtered;
    trial.unwanted += sample.is_unwanted;
    if (sample.verdict.outcome == filter_outcome::invalid && trial.invalid++ == 0)
      trial.first_invalid =
          message_id(topic_, sample.partition, sample.offset) + ": " + sample.verdict.reason;
  }

  admin_api& depot_;
  const std::string topic_;
  const filter_expression filter_;
  std::vector<filter_expression> others_;
  bool other_takes_all_ = false;
  std::vector<cursor> cursors_;
  std::uint64_t page_messages_ = 0;
  std::vector<trial_sample> samples_; ///< the newest first
};

struct changed_group {
  std::string_view topic;
  const group_info* group = nullptr;
  std::optional<filter_trial> trial;
};
WAYBILL_TABLE(changed_group, "SetGroupAnswer", "",
              {
                  WAYBILL_JSON(topic, "topic"),
                  WAYBILL_JSON(group, "*"),
                  WAYBILL_JSON(trial, "trial", "Present if a filter was set").or_absent(),
              });

} // namespace

WAYBILL_TABLE(
    filter_trial, "FilterTrial", "A filter's verdicts on the newest 1,000 messages of its topic",
    {
        WAYBILL_JSON(tried, "tried"),
        WAYBILL_JSON(matched, "matched"),
        WAYBILL_JSON(filtered, "filtered"),
        WAYBILL_JSON(invalid, "invalid", "Cannot be evaluated: such messages become dead letters"),
        WAYBILL_JSON(unwanted, "unwanted", "Of filtered, those that no other group gets either"),
        WAYBILL_JSON(first_invalid, "first_invalid", "A message id, and the reason").or_null(),
        WAYBILL_JSON(incomplete_why, "incomplete", "Why not all of those messages were tried")
            .or_null(),
    });

void add_filter_schemas(schema_set& to) { to.add<filter_trial, changed_group>(); }

bool is_valid_tag(std::string_view tag) {
  return !tag.empty() && tag.find(',') == tag.npos && without_spaces_around(tag) == tag;
}

std::optional<std::string> filter_of(const filter_request& request) {
  if (request.expression && !request.tags.empty())
    throw client_error{{ec::bad_argument, "give tags or a filter, not both: an expression can "
                                          "test tags, as in TAGS IN ('paid') AND amount > 100"}};
  std::vector<std::string> tags;
  for (const auto& list : request.tags)
    for (std::size_t begin = 0; begin <= list.size();) {
      const auto end = std::min(list.find(',', begin), list.size());
      const auto tag = without_spaces_around(std::string_view{list}.substr(begin, end - begin));
      // RocketMQ's forms would be taken for one tag, and silently filter every message.
      if (tag.empty() || tag == "*" || tag.find("||") != tag.npos)
        throw client_error{{ec::bad_argument, "`" + printable(list, 80) +
                                                  "` is not a list of tags: write them as "
                                                  "paid,refunded, or omit the list for all"}};
      tags.emplace_back(tag);
      begin = end + 1;
    }
  auto text = tags.empty() ? request.expression : std::optional{tag_filter(tags)};
  if (text && !text->empty())
    static_cast<void>(parsed_filter(*text));
  return text;
}

filter_trial try_filter(admin_api& depot, const std::string& topic, const std::string& group,
                        const std::string& filter) {
  return trial_run{depot, topic, filter}.run(group);
}

std::string trial_text(const filter_trial& trial) {
  const auto why = printable(trial.incomplete_why, 1'000);
  if (trial.tried == 0)
    return why.empty() ? "The topic has no messages to try the filter on."
                       : sentence("The filter was not tried: " + why);
  auto text = "Of the newest " + counted(trial.tried, "message") + ", the filter matches " +
              grouped(trial.matched) + ".";
  if (trial.invalid > 0)
    text += " " + sentence(grouped(trial.invalid) +
                           " cannot be evaluated, and such messages become dead letters; " +
                           printable(trial.first_invalid, 300));
  if (trial.unwanted > 0)
    text += " No group would get " + grouped(trial.unwanted) +
            " of them: the topic keeps such messages only in its trash and history, unless it has "
            "--keep.";
  return why.empty() ? text : text + " " + sentence("Not all were tried: " + why);
}

json changed_group_json(const std::string& topic, const group_info& group,
                        const std::optional<filter_trial>& trial) {
  return json_of(changed_group{topic, &group, trial});
}

letter_filter parse_letter_filter(const std::string& expression) {
  auto parsed = filter_expression::parse(expression);
  if (!parsed)
    throw client_error{parsed.error()};
  return [filter = *std::move(parsed)](const waybill::message_view& letter) {
    return filter.evaluate(letter).outcome == filter_outcome::matches;
  };
}

} // namespace waybill::admin
