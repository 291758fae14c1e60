// The names that AMQP reserves, and the topic that holds a queue. Source: docs/amqp.md.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace waybill::amqp {

/// The version of RabbitMQ whose behaviour is spoken. Frameworks choose their ways by it.
inline constexpr std::string_view emulated_version = "3.13.0";
/// The virtual host that always exists.
inline constexpr std::string_view default_vhost = "/";
/// The one group of a queue's topic.
inline constexpr std::string_view queue_group = "queue";
/// The exchange whose routing key is the name of a topic.
inline constexpr std::string_view topics_exchange = "waybill.topics";
/// In a binding to that exchange, the argument that names the topic.
inline constexpr std::string_view topic_argument = "x-waybill-topic";
/// The header that is a message's key.
inline constexpr std::string_view key_header = "waybill-key";
inline constexpr std::string_view reply_queue = "amq.rabbitmq.reply-to";
/// Nodes alone publish under names that begin so.
inline constexpr std::string_view producer_prefix = "waybill.amqp.";

/// A virtual host, and a name in it.
using scoped_name = std::pair<std::string_view, std::string_view>;

/// How the topics of a virtual host begin: `waybill.vhost.shop.`, and with nothing for `/`. No name
/// in another host leads to such a topic, and a grant for `*` does not cover it.
[[nodiscard]] std::string topic_prefix_of(std::string_view vhost);
/// The host's prefix, and then the name itself if a topic may have it; otherwise `amqp.`, its
/// letters and digits, and a hash. Grants name a queue or an exchange by this.
[[nodiscard]] std::string topic_of(std::string_view vhost, std::string_view name);
/// The queue's topic if `topic_of` was taken. It may be too long to be valid.
[[nodiscard]] std::string second_topic_of(std::string_view vhost, std::string_view name);
/// Whether these two can give this topic for a queue of another name.
[[nodiscard]] bool may_rename_queue(std::string_view topic);
/// The topic that a client of the host means in `TOPIC/GROUP`, or with `waybill.topics`.
[[nodiscard]] std::string plain_topic_of(std::string_view vhost, std::string_view topic);
/// The producer under which a node publishes for all of its clients.
[[nodiscard]] std::string producer_of(std::string_view node);
/// Whether clients may not declare the name.
[[nodiscard]] bool is_reserved(std::string_view name);

struct group_name {
  std::string topic, group;
};
/// None: the name is not `TOPIC/GROUP`.
[[nodiscard]] std::optional<group_name> split_group(std::string_view name);

/// 32 hexadecimal digits of a hash.
[[nodiscard]] std::string digest_text(std::string_view bytes);
/// Printable ASCII stays, but for `%`; other bytes become `%XX`.
[[nodiscard]] std::string escaped(std::string_view bytes);
/// None: the text is not one that `escaped` makes.
[[nodiscard]] std::optional<std::string> unescaped(std::string_view text);
/// `queue 'jobs' in vhost '/'`, as RabbitMQ's errors have it. Control characters become `?`.
[[nodiscard]] std::string named(std::string_view kind, std::string_view name,
                                std::string_view vhost = default_vhost);

} // namespace waybill::amqp
