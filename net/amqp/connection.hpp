// One AMQP connection without its socket: bytes in, bytes out. It has the handshake, the channels,
// heartbeats, back-pressure, and the ways to end. On the loop. Source: docs/amqp.md.
#pragma once

#include "net/amqp/channel.hpp"
#include "storage/model/tally.hpp"

namespace waybill::amqp {

class connection {
public:
  /// `all` and `socket` outlive the connection. @param wake asks for `flush` in a later step of the
  /// loop
  connection(broker& all, frontend::connection& socket, std::function<void()> wake);
  ~connection();
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;

  // ---- Input
  /// Bytes have come from the socket.
  void heard();
  /// Serves whole frames from the front of `input`, and removes them, while `may_read`.
  /// @returns the bytes that the next frame needs; 0: nothing is to be read until a `flush`
  std::size_t take(std::string_view& input);
  /// The client is gone. What it has sent is still served.
  void vanished();
  /// Refuses the connection before its handshake.
  void refuse(const refusal& why) { client_.failed = {why}; }

  // ---- Output
  void flush();
  /// What is to be written next, if anything. `written` follows before the next call.
  [[nodiscard]] std::string take_output();
  void written();

  // ---- Its life
  /// Call a few times a second.
  void tick();
  /// Closes with 320, since the node stops.
  void stop() { force_close("the node is stopping: connect to another one"); }
  /// Closes with 320.
  void force_close(std::string reason);
  /// The socket may be closed.
  [[nodiscard]] bool is_over() const;

private:
  enum class state : std::uint8_t {
    header,
    start,
    login,
    tune,
    vhost,
    entering, ///< the virtual host is looked up
    open,
    closing, ///< the client has sent `close`
    refused, ///< the node has sent `close`
    parted   ///< nothing more is read
  };
  // connection_opening.cpp
  void take_header(std::string_view& input);
  [[nodiscard]] verdict take_opening(const method& what);
  void start(const connection_start_ok& what);
  [[nodiscard]] task<> log_in(pending<result<void>> answer, bool hears_why);
  [[nodiscard]] task<> update_secret(secret next);
  [[nodiscard]] verdict tune(const connection_tune_ok& what);
  [[nodiscard]] task<> enter_vhost();
  void finish_opening();
  /// Closes the connection if its virtual host was deleted.
  void watch_vhost();
  // connection.cpp
  [[nodiscard]] bool may_read() const;
  [[nodiscard]] bool is_overfull() const;
  [[nodiscard]] bool is_admitted(std::string_view input);
  [[nodiscard]] bool has_unfinished() const;
  void take_frame(const frame& what);
  [[nodiscard]] verdict take_own(const frame& what);
  [[nodiscard]] verdict take_for_channel(const frame& what);
  void flush_channels();
  void flush_channel(channel_number number);
  void close_for_fault();
  void end_channels(leaving how);
  [[nodiscard]] task<> delete_exclusive_queues();
  void finish_ending();
  void tell_blocked(milliseconds now);
  void watch_withheld(milliseconds now);
  void watch_line(milliseconds now);
  /// Updates the node's list of connections.
  void update_listing(milliseconds now);

  client_scope client_;
  counted_one counted_{client_.all.metrics().connections};
  admission admission_{client_.all.admissions, [this] { client_.wake(); }};
  state state_ = state::header;
  entity_id vhost_id_{};
  bool hears_of_blocks_ = false;
  channel_number channel_max_ = 0;
  milliseconds heartbeat_{0}; ///< 0: none
  std::map<channel_number, std::unique_ptr<channel>> channels_;
  std::deque<channel_number> starved_;  ///< channels that wait for room, the longest first
  std::set<channel_number> is_starved_; ///< the same ones
  amqp_connection_info listed_;
  milliseconds listed_at_{};
  read_mark read_;
  milliseconds heard_at_, wrote_at_;
  milliseconds ticked_at_{};
  milliseconds content_at_{};   ///< bytes of a message came, or nothing was read
  bool waits_for_disk_ = false; ///< the next frame is a publish, and the disk is full
  std::optional<milliseconds> held_since_;
  bool is_blocked_ = false; ///< as the client was told
  bool is_ending_ = false, has_tidied_ = false;
  std::optional<milliseconds> parts_by_; ///< the end, even if the client says and reads nothing
  task<> job_;                           ///< the handshake, a new secret, or the deletion of queues
};

} // namespace waybill::amqp
