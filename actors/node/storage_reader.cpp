// Answers reads from the store: entries, dead letters, receipts, traces, looks and audits.
#include "actors/node/storage_reader.hpp"

#include "actors/figures/figures_board.hpp"
#include "actors/node/audit_walks.hpp"
#include "actors/node/browse_reader.hpp"
#include "actors/node/lost_lists.hpp"
#include "actors/node/lost_survey.hpp"
#include "actors/node/record_reader.hpp"
#include "actors/node/story_reader.hpp"
#include "actors/rules/delivery/compaction_pass.hpp"
#include "storage/model/assert.hpp"

#include <deque>
#include <functional>
#include <optional>

namespace waybill {

namespace {

constexpr std::size_t letters_bytes_max = 4u << 20;
constexpr std::chrono::seconds look_at_lists_again{1};

} // namespace

struct storage_reader_state {
  static inline const char* name = "storage-reader";

  storage_reader_actor::stateful_pointer<storage_reader_state> self;
  context_ptr node;

  /// From the entry with `offset` on. An empty list: the entry is not there (any more).
  caf::result<entry_list> read(partition_id partition, message_offset offset, std::uint64_t bytes) {
    const auto first = node->data->entry_with(partition, offset);
    if (!first)
      return to_error(first.error());
    if (!*first)
      return std::make_shared<const entries>();
    return replay(partition, (*first)->index, bytes);
  }

  caf::result<entry_list> replay(partition_id partition, log_index from, std::uint64_t bytes) {
    auto found = node->data->read(partition, from, bytes);
    if (!found)
      return to_error(found.error());
    return std::make_shared<const entries>(*std::move(found));
  }

  caf::result<message_offset> find(partition_id partition, wall_time at) {
    const auto found = first_since(*node->data, partition, at);
    if (!found)
      return to_error(found.error());
    return *found;
  }

  caf::result<entry_list> fetch(partition_id partition, message_offset from, std::uint64_t bytes) {
    auto found = read_from(*node->data, partition, from, bytes);
    if (!found)
      return to_error(found.error());
    return std::make_shared<const entries>(*std::move(found));
  }

  caf::result<entry_list> fetch(partition_id partition, log_index piece, message_offset from,
                                std::uint64_t bytes) const {
    auto found = unpack_piece(node->data->entry_at(partition, piece));
    if (!found)
      return to_error(found.error());
    return std::make_shared<const entries>(entries_from(*std::move(found), from, bytes));
  }

  caf::result<compaction_step> compact(const compaction_job& job) const {
    const store& data = *node->data;
    auto step = job.pass->step({std::bind_front(read_from, std::cref(data), job.partition),
                                std::bind_front(&store::entry_at, &data, job.partition)},
                               job.now);
    if (!step)
      return to_error(step.error());
    return *std::move(step);
  }

  caf::result<found_offset> find(partition_id partition, const time_search& request) {
    const auto found = find_record(*node->data, partition, request, end_of_patience());
    if (!found)
      return to_error(found.error());
    return *found;
  }

  caf::result<browsed_ptr> look(partition_id partition, message_offset end,
                                const browse_wish& wish) {
    auto found = browse(*node->data, partition, end, wish);
    if (!found)
      return to_error(found.error());
    return std::make_shared<const browsed_messages>(*std::move(found));
  }

  caf::result<letter_list> letters(partition_id partition, const std::string& group,
                                   message_offset from, std::uint32_t most) {
    auto found = node->data->dead_letters(partition, group, from, most, letters_bytes_max);
    if (!found)
      return to_error(found.error());
    return std::make_shared<const std::vector<dead_letter>>(*std::move(found));
  }

  caf::result<letter_list> letters_at(partition_id partition, const std::string& group,
                                      const std::vector<message_offset>& offsets,
                                      std::uint64_t bytes_max) {
    auto result = std::make_shared<std::vector<dead_letter>>();
    std::uint64_t bytes = 0;
    for (const auto offset : offsets) {
      auto found = node->data->dead_letters(partition, group, offset, 1, 1);
      if (!found)
        return to_error(found.error());
      if (found->empty() || found->front().offset != offset)
        continue;
      bytes += found->front().message.size();
      if (!result->empty() && bytes > bytes_max)
        break;
      result->push_back(std::move(found->front()));
    }
    return letter_list{std::move(result)};
  }

