// Turns ZooKeeper's answers and fired watches into further reads and changed keys.
#include "actors/coordination/record_mirror.hpp"

#include "storage/model/assert.hpp"

#include <utility>

namespace waybill {

record_mirror::record_mirror(std::string prefix) : prefix_{std::move(prefix)} {
  WAYBILL_ASSERT(prefix_.empty() || prefix_.ends_with('/'));
  top_ = prefix_.substr(0, prefix_.empty() ? 0 : prefix_.size() - 1);
  want(names_, top_, read::of::names);
}

void record_mirror::want(states& in, const std::string& key, read::of what) {
  auto& now = in[key];
  if (now != state::settled)
    return;
  now = state::wanted;
  ++open_;
  wanted_.push_back({what, key});
}

void record_mirror::end(states& in, const std::string& key) {
  auto& now = in.at(key);
  WAYBILL_ASSERT(now == state::under_way);
  now = state::settled;
  --open_;
}

std::vector<record_mirror::read> record_mirror::take_reads(std::size_t most) {
  std::vector<read> taken;
  for (; !wanted_.empty() && taken.size() < most; wanted_.pop_front()) {
    auto& each = wanted_.front();
    (each.what == read::of::value ? values_ : names_).at(each.key) = state::under_way;
    taken.push_back(std::move(each));
  }
  return taken;
}

void record_mirror::forget(const std::string& key) {
  if (records_.erase(key) != 0)
    changes_.insert(key);
}

void record_mirror::on_value(const std::string& key, const zookeeper_answer& told) {
  end(values_, key);
  if (told.code != zookeeper_code::done) {
    forget(key);
    values_.erase(key); // the parent's watch reports when it comes again
    return;
  }
  if (told.node.value.empty()) {
    forget(key);
    return want(names_, key, read::of::names);
  }
  auto& known = records_[key];
  // Servers that begin anew also count anew, so the numbers alone prove nothing.
  if (known.changed == told.node.changed && known.created == told.node.created &&
      known.version == told.node.version && known.value == told.node.value)
    return;
  known = told.node;
  changes_.insert(key);
}

void record_mirror::on_names(const std::string& key, const zookeeper_answer& told) {
  if (told.code != zookeeper_code::done && key == top_) {
    // No other watch would report the top node's coming. The same read goes on.
    names_.at(key) = state::wanted;
    wanted_.push_back({read::of::presence, key});
    return;
  }
  end(names_, key);
  if (told.code != zookeeper_code::done) {
    names_.erase(key);
    return;
  }
  for (const auto& each : told.names) {
    const auto below = key.empty() ? each : key + "/" + each;
    if (!values_.contains(below)) // a known node has a watch of its own
      want(values_, below, read::of::value);
  }
}

void record_mirror::on_presence(const std::string& key, const zookeeper_answer& told) {
  end(names_, key);
  if (told.code == zookeeper_code::done)
    want(names_, key, read::of::names);
}

void record_mirror::on_lost(const read& which) {
  auto& in = which.what == read::of::value ? values_ : names_;
  in.at(which.key) = state::wanted;
  wanted_.push_back({which.what == read::of::value ? read::of::value : read::of::names, which.key});
}

void record_mirror::on_fired(const std::string& key) {
  if (values_.contains(key))
    want(values_, key, read::of::value);
  if (names_.contains(key))
    want(names_, key, read::of::names);
}

void record_mirror::on_new_session() {
  wanted_.clear();
  open_ = 0;
  for (auto* const each : {&values_, &names_})
    for (auto& [key, now] : *each) {
      now = state::settled;
      want(*each, key, each == &values_ ? read::of::value : read::of::names);
    }
}

std::size_t record_mirror::watched_bytes(std::size_t around) const {
  std::size_t sum = 0;
  for (const auto* const each : {&values_, &names_})
    for (const auto& [key, now] : *each)
      sum += around + key.size();
  return sum;
}

} // namespace waybill
