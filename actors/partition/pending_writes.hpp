// A replica's writes that the storage writer has not answered yet. `request.then` would build a
// behavior for each; these share one.
#pragma once

#include "actors/context.hpp"
#include "actors/rules/replication/hosts.hpp"

#include <algorithm>
#include <deque>
#include <memory>

namespace waybill {

/// Answers are dropped once this has ended. The actor's thread only.
class pending_writes {
public:
  explicit pending_writes(caf::scheduled_actor& self)
      : self_{self}, on_answer_{
                         [&self, all = writes_](log_index up_to) { finish(self, *all, up_to); },
                         [&self, all = writes_](caf::error& why) {
                           finish(self, *all, to_failure(why));
                         }} {}
  ~pending_writes() { writes_->clear(); }
  pending_writes(const pending_writes&) = delete;
  pending_writes& operator=(const pending_writes&) = delete;

  /// @param message one that the writer answers with a `log_index`
  template <class... Message>
  void request(const storage_writer_actor& writer, host_answer<log_index> then,
               Message&&... message) {
    const auto id = self_.new_request_id(caf::message_priority::normal);
    writes_->push_back({id.response_id(), std::move(then)});
    self_.add_multiplexed_response_handler(id.response_id(), on_answer_);
    if (writer)
      writer->eq_impl(id, self_.ctrl(), self_.context(), std::forward<Message>(message)...);
    else
      self_.eq_impl(id.response_id(), self_.ctrl(), self_.context(),
                    caf::make_error(caf::sec::invalid_argument));
  }

private:
  struct write {
    caf::message_id response;
    host_answer<log_index> then;
  };

  /// Only a refusal overtakes earlier writes.
  static void finish(caf::scheduled_actor& self, std::deque<write>& all,
                     const result<log_index>& outcome) {
    const auto found = std::ranges::find(all, self.current_message_id(), &write::response);
    if (found == all.end())
      return;
    const auto then = std::move(found->then);
    all.erase(found);
    then(outcome, now_of(self));
  }

  caf::scheduled_actor& self_;
  const std::shared_ptr<std::deque<write>> writes_ = std::make_shared<std::deque<write>>();
  const caf::behavior on_answer_;
};

} // namespace waybill
