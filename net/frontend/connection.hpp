// One client from its socket up, in any protocol: the PROXY header, TLS if the client asks for it,
// the login and its timeout. A protocol derives from this. On the loop.
#pragma once

#include "actors/access/scram.hpp"
#include "net/frontend/client_context.hpp"
#include "net/frontend/connection_table.hpp"
#include "tls/stream.hpp"

namespace waybill::frontend {

struct listener {
  std::string key;     ///< of its setting
  std::string address; ///< HOST:PORT, where port 0 is any free one; or the path of a Unix socket
  bool is_tls_only = false;
  bool is_unix = false;
};

/// All that it refers to outlives the connection.
struct accepted_socket {
  loop& on;
  kj::Own<kj::AsyncIoStream> stream;
  const listener& via;
  connection_table& table;
  connection_id id;
};

class connection {
public:
  explicit connection(accepted_socket socket);
  virtual ~connection() noexcept(false);
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;

  // ---- For the server
  /// Serves until the connection has ended, or has to. Call once; the promise must not outlive
  /// this.
  [[nodiscard]] kj::Promise<void> serve();
  /// Makes that promise ready.
  void cut() { cut_.fulfiller->fulfill(); }
  /// Cuts the connection if the CA of its certificate is not among these. @returns false: it has
  bool check_certificate(const tls::node_keys& keys);

  // ---- For the protocol
  [[nodiscard]] loop& on() const { return loop_; }
  /// In digits. It is a balancer's until that has named its client.
  [[nodiscard]] const std::string& address() const noexcept { return stream_.origin().address; }
  [[nodiscard]] bool has_certificate() const;
  /// True if the connection has TLS or needs none. Otherwise the client must send no secret.
  [[nodiscard]] bool is_private_enough() const;
  /// The refusal of a plain connection, for the client. The node's log is told too.
  [[nodiscard]] failure refuse_plain() const;
  /// Logs why the client was refused, where the protocol has no room for words.
  void log_refusal(const std::string& reason) const;

  /// One at a time. `then` is dropped if the connection ends first. With a `client`, it
  /// replaces that one's secret by another of the same user.
  void log_in(std::string user, const secret& given, client_options options,
              callback<result<void>> then);
  /// A login by SCRAM: call it with each of the client's two messages, as `log_in`. `then` gets the
  /// server's message, possibly at once.
  void scram_step(scram_mechanism mechanism, std::string_view message, client_options options,
                  callback<result<std::string>> then);
  /// Null until a login has succeeded.
  [[nodiscard]] const client_context::pointer& client() const { return client_; }
  void log_out();
  /// The protocol's handshake is over. Until then the connection has `net.login-timeout`, and may
  /// have to make room for newer ones.
  void set_established();
  [[nodiscard]] bool is_established() const { return is_established_; }

protected:
  /// The protocol itself, once any TLS handshake is done.
  [[nodiscard]] virtual kj::Promise<void> serve_protocol() = 0;
  /// An operator closes the connection. A protocol that can tell its client why does so.
  virtual void force_close(const std::string& /*reason*/) { cut(); }
  /// Gives the client a moment to read the last bytes.
  [[nodiscard]] kj::Promise<void> linger();

  tls::stream stream_;

private:
  [[nodiscard]] kj::Promise<void> begin(const result<void>& identified);
  [[nodiscard]] kj::Promise<void> secure();
  /// Ready when the client has had its time to log in, and has not.
  [[nodiscard]] kj::Promise<void> login_expires(milliseconds after);
  [[nodiscard]] visitor_origin origin_for(const secret& given) const;
  void start_login(login_request request, client_options options, callback<result<void>> then);
  void finish_login(const login_outcome& outcome, milliseconds began, client_options options,
                    const callback<result<void>>& then);
  [[nodiscard]] result<void> enter(client_login login, client_options options);
  /// The node causes the delay of a password's check, so the client is not cut off for it.
  void spare_until(milliseconds when);

  loop& loop_;
  const listener& via_;
  connection_table& table_;
  const connection_id id_;
  const milliseconds since_;
  milliseconds spared_until_{0};
  bool is_secured_ = false, is_established_ = false;
  client_context::pointer client_;
  std::shared_ptr<scram_exchange> scram_; ///< between the client's two messages
  const std::shared_ptr<bool> is_alive_ = std::make_shared<bool>(true);
  kj::PromiseFulfillerPair<void> cut_ = kj::newPromiseAndFulfiller<void>();
};

/// A protocol's state on one loop. It outlives its connections.
class protocol {
public:
  virtual ~protocol() noexcept(false) = default;
  [[nodiscard]] virtual kj::Own<connection> accept(accepted_socket socket) = 0;
  /// The node stops. Clients may be told to go elsewhere.
  virtual void stop() {}
};

} // namespace waybill::frontend
