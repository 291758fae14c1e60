// Encodes, decodes and compares the greetings of two nodes.
#include "actors/rules/links/link_greeting.hpp"

#include <utility>

namespace waybill {

namespace {

constexpr std::string_view mark{"WAYBILL-LINK\n"};

void put(std::string& to, std::uint64_t number) {
  for (int i = 0; i < 8; ++i, number >>= 8)
    to += static_cast<char>(number & 0xff);
}

void put(std::string& to, std::string_view text) {
  put(to, text.size());
  to += text;
}

/// Reads as far as the bytes last; afterwards `is_whole` says whether they did.
struct reader {
  std::string_view rest;
  bool is_whole = true;

  std::string_view bytes(std::uint64_t count) {
    is_whole = is_whole && count <= rest.size();
    const auto taken = rest.substr(0, is_whole ? count : 0);
    rest.remove_prefix(taken.size());
    return taken;
  }
  std::uint64_t number() {
    std::uint64_t x = 0;
    int shift = 0;
    for (const char each : bytes(8))
      x |= std::uint64_t{static_cast<unsigned char>(each)} << std::exchange(shift, shift + 8);
    return x;
  }
  std::string text() { return std::string{bytes(number())}; }
};

} // namespace

std::string encode(const link_greeting& what) {
  std::string to{mark};
  put(to, what.protocol);
  put(to, what.node);
  put(to, what.wanted);
  put(to, what.cluster);
  for (const auto number : {what.process, what.message_bytes_max, what.gathered_bytes_max})
    put(to, number);
  put(to, what.actors);
  put(to, what.door);
  put(to, what.interface.size());
  for (const auto& each : what.interface)
    put(to, each);
  return to;
}

std::optional<link_greeting> decode_greeting(std::string_view bytes, std::uint32_t protocol) {
  if (!bytes.starts_with(mark) || bytes.size() > greeting_bytes_max)
    return std::nullopt;
  reader from{bytes.substr(mark.size())};
  link_greeting what;
  what.protocol = static_cast<std::uint32_t>(from.number());
  what.node = from.text();
  if (!from.is_whole)
    return std::nullopt;
  if (what.protocol != protocol)
    return what;
  what.wanted = from.text();
  what.cluster = from.text();
  what.process = from.number();
  what.message_bytes_max = from.number();
  what.gathered_bytes_max = from.number();
  what.actors = from.text();
  what.door = from.number();
  for (auto count = from.number(); count > 0 && from.is_whole; --count)
    what.interface.insert(from.text());
  return from.is_whole && from.rest.empty() ? std::optional{std::move(what)} : std::nullopt;
}

std::optional<std::string> why_refused(const link_greeting& own, const link_greeting& other) {
  if (own.protocol != other.protocol)
    return "node " + own.node + " uses cluster protocol version " + std::to_string(own.protocol) +
           ", and node " + other.node + " version " + std::to_string(other.protocol) +
           ": run compatible versions of Waybill";
  for (const auto& [looks, answers] : {std::pair{&own, &other}, {&other, &own}})
    if (!looks->wanted.empty() && looks->wanted != answers->node)
      return "node " + looks->node + " tried to connect to node " + looks->wanted + ", but node " +
             answers->node + " answers at that address: give each its own node.actor-listen";
  if (own.cluster != other.cluster)
    return "node " + own.node + " belongs to the cluster " + own.cluster + ", and node " +
           other.node + " to " + other.cluster + " (coordinator.root)";
  if (own.node == other.node || own.actors == other.actors)
    return "two nodes are named " + own.node +
           ", or the node has connected to itself: give each its own node.id";
  return std::nullopt;
}

} // namespace waybill
