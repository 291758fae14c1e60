// The status and the title of each code.
#include "net/api/problem.hpp"

#include "net/api/answers/answers.hpp"
#include "net/client/client.hpp"

namespace waybill::api {

namespace {

struct meaning {
  unsigned status;
  std::string_view title;
};

const std::map<ec, meaning>& meanings() {
  static const std::map<ec, meaning> all{
      {ec::not_leader, {503, "The partition has another leader"}},
      {ec::overloaded, {503, "The node is overloaded"}},
      {ec::storage_failed, {500, "The disk has failed"}},
      {ec::stopping, {503, "The node is unavailable"}},
      {ec::timed_out, {504, "The request timed out"}},
      {ec::disk_full, {507, "The disk is full"}},
      {ec::partition_offline, {503, "No replica can serve the partition"}},
      {ec::unknown_topic, {404, "No such topic"}},
      {ec::topic_exists, {409, "The topic already exists"}},
      {ec::unknown_group, {404, "No such group"}},
      {ec::unknown_partition, {404, "No such partition"}},
      {ec::bad_name, {400, "Not a valid name"}},
      {ec::bad_argument, {400, "The request is invalid"}},
      {ec::message_too_large, {413, "The message is too large"}},
      {ec::batch_too_large, {413, "The request is too large"}},
      {ec::malformed_batch, {400, "The batch cannot be read"}},
      {ec::limit_reached, {422, "A limit is reached"}},
      {ec::fenced, {409, "Another producer has taken the name"}},
      {ec::number_reused, {422, "The number or key was used for different content"}},
      {ec::out_of_order, {409, "The previous batch is missing"}},
      {ec::too_old_to_know, {409, "The number is too old to be checked"}},
      {ec::unknown_producer, {409, "The producer is not open"}},
      {ec::lease_lost, {409, "The lease is no longer valid"}},
      {ec::not_allowed, {403, "Not allowed"}},
      {ec::damaged, {500, "Data is damaged"}},
      {ec::not_found, {404, "Not found"}},
      {ec::version_unsupported, {500, "The version is not supported"}},
      {ec::unreachable, {503, "No node responds"}},
      {ec::internal, {500, "Internal error"}},
      {ec::rejected, {422, "The request was rejected"}},
      {ec::extension_failed, {503, "An interceptor has not responded"}},
      {ec::under_way, {409, "The dead letter is being redriven"}},
      {ec::in_doubt, {409, "The outcome is in doubt"}},
      {ec::already_decided, {409, "The transaction has the opposite outcome"}},
      {ec::queue_full, {429, "The group is full"}},
      {ec::partitions_changed, {503, "The topic has more partitions now"}}};
  return all;
}

meaning meaning_of(ec code) {
  const auto found = meanings().find(code);
  return found == meanings().end() ? meanings().at(ec::internal) : found->second;
}

} // namespace

problem::problem(const failure& why, json more)
    : runtime_error{why.detail}, code_{why.code}, remedy_{why.remedy},
      status_{meaning_of(why.code).status}, more_(std::move(more)) {}

problem::problem(unsigned status, const failure& why) : problem{why} { status_ = status; }

json problem::object() const {
  const std::string code{to_string(code_)};
  auto made = json_of(problem_answer{"/errors/" + code, meaning_of(code_).title, status_, code,
                                     retry_can_help(code_), what(), to_string(effect_),
                                     to_string(remedy_)});
  made.update(more_);
  return made;
}

http::answer problem::answer() const {
  http::answer made{status_, shared_bytes{json_line(object())}, "application/problem+json"};
  if (retry_can_help(code_))
    made.headers.emplace_back("Retry-After", code_ == ec::disk_full ? "5" : "1");
  if (status_ == 401)
    made.headers.emplace_back("WWW-Authenticate", "Bearer");
  return made;
}

problem bad_argument(const std::string& why) { return problem{{ec::bad_argument, why}}; }

problem current_problem() {
  try {
    throw;
  } catch (const problem& e) {
    return e;
  } catch (const client_error& e) {
    return problem{e.as_failure()};
  } catch (const std::exception& e) {
    return problem{{ec::internal, e.what()}};
  }
}

ec code_named(std::string_view name) {
  for (const auto& each : meanings())
    if (to_string(each.first) == name)
      return each.first;
  return ec::internal;
}

std::optional<std::string> error_page(std::string_view code) {
  for (const auto& [each, means] : meanings())
    if (to_string(each) == code)
      return std::string{code} + ": " + std::string{means.title} + ".\n" +
             (retry_can_help(each) ? "The same request may succeed later.\n"
                                   : "The same request will fail again.\n") +
             "The problem's `detail` says where, and what to do. All codes are listed in "
             "docs/errors.md.\n";
  return std::nullopt;
}

} // namespace waybill::api
