// The seeds, written with the codec itself.
#include "tests/amqp/fuzz/frame_trial.hpp"

#include "net/amqp/rules/methods.hpp"
#include "storage/amqp/field_table.hpp"
#include "storage/amqp/properties.hpp"

#include <deque>

namespace waybill::test {

using namespace amqp;

namespace {

std::string table_of_every_type() {
  table_builder all;
  const std::string_view bytes = "\x81\x02\x03\x04\x05\x06\x07\x08";
  const std::pair<std::string_view, std::size_t> widths[]{{"V", 0},   {"tbB", 1}, {"suU", 2},
                                                          {"Iif", 4}, {"DSx", 5}, {"lLdT", 8}};
  for (const auto& [types, width] : widths)
    for (const char type : types)
      all.add({{&type, 1}, type, bytes.substr(0, width)});
  const auto inner = table_builder{}.text("a", "b").array("texts", 'S', {"x", "y"}).bytes();
  return all.table("F", inner).array("A", 'F', {inner, inner}).bytes();
}

std::string arguments_of_a_queue() {
  table_builder all;
  for (const auto* const name : {"x-message-ttl", "x-expires", "x-delivery-limit", "x-max-length",
                                 "x-max-length-bytes", "x-max-priority", "x-priority"})
    all.integer(name, 5);
  return all.text("x-overflow", "reject-publish-dlx")
      .text("x-dead-letter-exchange", "failed")
      .text("hash-property", "message_id")
      .yes("x-single-active-consumer")
      .bytes();
}

std::string arguments_of_a_stream() {
  return table_builder{}
      .text("x-queue-type", "stream")
      .text("x-max-age", "7D")
      .text("x-stream-offset", "2h")
      .bytes();
}

std::string headers_with_deaths() {
  const auto death = table_builder{}.text("queue", "jobs").text("reason", "rejected").bytes();
  return table_builder{}
      .array("x-death", 'F', {death, table_builder{death}.integer("count", 2).bytes()})
      .array("CC", 'S', {"x"})
      .bytes();
}

std::string message_with_every_property(const std::string& table) {
  properties all;
  for (auto each = 0; each <= static_cast<int>(property::cluster_id); ++each)
    all[static_cast<property>(each)] = "1000";
  all[property::headers] = table;
  all[property::delivery_mode] = all[property::priority] = "\2";
  all[property::timestamp] = "12345678";
  std::string bytes;
  frame_writer{bytes, 1, id::basic_publish}.u16(0).short_text("shop").short_text("a.b").u8(1);
  write_content(bytes, 1, {all.write(), "an order"}, frame_overhead + 5);
  return bytes;
}

} // namespace

std::vector<std::string> frame_seeds() {
  using namespace std::string_view_literals;
  const auto table = table_of_every_type();
  std::deque<std::string> all{message_with_every_property(table),
                              message_with_every_property(headers_with_deaths())};
  const auto seed = [&all](method_id which) { return frame_writer{all.emplace_back(), 1, which}; };
  const auto login = table_builder{}.text("LOGIN", "shop").text("PASSWORD", "secret").bytes();
  for (const auto& [mechanism, response] :
       {std::pair{"PLAIN", "\0shop\0secret"sv}, {"AMQPLAIN", login}, {"EXTERNAL", ""}})
    seed(id::connection_start_ok)
        .long_text(table)
        .short_text(mechanism)
        .long_text(response)
        .short_text("en_US");
  seed(id::connection_tune_ok).u16(2'047).u32(131'072).u16(60);
  seed(id::connection_open).short_text("/").short_text("").u8(0);
  for (const auto which : {id::connection_close, id::channel_close})
    seed(which).u16(200).short_text("bye").u32(0);
  for (const auto which : {id::connection_close_ok, id::channel_close_ok, id::tx_select,
                           id::tx_commit, id::tx_rollback})
    seed(which);
  for (const auto which : {id::channel_open, id::channel_flow, id::confirm_select,
                           id::basic_recover, id::basic_recover_async})
    seed(which).u8(0);
  for (const auto which : {id::exchange_declare, id::basic_consume})
    seed(which).u16(0).short_text("shop").short_text("topic").u8(2).long_text(table);
  for (const auto which : {id::exchange_delete, id::queue_purge, id::queue_delete, id::basic_get})
    seed(which).u16(0).short_text("shop").u8(1);
  for (const auto which : {id::exchange_bind, id::exchange_unbind, id::queue_bind})
    seed(which).u16(0).short_text("a").short_text("b").short_text("#").u8(0).long_text(table);
  seed(id::queue_unbind).u16(0).short_text("a").short_text("b").short_text("#").long_text(table);
  for (const auto& each : {table, arguments_of_a_queue(), arguments_of_a_stream()})
    seed(id::queue_declare).u16(0).short_text("jobs").u8(2).long_text(each);
  seed(id::basic_qos).u32(0).u16(10).u8(0);
  seed(id::basic_cancel).short_text("tag").u8(0);
  for (const auto which : {id::basic_ack, id::basic_reject, id::basic_nack})
    seed(which).u64(7).u8(1);
  frame_writer{all.emplace_back(), frame_type::heartbeat, 0}.bytes({});
  return {all.begin(), all.end()};
}

} // namespace waybill::test