  caf::result<letter_list> trashed_letters(partition_id partition, const std::string& group,
                                           const std::vector<message_offset>& offsets,
                                           std::uint64_t bytes_max) const {
    auto found = node->data->trashed_letters(partition, group, offsets, bytes_max);
    if (!found)
      return to_error(found.error());
    return std::make_shared<const std::vector<dead_letter>>(*std::move(found));
  }

  std::optional<audit_walks> audits;

  /// A search for the missing messages of a copy that does not serve. It takes turns with audits.
  struct search {
    lost_survey survey;
    caf::typed_response_promise<std::string> answer;
  };
  std::deque<std::shared_ptr<search>> searches;

  caf::result<std::string> find_missing(partition_id partition, const std::string& topic) {
    const auto answer = self->make_response_promise<std::string>();
    searches.push_back(std::make_shared<search>(
        search{lost_survey{*node->data, partition,
                           lost_list{topic, partition.number, lost_list::kind::missing}},
               answer}));
    if (searches.size() == 1)
      self->send(self, atom::lost_v);
    return answer;
  }

  void search_on() {
    WAYBILL_ASSERT(!searches.empty()); // a step is under way only while somebody awaits an answer
    const auto now = searches.front();
    if (now->survey.step())
      return self->send(self, atom::lost_v);
    searches.pop_front();
    if (!searches.empty())
      self->send(self, atom::lost_v);
    tell_unlisted(*self, now->survey, node->node);
    const auto& found = now->survey.found();
    now->answer.deliver(found.empty()
                            ? std::string{}
                            : found.in_words() + ": " + found.whereabouts(now->survey.file()));
  }

  std::optional<lost_lists> lists; ///< the auditor's

  void look_at_lists() {
    WAYBILL_ASSERT(lists); // only the auditor asks itself for this
    lists->look();
    node->figures->lost = lists->messages();
    self->delayed_send(self, look_at_lists_again, atom::looked_v);
  }

  [[nodiscard]] milliseconds patience() const { return node->bounds.storage.request_timeout; }

  /// The place of an unreadable entry, from its line in a table of contents. Or else from its
  /// neighbours, if the next entry continues exactly this one.
  [[nodiscard]] std::optional<log_place> known_of(partition_id partition,
                                                  const log_position& at) const {
    const auto found = node->data->places(partition, at.index, 1);
    if (!found || found->empty())
      return std::nullopt;
    const auto& place = found->front();
    if (!place.lacks_before || place.lacks_before->entries.last != at.index)
      return place;
    const auto behind = node->data->entry_at(partition, place.at.index);
    if (!behind || !*behind || (*behind)->previous != at.hash)
      return std::nullopt;
    return log_place{at, place.lacks_before->offsets, std::nullopt};
  }

  result<verify_result> verify_original(partition_id partition, message_offset offset,
                                        const log_position& at) const {
    const auto& data = *node->data;
    const auto found = data.entry_at(partition, at.index);
    if (found && *found)
      return judge_receipt(**found, offset, at);
    if (!found && found.error().code != ec::damaged)
      return found.error();
    // In this order: a checkpoint that is read later covers all entries dropped so far.
    const auto dropped = data.dropped(partition);
    if (!dropped)
      return dropped.error();
    const bool was_dropped = std::ranges::any_of(dropped->ranges, [&](const dropped_range& each) {
      return each.entries.first <= at.index && at.index <= each.entries.last;
    });
    if (!found && !was_dropped)
      return judge_unreadable(known_of(partition, at), offset, at, found.error().detail);
    const auto now = data.current(partition);
    if (!now)
      return now.error();
    if (at.index > now->last.index)
      return verify_result{verify_finding::behind,
                           "the log ends at index " + std::to_string(now->last.index.value) +
                               ", before the receipt's " + std::to_string(at.index.value)};
    const auto epochs = now->checkpointed ? now->checkpointed->epochs : std::vector<epoch_begin>{};
    return judge_receipt(*dropped, epochs, offset, at);
  }

  /// Receipts come in the order of the log, so the runs of the last piece are kept.
  std::pair<partition_id, piece_summary> verified_piece;
  std::vector<log_place> verified_runs;

  result<void> load_runs(partition_id partition, const piece_summary& piece) {
    if (verified_piece == std::pair{partition, piece})
      return {};
    const auto runs = unpack_piece(node->data->entry_at(partition, piece.entry));
    if (!runs)
      return runs.error();
    verified_piece = {partition, piece};
    verified_runs.clear();
    for (const auto& each : *runs)
      verified_runs.push_back({position_of(each), offsets_of(each), std::nullopt});
    return {};
  }

