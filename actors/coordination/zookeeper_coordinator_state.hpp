// The state shared by the parts of the ZooKeeper coordinator: the session
// (zookeeper_coordinator.cpp), requests (zookeeper_requests.cpp), and followers of changes
// (zookeeper_followers.cpp).
#pragma once

#include "actors/coordination/record_mirror.hpp"
#include "actors/coordination/record_write.hpp"
#include "actors/coordination/zookeeper_coordinator.hpp"
#include "actors/limit_gauge.hpp"

#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(waybill::zookeeper_news_ptr)

namespace waybill {

using zookeeper_coordinator_actor = coordinator_actor::extend<
    // From ZooKeeper's threads, with the number of the session, counted from 1.
    caf::reacts_to<std::uint64_t, zookeeper_news_ptr>,
    // To itself, behind all waiting messages: tell the followers the gathered changes.
    caf::reacts_to<atom::flush>,
    // To itself, now and then.
    caf::reacts_to<atom::tick>>;

struct zookeeper_coordinator_state {
  static inline const char* name = "coordinator";

  /// A request. It is tried until it has an answer, or its time is over.
  struct request {
    milliseconds deadline; ///< on the steady clock
    caf::response_promise answer;
    std::function<void(const std::shared_ptr<request>&)> attempt;
    bool over = false;
  };
  using request_ptr = std::shared_ptr<request>;

  /// Records below a prefix that are read: once, for a `list`, or with watches, for followers.
  struct reading {
    record_mirror mirror;
    request_ptr once;
    std::vector<record_follower_actor> followers{};
    bool told = false; ///< the followers have had the first full list
  };
  using reading_ptr = std::shared_ptr<reading>;

  /// A record that lasts as long as this process.
  struct announcement {
    std::string value;
    std::vector<request_ptr> askers{};
  };

  // ---- The session ------------------------------------------------------------------------------
  void start(context_ptr n, zookeeper_options o);
  void open_session();
  void take(std::uint64_t of, const zookeeper_news& news);
  void set_session(coordinator_session next);
  /// The bytes needed to name all watched nodes.
  [[nodiscard]] std::size_t watched_bytes() const;
  /// Starts the waiting calls, up to `unanswered_max` at a time.
  void pump();
  void tick();
  [[nodiscard]] std::string path(const std::string& key) const;
  [[nodiscard]] std::string key(const std::string& path) const;
  [[nodiscard]] milliseconds now() const { return now_of(*self).steady; }

  // ---- Requests ---------------------------------------------------------------------------------
  caf::result<versioned_record> get(const std::string& key);
  caf::result<versioned_record> put(const std::string& key, std::uint64_t expected,
                                    std::string value);
  caf::result<done> announce(const std::string& key, std::string value);
  /// @param attempt starts the request, and starts it again after a lost answer
  request_ptr ask(caf::response_promise answer, std::function<void(const request_ptr&)> attempt);
  template <class T>
  void answer(const request_ptr& r, T value) {
    if (std::exchange(r->over, true))
      return;
    --open_requests;
    r->answer.deliver(std::move(value));
  }
  /// Answers all requests that are still open.
  void end();
  /// Whether the answer says something about the record. If not, this repeats or fails the request.
  bool tells(const request_ptr& r, const zookeeper_answer& told);
  void go_on(const request_ptr& r, const std::string& key, const std::shared_ptr<record_write>& w,
             record_write::step next);
  void write(const std::string& key, const record_write& w, zookeeper_session::then what);
  /// Sends the gathered changes, unless earlier ones are still under way.
  void write_gathered();
  /// Also makes missing parent nodes.
  void create(const std::string& key, const std::string& value, zookeeper_session::lifetime how,
              zookeeper_session::then what);
  void write_announced(const std::string& key);
  void on_announced(const std::string& key, const std::string& value, const zookeeper_answer& told);
  void replace_announced(const std::string& key, const std::string& value);
  /// Handles a refusal by ZooKeeper. `again` runs later, when a person may have removed the cause.
  failure refused(const zookeeper_answer& told, std::function<void()> again = {});

  // ---- Records that were written before there was a login ---------------------------------------
  void look_for_login();
  /// Closes the records from the root down, unless that has been done.
  void begin_closing();
  void close_next();
  /// @returns whether the answer says something about that node; a lost call is made again
  bool closing_goes_on(const std::string& path, const zookeeper_answer& told);

  // ---- Followers --------------------------------------------------------------------------------
  caf::result<versioned_list> list(const std::string& prefix);
  void follow(record_follower_actor who, const std::string& prefix);
  void forget(const caf::actor_addr& who);
  void read(const reading_ptr& from, const record_mirror::read& what);
  void on_read(const reading_ptr& to, const record_mirror::read& what,
               const zookeeper_answer& told);
  caf::result<done> flush(const std::string& prefix);
  void tell();

  zookeeper_coordinator_actor::stateful_pointer<zookeeper_coordinator_state> self;
  context_ptr node;
  zookeeper_options options;
  std::optional<standing_alarm> lost;

  std::unique_ptr<zookeeper_session> session; ///< empty until it is opened anew
  std::uint64_t session_count = 0;
  std::int64_t session_id = 0; ///< ZooKeeper's number for the session; 0: never connected
  coordinator_session now_is = coordinator_session::down;
  milliseconds down_since{0};

  std::deque<request_ptr> asked;   ///< all requests that may still be open, oldest first
  std::deque<request_ptr> waiting; ///< of these, those to be tried (again)
  std::size_t open_requests = 0;   ///< not answered
  std::deque<zookeeper_session::change> gathered; ///< of these requests, in this session
  std::size_t writes_under_way = 0;               ///< calls with such changes
  std::map<std::string, announcement> announced;
  std::set<std::string> unwritten;          ///< keys of announcements
  std::vector<std::function<void()>> later; ///< the repeats of refused calls
  milliseconds refused_at{0};

  std::vector<std::string> unclosed; ///< paths that are still to be looked at
  std::size_t closing = 0;           ///< calls under way for the closing
  bool has_begun_closing = false;

  std::list<reading_ptr> readings;
  std::map<caf::actor_addr, record_follower_actor> followers;
  bool flush_armed = false;
  /// By prefix: flushes that wait until its followers have been told.
  std::multimap<std::string, request_ptr> flushes;
};

} // namespace waybill
