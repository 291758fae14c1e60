// Joins dead letters into a batch, and adds the headers that trace them.
#include "actors/rules/delivery/redriven_batch.hpp"

#include "actors/rules/delivery/transfers.hpp"
#include "storage/model/records_codec.hpp"

#include <algorithm>
#include <charconv>

namespace waybill {
namespace {

constexpr const char* original_id_header = "waybill-original-id";
constexpr const char* redrives_header = "waybill-redrives";
constexpr const char* from_header = "waybill-redriven-from";

std::string header_of(const message_view& message, std::string_view name) {
  for (const auto& [header, value] : message.headers)
    if (header == name)
      return std::string{value};
  return {};
}

std::uint64_t number_of(const std::string& text) {
  std::uint64_t value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

} // namespace

result<std::string> redriven_batch(const std::string& topic, std::uint32_t partition,
                                   const std::vector<dead_letter>& letters, topic_id of) {
  std::vector<std::string> messages;
  std::vector<std::vector<std::pair<std::string, std::string>>> headers;
  for (const auto& letter : letters) {
    const auto message = read_message(letter.message);
    if (!message)
      return message.error();
    const auto id = message_id(topic, partition, letter.offset);
    // An older letter has no origin. Its transfer may be under way, so its bytes stay as they were.
    const bool is_older = letter.origin.written == epoch{};
    const auto own_header = [&](std::string_view name) {
      return letter.origin.is_redriven || is_older ? header_of(*message, name) : std::string{};
    };
    const auto original = own_header(original_id_header);
    const auto redrives = number_of(own_header(redrives_header)) + 1;
    headers.push_back({{original_id_header, original.empty() ? id : original},
                       {redrives_header, std::to_string(redrives)},
                       {from_header, id}});
    if (!is_older && of != topic_id{})
      headers.back().emplace_back(
          original_log_header,
          to_string(first_place({of, partition}, letter.origin, letter.offset, message->headers)));
    messages.push_back(letter.message);
  }
  return join_messages(messages, headers);
}

bool is_redriven(const entry& e) {
  if (e.kind != entry_kind::messages)
    return e.kind == entry_kind::redrive;
  const auto body = decode_publish_body(e.body.view());
  return body && is_transfer_producer(body->producer);
}

entry_origin origin_of(const entry& e, std::span<const epoch_begin> epochs) {
  const auto found = std::ranges::lower_bound(epochs, e.written, {}, &epoch_begin::written);
  const bool is_kept = found != epochs.end() && found->written == e.written;
  return {e.written, is_kept ? found->mark : 0, is_redriven(e)};
}

std::string redriven_from(const message_view& message) { return header_of(message, from_header); }

} // namespace waybill
