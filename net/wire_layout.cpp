// Looks up the rows of a table in the schema.
#include "net/wire_layout.hpp"

#include "storage/model/assert.hpp"

#include <bit>

namespace waybill::wire {

namespace {

using model::kind;
using wire_type = capnp::schema::Type;

void describe_number(slot& to, capnp::schema::Value::Reader usual) {
  const auto set = [&to](std::uint32_t bits, std::uint64_t value) {
    to.bits = bits;
    to.default_bits = bits < 64 ? value & ((std::uint64_t{1} << bits) - 1) : value;
  };
  to.is_signed = to.is == wire_type::INT8 || to.is == wire_type::INT32 || to.is == wire_type::INT64;
  switch (to.is) {
  case wire_type::BOOL:
    return set(1, usual.getBool() ? 1 : 0);
  case wire_type::INT8:
    return set(8, static_cast<std::uint8_t>(usual.getInt8()));
  case wire_type::UINT8:
    return set(8, usual.getUint8());
  case wire_type::ENUM:
    return set(16, usual.getEnum());
  case wire_type::INT32:
    return set(32, static_cast<std::uint32_t>(usual.getInt32()));
  case wire_type::UINT32:
    return set(32, usual.getUint32());
  case wire_type::UINT64:
    return set(64, usual.getUint64());
  case wire_type::INT64:
    return set(64, static_cast<std::uint64_t>(usual.getInt64()));
  case wire_type::FLOAT64:
    return set(64, std::bit_cast<std::uint64_t>(usual.getFloat64()));
  default:
    break;
  }
}

/// @param within becomes the struct that the field is or lists, if any
slot slot_of(std::string_view name, capnp::StructSchema& within) {
  if (name == ".")
    return {.is = wire_type::STRUCT, .is_group = true};
  const auto field = within.getFieldByName(std::string{name});
  const auto proto = field.getProto();
  auto type = field.getType();
  slot made{.is = type.which(), .is_group = proto.isGroup()};
  if (proto.getDiscriminantValue() != capnp::schema::Field::NO_DISCRIMINANT) {
    made.tag = proto.getDiscriminantValue();
    made.tag_offset = within.getProto().getStruct().getDiscriminantOffset();
  }
  if (proto.isSlot()) {
    made.offset = proto.getSlot().getOffset();
    describe_number(made, proto.getSlot().getDefaultValue());
    if (type.isText())
      made.default_text = proto.getSlot().getDefaultValue().getText();
  }
  if (type.isList()) {
    type = type.asList().getElementType();
    made.item = type.which();
  }
  if (type.isStruct()) {
    within = type.asStruct();
    made.data_words = within.getProto().getStruct().getDataWordCount();
    made.pointers = within.getProto().getStruct().getPointerCount();
  }
  return made;
}

bool fits(const model::type& of, const slot& at) {
  switch (of.is) {
  case kind::none:
    return true;
  case kind::optional:
    return of.add != nullptr && fits(*of.item, at);
  case kind::list:
    return at.is == wire_type::LIST &&
           (of.item->is == kind::unsigned_integer
                ? at.item == wire_type::UINT32 || at.item == wire_type::UINT64
                : at.item != wire_type::DATA && fits(*of.item, {.is = at.item}));
  case kind::object:
  case kind::pair:
  case kind::failure:
    return at.is == wire_type::STRUCT;
  case kind::text:
    return at.is == wire_type::TEXT || at.is == wire_type::DATA || at.is == wire_type::ENUM;
  case kind::bytes:
    return at.is == wire_type::DATA;
  case kind::real:
    return at.is == wire_type::FLOAT64;
  case kind::text_view:
  case kind::json:
    return false;
  default:
    return at.bits >= (of.is == kind::boolean ? 1 : 8) && at.is != wire_type::FLOAT64;
  }
}

std::vector<layout> members_of(const model::type& of, const model::field& row,
                               capnp::StructSchema within) {
  std::vector<layout> all;
  if (of.is == kind::pair) {
    const auto names = model::split(row.wire_detail, ' ');
    const std::string first{names.at(0)}, second{names.at(1)};
    all.push_back(layout_of({.of = of.item, .wire = first.c_str()}, within));
    all.push_back(layout_of({.of = of.second, .offset = of.bytes, .wire = second.c_str()}, within));
  }
  if (of.is != kind::object)
    return all;
  bool is_chosen = false;
  for (const auto& each : of.fields().rows) {
    if (*each.wire == '\0')
      continue;
    auto& made = all.emplace_back(layout_of(each, within));
    made.sets_union = !is_chosen || each.of->is == kind::optional;
    is_chosen = is_chosen || (each.of->is == kind::choice && made.paths.size() > 1);
  }
  return all;
}

} // namespace

layout layout_of(const model::field& row, capnp::StructSchema within) {
  layout made{.of = row.of, .offset = row.offset};
  auto inner = within;
  const auto alternatives = model::split(row.wire, '|');
  for (const auto each : alternatives) {
    inner = within;
    auto& path = made.paths.emplace_back();
    for (const auto name : each == "." ? std::vector{each} : model::split(each, '.'))
      path.push_back(slot_of(name, inner));
    const bool is_selector = row.of->is == kind::choice && alternatives.size() > 1;
    WAYBILL_ASSERT(is_selector || fits(*row.of, path.back()));
  }
  if (row.of->is == kind::optional && row.wire_detail)
    made.flag = slot_of(row.wire_detail, within);
  if (row.words)
    made.words = model::split(row.words, ' ');
  const auto* held = row.of;
  while (held->is == kind::optional || held->is == kind::list)
    held = held->item;
  made.members = members_of(*held, row, inner);
  return made;
}

} // namespace waybill::wire
