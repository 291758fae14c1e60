// The same bytes as in the small store, each in a frame that names what it holds.
#include "storage/checkpoint_codec.hpp"

#include "storage/model/bytes.hpp"
#include "storage/model/records_codec.hpp"
#include "storage/state_codec.hpp"

namespace waybill {
namespace {

constexpr std::string_view checkpoint_name = "checkpoint";
constexpr std::string_view dropped_name = "dropped ranges";
constexpr std::string_view letters_name = "dead letters";

enum class letter_mark : std::uint8_t { put = 1, removed = 2 };

failure damaged(std::string_view name) {
  return {ec::damaged, "these bytes are not the " + std::string{name} + " that were sent"};
}

template <class T>
result<T> decode_framed(std::string_view name, std::string_view frame) {
  std::string_view content;
  if (!unframe(name, frame, content))
    return damaged(name);
  auto decoded = decode_state<T>(content);
  if (!decoded)
    return damaged(name);
  return std::move(*decoded);
}

} // namespace

std::string encode_checkpoint(const checkpoint& c) {
  return framed(checkpoint_name, encode_state(c));
}
result<checkpoint> decode_checkpoint(std::string_view bytes) {
  return decode_framed<checkpoint>(checkpoint_name, bytes);
}

std::string encode_dropped(const dropped_books& d) { return framed(dropped_name, encode_state(d)); }
result<dropped_books> decode_dropped(std::string_view bytes) {
  return decode_framed<dropped_books>(dropped_name, bytes);
}

std::string encode_letters(std::span<const letter_change> changes) {
  std::string bytes;
  byte_writer out{bytes};
  for (const auto& change : changes) {
    const auto* put = std::get_if<dead_letter_put>(&change);
    const auto* removed = std::get_if<dead_letter_removed>(&change);
    out.u8(static_cast<std::uint8_t>(put ? letter_mark::put : letter_mark::removed));
    out.partition(put ? put->partition : removed->partition);
    out.text(put ? put->group : removed->group);
    if (put)
      out.text(encode(put->letter));
    else
      out.u64(removed->offset.value);
  }
  return framed(letters_name, bytes);
}

result<std::vector<letter_change>> decode_letters(std::string_view bytes) {
  std::string_view content;
  if (!unframe(letters_name, bytes, content))
    return damaged(letters_name);
  std::vector<letter_change> changes;
  for (byte_reader in{content}; !in.whole();) {
    const auto mark = static_cast<letter_mark>(in.u8());
    const auto partition = in.partition();
    std::string group{in.text()};
    if (mark == letter_mark::put) {
      auto letter = decode_dead_letter(in.text());
      if (!letter)
        return letter.error();
      changes.emplace_back(dead_letter_put{partition, std::move(group), std::move(*letter)});
    } else {
      changes.emplace_back(
          dead_letter_removed{partition, std::move(group), message_offset{in.u64()}});
    }
    if (!in.good() || (mark != letter_mark::put && mark != letter_mark::removed))
      return damaged(letters_name);
  }
  return changes;
}

} // namespace waybill
