// A courier's batch, and what it makes of each answer.
#include "actors/rules/serving/courier.hpp"

#include "actors/rules/delivery/redriven_batch.hpp"
#include "storage/model/assert.hpp"
#include "storage/model/records_codec.hpp"

namespace waybill {

void courier::go_on() {
  if (order_.batch.empty())
    return host_.read_letters([this](const result<letter_list>& letters) { make_batch(letters); });
  const auto& transfer = order_.what;
  const auto producer = transfer_producer(order_.source);
  host_.send({.question = ++question_,
              .producer = producer,
              .opened = transfer.opened,
              .number = transfer.number,
              .previous = transfer.previous,
              .hash = transfer.hash,
              .messages = static_cast<std::uint32_t>(transfer.dead_letters.size()),
              .body = encode_publish_body(
                  {producer, transfer.opened, transfer.number, transfer.previous, order_.batch})},
             [this](const publish_outcome& outcome) { answered(outcome); });
}

void courier::make_batch(const result<letter_list>& letters) {
  const auto doubt = [this](failure why) {
    host_.end({transfer_step::doubt, std::move(why), {}, {}});
  };
  if (!letters && letters.error().code != ec::damaged)
    return host_.wake_later();
  if (!letters)
    return doubt({ec::damaged, "its dead letters cannot be read: " + letters.error().detail});
  auto batch = redriven_batch(order_.topic, order_.source.number, **letters, order_.source.topic);
  if (!batch || hash_of(*batch) != order_.what.hash)
    return doubt({ec::in_doubt, "the batch cannot be made again as it was sent" +
                                    (batch ? std::string{} : ": " + batch.error().detail)});
  order_.batch = *std::move(batch);
  go_on();
}

void courier::answered(const publish_outcome& outcome) {
  WAYBILL_ASSERT(outcome.question == question_); // one send is under way at a time
  const auto verdict = judge_transfer(outcome.why.code, known_);
  known_ = verdict.known;
  if (verdict.next == transfer_step::repeat)
    host_.wake_later();
  else
    host_.end({verdict.next, outcome.why, outcome.first, outcome.entry});
}

} // namespace waybill
