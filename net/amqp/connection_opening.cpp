// A connection's handshake: protocol header, login, tuning, and the vhost.
#include "net/amqp/connection.hpp"

#include "storage/amqp/field_table.hpp"

namespace waybill::amqp {

namespace {

constexpr std::size_t client_name_bytes = 100;
constexpr std::size_t connection_name_bytes = 200;

std::string server_properties(const broker& all) {
  table_builder capabilities;
  for (const auto* const each :
       {"publisher_confirms", "exchange_exchange_bindings", "basic.nack", "consumer_cancel_notify",
        "connection.blocked", "authentication_failure_close", "per_consumer_qos",
        "direct_reply_to"})
    capabilities.yes(each);
  return table_builder{}
      .table("capabilities", capabilities.bytes())
      .text("cluster_name", all.sessions.node().name())
      .text("copyright", "The Waybill authors")
      .text("information", "Licensed under the Apache License 2.0")
      .text("platform", "C++")
      .text("product", all.settings.product)
      .text("version", emulated_version)
      .text("waybill_version", WAYBILL_VERSION)
      .bytes();
}

bool is_capable(std::string_view client_properties, std::string_view of) {
  const auto all = find_field(client_properties, "capabilities");
  const auto found = all && all->type == 'F' ? find_field(all->value, of) : std::nullopt;
  return found && found->as_boolean().value_or(false);
}

refusal above_offer(const std::string& what, std::uint64_t asked, std::uint64_t offered) {
  return {reply::not_allowed, "negotiated " + what + " = " + std::to_string(asked) +
                                  " is higher than the maximum allowed value (" +
                                  std::to_string(offered) + ")"};
}

} // namespace

/// Any other beginning is answered with the header that is spoken here, as the specification asks.
void connection::take_header(std::string_view& input) {
  const bool is_spoken =
      input.starts_with(protocol_header) || input.starts_with(protocol_header_0_9);
  input.remove_prefix(protocol_header.size());
  if (!is_spoken) {
    client_.socket->log_refusal("it does not speak AMQP 0-9-1 on the port of amqp.listen");
    client_.out().append(protocol_header);
    state_ = state::parted;
    return end_channels(leaving::closed);
  }
  state_ = state::start;
  if (client_.failed)
    return client_.wake(); // before the client sends a secret
  frame_writer{client_.out(), 0, id::connection_start}
      .u8(0)
      .u8(9)
      .long_text(server_properties(client_.all))
      .long_text(client_.socket->has_certificate() ? "PLAIN AMQPLAIN EXTERNAL" : "PLAIN AMQPLAIN")
      .long_text("en_US");
}

verdict connection::take_opening(const method& what) {
  if (const auto* const why = std::get_if<refusal>(&what))
    return *why;
  if (const auto* const login = std::get_if<connection_start_ok>(&what);
      login && state_ == state::start) {
    start(*login);
    return std::nullopt;
  }
  if (const auto* const tuned = std::get_if<connection_tune_ok>(&what);
      tuned && state_ == state::tune)
    return tune(*tuned);
  if (const auto* const update = std::get_if<connection_update_secret>(&what);
      update != nullptr && state_ == state::open && !job_.is_running()) {
    job_ = update_secret(secret{update->secret});
    job_.start();
    return std::nullopt;
  }
  const auto* const opening = std::get_if<connection_open>(&what);
  if (!opening || state_ != state::vhost)
    return refusal{reply::command_invalid, "a method was received out of order on channel 0"};
  client_.vhost = opening->vhost;
  // `/` needs no grant, except from a user who has grants in other hosts.
  if (client_.vhost == default_vhost &&
      (client_.user().may(need{need::kind::enter, {}}) ||
       !client_.user().may(need{need::kind::enter, std::string{vhost_topics}}))) {
    finish_opening();
    return std::nullopt;
  }
  state_ = state::entering;
  job_ = enter_vhost();
  job_.start();
  return std::nullopt;
}

/// Only a view that has caught up may say that there is no such host.
task<> connection::enter_vhost() {
  auto known = freshness::fresh;
  if (client_.all.view()->find_vhost(client_.vhost) == entity_id{})
    known = co_await client_.all.catch_up();
  vhost_id_ = client_.all.view()->find_vhost(client_.vhost);
  const need entering{need::kind::enter, topic_prefix_of(client_.vhost)};
  verdict why;
  if (vhost_id_ != entity_id{})
    why = co_await client_.permit(entering);
  if (why)
    why = refusal{reply::not_allowed,
                  "access to vhost '" + escaped(client_.vhost) + "' refused: " + why->words};
  else if (vhost_id_ == entity_id{} && known == freshness::fresh)
    why = refusal{reply::not_allowed, no_vhost(client_.vhost).detail};
  else if (vhost_id_ == entity_id{})
    why = missing("vhost " + escaped(client_.vhost), known);
  client_.wake();
  if (state_ != state::entering)
    co_return;
  if (why)
    client_.failed = fault{*why, id::connection_open};
  else
    finish_opening();
}

void connection::finish_opening() {
  frame_writer{client_.out(), 0, id::connection_open_ok}.short_text({});
  state_ = state::open;
  client_.socket->set_established();
  update_listing(client_.all.on().now());
}

void connection::watch_vhost() {
  if (client_.vhost == default_vhost || client_.failed ||
      client_.all.view()->find_vhost(client_.vhost) == vhost_id_)
    return;
  client_.failed =
      fault{{reply::connection_forced, "vhost '" + escaped(client_.vhost) + "' is deleted"}};
  client_.wake();
}

void connection::start(const connection_start_ok& what) {
  const auto& about = what.client_properties;
  client_.hears_of_cancels = is_capable(about, "consumer_cancel_notify");
  // Celery expects this of any broker but RabbitMQ. It raises the prefetch for each task that waits
  // for its time, and would stand still otherwise.
  client_.prefetch_is_retroactive =
      find_text(about, "product") == "py-amqp" && client_.all.settings.product != "RabbitMQ";
  listed_.name = find_text(about, "connection_name").value_or("").substr(0, connection_name_bytes);
  hears_of_blocks_ = is_capable(about, "connection.blocked");
  const pending<result<void>> answer{client_.all.on()};
  if (const auto given = credentials_of(what)) {
    const auto product = escaped(find_text(about, "product").value_or("client"));
    client_.user_name = given->user;
    client_.socket->log_in(std::string{given->user}, secret{given->secret},
                           {.protocol = "amqp",
                            .name = "amqp " + product.substr(0, client_name_bytes),
                            .admin = client_.all.sessions.admin()},
                           answer.callback());
  } else {
    answer.give(failure{ec::not_allowed, "log in with the mechanism PLAIN or AMQPLAIN"});
  }
  state_ = state::login;
  job_ = log_in(answer, is_capable(about, "authentication_failure_close"));
  job_.start();
}

task<> connection::log_in(pending<result<void>> answer, bool hears_why) {
  const auto admitted = co_await answer;
  client_.wake();
  if (state_ != state::login)
    co_return;
  if (!admitted && hears_why) {
    const auto& why = admitted.error();
    client_.failed = {why.code == ec::limit_reached ? refusal{reply::not_allowed, why.detail}
                                                    : refusal_of(why)};
  } else if (!admitted) {
    state_ = state::parted;
    end_channels(leaving::closed);
  } else {
    const auto& bounds = client_.all.bounds().amqp;
    if (client_.user().has_name())
      client_.user_name = client_.user().who().user;
    frame_writer{client_.out(), 0, id::connection_tune}
        .u16(static_cast<std::uint16_t>(bounds.channels_max))
        .u32(static_cast<std::uint32_t>(bounds.frame_max))
        .u16(static_cast<std::uint16_t>(
            std::chrono::ceil<std::chrono::seconds>(bounds.heartbeat).count()));
    state_ = state::tune;
  }
}

/// The connection goes on under its present secret meanwhile.
task<> connection::update_secret(secret next) {
  const pending<result<void>> answer{client_.all.on()};
  client_.socket->log_in(client_.user_name, next, {}, answer.callback());
  const auto admitted = co_await answer;
  client_.wake();
  if (state_ != state::open)
    co_return;
  if (admitted)
    frame_writer{client_.out(), 0, id::update_secret_ok}.bytes({});
  else if (const auto& why = admitted.error(); why.code == ec::not_allowed)
    client_.failed =
        fault{{reply::not_allowed, "new secret was refused: " + why.detail}, id::update_secret};
  else
    client_.failed = fault{refusal_of(why), id::update_secret};
}

/// 0 asks for no limit, and gets the node's.
verdict connection::tune(const connection_tune_ok& what) {
  const auto& bounds = client_.all.bounds().amqp;
  if (what.channel_max > bounds.channels_max)
    return above_offer("channel_max", what.channel_max, bounds.channels_max);
  if (what.frame_max > bounds.frame_max)
    return above_offer("frame_max", what.frame_max, bounds.frame_max);
  if (what.frame_max != 0 && what.frame_max < frame_max_least)
    return refusal{reply::not_allowed, "negotiated frame_max = " + std::to_string(what.frame_max) +
                                           " is lower than the minimum allowed value (4096)"};
  channel_max_ =
      what.channel_max == 0 ? static_cast<channel_number>(bounds.channels_max) : what.channel_max;
  client_.frame_max = what.frame_max == 0 ? bounds.frame_max : what.frame_max;
  heartbeat_ = std::chrono::seconds{what.heartbeat_seconds};
  state_ = state::vhost;
  return std::nullopt;
}

} // namespace waybill::amqp
