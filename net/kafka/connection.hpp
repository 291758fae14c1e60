// One Kafka client's socket. Its requests take effect in order, and are answered in order. On the
// loop. Source: docs/internals/architecture.md.
#pragma once

#include "net/kafka/handlers.hpp"
#include "net/kafka/produce_handler.hpp"
#include "net/kafka/rules/apis.hpp"
#include "net/kafka/transaction_calls.hpp"

namespace waybill::kafka {

class connection final : public frontend::connection {
public:
  connection(gateway_state& gateway, frontend::accepted_socket socket);
  ~connection() override;

private:
  enum class login_stage : std::uint8_t {
    none,
    sasl_requests, ///< tokens come in SaslAuthenticate
    sasl_frames,   ///< after a handshake of version 0: tokens come in frames without a header
    implicit,      ///< a login without SASL is being checked
    done
  };
  /// A request, from its first bytes until its response is written.
  struct slot {
    request_header header{}; ///< without `info` for a bare token
    memory_reservation memory{};
    bool is_done = false;
    response_body response{}; ///< with its header; no pieces: nothing is sent
    bool is_last = false;     ///< the connection closes after it
    frontend::task<> handler{};
    milliseconds dispatched_at{};
    bool is_joining = false; ///< no later batch may overtake this Produce

    [[nodiscard]] api_kind kind() const {
      return header.info ? header.info->kind : api_kind::opening;
    }
  };

  [[nodiscard]] kj::Promise<void> serve_protocol() override;

  // ---- Reading. The promises are ready when nothing more is read.
  [[nodiscard]] kj::Promise<void> read();
  [[nodiscard]] kj::Promise<void> fill_input();
  [[nodiscard]] kj::Promise<void> read_when_woken();
  [[nodiscard]] kj::Promise<void> read_rest(std::size_t size);
  /// These three are about `next_`. @returns false: the connection is closing
  [[nodiscard]] bool check_next(std::size_t size);
  [[nodiscard]] bool may_begin_next();
  [[nodiscard]] bool reserve_next(std::size_t size);
  [[nodiscard]] bool reserve_listing();
  void set_unblocked();

  // ---- Handling
  void dispatch();
  void produce(slot& request, const shared_bytes& body);
  frontend::task<> join_and_produce(slot& request, std::shared_ptr<pending_produce> batches);
  frontend::task<> run_handler(slot& into, shared_bytes body);
  void respond(slot& to, std::string_view body);
  void complete(slot& request);
  /// Logs it, and closes the connection after the responses before it.
  void reject(slot& request, const std::string& fault);
  void close_after(slot& request);

  // ---- Writing
  void wake();
  void flush();

  // ---- Logging in
  void handle_opening(slot& request, std::string_view body);
  void shake_hands(slot& request, std::string_view mechanism);
  void authenticate(slot& request, std::string_view token);
  void answer_token(slot& to, const result<std::string>& token);
  void log_in_implicitly();
  void establish();
  [[nodiscard]] frontend::client_options options_for_login() const;

  gateway_state& gateway_;
  kafka_metrics& metrics_;
  const std::shared_ptr<connection*> alive_ = std::make_shared<connection*>(this);
  const std::shared_ptr<frontend::admin_client> admin_;
  const client_connection identity_;
  login_stage stage_ = login_stage::none;
  std::optional<scram_mechanism> scram_; ///< none: PLAIN
  std::string client_name_, dialled_host_;
  bool names_software_ = false; ///< as in `request`
  names_by_id fetched_topics_;

  std::array<char, 4u << 10> input_{};
  std::string_view unread_; ///< of `input_`
  slot next_;               ///< the request that is being read
  std::string frame_;       ///< what has come of it
  std::optional<milliseconds> blocked_since_, listing_deadline_;
  bool is_closing_ = false, is_woken_ = false;

  produce_joiner joiner_;
  std::deque<slot> slots_;
  std::optional<produce_handler> producers_;
  std::vector<kj::ArrayPtr<const kj::byte>> writing_; ///< the first slots' pieces
  std::shared_ptr<void> retry_timer_, login_timer_;
  kj::Own<kj::PromiseFulfiller<void>> may_read_, over_;
  kj::Promise<void> write_{nullptr};
};

} // namespace waybill::kafka
