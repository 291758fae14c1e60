// Reads the page, sends its batches one after the other, and releases those that were confirmed.
#include "actors/admin/trash_publisher.hpp"

#include "actors/figures/edge_counters.hpp"
#include "actors/figures/figures_board.hpp"
#include "actors/partition/actor_hosts.hpp"
#include "actors/rules/delivery/redriven_batch.hpp"
#include "actors/rules/delivery/transfers.hpp"
#include "actors/session/intercepted_request.hpp"
#include "storage/model/compaction.hpp"
#include "storage/model/request_names.hpp"
#include "storage/model/stream_groups.hpp"

#include <deque>
#include <map>

namespace waybill {

class trash_publisher_state {
public:
  static inline const char* name = "trash-publisher";

  trash_publisher_state(courier_actor::pointer self, trash_publisher_args args)
      : self_{self}, args_{std::move(args)} {}

  courier_actor::behavior_type start() {
    self_->set_down_handler([this](const caf::down_msg&) {
      release(failure{ec::not_leader, "the leader of a partition of \"" + args_.target.name +
                                          "\" has stopped; try again"});
    });
    self_->delayed_send(self_, timeout(), atom::tick_v);
    ask({.what = trash_request::kind::read,
         .offsets = {args_.request.from, message_offset{UINT64_MAX}}},
        [this](const trash_result& page) { take(page); });
    return {
        [this](atom::published, const publish_outcomes& outcomes) { published(outcomes.front()); },
        [this](atom::tick) {
          release(
              failure{ec::timed_out, "topic \"" + args_.target.name +
                                         "\" has not confirmed the messages in time; try again"});
        },
    };
  }

private:
  struct batch {
    std::uint32_t partition = 0;
    std::vector<dead_letter> messages{};
    std::size_t bytes = 0;
  };

  [[nodiscard]] milliseconds timeout() const { return args_.node->bounds.storage.request_timeout; }

  void ask(trash_request request, const std::function<void(const trash_result&)>& then) {
    request.group = args_.item.group;
    request.item = args_.item.id;
    request.user = args_.user;
    when_answered<trash_result>(
        self_->request(args_.source.leader, timeout(), atom::trash_v, request),
        [this, then](const result<trash_result>& response) {
          if (response)
            then(*response);
          else
            end(response.error());
        });
  }

  void take(const trash_result& page) {
    if (args_.target.id == args_.source.partition.topic && is_compacted(args_.target.kafka))
      return end(failure{ec::rejected,
                         "the messages would replace newer values of their keys, because "
                         "the topic is compacted: restore them to another topic"});
    if (page.messages.empty() && page.remaining == 0 && page.next == message_offset{})
      return end(nothing_to_restore());
    done_ = {{.topic = args_.request.how.to, .may_repeat = !args_.item.is_exact},
             page.remaining > 0,
             page.next};
    const auto& most = args_.node->bounds.net;
    page_ = {args_.request.from, page.next};
    std::map<std::uint32_t, batch*> open;
    for (const auto& each : page.messages) {
      const auto message = read_message(each.message);
      const auto number = transfer_partition(
          message ? message->key : std::string_view{}, args_.source.partition.number,
          static_cast<std::uint32_t>(args_.target.partitions.size()),
          args_.target.kafka.partitioner);
      const auto bytes = each.message.size() + redrive_headers_bytes_max;
      auto*& into = open[number];
      if (!into || into->bytes + bytes > most.batch_bytes_max ||
          into->messages.size() >= most.batch_messages_max)
        into = &batches_.emplace_back(batch{number});
      into->messages.push_back(each);
      into->bytes += bytes;
    }
    send_next();
  }

