// Records from another node come from a flush that began after this node's last news, so they never
// take it back in time.
#include "actors/rules/metadata/propagation.hpp"

#include "storage/model/assert.hpp"

#include <algorithm>

namespace waybill::metadata {

namespace {

constexpr std::size_t response_bytes = 4U << 20U; ///< a response takes no further bucket beyond it
constexpr milliseconds request_timeout{1'000};

} // namespace

propagation::propagation(sync& rules, const lease_options& options, milliseconds now)
    : rules_{rules}, process_{options.process}, lease_{options, now} {}

record_news propagation::take_news() {
  auto& records = rules_.records();
  auto news = std::exchange(received_, {});
  for (auto& each : records.take_news())
    news.push_back(std::move(each));
  if (records.is_in_step())
    for (const auto& key : std::exchange(foreign_, {}))
      news.emplace_back(key, records.view_of(key));
  for (const auto& [key, now] : news)
    if (records.row_of(key)->needs_lease && served_.take(key, now))
      ++changes_;
  return news;
}

// ---- The coordinator ----------------------------------------------------------------------------

void propagation::connect(milliseconds now) {
  is_connected_ = true;
  asked_.is_open = false;
  lease_.connect(now);
}

void propagation::interrupt() {
  is_connected_ = false;
  changes_flushed_ = changes_held_ = 0;
  requests_.clear();
  lease_.interrupt();
}

void propagation::set_cluster(std::map<std::string, process_id> listed) {
  lease_.set_cluster({rules_.voters(), std::move(listed)});
}

bool propagation::wants_flush(milliseconds now) const {
  return is_connected_ && unapplied_ == 0 && (!requests_.empty() || lease_.wants_flush(now));
}

propagation::flush propagation::begin_flush(milliseconds now) {
  return {++flushes_, {lease_.wanted(), now}};
}

/// A node that recovers has frozen AMQP records, but routes nothing by them.
bool propagation::end_flush(const flush& which) {
  const bool is_in_step = rules_.records().is_in_step();
  if (!(is_in_step || rules_.is_recovering()) || !lease_.is_listed())
    return false;
  changes_flushed_ = changes_;
  lease_.note_cluster_is_current();
  claim(which.claim);
  std::erase_if(requests_, [&](const auto& each) {
    const bool is_served = each.second.flushes_before < which.number;
    if (is_served && is_in_step)
      responses_[each.first] = response_to(each.second.request);
    return is_served;
  });
  return true;
}

// ---- Subscribers --------------------------------------------------------------------------------

void propagation::claim(refresh what) {
  ++unapplied_;
  claims_.push_back(std::move(what));
}

void propagation::applied(const refresh& claim) {
  WAYBILL_ASSERT(unapplied_ > 0);
  --unapplied_;
  lease_.take(claim);
}

// ---- Changes ------------------------------------------------------------------------------------

std::optional<change_number> propagation::begin_change(milliseconds now) {
  if (changes_held_ == changes_)
    return std::nullopt;
  const auto number = lease_.begin_change(now);
  changes_awaited_[number] = changes_;
  if (changes_flushed_ == changes_)
    lease_.note_cluster_is_current();
  claim({{{process_, number}}});
  return number;
}

std::vector<change_outcome> propagation::take_outcomes(milliseconds now) {
  auto all = lease_.take_outcomes(now);
  for (const auto& each : all)
    if (const auto awaited = changes_awaited_.extract(each.number); each.lacking.empty())
      changes_held_ = awaited.mapped();
  return all;
}

// ---- Other nodes --------------------------------------------------------------------------------

records_response propagation::response_to(const records_request& request) const {
  records_response response{request.number};
  std::size_t bytes = 0;
  for (std::uint32_t number = 0; number < served_records::bucket_count; ++number) {
    if (request.digests[number] == served_.digests()[number])
      continue;
    response.is_complete = bytes < response_bytes;
    if (!response.is_complete)
      break;
    response.buckets.push_back(number);
    for (const auto& [key, hash] : served_.bucket(number))
      bytes += key.size() +
               response.records.emplace_back(key, rules_.records().view_of(key)).second.text.size();
  }
  return response;
}

/// Records that are never removed merge into the replica. The others only reach the subscribers,
/// since the replica must not take the absence of one for its deletion.
void propagation::take_response(const records_response& response) {
  auto& records = rules_.records();
  std::map<std::string, coordinator_record> news;
  for (const auto number : response.buckets)
    for (const auto& [key, hash] : served_.bucket(number))
      news.try_emplace(key);
  for (const auto& [key, record] : response.records)
    news[key] = record;
  for (auto& [key, record] : news) {
    if (!records.row_of(key)->is_frozen_in_recovery) {
      records.offer(key, record.text);
    } else if (served_.take(key, record)) {
      ++changes_;
      foreign_.insert(key);
      received_.emplace_back(key, std::move(record));
    }
  }
  asked_.is_open = false;
  if (response.is_complete)
    claim({asked_.covers});
}

void propagation::receive(const peer_message& message, milliseconds now) {
  const auto& node = message.lease.node;
  lease_.receive(message.lease, now);
  if (message.is_in_step)
    in_step_at_[node] = now;
  else
    in_step_at_.erase(node);
  if (is_connected_ && message.request.digests.size() == served_records::bucket_count)
    requests_[node] = {message.request, flushes_};
  if (asked_.is_open && message.response.number == asked_.number && message.lease.to == process_) {
    take_response(message.response);
  } else if (lease_.has_flushed() && message.digest == served_.digest() &&
             lease_.lacks_any(message.lease.has)) {
    asked_.is_open = false; // its response may be older than what this claims
    claim({message.lease.has});
  }
}

const std::string* propagation::next_source(milliseconds now) const {
  const auto is_recent = [now](const auto& each) { return now - each.second < request_timeout; };
  auto found = std::find_if(in_step_at_.upper_bound(asked_.node), in_step_at_.end(), is_recent);
  if (found == in_step_at_.end())
    found = std::ranges::find_if(in_step_at_, is_recent);
  return found == in_step_at_.end() ? nullptr : &found->first;
}

propagation::messages propagation::take_messages(milliseconds now) {
  auto due = lease_.take_due(now);
  for (const auto& [node, response] : responses_)
    due.insert(node);
  const bool asks = !is_connected_ && unapplied_ == 0 && lease_.has_flushed() &&
                    !(asked_.is_open && now - asked_.sent_at < request_timeout) &&
                    lease_.is_behind();
  const auto* const source = asks ? next_source(now) : nullptr;
  if (source != nullptr) {
    asked_ = {asked_.number + 1, *source, now, lease_.wanted(), true};
    due.insert(*source);
  }
  messages all;
  for (const auto& node : due) {
    peer_message message{lease_.message_for(node, now),
                         lease_.has_flushed() && !rules_.is_recovering() ? served_.digest() : 0,
                         rules_.records().is_in_step()};
    if (source != nullptr && node == *source)
      message.request = {asked_.number, served_.digests()};
    if (auto response = responses_.extract(node))
      message.response = std::move(response.mapped());
    all.emplace_back(node, std::move(message));
  }
  return all;
}

} // namespace waybill::metadata
