// One AMQP client's socket: reads for its connection, and writes what that has to say. On the loop.
#pragma once

#include "net/amqp/connection.hpp"

namespace waybill::amqp {

class served_connection final : public frontend::connection {
public:
  using all_of_them = std::set<served_connection*>;
  /// `all` and `among` outlive this, which stands in `among` while it serves.
  served_connection(broker& all, frontend::accepted_socket socket, all_of_them& among);
  ~served_connection() override;

  /// @pre this stands in `among`
  [[nodiscard]] amqp::connection& link() { return *link_; }

private:
  [[nodiscard]] kj::Promise<void> serve_protocol() override;
  void force_close(const std::string& reason) override { link_->force_close(reason); }
  [[nodiscard]] kj::Promise<void> read();
  void make_room(std::size_t needed);
  void wake();
  void flush();
  void write();

  broker& all_;
  all_of_them& among_;
  const std::shared_ptr<served_connection*> alive_ = std::make_shared<served_connection*>(this);
  bool is_woken_ = false;
  std::optional<amqp::connection> link_;
  std::unique_ptr<char[]> input_;
  std::size_t input_bytes_ = 0;
  /// Of a large buffer. Any other one holds a single frame.
  memory_reservation input_memory_{memory_account{all_.memory().sockets}};
  std::string_view unread_; ///< of `input_`
  bool is_busy_ = false;    ///< the last read filled the buffer
  std::string writing_;
  kj::Own<kj::PromiseFulfiller<void>> may_read_, over_;
  kj::Promise<void> write_{nullptr};
};

} // namespace waybill::amqp
