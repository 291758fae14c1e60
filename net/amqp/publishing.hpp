// The publishes of one channel: from their frames to their queues, and back to confirms and
// returns. A message is confirmed when every queue that it was routed to has committed it. On the
// loop.
#pragma once

#include "net/amqp/rules/confirm_window.hpp"
#include "net/amqp/rules/envelope.hpp"
#include "net/amqp/scope.hpp"

namespace waybill::amqp {

/// What a message costs beside its bytes, so that empty ones are bounded too.
inline constexpr std::uint64_t publication_bytes = 512;

/// A message of a transaction, for one of its queues.
struct routed_message {
  queue_ptr queue;
  std::uint32_t partition = 0;
  lane_message what;
};

class publishing {
public:
  explicit publishing(channel_scope& scope) : scope_{scope} {}
  ~publishing() { drop_gathered(); }
  publishing(const publishing&) = delete;
  publishing& operator=(const publishing&) = delete;

  // ---- One message
  [[nodiscard]] verdict begin(const basic_publish& what);
  /// Between `begin` and the last frame of the body.
  [[nodiscard]] bool expects_content() const { return current_ != nullptr; }
  /// @param admitted the message's memory, which comes with its header and is taken over
  [[nodiscard]] verdict take_content(const frame& what, memory_reservation& admitted);
  [[nodiscard]] bool is_whole() const;
  /// Sends the whole message if nothing stands in its way. @returns false: `send` is needed
  /// @param place of its last frame
  [[nodiscard]] bool send_at_once(frame_place place);
  [[nodiscard]] task<verdict> send(frame_place place);

  // ---- The channel
  void select_confirms();
  [[nodiscard]] bool is_confirming() const { return confirms_ != nullptr; }
  /// What the transaction has gathered. The channel waits until each waiter has its answer.
  [[nodiscard]] std::vector<routed_message> commit();
  /// The bytes of what `drop_gathered` would forget.
  [[nodiscard]] std::uint64_t gathered_bytes() const;
  /// Forgets the transaction's messages, and one that is not whole.
  void drop_gathered();
  /// Writes the confirms that are due.
  void flush();

private:
  class publication;
  struct way : route {
    std::uint32_t partition = 0;
    bool is_doubtful = false;                   ///< this node may not know all bindings
    std::optional<std::string> unknown_topic{}; ///< it is bound, but missing from the queues
  };
  [[nodiscard]] verdict take_header(std::string_view payload);
  [[nodiscard]] std::vector<need> needs() const;
  [[nodiscard]] bool is_permitted();
  [[nodiscard]] way way_from(const exchange_record& exchange, const catalog::locked_view& view);
  void add_unrecorded(std::span<const std::string_view> names, const catalog::locked_view& view,
                      std::vector<queue_ptr>& into) const;
  [[nodiscard]] bool has_no_way(const exchange_record& exchange);
  /// None: `send` has to find it.
  [[nodiscard]] std::optional<way> sure_way(read_mark read);
  [[nodiscard]] bool may_lack_routes(const exchange_record& exchange, const way& to,
                                     catalog::view_status status) const;
  [[nodiscard]] task<verdict> look_up_topic(exchange_ptr exchange);
  [[nodiscard]] verdict route_and_ship(freshness known);
  void ship(way to);
  /// @param transaction gets the messages, which are not sent then; null: none
  void start(const std::shared_ptr<publication>& what, const way& to,
             std::vector<routed_message>* transaction);

  channel_scope& scope_;
  std::shared_ptr<publication> current_;
  std::vector<std::pair<std::shared_ptr<publication>, way>> uncommitted_;
  std::shared_ptr<confirm_window> confirms_; ///< null: nothing is confirmed
  /// The last exchange or queue that the user's grants allowed, and under which review.
  std::string permitted_;
  std::optional<std::uint64_t> permitted_at_;
  std::uint32_t turns_ = 0; ///< messages without a key take the partitions in turn
};

} // namespace waybill::amqp
