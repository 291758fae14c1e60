// The coordinator's requests. Each is tried until ZooKeeper has said something about the record, or
// its time is over.
#include "actors/coordination/zookeeper_coordinator_state.hpp"

namespace waybill {

namespace {

/// Requests that wait for ZooKeeper; further ones are refused.
constexpr std::size_t requests_max = 200'000;
/// ZooKeeper cuts off a client that sends more than 1 MiB; records are a few hundred bytes.
constexpr std::size_t value_bytes_max = 512u << 10;
constexpr std::size_t writes_under_way_max = 2;
/// A call takes no further change beyond this size: some hundred records.
constexpr std::size_t together_bytes = 32u << 10;

/// A node without a value exists only for its children.
versioned_record to_record(const zookeeper_node& found) {
  return found.value.empty() ? versioned_record{} : versioned_record{found.version, found.value};
}

} // namespace

auto zookeeper_coordinator_state::ask(caf::response_promise answer_to,
                                      std::function<void(const request_ptr&)> attempt)
    -> request_ptr {
  const auto patience = node->bounds.storage.request_timeout * 2 / 3; // before the asker gives up
  auto made = std::make_shared<request>(
      request{now() + patience, std::move(answer_to), std::move(attempt)});
  if (++open_requests > requests_max) {
    answer(made, to_error({ec::overloaded,
                           "too many requests are waiting for ZooKeeper; try again later"}));
    return made;
  }
  asked.push_back(made);
  if (made->attempt)
    waiting.push_back(made);
  return made;
}

bool zookeeper_coordinator_state::tells(const request_ptr& r, const zookeeper_answer& told) {
  if (r->over)
    return false;
  if (told.code == zookeeper_code::lost) {
    waiting.push_back(r);
    return false;
  }
  if (told.code == zookeeper_code::not_allowed || told.code == zookeeper_code::refused) {
    answer(r, to_error(refused(told)));
    return false;
  }
  return true;
}

failure zookeeper_coordinator_state::refused(const zookeeper_answer& told,
                                             std::function<void()> again) {
  if (again)
    later.push_back(std::move(again));
  if (told.code != zookeeper_code::not_allowed)
    return {ec::bad_argument, "ZooKeeper refused: " + told.detail};
  refused_at = now();
  const failure why{ec::not_allowed,
                    "ZooKeeper (" + options.servers + ") refuses access below " + options.root +
                        ": its znodes were created with another coordinator.user or "
                        "coordinator.secret (zookeeper.secret in tls.directory)"};
  if (!lost->is_raised())
    lost->raise(why.detail);
  return why;
}

caf::result<versioned_record> zookeeper_coordinator_state::get(const std::string& key) {
  auto promise = self->make_response_promise<versioned_record>();
  ask(promise, [this, key](const request_ptr& r) {
    session->get(path(key), zookeeper_session::watch::no, [this, r](const zookeeper_answer& told) {
      if (tells(r, told))
        answer(r, to_record(told.node));
    });
  });
  pump();
  return promise;
}

void zookeeper_coordinator_state::end() {
  for (const auto& each : asked)
    answer(each, to_error({ec::stopping, "the coordinator stopped before ZooKeeper answered; the "
                                         "request may have taken effect: try again"}));
}

// ---- Compare-and-set ----------------------------------------------------------------------------

caf::result<versioned_record> zookeeper_coordinator_state::put(const std::string& key,
                                                               std::uint64_t expected,
                                                               std::string value) {
  if (value.size() > value_bytes_max)
    return to_error({ec::bad_argument, "the record " + key + " would have " +
                                           std::to_string(value.size()) + " bytes; the limit is " +
                                           std::to_string(value_bytes_max)});
  auto promise = self->make_response_promise<versioned_record>();
  const auto what = std::make_shared<record_write>(expected, std::move(value));
  ask(promise, [this, key, what](const request_ptr& r) { go_on(r, key, what, what->begin()); });
  pump();
  return promise;
}

void zookeeper_coordinator_state::go_on(const request_ptr& r, const std::string& key,
                                        const std::shared_ptr<record_write>& w,
                                        record_write::step next) {
  switch (next) {
  case record_write::step::read:
    return session->get(
        path(key), zookeeper_session::watch::no, [this, r, key, w](const zookeeper_answer& told) {
          if (!tells(r, told))
            return;
          const bool is_there = told.code == zookeeper_code::done;
          go_on(r, key, w, w->on_read(is_there ? std::optional{told.node} : std::nullopt));
        });
  case record_write::step::write:
    w->writing();
    return write(key, *w, [this, r, key, w](const zookeeper_answer& told) {
      if (tells(r, told))
        go_on(r, key, w, w->on_written(told));
    });
  case record_write::step::answer:
    return answer(r, to_record(w->record().value_or(zookeeper_node{})));
  }
}

void zookeeper_coordinator_state::write(const std::string& key, const record_write& w,
                                        zookeeper_session::then what) {
  if (w.expected() == 0)
    return create(key, w.value(), zookeeper_session::lifetime::lasting, std::move(what));
  if (!w.removes())
    return gathered.push_back({path(key), w.value(), w.expected(), std::move(what)});
  session->remove(path(key), w.expected(), std::move(what));
  // `partitions/ID` goes with its last partition; ZooKeeper refuses while there is another one.
  const auto above = key.rfind('/');
  if (above != std::string::npos && key.find('/') != above)
    session->remove(path(key.substr(0, above)), 0, [](const zookeeper_answer&) {});
}

/// A call costs ZooKeeper far more than a change within it. So changes gather while others are
/// under way, as entries do for a disk; a lone one goes at once.
void zookeeper_coordinator_state::write_gathered() {
  while (!gathered.empty() && writes_under_way < writes_under_way_max) {
    std::vector<zookeeper_session::change> next;
    for (std::size_t bytes = 0; !gathered.empty() && bytes < together_bytes; gathered.pop_front()) {
      bytes += gathered.front().path.size() + gathered.front().value.size();
      next.push_back(std::move(gathered.front()));
    }
    ++writes_under_way;
    if (next.size() > 1) {
      session->set_together(std::move(next), [this] { --writes_under_way; });
      continue;
    }
    auto& lone = next.front();
    session->set(lone.path, lone.value, lone.version,
                 [this, what = std::move(lone.what)](const zookeeper_answer& told) {
                   --writes_under_way;
                   what(told);
                 });
  }
}

void zookeeper_coordinator_state::create(const std::string& key, const std::string& value,
                                         zookeeper_session::lifetime how,
                                         zookeeper_session::then what) {
  session->create(
      path(key), value, how,
      [this, key, value, how, what = std::move(what)](const zookeeper_answer& told) mutable {
        if (told.code != zookeeper_code::absent)
          return what(told);
        const auto whole = path(key);
        for (auto end = whole.find('/', 1); end != std::string::npos;
             end = whole.find('/', end + 1))
          session->create(whole.substr(0, end), {}, zookeeper_session::lifetime::lasting,
                          [](const zookeeper_answer&) {}); // it may exist: the last call tells
        session->create(whole, value, how, std::move(what));
      });
}

// ---- Announcements ------------------------------------------------------------------------------

caf::result<done> zookeeper_coordinator_state::announce(const std::string& key, std::string value) {
  auto promise = self->make_response_promise<done>();
  auto& what = announced[key];
  what.value = std::move(value);
  what.askers.push_back(ask(promise, {})); // written even if no asker waits any more
  unwritten.insert(key);
  pump();
  return promise;
}

void zookeeper_coordinator_state::write_announced(const std::string& key) {
  const auto& value = announced.at(key).value;
  create(key, value, zookeeper_session::lifetime::session,
         [this, key, value](const zookeeper_answer& told) {
           if (told.code == zookeeper_code::present)
             replace_announced(key, value);
           else
             on_announced(key, value, told);
         });
}

/// The node exists. It is this session's, if an answer was lost. Or it belongs to an earlier
/// process of this node, whose session would take the record along when it expires.
void zookeeper_coordinator_state::replace_announced(const std::string& key,
                                                    const std::string& value) {
  session->get(path(key), zookeeper_session::watch::no,
               [this, key, value](const zookeeper_answer& told) {
                 const bool is_there = told.code == zookeeper_code::done;
                 const bool is_ours = is_there && told.node.owner == session_id;
                 if (!is_there || (is_ours && told.node.value == value))
                   return on_announced(key, value, told);
                 if (is_ours) // a record that went for a moment would start elections
                   return session->set(path(key), value, told.node.version,
                                       [this, key, value](const zookeeper_answer& written) {
                                         on_announced(key, value, written);
                                       });
                 session->remove(path(key), told.node.version,
                                 [this, key, value](const zookeeper_answer& removed) {
                                   if (removed.code == zookeeper_code::done)
                                     unwritten.insert(key);
                                   else
                                     on_announced(key, value, removed);
                                 });
               });
}

void zookeeper_coordinator_state::on_announced(const std::string& key, const std::string& value,
                                               const zookeeper_answer& told) {
  auto& what = announced.at(key);
  if (told.code == zookeeper_code::not_allowed || told.code == zookeeper_code::refused) {
    const auto why = refused(told, [this, key] { unwritten.insert(key); });
    for (const auto& each : std::exchange(what.askers, {}))
      answer(each, to_error(why));
  } else if (told.code != zookeeper_code::done || what.value != value) {
    unwritten.insert(key); // the answer was lost, or there is a newer value
  } else {
    for (const auto& each : std::exchange(what.askers, {}))
      answer(each, done{});
  }
}

} // namespace waybill
