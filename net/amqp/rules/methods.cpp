// The arguments of each method, class by class. The members of a braced list are read in order.
#include "net/amqp/rules/methods.hpp"

#include "storage/amqp/field_table.hpp"

namespace waybill::amqp {

namespace {

class argument_reader : public wire_reader {
public:
  using wire_reader::wire_reader;

  /// The first text of a method, behind a number that is not used any more.
  std::string_view first_text() {
    u16();
    return short_text();
  }
  std::string_view table() {
    const auto found = long_text();
    if (!is_table(found))
      fail();
    return found;
  }
  /// Neighbouring flags share a byte.
  bool first_bit() {
    bits_ = u8();
    return (bits_ & 1) != 0;
  }
  bool next_bit() {
    bits_ >>= 1;
    return (bits_ & 1) != 0;
  }
  method skip(method_id which) {
    bytes(rest().size());
    return plain_method{which};
  }

private:
  unsigned bits_ = 0;
};

std::string numbers_of(method_id which) {
  const auto number = static_cast<std::uint32_t>(which);
  return "method " + std::to_string(number & 0xFFFF) + " of class " + std::to_string(number >> 16);
}

std::optional<method> read_connection(method_id which, argument_reader& in) {
  if (which == id::connection_start_ok) {
    const connection_start_ok found{in.table(), in.short_text(), in.long_text()};
    in.short_text(); // the locale
    return found;
  }
  if (which == id::connection_tune_ok)
    return connection_tune_ok{in.u16(), in.u32(), in.u16()};
  if (which == id::update_secret) {
    const connection_update_secret found{in.long_text()};
    in.short_text(); // the reason
    return found;
  }
  if (which != id::connection_open)
    return std::nullopt;
  const connection_open found{in.short_text()};
  in.skip(which);
  return found;
}

std::optional<method> read_declaring(method_id which, argument_reader& in) {
  if (which == id::exchange_declare)
    return exchange_declare{in.first_text(), in.short_text(), in.first_bit(), in.next_bit(),
                            in.next_bit(),   in.next_bit(),   in.next_bit(),  in.table()};
  if (which == id::exchange_delete)
    return exchange_delete{in.first_text(), in.first_bit(), in.next_bit()};
  if (which == id::queue_declare)
    return queue_declare{in.first_text(), in.first_bit(), in.next_bit(), in.next_bit(),
                         in.next_bit(),   in.next_bit(),  in.table()};
  if (which == id::queue_purge)
    return queue_purge{in.first_text(), in.first_bit()};
  if (which == id::queue_delete)
    return queue_delete{in.first_text(), in.first_bit(), in.next_bit(), in.next_bit()};
  const bool binds = which == id::exchange_bind || which == id::queue_bind;
  const bool is_to_queue = which == id::queue_bind || which == id::queue_unbind;
  if (!binds && !is_to_queue && which != id::exchange_unbind)
    return std::nullopt;
  return binding_change{binds,           is_to_queue,
                        in.first_text(), in.short_text(),
                        in.short_text(), which != id::queue_unbind && in.first_bit(),
                        in.table()};
}

std::optional<method> read_basic(method_id which, argument_reader& in) {
  if (which == id::basic_publish)
    return basic_publish{in.first_text(), in.short_text(), in.first_bit(), in.next_bit()};
  if (which == id::basic_ack || which == id::basic_nack)
    return basic_settle{which, in.u64(), in.first_bit(), in.next_bit()};
  if (which == id::basic_reject)
    return basic_settle{which, in.u64(), false, in.first_bit()};
  if (which == id::basic_qos)
    return basic_qos{in.u32(), in.u16(), in.first_bit()};
  if (which == id::basic_cancel)
    return basic_cancel{in.short_text(), in.first_bit()};
  if (which == id::basic_get)
    return basic_get{in.first_text(), in.first_bit()};
  if (which == id::basic_recover || which == id::basic_recover_async)
    return basic_recover{in.first_bit(), which == id::basic_recover_async};
  if (which != id::basic_consume)
    return std::nullopt;
  const auto queue = in.first_text();
  const auto tag = in.short_text();
  in.first_bit(); // no-local has no effect
  return basic_consume{queue, tag, in.next_bit(), in.next_bit(), in.next_bit(), in.table()};
}

std::optional<method> read_other(method_id which, argument_reader& in) {
  if (which == id::channel_flow)
    return channel_flow{in.first_bit()};
  if (which == id::confirm_select)
    return confirm_select{in.first_bit()};
  for (const auto plain : {id::connection_close, id::connection_close_ok, id::connection_blocked,
                           id::connection_unblocked, id::channel_open, id::channel_flow_ok,
                           id::channel_close, id::channel_close_ok, id::access_request,
                           id::basic_cancel_ok, id::tx_select, id::tx_commit, id::tx_rollback})
    if (which == plain)
      return in.skip(which);
  return std::nullopt;
}

} // namespace

method read_method(std::string_view payload) {
  argument_reader in{payload};
  const method_id which{in.u32()};
  if (!in.good())
    return refusal{reply::frame_error, "a method frame is too short to identify the method"};
  for (const auto reader : {read_basic, read_declaring, read_connection, read_other})
    if (auto found = reader(which, in)) {
      if (in.whole())
        return *std::move(found);
      return refusal{reply::syntax_error,
                     "the arguments of " + numbers_of(which) + " are malformed"};
    }
  return refusal{reply::not_implemented, numbers_of(which) + " is not one that clients send"};
}

std::optional<credentials> credentials_of(const connection_start_ok& login) {
  const auto said = login.response;
  if (login.mechanism == "EXTERNAL")
    return credentials{};
  if (login.mechanism == "AMQPLAIN") {
    const auto user = find_text(said, "LOGIN"), secret = find_text(said, "PASSWORD");
    return user && secret ? std::optional{credentials{*user, *secret}} : std::nullopt;
  }
  // RFC 4616: an identity to act as, the user and the secret, with a zero between them.
  const auto first = said.find('\0');
  const auto second = first == std::string_view::npos ? first : said.find('\0', first + 1);
  if (login.mechanism != "PLAIN" || second == std::string_view::npos)
    return std::nullopt;
  return credentials{said.substr(first + 1, second - first - 1), said.substr(second + 1)};
}

void write_close(std::string& out, channel_number channel, const refusal& why, method_id cause) {
  frame_writer{out, channel, channel == 0 ? id::connection_close : id::channel_close}
      .u16(static_cast<std::uint16_t>(why.code))
      .short_text(why.text())
      .u32(static_cast<std::uint32_t>(cause));
}

} // namespace waybill::amqp
