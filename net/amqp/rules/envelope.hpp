// An AMQP message as a message of a topic, and back. The body stays as it is. The header `amqp` has
// the properties byte for byte, and `amqp-to` the exchange and the routing key.
// Source: docs/amqp.md.
#pragma once

#include "storage/amqp/properties.hpp"
#include "storage/amqp/records.hpp"
#include "storage/amqp/refusal.hpp"
#include "storage/model/records_codec.hpp"

#include <set>
#include <vector>

namespace waybill::amqp {

/// A message on its way into queues. Views stay valid while it is not changed.
class envelope {
public:
  envelope(std::string_view exchange, std::string_view routing_key);
  /// The bytes that a queue stores beside properties and body.
  [[nodiscard]] std::size_t overhead() const;

  [[nodiscard]] std::string_view exchange() const;
  [[nodiscard]] std::string_view routing_key() const;
  /// The header `waybill-key` of a message to `waybill.topics`, a whole number in its digits.
  /// Empty: it has none.
  [[nodiscard]] std::string_view key() const;
  /// As the topic stores it. A message to `waybill.topics` also gets its key, and its headers that
  /// are strings, whole numbers or booleans, as text.
  [[nodiscard]] message_view stored() const;
  /// Likewise, for a topic that is bound to an exchange. Without `waybill-key`, the routing key is
  /// its key.
  [[nodiscard]] message_view stored_by_binding() const;

  std::string properties; ///< well-formed
  std::string body;

private:
  [[nodiscard]] std::string_view key_of_header() const;
  void add_text_headers(message_view& view) const;

  std::string address_; ///< the exchange behind its length, and the routing key
  mutable std::string key_digits_;
  mutable std::set<std::string> header_texts_; ///< that `stored` has made, and points into
};

/// The routing key, and those of the headers `CC` and `BCC`.
[[nodiscard]] std::vector<std::string_view> routing_keys(std::string_view key,
                                                         std::string_view headers);
/// Why a client may not publish with these properties. @param user the name of its login
[[nodiscard]] verdict check_properties(const properties& given, std::string_view user);
/// Why `waybill-key` is no key. Only `waybill.topics` reads that header.
[[nodiscard]] verdict check_key(const properties& given);
/// Why `x-delay` is no delay. Only an exchange that delays reads that header.
[[nodiscard]] verdict check_delay(const properties& given);
/// When the message is due in this queue, and when it expires; `position` is 0. A message with its
/// queue's time to live is marked so.
/// @param delay of an exchange that delays
[[nodiscard]] message_spans spans_of(const properties& given, const queue_terms& in,
                                     milliseconds delay);
/// The header `x-delay`, a number of any type or its text; 0: there is none.
[[nodiscard]] milliseconds delay_of(const properties& given);

/// A topic's message as an AMQP client sees it. It points into the message, and into itself.
class opened_message {
public:
  /// A message that no AMQP client has published shows its headers and its key as a table.
  /// @param topic outlives this @param attempt from the second on, `x-delivery-count` is added
  /// @param place if given, it becomes the headers `waybill-log` and `waybill-place`
  opened_message(const message_view& stored, std::string_view topic, std::uint32_t attempt,
                 const message_place* place = nullptr);
  opened_message(const opened_message&) = delete;
  opened_message& operator=(const opened_message&) = delete;

  std::string_view exchange, routing_key, properties, body;

private:
  std::string rewritten_;
};

} // namespace waybill::amqp
