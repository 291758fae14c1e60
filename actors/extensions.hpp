// The extensions that a program may add to a node. The program registers each under a name, and the
// configuration places it. Each kind has an interface here. See docs/extending.md.
//
// Every extension is supervised: when it ends, its factory starts it again. The node does not wait
// for a late answer. An extension must not block its thread, unless its factory spawns it
// `caf::detached`; a stopping node waits for such an extension.
#pragma once

#include "actors/messages.hpp"
#include "storage/model/records_codec.hpp"

#include <caf/all.hpp>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

/// A batch that a producer has sent, before it becomes an entry.
struct offered_batch {
  std::string topic;
  std::uint32_t partition = 0;
  std::string producer;
  shared_bytes bytes;                 ///< a flat array; what was sent may be compressed
  std::vector<message_view> messages; ///< key, headers, body: views into `bytes`
};
using offered_ptr = std::shared_ptr<const offered_batch>;

/// An interceptor's verdict on a batch.
struct interception {
  using headers = std::vector<std::pair<std::string, std::string>>;
  enum class verdict : std::uint8_t { accept, change, reject };
  verdict what = verdict::accept;
  /// By place in the batch: the headers that replace all headers of that message.
  std::map<std::uint32_t, headers> changed{};
  std::string reason{}; ///< of a rejection; sent to the producer

  [[nodiscard]] static interception accept() { return {}; }
  [[nodiscard]] static interception change(std::map<std::uint32_t, headers> to) {
    return {verdict::change, std::move(to), {}};
  }
  /// Rejects the whole batch. The producer gets the error `rejected`, and does not repeat the
  /// batch.
  [[nodiscard]] static interception reject(std::string why) {
    return {verdict::reject, {}, std::move(why)};
  }
};

/// PUBLISH INTERCEPTOR: asked about each batch of the topics where it is placed. Without an answer
/// within `extensions.interceptor-timeout` the batch is refused with `extension_failed`, and the
/// producer repeats it. The interceptor is asked about a repeated batch too. A batch that is in the
/// log already gets its first receipt, whatever the answer.
using interceptor_actor =
    caf::typed_actor<caf::replies_to<atom::intercept, offered_ptr>::with<interception>>;

struct buried_letter {
  std::string topic;
  std::uint32_t partition = 0;
  std::string group;
  dead_letter letter; ///< with its message: `read_message` reads it
};
using buried_ptr = std::shared_ptr<const buried_letter>;

/// DEAD-LETTER LISTENER: told of each committed dead letter of the groups where it is placed. The
/// next dead letter comes when the listener has answered. Each is told at most once. The listener
/// misses dead letters that it does not take in time or that overflow its queue. It also misses
/// those buried just before the node ended. The dead letters themselves are kept either way
/// (`waybill dlq list`).
using letter_listener_actor =
    caf::typed_actor<caf::replies_to<atom::letter, buried_ptr>::with<done>>;

/// A message that its consumer has reported as failed.
struct failed_message {
  std::string topic;
  std::uint32_t partition = 0;
  message_offset offset;
  std::string group;
  std::string consumer;           ///< the consumer's name
  std::string reason;             ///< as the consumer gave it
  std::uint32_t attempt = 1;      ///< the attempt that failed; 1: the first
  std::uint32_t attempts_max = 1; ///< the group's limit; then the message is a dead letter anyhow
  std::optional<milliseconds> delay{}; ///< the delay that the consumer asks for
};
using failed_ptr = std::shared_ptr<const failed_message>;

/// A redelivery policy's verdict on a failed message.
struct redelivery {
  after_failure then = after_failure::again;
  /// The wait before the next delivery; at most `delivery.lease-max`. None: the delay that the
  /// consumer asked for, or else that of the group's policy.
  std::optional<milliseconds> delay{};

  [[nodiscard]] static redelivery again(std::optional<milliseconds> delay = std::nullopt) {
    return {after_failure::again, delay};
  }
  [[nodiscard]] static redelivery bury() { return {after_failure::bury, {}}; }
};

/// REDELIVERY POLICY: asked when a consumer reports a message as failed and attempts are left, in
/// the groups where it is placed. The answer becomes part of the committed record, and is not asked
/// for again. The group's own policy applies if no answer comes within
/// `extensions.redelivery-timeout`. It also applies when a lease runs out or a consumer vanishes.
using redelivery_actor =
    caf::typed_actor<caf::replies_to<atom::failed, failed_ptr>::with<redelivery>>;

/// Starts an extension, and starts it again when it has ended. Called on an actor's thread.
template <class Handle>
using extension_factory = std::function<Handle(caf::actor_system&)>;

/// The extensions that a program has registered, by name.
struct extension_set {
  std::map<std::string, extension_factory<alarm_sink_actor>> alarm_sinks{};
  std::map<std::string, extension_factory<interceptor_actor>> interceptors{};
  std::map<std::string, extension_factory<letter_listener_actor>> letter_listeners{};
  std::map<std::string, extension_factory<redelivery_actor>> redelivery_policies{};
};

} // namespace waybill
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(waybill::offered_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(waybill::interception)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(waybill::buried_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(waybill::failed_ptr)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(waybill::redelivery)
