// Who follows which records through the metadata actor, and what each has been sent.
#pragma once

#include "actors/metadata/metadata_client.hpp"

#include <list>
#include <map>

namespace waybill {

class metadata_subscribers {
public:
  /// All records below a prefix; none: they are not known yet.
  using lister = std::function<std::optional<versioned_list>(const std::string& prefix)>;

  explicit metadata_subscribers(lister list) : list_{std::move(list)} {}

  /// It gets its first news from the next `send`.
  /// @param owner an actor, which gets no news of the status alone; or empty
  void add(std::string prefix, metadata_client::news_handler handler, caf::actor_addr owner = {});
  void remove(const caf::actor_addr& owner);
  /// Sends each subscriber its changes, or its first list once there is one.
  void send(const versioned_list& changes, const metadata_status& status);
  /// Calls `at_once` if the subscribers have applied all news so far. Otherwise it calls `later`
  /// when they have, on any thread.
  void when_applied(const std::function<void()>& at_once, std::function<void()> later);

private:
  /// Those who wait for one news.
  using waiters = std::vector<std::shared_ptr<void>>;
  struct subscriber {
    std::string prefix;
    metadata_client::news_handler handler;
    caf::actor_addr owner;
    bool is_listed = false;
    std::optional<metadata_status> status{}; ///< the last that it was sent
    std::weak_ptr<waiters> unapplied{};      ///< of its last news
  };

  lister list_;
  std::list<subscriber> all_;
};

/// Records that are passed on and not replicated, such as those of running nodes. It turns the
/// first list of a restarted coordinator into changes.
class relayed_records {
public:
  /// @returns the changes
  [[nodiscard]] versioned_list take_listing(const std::string& prefix, versioned_list all);
  void take(const versioned_list& changes);
  /// None: the coordinator has never listed them.
  [[nodiscard]] std::optional<versioned_list> list(const std::string& prefix) const;

private:
  std::set<std::string> listed_;
  std::map<std::string, versioned_record> records_;
};

} // namespace waybill
