// What a producer and a subscription have in common: a session that counts against its client's
// limit, needs a grant, and ends with that grant. On the loop.
#pragma once

#include "net/frontend/session.hpp"

namespace waybill {
struct consumer_info;
}

namespace waybill::frontend {

class client_session : protected session::listener {
public:
  client_session(const client_session&) = delete;
  client_session& operator=(const client_session&) = delete;

  [[nodiscard]] bool is_open() const { return session_->is_open(); }

protected:
  client_session(std::shared_ptr<client_context> client, need grant, call_timeout timeout);
  ~client_session();

  /// Calls `send` if there is no `refusal`, and the grant and `net.sessions-max` allow it.
  void open(std::optional<failure> refusal, std::function<void(session&)> send,
            session::reply then);
  void list_as(consumer_info consumer);
  /// The session no longer counts for its client.
  void release();

  const std::shared_ptr<client_context> client_;
  const std::shared_ptr<session> session_;

private:
  friend class client_context;
  /// Ends the session as if its client had closed it. So pending calls are answered, and nothing
  /// counts as an attempt.
  void revoke(const failure& why);

  const need grant_;
  std::unique_ptr<consumer_info> consumer_; ///< of an open subscription
  std::uint64_t number_ = 0;                ///< with its client; 0: none
};

} // namespace waybill::frontend
