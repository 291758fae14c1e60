// Gathers the rows of all subjects, and defines the calls that have no table.
#include "actors/admin/call_row.hpp"

#include "actors/admin/exchange.hpp"
#include "net/model/amqp_definitions.hpp"
#include "net/model/call_table.hpp"

namespace waybill {

const std::vector<call_row>& call_rows() {
  // Never destroyed: a loop may still run while the program exits.
  static const auto* const all = [] {
    auto* const rows = new std::vector<call_row>;
    // Decisions and fetches come first, because they are as frequent as publishes.
    for (const auto some :
         {transaction_rows(), fetch_rows(), topic_rows(), group_rows(), letter_rows(), trash_rows(),
          audit_rows(), cluster_rows(), backup_rows(), client_rows()})
      rows->insert(rows->end(), some.begin(), some.end());
    return rows;
  }();
  return *all;
}

const call_row* row_of(const model::call_info& call) {
  const auto found = std::ranges::find(call_rows(), &call, &call_row::call);
  return found == call_rows().end() ? nullptr : &*found;
}

bool may_change(const model::any_request& request) {
  const auto* const row = row_of(*request.call);
  if (row == nullptr) // the frontend answers it
    return request.call != &model::list_users_request::call &&
           request.call != &model::check_password_request::call &&
           request.call != &model::list_amqp_definitions_request::call &&
           request.call != &model::describe_amqp_request::call;
  const auto terms = row->terms(request.value.get(), {});
  return !terms.logged.empty() || terms.use == logged_use::decide;
}

failure too_many(const char* items, std::size_t most) {
  return {ec::bad_argument, "more than " + std::to_string(most) + " " + items + " in one call"};
}

} // namespace waybill

namespace waybill::model {

WAYBILL_OWN_CALL(resolve_topic_request);
WAYBILL_OWN_CALL(resolve_topics_request);
WAYBILL_OWN_CALL(inspect_topic_request);
WAYBILL_OWN_CALL(inspect_topics_request);
WAYBILL_OWN_CALL(alter_topic_request);
WAYBILL_OWN_CALL(remove_topic_request);
WAYBILL_OWN_CALL(list_deleted_topics_request);
WAYBILL_OWN_CALL(undelete_topic_request);
WAYBILL_OWN_CALL(list_members_request);
WAYBILL_OWN_CALL(count_group_request);
WAYBILL_OWN_CALL(close_queue_request);
WAYBILL_OWN_CALL(read_dead_letters_request);
WAYBILL_OWN_CALL(discard_dead_letters_request);
WAYBILL_OWN_CALL(transaction_call);
WAYBILL_OWN_CALL(group_offset_request);
WAYBILL_OWN_CALL(find_offset_request);
WAYBILL_OWN_CALL(delete_records_request);
WAYBILL_OWN_CALL(fetch_records_request);

} // namespace waybill::model
