// Calls ZooKeeper's C client, and turns its callbacks into news for the session's owner.
#include "actors/coordination/zookeeper_session.hpp"

#define THREADED // how Debian's libzookeeper_mt was built: the header differs
#include <zookeeper/zookeeper.h>

#include <cerrno>
#include <cstring>
#include <map>

namespace waybill {

struct zookeeper_session::impl {
  /// The data that ZooKeeper hands back with an answer. Its thread reads only `home` and `number`.
  struct call {
    impl* home;
    std::uint64_t number;
    then what;
  };

  explicit impl(outbox to) : tell{std::move(to)} {}

  const outbox tell;
  zhandle_t* handle = nullptr;
  const ACL_vector* access = &ZOO_OPEN_ACL_UNSAFE;
  std::map<std::uint64_t, call> calls; ///< not answered; a map, since ZooKeeper points into it
  std::uint64_t last_call = 0;

  void answer(std::uint64_t number, zookeeper_answer what) const {
    zookeeper_news news{zookeeper_news::kind::answer};
    news.call = number;
    news.answer = std::move(what);
    tell(std::make_shared<const zookeeper_news>(std::move(news)));
  }

  /// @param ask calls the C client with the data that is to come back
  template <class Ask>
  void begin(then what, Ask ask);
};

namespace {

using impl_call = const void*;

zookeeper_answer to_answer(int code) {
  switch (code) {
  case ZOK:
    return {zookeeper_code::done};
  case ZNONODE:
    return {zookeeper_code::absent};
  case ZNODEEXISTS:
    return {zookeeper_code::present};
  case ZBADVERSION:
    return {zookeeper_code::other_version};
  case ZNOAUTH:
  case ZAUTHFAILED:
    return {zookeeper_code::not_allowed};
  case ZCONNECTIONLOSS:
  case ZOPERATIONTIMEOUT:
  case ZSESSIONEXPIRED:
  case ZSESSIONMOVED:
  case ZCLOSING:
  case ZINVALIDSTATE: // the session is over, and the news of it on its way
  case ZTHROTTLEDOP:
  case ZRUNTIMEINCONSISTENCY: // an answer out of order: the client has cut the connection
    return {zookeeper_code::lost};
  default:
    return {zookeeper_code::refused, {}, {}, zerror(code)};
  }
}

zookeeper_answer to_answer(int code, const Stat* about) {
  auto made = to_answer(code);
  if (code == ZOK && about)
    made.node = {{},
                 static_cast<std::uint64_t>(about->version) + 1,
                 about->czxid,
                 about->mzxid,
                 about->ephemeralOwner};
  return made;
}

/// On ZooKeeper's thread for watches and answers.
void watched(zhandle_t* handle, int type, int state, const char* path, void* context) {
  zookeeper_news news;
  if (type != ZOO_SESSION_EVENT) {
    news.what = zookeeper_news::kind::fired;
    news.path = path;
  } else if (state == ZOO_CONNECTED_STATE) {
    news.what = zookeeper_news::kind::up;
    news.session = zoo_client_id(handle)->client_id;
  } else if (state == ZOO_EXPIRED_SESSION_STATE) {
    news.what = zookeeper_news::kind::expired;
  } else if (state == ZOO_AUTH_FAILED_STATE) {
    news.what = zookeeper_news::kind::refused;
  }
  (*static_cast<const zookeeper_session::outbox*>(context))(
      std::make_shared<const zookeeper_news>(std::move(news)));
}

/// The C client splits at the last colon, and looks an IPv6 address up exactly as written.
std::string bare_addresses(std::string servers) {
  std::erase_if(servers, [](char each) { return each == '[' || each == ']' || each == ' '; });
  return servers;
}

/// The client's own log repeats what its codes and events say.
void ignore_log(const char*) {}

} // namespace

template <class Ask>
void zookeeper_session::impl::begin(then what, Ask ask) {
  const auto number = ++last_call;
  const call& mine = calls.emplace(number, call{this, number, std::move(what)}).first->second;
  if (const int code = ask(static_cast<impl_call>(&mine)); code != ZOK)
    answer(number, to_answer(code)); // the C client will not answer
}

template <class Call>
static void complete_call(impl_call data, zookeeper_answer what) {
  const auto& asked = *static_cast<const Call*>(data);
  asked.home->answer(asked.number, std::move(what));
}

zookeeper_session::zookeeper_session(std::unique_ptr<impl> opened) : impl_{std::move(opened)} {}

result<std::unique_ptr<zookeeper_session>> zookeeper_session::open(const zookeeper_options& options,
                                                                   outbox tell) {
  auto made = std::make_unique<impl>(std::move(tell));
  made->handle =
      zookeeper_init2(bare_addresses(options.servers).c_str(), watched,
                      static_cast<int>(options.session_timeout.count()), nullptr,
                      const_cast<outbox*>(&made->tell), ZOO_NO_LOG_CLIENTENV, ignore_log);
  if (!made->handle)
    return failure{ec::unreachable, "the ZooKeeper servers " + options.servers +
                                        " cannot be found: " + std::strerror(errno)};
  // Look names up only when a connection is made. By default the client does so before each answer
  // is read, and drops a working connection when a name is briefly missing.
  zoo_set_servers_resolution_delay(made->handle, -1);
  std::unique_ptr<zookeeper_session> opened{new zookeeper_session{std::move(made)}};
  if (!options.user.empty() && !opened->log_in(options))
    return failure{ec::unreachable, "the ZooKeeper servers " + options.servers +
                                        " cannot be reached: the first connection was closed"};
  return opened;
}

bool zookeeper_session::log_in(const zookeeper_options& options) {
  const auto who = options.user + ":" + options.secret;
  // The login is sent first on every new connection. Any secret is accepted: a wrong one shows only
  // at the first node of another user. A login given between two connections is not remembered.
  if (zoo_add_auth(impl_->handle, "digest", who.data(), static_cast<int>(who.size()), nullptr,
                   nullptr) != ZOK)
    return false;
  if (options.closes_records)
    impl_->access = &ZOO_CREATOR_ALL_ACL;
  return true;
}

void zookeeper_session::access_to(const std::string& path, then what) {
  impl_->begin(std::move(what), [&](impl_call mine) {
    return zoo_aget_acl(
        impl_->handle, path.c_str(),
        [](int code, ACL_vector* found, Stat* about, impl_call data) {
          auto made = to_answer(code, about);
          for (int i = 0; code == ZOK && found && i < found->count; ++i)
            made.is_open = made.is_open || std::strcmp(found->data[i].id.scheme, "world") == 0;
          made.has_children = code == ZOK && about && about->numChildren > 0;
          complete_call<impl::call>(data, std::move(made));
        },
        mine);
  });
}

void zookeeper_session::close_node(const std::string& path, then what) {
  impl_->begin(std::move(what), [&](impl_call mine) {
    return zoo_aset_acl(
        impl_->handle, path.c_str(), -1, &ZOO_CREATOR_ALL_ACL, // -1: whichever version
        [](int code, impl_call data) { complete_call<impl::call>(data, to_answer(code)); }, mine);
  });
}

zookeeper_session::~zookeeper_session() { zookeeper_close(impl_->handle); }

void zookeeper_session::get(const std::string& path, watch how, then what) {
  impl_->begin(std::move(what), [&](impl_call mine) {
    return zoo_aget(
        impl_->handle, path.c_str(), how == watch::yes,
        [](int code, const char* value, int bytes, const Stat* about, impl_call data) {
          auto made = to_answer(code, about);
          if (code == ZOK && bytes > 0)
            made.node.value.assign(value, static_cast<std::size_t>(bytes));
          complete_call<impl::call>(data, std::move(made));
        },
        mine);
  });
}

void zookeeper_session::names(const std::string& path, watch how, then what) {
  impl_->begin(std::move(what), [&](impl_call mine) {
    return zoo_aget_children(
        impl_->handle, path.c_str(), how == watch::yes,
        [](int code, const String_vector* found, impl_call data) {
          auto made = to_answer(code);
          if (code == ZOK && found)
            made.names.assign(found->data, found->data + found->count);
          complete_call<impl::call>(data, std::move(made));
        },
        mine);
  });
}

void zookeeper_session::exists(const std::string& path, then what) {
  impl_->begin(std::move(what), [&](impl_call mine) {
    return zoo_aexists(
        impl_->handle, path.c_str(), 1,
        [](int code, const Stat* about, impl_call data) {
          complete_call<impl::call>(data, to_answer(code, about));
        },
        mine);
  });
}

void zookeeper_session::create(const std::string& path, const std::string& value, lifetime how,
                               then what) {
  impl_->begin(std::move(what), [&](impl_call mine) {
    return zoo_acreate2(
        impl_->handle, path.c_str(), value.data(), static_cast<int>(value.size()), impl_->access,
        how == lifetime::session ? ZOO_EPHEMERAL : ZOO_PERSISTENT,
        [](int code, const char*, const Stat* about, impl_call data) {
          complete_call<impl::call>(data, to_answer(code, about));
        },
        mine);
  });
}

void zookeeper_session::set(const std::string& path, const std::string& value,
                            std::uint64_t version, then what) {
  impl_->begin(std::move(what), [&](impl_call mine) {
    return zoo_aset(
        impl_->handle, path.c_str(), value.data(), static_cast<int>(value.size()),
        static_cast<int>(version) - 1,
        [](int code, const Stat* about, impl_call data) {
          complete_call<impl::call>(data, to_answer(code, about));
        },
        mine);
  });
}

void zookeeper_session::set_together(std::vector<change> changes, std::function<void()> after) {
  /// The C client writes into `results` and `stats` until it answers.
  struct transaction {
    std::vector<change> changes;
    std::vector<zoo_op_result_t> results;
    std::vector<Stat> stats;
  };
  const auto count = changes.size();
  const auto all = std::make_shared<transaction>(transaction{
      std::move(changes), std::vector<zoo_op_result_t>(count), std::vector<Stat>(count)});
  std::vector<zoo_op_t> steps(count);
  for (std::size_t i = 0; i < count; ++i) {
    const auto& each = all->changes[i];
    zoo_set_op_init(&steps[i], each.path.c_str(), each.value.data(),
                    static_cast<int>(each.value.size()), static_cast<int>(each.version) - 1,
                    &all->stats[i]);
  }
  auto answered = [this, all, after = std::move(after)](const zookeeper_answer& told) {
    for (std::size_t i = 0; i < all->changes.size(); ++i) {
      auto& each = all->changes[i];
      if (told.code == zookeeper_code::done)
        each.what(to_answer(ZOK, &all->stats[i]));
      else if (told.code == zookeeper_code::lost)
        each.what(told);
      else
        set(each.path, each.value, each.version, std::move(each.what));
    }
    after();
  };
  impl_->begin(std::move(answered), [&](impl_call mine) {
    return zoo_amulti(
        impl_->handle, static_cast<int>(count), steps.data(), all->results.data(),
        [](int code, impl_call data) { complete_call<impl::call>(data, to_answer(code)); }, mine);
  });
}

void zookeeper_session::remove(const std::string& path, std::uint64_t version, then what) {
  impl_->begin(std::move(what), [&](impl_call mine) {
    return zoo_adelete(
        impl_->handle, path.c_str(), static_cast<int>(version) - 1, // -1: any
        [](int code, impl_call data) { complete_call<impl::call>(data, to_answer(code)); }, mine);
  });
}

void zookeeper_session::catch_up() {
  impl_->begin([](const zookeeper_answer&) {},
               [&](impl_call mine) {
                 return zoo_async(
                     impl_->handle, "/",
                     [](int code, const char*, impl_call data) {
                       complete_call<impl::call>(data, to_answer(code));
                     },
                     mine);
               });
}

void zookeeper_session::take(const zookeeper_news& news) {
  auto asked = impl_->calls.extract(news.call);
  asked.mapped().what(news.answer);
}

std::size_t zookeeper_session::unanswered() const noexcept { return impl_->calls.size(); }

} // namespace waybill