  caf::result<verify_result> verify(partition_id partition, message_offset offset,
                                    const log_position& at) {
    const auto pin = node->data->pin();
    auto found = verify_original(partition, offset, at);
    if (!found)
      return to_error(found.error());
    const auto pieces = node->data->pieces(partition);
    const auto* const piece = piece_with(pieces, offset);
    if (piece == nullptr)
      return *std::move(found);
    if (const auto loaded = load_runs(partition, *piece); !loaded)
      return to_error(loaded.error());
    return judge_compacted(*std::move(found), verified_runs, offset, at);
  }

  /// A person is waiting, so the answer comes in time, with the findings so far.
  [[nodiscard]] walk_end end_of_patience() const {
    return std::chrono::steady_clock::now() + patience() / 2;
  }

  caf::result<story_ptr> trace(const story_question& asked) {
    auto story = read_story(*node->data, asked, end_of_patience());
    if (!story)
      return to_error(story.error());
    return std::make_shared<const message_story>(*std::move(story));
  }

  caf::result<found_messages> trace(partition_id partition, log_index last, const std::string& key,
                                    std::uint32_t most) {
    auto found = find_messages(*node->data, partition, last, key, most, end_of_patience());
    if (!found)
      return to_error(found.error());
    return *std::move(found);
  }
};

static storage_reader_actor::behavior_type
storage_reader(storage_reader_actor::stateful_pointer<storage_reader_state> self, context_ptr node,
               caf::atom_value which) {
  auto& state = self->state;
  state.self = self;
  state.node = std::move(node);
  state.audits.emplace(self, state.node);
  if (which == role::auditor) {
    state.lists.emplace(*state.node->data, state.node->node, alarms_of(*self));
    self->send(self, atom::looked_v);
  }
  return {
      [&state](atom::read, partition_id id, message_offset offset, std::uint64_t bytes) {
        return state.read(id, offset, bytes);
      },
      [&state](atom::find, partition_id id, std::int64_t at) {
        return state.find(id, wall_time{milliseconds{at}});
      },
      [&state](atom::fetch, partition_id id, message_offset from, std::uint64_t bytes) {
        return state.fetch(id, from, bytes);
      },
      [&state](atom::find, partition_id id, const time_search& request) {
        return state.find(id, request);
      },
      [&state](atom::fetch, partition_id id, log_index piece, message_offset from,
               std::uint64_t bytes) { return state.fetch(id, piece, from, bytes); },
      [&state](atom::tidy, const compaction_job& job) { return state.compact(job); },
      [&state](atom::replay, partition_id id, log_index from, std::uint64_t bytes) {
        return state.replay(id, from, bytes);
      },
      [&state](atom::audit, partition_id id, const caf::strong_actor_ptr& copy,
               std::uint64_t number) { return state.audits->ask(id, copy, number); },
      [&state](atom::audit, std::uint64_t number) { state.audits->look(number); },
      [&state](atom::lost, partition_id id, const std::string& topic) {
        return state.find_missing(id, topic);
      },
      [&state](atom::lost) { state.search_on(); },
      [&state](atom::looked) { state.look_at_lists(); },
      [&state](atom::tick) { state.audits->step(); },
      [&state](atom::verify, partition_id id, message_offset offset, const log_position& at) {
        return state.verify(id, offset, at);
      },
      [&state](atom::letters, partition_id id, const std::string& group, message_offset from,
               std::uint32_t most) { return state.letters(id, group, from, most); },
      [&state](atom::redrive, partition_id id, const std::string& group,
               const std::vector<message_offset>& offsets,
               std::uint64_t bytes) { return state.letters_at(id, group, offsets, bytes); },
      [&state](atom::purge, partition_id id, const std::string& group,
               const std::vector<message_offset>& offsets,
               std::uint64_t bytes) { return state.trashed_letters(id, group, offsets, bytes); },
      [&state](atom::trace, const question_of_story& asked) { return state.trace(*asked); },
      [&state](atom::trace, partition_id id, log_index last, const std::string& key,
               std::uint32_t most) { return state.trace(id, last, key, most); },
      [&state](atom::read, partition_id id, message_offset end, const browse_wish& wish) {
        return state.look(id, end, wish);
      },
  };
}

storage_reader_actor spawn_storage_reader(caf::actor_system& system, context_ptr node,
                                          caf::atom_value which) {
  return system.spawn<caf::detached>(storage_reader, std::move(node), which);
}

} // namespace waybill
