// Runs jobs, keeps their results within bounds, and answers for them.
#include "net/api/commands/jobs.hpp"

#include "net/admin/duration.hpp"
#include "net/admin/when.hpp"
#include "storage/model/encodings.hpp"

#include <algorithm>

namespace waybill::api::commands {

namespace {

constexpr std::size_t jobs_running_max = 16, jobs_of_user_max = 4, jobs_ended_max = 100;
constexpr std::size_t jobs_ended_bytes_max = 64u << 20;
constexpr std::array<std::size_t, 2> result_bytes_max{8u << 20, 2u << 20}; ///< by `job::news`
constexpr std::size_t results_shown = 10;

std::shared_ptr<job> named_job(const jobs& work, const call& c) {
  const auto id = c.required("job");
  for (auto& each : work.seen_by(c))
    if (each->id() == id)
      return each;
  throw problem{{ec::not_found,
                 "node " + c.node().name + " has no job `" + http::shown(id) +
                     "` of yours: only the node that runs a job knows it, until that node stops"}};
}

} // namespace

job::job(std::string id, std::string user, job_title title)
    : id_{std::move(id)}, user_{std::move(user)}, started_{admin::this_moment()}, title_{std::move(
                                                                                      title)} {}

admin::stop_check job::stop_check() const {
  return [this] { return is_stopped_.load(); };
}

void job::set_total(std::uint64_t total) {
  const std::lock_guard lock{guard_};
  title_.total = total;
}

void job::set_done(std::uint64_t done) {
  const std::lock_guard lock{guard_};
  done_ = done;
}

void job::add_result(const json& result, news kind) {
  const auto room = static_cast<std::size_t>(kind);
  const std::lock_guard lock{guard_};
  if (bytes_[room] >= result_bytes_max[room])
    ++left_out_;
  else
    bytes_[room] += results_.emplace_back(json_line(result)).size() + sizeof(std::string);
}

void job::set_summary(json summary) {
  const std::lock_guard lock{guard_};
  summary_ = std::move(summary);
}

void job::end(json failed) {
  const std::lock_guard lock{guard_};
  state_ = is_stopped_ ? "stopped" : failed.is_null() ? "done" : "failed";
  problem_ = std::move(failed);
  ended_at_ = admin::this_moment();
  ended_.notify_all();
}

bool job::wait(milliseconds span) const {
  std::unique_lock lock{guard_};
  return ended_.wait_for(lock, span, [this] { return state_ != "running"; });
}

std::size_t job::kept_bytes() const {
  const std::lock_guard lock{guard_};
  return bytes_[0] + bytes_[1];
}

json job::parsed_results(admin::number_range numbers) const {
  auto all = json::array();
  for (auto at = numbers.low; at <= numbers.high && at < results_.size(); ++at)
    all.push_back(parse_json(results_[at]));
  return all;
}

json job::describe() const {
  const std::lock_guard lock{guard_};
  return json_of(job_answer{.id = id_,
                            .kind = title_.kind,
                            .subject = title_.subject,
                            .dry_run = title_.dry_run,
                            .user = user_,
                            .state = state_,
                            .started = started_,
                            .ended = ended_at_,
                            .done = done_,
                            .total = title_.total,
                            .looked_at = looked_at_.load(),
                            .summary = {summary_},
                            .results = {parsed_results({0, results_shown - 1})},
                            .results_kept = results_.size(),
                            .results_left_out = left_out_,
                            .problem = {problem_}});
}

json job::results(std::size_t first, const call& c) const {
  const auto end = first + c.limit();
  const std::lock_guard lock{guard_};
  return page_json(
      parsed_results({first, end - 1}),
      next_page{end < results_.size() ? c.link_with({{"after", std::to_string(end)}}) : ""});
}

void jobs::expect_room(const std::string& user) const {
  if (is_stopping_)
    throw problem{{ec::stopping, "the node is stopping, and starts no new job: use another node"}};
  std::size_t running = 0, own = 0;
  for (const auto& each : all_)
    if (!each.state->wait({})) {
      ++running;
      own += each.state->user() == user ? 1 : 0;
    }
  if (running >= jobs_running_max || own >= jobs_of_user_max)
    throw problem{{ec::overloaded, "a node runs at most " + std::to_string(jobs_running_max) +
                                       " jobs at a time, and " + std::to_string(jobs_of_user_max) +
                                       " for each user: wait for one, or stop one (/v1/jobs)"}};
}

void jobs::forget_oldest() {
  std::size_t ended = 0, bytes = 0;
  all_.remove_if([&](const entry& each) {
    if (!each.state->wait({}))
      return false;
    bytes += each.state->kept_bytes();
    return ++ended > jobs_ended_max || bytes > jobs_ended_bytes_max;
  });
}

reply jobs::start(const call& c, job_title title, work what) {
  const auto patience = c.span("wait").value_or(milliseconds{0});
  std::unique_lock lock{guard_};
  expect_room(c.by()->who().user);
  forget_oldest();
  // Numbers follow the clock, so that an id from before a restart names no other job.
  last_number_ = std::max(last_number_ + 1, admin::this_moment().time_since_epoch().count());
  const auto made = std::make_shared<job>(c.node().name + "." + std::to_string(last_number_),
                                          c.by()->who().user, std::move(title));
  all_.push_front({made, std::jthread{[made, by = c.by(), what = std::move(what)] {
                     try {
                       made->set_summary(what(*made, by->administration()));
                       made->end({});
                     } catch (const std::exception&) {
                       made->end(current_problem().object());
                     }
                   }}});
  lock.unlock();
  made->wait(patience);
  reply told{made->describe(), 202};
  told.headers.emplace_back("Location", "/v1/jobs/" + percent_encoded(made->id()));
  return told;
}

std::vector<std::shared_ptr<job>> jobs::seen_by(const call& c) const {
  const bool sees_all = may(c, {need::kind::administer});
  std::vector<std::shared_ptr<job>> found;
  const std::lock_guard lock{guard_};
  for (const auto& each : all_)
    if (sees_all || each.state->user() == c.by()->who().user)
      found.push_back(each.state);
  return found;
}

void jobs::stop() {
  const std::lock_guard lock{guard_};
  is_stopping_ = true;
  for (const auto& each : all_)
    each.state->ask_to_stop();
}

endpoints job_endpoints(jobs& work) {
  return {
      {"listJobs", lane::board,
       [&work](call& c) -> reply {
         return list_of(work.seen_by(c), [](const auto& each) { return each->describe(); });
       }},
      {"getJob", lane::board, [&work](call& c) -> reply { return named_job(work, c)->describe(); }},
      {"listJobResults", lane::asking,
       [&work](call& c) -> reply {
         return named_job(work, c)->results(small_number(c, "after").value_or(0), c);
       }},
      {"stopJob", lane::asking,
       [&work](call& c) -> reply {
         const auto found = named_job(work, c);
         found->ask_to_stop();
         return found->describe();
       },
       effect::looks}};
}

} // namespace waybill::api::commands
