// Sorts news by prefix.
#include "actors/metadata/subscribers.hpp"

namespace waybill {

void metadata_subscribers::add(std::string prefix, metadata_client::news_handler handler,
                               caf::actor_addr owner) {
  all_.push_back({std::move(prefix), std::move(handler), std::move(owner)});
}

void metadata_subscribers::remove(const caf::actor_addr& owner) {
  std::erase_if(all_, [&owner](const subscriber& each) { return each.owner == owner; });
}

void metadata_subscribers::send(const versioned_list& changes, const metadata_status& status) {
  for (auto& each : all_) {
    metadata_news news{{}, each.is_listed, status};
    if (each.is_listed) {
      for (const auto& change : changes)
        if (change.first.starts_with(each.prefix))
          news.records.push_back(change);
    } else if (auto all = list_(each.prefix)) {
      news = {*std::move(all), true, status};
    }
    const bool is_first_list = std::exchange(each.is_listed, news.is_listed) != news.is_listed;
    const bool has_new_status = std::exchange(each.status, status) != status && !each.owner;
    if (!is_first_list && !has_new_status && news.records.empty())
      continue;
    const auto waiting = std::make_shared<waiters>();
    each.unapplied = waiting;
    news.unapplied = waiting;
    each.handler(std::move(news));
  }
}

void metadata_subscribers::when_applied(const std::function<void()>& at_once,
                                        std::function<void()> later) {
  std::vector<std::shared_ptr<waiters>> busy;
  for (const auto& each : all_)
    if (auto found = each.unapplied.lock())
      busy.push_back(std::move(found));
  if (busy.empty())
    return at_once();
  const std::shared_ptr<void> waiter{nullptr, [later = std::move(later)](void*) { later(); }};
  for (const auto& each : busy)
    each->push_back(waiter);
}

versioned_list relayed_records::take_listing(const std::string& prefix, versioned_list all) {
  const auto before = list(prefix).value_or(versioned_list{});
  std::map<std::string, versioned_record> changes{all.begin(), all.end()};
  for (const auto& [key, record] : before)
    changes.try_emplace(key);
  listed_.insert(prefix);
  all.assign(changes.begin(), changes.end());
  take(all);
  return all;
}

void relayed_records::take(const versioned_list& changes) {
  for (const auto& [key, record] : changes)
    if (record.version == 0)
      records_.erase(key);
    else
      records_.insert_or_assign(key, record);
}

std::optional<versioned_list> relayed_records::list(const std::string& prefix) const {
  if (!listed_.contains(prefix))
    return std::nullopt;
  versioned_list all;
  for (auto each = records_.lower_bound(prefix);
       each != records_.end() && each->first.starts_with(prefix); ++each)
    all.emplace_back(*each);
  return all;
}

} // namespace waybill
