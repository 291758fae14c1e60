// Asks the nodes of a cluster whether all of them serve together.
#include "apps/waybill/cluster/wholeness.hpp"

#include "net/client/client.hpp"

#include <sys/eventfd.h>

namespace waybill::cli::cluster {

namespace {

constexpr milliseconds answer_within{1'000};
constexpr milliseconds ask_again{200};

} // namespace

result<void> is_whole(const std::vector<std::string>& servers) {
  for (const auto& server : servers) {
    client_options options;
    options.name = "waybill-cluster";
    options.connect_timeout = options.call_timeout = answer_within;
    options.learns_nodes = false;
    options.log = [](const std::string&) {}; // a node that does not answer yet is no news
    try {
      static_cast<void>(client{server, std::move(options)}.list_topics());
    } catch (const client_error& e) {
      return failure{e.code(), server + ": " + e.what()};
    }
  }
  return {};
}

wholeness::wholeness(std::vector<std::string> servers)
    : servers_{std::move(servers)}, yes_{::eventfd(0, EFD_CLOEXEC)}, thread_{[this] { ask(); }} {}

wholeness::~wholeness() {
  {
    const std::lock_guard lock{guard_};
    ending_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

bool wholeness::yes() const {
  const std::lock_guard lock{guard_};
  return whole_;
}

std::string wholeness::missing() const {
  const std::lock_guard lock{guard_};
  return missing_;
}

void wholeness::ask() {
  std::unique_lock lock{guard_};
  while (!ending_ && !whole_) {
    lock.unlock();
    const auto found = is_whole(servers_);
    lock.lock();
    whole_ = static_cast<bool>(found);
    missing_ = found ? std::string{} : found.error().detail;
    if (!whole_)
      changed_.wait_for(lock, ask_again, [this] { return ending_; });
  }
  ::eventfd_write(yes_.get(), 1);
}

} // namespace waybill::cli::cluster
