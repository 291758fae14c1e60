// When a history is written, and the events that it hears of.
#include "actors/rules/serving/history_writer.hpp"

namespace waybill {

/// A leader that stops writes once more, and then no longer: a replica that catches up would always
/// give it something to tell.
void history_writer::write_if_due() {
  auto& lead = context_.lead();
  if (!history_ || has_written_last_ || lead.is_handing_over() || context_.is_disk_full())
    return;
  const auto due = history_->due();
  if (!due)
    return;
  if (*due > context_.time().steady && !lead.is_stopping())
    return lead.wake_at(*due);
  has_written_last_ = lead.is_stopping();
  context_.append(entry_kind::history, history_->take(),
                  [this](const result<applied_entry>& outcome) {
                    if (outcome)
                      history_->written();
                  });
}

std::vector<history_record> history_writer::unwritten() const {
  return history_ ? history_->unwritten() : std::vector<history_record>{};
}

void history_writer::begun() {
  if (context_.bounds().storage.history_bytes > 0)
    history_.emplace(context_.lead().terms().node, context_.lead().log().last().index);
}

void history_writer::appended(const entry& e) {
  if (history_)
    history_->appended(e);
}

void history_writer::stored(log_index up_to) {
  if (history_)
    history_->stored_here(up_to, context_.time());
}

void history_writer::committed(log_index up_to) {
  if (history_)
    history_->committed(up_to, context_.time());
}

void history_writer::replica_begins(const std::string& node, log_index last) {
  if (history_)
    history_->begins(node, last);
}

void history_writer::replica_stored(const std::string& node, log_index last) {
  if (history_)
    history_->stored(node, last, context_.time());
}

void history_writer::joined(const join_request& who) {
  if (history_)
    history_->joined(who.consumer, who.group, who.name);
}

void history_writer::left(consumer_id who) {
  if (history_)
    history_->left(who);
}

void history_writer::given_back(consumer_id who, std::span<const offset_range> ranges) {
  if (history_)
    history_->given_back(who, ranges, context_.time());
}

void history_writer::delivered(std::span<const delivery_order> orders) {
  if (history_)
    history_->delivered(orders, context_.time());
}

void history_writer::fetched(const fetch_report& report) {
  if (history_)
    history_->fetched(report.client, report.offsets, context_.time());
}

} // namespace waybill
