// Where the rows of a table lie in the structs of net/waybill.capnp. For net/wire_codec.cpp.
#pragma once

#include "net/model/table.hpp"

#include <capnp/schema.h>

#include <optional>
#include <string_view>
#include <vector>

namespace waybill::wire {

/// One field of a struct.
struct slot {
  capnp::schema::Type::Which is = capnp::schema::Type::VOID;
  capnp::schema::Type::Which item = capnp::schema::Type::VOID; ///< of a list
  bool is_group = false; ///< its fields lie in the same struct
  bool is_signed = false;
  std::uint32_t bits = 0;             ///< of a number; 0 for anything else
  std::uint32_t offset = 0;           ///< in units of its own size, or in pointers
  std::uint64_t default_bits = 0;     ///< numbers are stored XORed with their default
  capnp::Text::Reader default_text{}; ///< of a text that the sender has not set
  std::optional<std::uint16_t> tag{}; ///< if it is a member of a union
  std::uint32_t tag_offset = 0;
  std::uint16_t data_words = 0, pointers = 0; ///< of a struct, or of a list's structs
};
using slot_path = std::vector<slot>;

struct layout {
  const model::type* of = nullptr;
  std::size_t offset = 0;                ///< of the member, in its C++ struct
  std::vector<slot_path> paths{};        ///< several: members of a union
  bool sets_union = true;                ///< false: an enum before it has chosen the union's member
  std::optional<slot> flag{};            ///< says whether an optional is set
  std::vector<std::string_view> words{}; ///< of a text that is an enum in the schema
  std::vector<layout> members{};         ///< of the object or pair that it is, or holds
};

/// Asserts that the schema has the fields that the rows name, and that their types fit.
[[nodiscard]] layout layout_of(const model::field& row, capnp::StructSchema within);

} // namespace waybill::wire
