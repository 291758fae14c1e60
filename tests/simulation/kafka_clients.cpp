// Both clients check their own answers. After a leader by force they begin anew.
#include "kafka_clients.hpp"

#include "actors/rules/delivery/offset_reading.hpp"
#include "clients.hpp"
#include "node.hpp"
#include "order_oracle.hpp"
#include "planted_mistakes.hpp"
#include "storage/model/request_names.hpp"

#include <algorithm>

namespace waybill::simulation {

namespace {

constexpr place sender_place = 161, reader_place = 261;
constexpr milliseconds kafka_timeout{60};
constexpr std::uint64_t calls_between_repeated_commits = 256;

entry_source disk_of(scene& s, hosted_leader& at) {
  return [&s, &at](message_offset from, std::uint64_t bytes, const host_answer<entry_list>& then) {
    const auto is_own = [&at](const host& each) {
      return node_name(each.number) == at.rules().terms().node;
    };
    const auto& disk = *std::ranges::find_if(s.hosts, is_own)->disk;
    const auto first = disk.first_message(s.partition, from);
    const auto e = first ? disk.entry_with(s.partition, first->value_or(from)) : first.error();
    if (!e)
      return then(e.error(), at.now());
    const auto& found = *e;
    auto read = found ? disk.read(s.partition, found->index, bytes) : entries{};
    if (!read)
      return then(read.error(), at.now());
    then(std::make_shared<const entries>(*std::move(read)), at.now());
  };
}

/// A fetch shows only committed messages, and passes over none that the group still needs.
void check_fetch(scene& s, const replicated_state& state, message_offset from,
                 const fetch_result& found) {
  const auto& log = s.eyes.log();
  s.seen.saw("fetch out of range", found.is_out_of_range ? 1 : 0);
  if (found.is_out_of_range && from >= found.log_start)
    demand(from > offsets_of(log.last()).end, "a committed offset is called out of range");
  for (const auto& e : found.entries)
    demand(e.index <= log.committed() && log.at(e.index).hash == e.hash,
           "a fetch returns what is not committed");
  s.eyes.trash().fetched({from, found.next});
  const offset_set visible{found.visible};
  const auto& groups = state.groups();
  for (auto offset = from; offset < found.next; offset = after(offset)) {
    s.seen.saw(visible.contains(offset) ? "record fetched" : "gap in a fetch");
    if (visible.contains(offset))
      s.eyes.transactions().check_released(offset, state.at().index);
    else if (groups.has_group(kafka_reader::group))
      demand(groups.first_unsettled(kafka_reader::group, offset) > offset,
             "a fetch passes over an unsettled message");
  }
}

} // namespace

// ---- The producer -------------------------------------------------------------------------------

void kafka_sender::tick() {
  if (std::exchange(forced_, scene_.record.forced) != scene_.record.forced) {
    next_ = {next_.producer + 1};
    batches_.clear();
    stored_end_ = {};
  }
  if (batches_.empty() && scene_.time.chance(50))
    next_ = {next_.producer, {next_.epoch.value + 1}};
  if (!scene_.is_quiet && !scene_.is_ebbing &&
      batches_.size() < sequence_table::batches_remembered && scene_.time.chance(300))
    make_batch();
  for (auto& each : batches_)
    if (!each.stored_at && each.retry_at <= scene_.time.now())
      send(each);
}

void kafka_sender::make_batch() {
  next_.records = static_cast<std::uint32_t>(1 + scene_.time.below(3));
  auto& messages = batches_.emplace_back(batch{next_}).messages;
  while (messages.size() < next_.records)
    scene_.eyes.sends(messages.emplace_back("kafka-" + std::to_string(++messages_)));
  next_.first.value += next_.records;
}

void kafka_sender::send(batch& b) {
  b.retry_at = scene_.time.now() + kafka_timeout;
  const auto key = std::to_string(b.retry_at.count()); // a retry has other bytes
  std::vector<message_view> messages;
  messages.reserve(b.messages.size());
  for (const auto& each : b.messages)
    add_priority(scene_, messages.emplace_back(message_view{key, {}, each}));
  const auto name = kafka_producer_of(b.claim.producer);
  publish_request request{0, name, b.claim.epoch, b.claim.first, {}, {}, b.claim.records};
  request.body = encode_publish_body(
      {name, b.claim.epoch, b.claim.first, {}, batch_of_messages(messages, {})});
  const auto to = believed_leader(scene_);
  scene_.send(sender_place, to, [this, to, request, claim = b.claim] {
    auto* const at = scene_.node(to).process->leads();
    if (!at || !at->rules().is_leading())
      return;
    if (scene_.makes(mistake::takes_any_first_sequence))
      planted_mistakes::trust_unknown_producers(at->rules().state().sequences());
    at->publish(request, [this, to, claim](const publish_outcome& outcome) {
      scene_.send(to, sender_place, [this, claim, outcome] { answered(claim, outcome); });
    });
  });
}

void kafka_sender::answered(const sequence_claim& claim, const publish_outcome& outcome) {
  const auto found = std::ranges::find(batches_, claim, &batch::claim);
  scene_.seen.saw("sequence out of order", outcome.why.code == ec::out_of_order ? 1 : 0);
  if (found == batches_.end() || forced_ != scene_.record.forced || outcome.why.code != ec::none)
    return;
  scene_.seen.saw("sequence repeated", outcome.repeated ? 1 : 0);
  for (auto offset = outcome.first; const auto& each : found->messages)
    scene_.eyes.confirmed(each, std::exchange(offset, after(offset)), outcome.entry);
  demand(scene_.eyes.is_in_log(batches_.front().messages.front()),
         "a batch overtakes one with a lower sequence");
  found->stored_at = outcome.first;
  for (; !batches_.empty() && batches_.front().stored_at; batches_.pop_front()) {
    const auto first = batches_.front().stored_at.value_or(message_offset{});
    demand(first >= stored_end_, "a batch overtakes one with a lower sequence");
    stored_end_ = {first.value + batches_.front().claim.records};
  }
}

// ---- The consumer -------------------------------------------------------------------------------

template <class Answer>
void kafka_reader::call(std::function<void(hosted_leader&, answer_to<Answer>)> request,
                        std::function<void(const Answer&)> then) {
  retry_at_ = scene_.time.now() + kafka_timeout;
  const auto told = [this, number = ++calls_,
                     then = std::move(then)](const result<Answer>& answer) {
    if (number != calls_ || forced_ != scene_.record.forced)
      return;
    retry_at_ = {};
    if (answer)
      then(*answer);
  };
  const auto to = believed_leader(scene_);
  scene_.send(reader_place, to, [this, to, request = std::move(request), told, forced = forced_] {
    if (auto* const at = scene_.node(to).process->leads(); at && forced == scene_.record.forced)
      request(*at, [this, to, told](const result<Answer>& answer) {
        scene_.send(to, reader_place, [told, answer] { told(answer); });
      });
  });
}

void kafka_reader::ask(const offset_request& request,
                       std::function<void(const offset_result&)> then) {
  call<offset_result>(
      [this, request](hosted_leader& at, const answer_to<offset_result>& answer) {
        if (scene_.makes(mistake::reads_position_unchecked) && at.rules().is_leading() &&
            request.what == offset_request::kind::read)
          return answer(position_of(at.rules().state().groups(), group));
        at.served().offsets(at.now()).handle(request, answer);
      },
      std::move(then));
}

void kafka_reader::tick() {
  if (std::exchange(forced_, scene_.record.forced) != scene_.record.forced) {
    is_attached_ = false;
    answered_fence_ = 0;
    committed_.reset();
    position_.reset();
  } else if (scene_.time.now() < retry_at_) {
    return;
  }
  const bool is_troubled = !scene_.is_calm;
  // A commit of the log's end keeps undecided messages. Only another one settles them.
  if (!is_troubled && calls_ % calls_between_repeated_commits == 0)
    committed_.reset();
  if (!is_attached_)
    ask({offset_request::kind::attach, group}, [this](const auto&) { is_attached_ = true; });
  else if (!position_ || (is_troubled && scene_.time.chance(200)))
    read_position();
  else if (is_troubled && scene_.time.chance(20))
    commit({scene_.time.below(position_->value + 1)});
  else if (is_troubled && !scene_.eyes.log().entries().empty() && scene_.time.chance(30))
    commit(offsets_of(scene_.eyes.log().last()).end); // as a consumer that starts at the end
  else if (position_ != committed_ && scene_.time.chance(500))
    commit(*position_);
  else
    fetch(*position_);
}

void kafka_reader::read_position() {
  ask({offset_request::kind::read, group}, [this](const offset_result& found) {
    scene_.seen.saw("position read back", found.fence > 0 ? 1 : 0);
    position_ = found.offset.value_or(message_offset{}); // a purge may have raised it
    demand(found.fence >= answered_fence_ && position_ >= sent_.at(found.fence),
           "an answered commit is forgotten");
  });
}

void kafka_reader::commit(message_offset offset) {
  scene_.seen.saw("commit backwards", offset < committed_ ? 1 : 0);
  scene_.eyes.consumer_acks(group, {{}, offset});
  const auto fence = sent_.size();
  sent_.push_back(offset);
  position_ = offset;
  committed_.reset();
  ask({offset_request::kind::commit, group, offset, {}, fence},
      [this, offset, fence](const offset_result& found) {
        demand(found.offset == offset, "a commit stores another offset");
        answered_fence_ = fence;
        committed_ = offset;
      });
}

void kafka_reader::fetch(message_offset from) {
  call<fetch_result>(
      [&s = scene_, from](hosted_leader& at, const answer_to<fetch_result>& answer) {
        at.served().fetches(at.now()).fetch(
            {from, 1 + s.time.below(6'000)}, disk_of(s, at),
            [&s, &at, from, answer](const result<fetch_result>& found) {
              if (found)
                check_fetch(s, at.rules().state(), from, *found);
              answer(found);
            });
      },
      [this](const fetch_result& found) {
        position_ = found.is_out_of_range ? found.log_start : found.next;
      });
}

} // namespace waybill::simulation