  void send_next() {
    if (is_releasing_)
      return;
    if (batches_.empty())
      return release({});
    const auto& next = batches_.front();
    const auto& place = args_.target.partitions[next.partition];
    const auto& from = args_.source.partition;
    const auto bytes = redriven_batch(args_.request.topic, from.number, next.messages, from.topic);
    if (!bytes || !place.leader)
      return release(bytes ? place.why : bytes.error());
    const std::string producer{request_producer};
    intercept(self_, *args_.node, args_.target.name, next.partition,
              {.producer = producer,
               .opened = {},
               .number = {},
               .previous = {},
               .hash = hash_of(*bytes),
               .messages = static_cast<std::uint32_t>(next.messages.size()),
               .body = encode_publish_body({producer, {}, {}, {}, *bytes})},
              [this, leader = place.leader](publish_request request) {
                if (is_releasing_) // it has timed out meanwhile
                  return;
                if (request.refused.code != ec::none) // such a batch is never a repeat
                  return release(request.refused);
                target_ = leader;
                self_->monitor(target_);
                self_->send(target_, atom::publish_v, caf::actor_cast<publisher_actor>(self_),
                            std::move(request));
              });
  }

  void published(const publish_outcome& outcome) {
    self_->demonitor(target_.address());
    if (outcome.why.code != ec::none)
      return release(outcome.why);
    for (const auto& each : batches_.front().messages)
      confirmed_.push_back(each.offset);
    batches_.pop_front();
    send_next();
  }

  void release(const std::optional<failure>& why) {
    if (std::exchange(is_releasing_, true))
      return;
    done_.done.messages = confirmed_.size();
    count_restored(*args_.node, args_.item, confirmed_.size());
    session_answer outcome = admin_answer{model::erased_answer<model::restore_item_request>(done_)};
    if (why)
      outcome = *why;
    if (confirmed_.empty() && (why || page_.first == page_.end))
      return end(outcome);
    std::ranges::sort(confirmed_);
    ask({.what = trash_request::kind::release,
         .published = confirmed_,
         .passed = why ? offset_range{} : page_},
        [this, outcome](const trash_result&) { end(outcome); });
  }

  void end(const session_answer& outcome) {
    const auto* const why = std::get_if<failure>(&outcome);
    args_.port->respond(args_.call, why != nullptr && target_ ? perhaps_applied(*why) : outcome);
    if (target_)
      self_->demonitor(target_.address());
    self_->quit();
  }

  courier_actor::pointer self_;
  const trash_publisher_args args_;
  std::deque<batch> batches_; ///< the first is under way
  std::vector<message_offset> confirmed_;
  offset_range page_;
  partition_leader_actor target_;
  model::restore_step done_;
  bool is_releasing_ = false;
};

static courier_actor::behavior_type
trash_publisher(courier_actor::stateful_pointer<state_holder<trash_publisher_state>> self,
                trash_publisher_args args) {
  return self->state.held.emplace(self, std::move(args)).start();
}

namespace {

/// As `drop_counter` and the calls about dead letters have counted them; none: they have not.
std::optional<drop_reason> drop_reason_of(discard_cause cause) {
  switch (cause) {
  case discard_cause::seek:
  case discard_cause::start_at_end:
  case discard_cause::unfetched_commit:
    return drop_reason::skipped;
  case discard_cause::purge:
    return drop_reason::purged;
  case discard_cause::dead_letter_purge:
    return drop_reason::dead_letters_purged;
  case discard_cause::delete_records:
  case discard_cause::retention:
    return drop_reason::retention;
  case discard_cause::group_deleted:
    return drop_reason::group_deleted;
  case discard_cause::group_expired:
    return drop_reason::group_expired;
  case discard_cause::time_to_live:
    return drop_reason::expired;
  case discard_cause::length_limit:
    return drop_reason::overflow;
  case discard_cause::rejected:
    return drop_reason::rejected;
  case discard_cause::none:
  case discard_cause::filter:
  case discard_cause::unverified_commit:
    break;
  }
  return std::nullopt;
}

} // namespace

void count_restored(const node_context& node, const trash_entry& item, std::uint64_t messages) {
  if (const auto why = drop_reason_of(item.cause); why && !amqp::is_stream_group(item.group))
    node.figures->edges->count_restored(*why, item.discarded, messages);
}

void publish_from_trash(caf::actor_system& system, trash_publisher_args args) {
  system.spawn(trash_publisher, std::move(args));
}

} // namespace waybill
