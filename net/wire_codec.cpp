// Reads and writes values at the positions that their layouts give.
#include "net/wire_codec.hpp"

#include "net/wire_layout.hpp"
#include "storage/model/peer_failure.hpp"

#include <algorithm>
#include <bit>
#include <map>
#include <mutex>

namespace waybill::wire {

namespace {

using capnp::AnyPointer;
using capnp::AnyStruct;
using model::kind;
using slot_type = capnp::schema::Type;

/// Longer durations are cut to this, so that sums of them do not overflow.
constexpr std::uint64_t duration_max = std::uint64_t{1} << 53;

slot tag_of(const slot& member) { return {.bits = 16, .offset = member.tag_offset}; }

bool is_duration(const model::type& of) {
  return of.is == kind::milliseconds || of.is == kind::microseconds;
}

// ---- Reading ------------------------------------------------------------------------------------

/// A struct of an older peer is shorter: what it lacks has its default. Signed numbers are
/// extended.
std::uint64_t read_bits(AnyStruct::Reader from, const slot& at) {
  const auto data = from.getDataSection();
  const auto first = std::size_t{at.offset} * at.bits;
  std::uint64_t bits = 0;
  if (first + at.bits <= data.size() * 8) {
    for (std::uint32_t done = 0; done < at.bits; done += 8)
      bits |= std::uint64_t{data[(first + done) / 8]} << done;
    if (at.bits == 1)
      bits = (bits >> first % 8) & 1;
  }
  bits ^= at.default_bits;
  if (at.is_signed && at.bits < 64 && (bits >> (at.bits - 1)) != 0)
    bits |= ~std::uint64_t{0} << at.bits;
  return bits;
}

AnyPointer::Reader pointer_at(AnyStruct::Reader from, const slot& at) {
  const auto pointers = from.getPointerSection();
  return at.offset < pointers.size() ? pointers[at.offset] : AnyPointer::Reader{};
}

AnyStruct::Reader struct_at(AnyStruct::Reader from, const slot& at) {
  return at.is_group ? from : pointer_at(from, at).getAs<AnyStruct>();
}

/// Goes on to the struct that holds the path's last field. False: a union has another member.
bool follow(AnyStruct::Reader& from, const slot_path& path) {
  for (const auto& each : path) {
    if (each.tag && read_bits(from, tag_of(each)) != *each.tag)
      return false;
    if (&each != &path.back())
      from = struct_at(from, each);
  }
  return true;
}

bool is_present(const layout& how, AnyStruct::Reader from, const slot& at) {
  if (how.flag)
    return read_bits(from, *how.flag) != 0;
  if (at.tag || at.bits == 0)
    return true;
  const auto bits = read_bits(from, at);
  if (at.is == slot_type::FLOAT64)
    return std::bit_cast<double>(bits) >= 0;
  return at.is_signed ? static_cast<std::int64_t>(bits) >= 0 : bits != at.default_bits;
}

template <class Fill>
void add_item(const model::type& list, void* to, Fill fill) {
  struct filler final : model::value_visitor {
    explicit filler(Fill& with) : fill{with} {}
    bool visit(void* item) override { return fill(item); }
    Fill& fill;
  } visitor{fill};
  list.add(to, visitor);
}

/// Its functions return false if a union has a member that the table does not know.
struct value_reader {
  std::size_t items_max = SIZE_MAX, text_max = SIZE_MAX;

  bool member(const layout& how, AnyStruct::Reader within, void* object) const {
    void* const to = static_cast<char*>(object) + how.offset;
    const bool is_selector = how.of->is == kind::choice && how.paths.size() > 1;
    for (std::size_t index = 0; index < how.paths.size(); ++index) {
      auto from = within;
      if (!follow(from, how.paths[index]))
        continue;
      if (!is_selector)
        return value(*how.of, how, from, how.paths[index].back(), to);
      model::store_number(*how.of, to, index);
      return true;
    }
    return !is_selector;
  }

  bool members(const layout& how, AnyStruct::Reader from, void* to) const {
    return std::ranges::all_of(how.members,
                               [&](const layout& each) { return member(each, from, to); });
  }

  bool value(const model::type& of, const layout& how, AnyStruct::Reader from, const slot& at,
             void* to) const {
    switch (of.is) {
    case kind::none:
      return true;
    case kind::object:
      return members(how, struct_at(from, at), to);
    case kind::list:
      return list(of, how, pointer_at(from, at), at, to);
    case kind::optional:
      if (is_present(how, from, at))
        add_item(of, to, [&](void* item) { return value(*of.item, how, from, at, item); });
      return true;
    case kind::failure:
      *static_cast<failure*>(to) = read_error(pointer_at(from, at).getAs<Error>());
      return true;
    case kind::text:
      *static_cast<std::string*>(to) = text(how, from, at);
      return true;
    case kind::bytes:
      *static_cast<shared_bytes*>(to) = shared_bytes{std::string{text(how, from, at)}};
      return true;
    case kind::boolean:
      *static_cast<bool*>(to) = read_bits(from, at) != 0;
      return true;
    default:
      const auto bits = read_bits(from, at);
      model::store_number(of, to,
                          is_duration(of) && !at.is_signed ? std::min(bits, duration_max) : bits);
      return true;
    }
  }

  [[nodiscard]] std::string_view cut(capnp::Text::Reader whole) const {
    return {whole.begin(), std::min(whole.size(), text_max)};
  }

  [[nodiscard]] std::string_view text(const layout& how, AnyStruct::Reader from,
                                      const slot& at) const {
    if (at.is == slot_type::TEXT) {
      const auto given = pointer_at(from, at);
      return cut(given.isNull() ? at.default_text : given.getAs<capnp::Text>());
    }
    if (at.is == slot_type::ENUM) {
      const auto index = read_bits(from, at);
      return index < how.words.size() ? how.words[index] : "unknown";
    }
    const auto bytes = pointer_at(from, at).getAs<capnp::Data>().asChars();
    return {bytes.begin(), bytes.size()};
  }

  bool list(const model::type& of, const layout& how, AnyPointer::Reader from, const slot& at,
            void* to) const {
    bool is_known = true;
    const auto read_all = [&](auto all, auto read) {
      for (unsigned i = 0; i < all.size() && i < items_max; ++i)
        add_item(of, to, [&](void* item) {
          read(all[i], item);
          return true;
        });
    };
    const auto number = [&of](std::uint64_t bits, void* item) {
      model::store_number(*of.item, item, bits);
    };
    if (at.item == slot_type::UINT32)
      read_all(from.getAs<capnp::List<std::uint32_t>>(), number);
    else if (at.item == slot_type::UINT64)
      read_all(from.getAs<capnp::List<std::uint64_t>>(), number);
    else if (at.item == slot_type::TEXT)
      read_all(from.getAs<capnp::List<capnp::Text>>(),
               [this](capnp::Text::Reader each, void* item) {
                 *static_cast<std::string*>(item) = cut(each);
               });
    else // as a list of any struct type, which checks that it is a list of structs
      read_all(from.getAs<capnp::List<Range>>(), [&](Range::Reader each, void* item) {
        is_known = members(how, each, item) && is_known;
      });
    return is_known;
  }
};

// ---- Writing ------------------------------------------------------------------------------------

void write_bits(AnyStruct::Builder to, const slot& at, std::uint64_t value) {
  auto data = to.getDataSection();
  const auto first = std::size_t{at.offset} * at.bits;
  const auto bits = value ^ at.default_bits;
  if (at.bits == 1)
    data[first / 8] |= static_cast<kj::byte>((bits & 1) << first % 8); // each is written once
  else
    for (std::uint32_t done = 0; done < at.bits; done += 8)
      data[(first + done) / 8] = static_cast<kj::byte>(bits >> done);
}

AnyStruct::Builder struct_at(AnyStruct::Builder to, const slot& at) {
  if (at.is_group)
    return to;
  auto pointer = to.getPointerSection()[at.offset];
  return pointer.isNull() ? pointer.initAsAnyStruct(at.data_words, at.pointers)
                          : pointer.getAs<AnyStruct>();
}

capnp::Text::Reader text_at(const void* from) {
  const auto& text = *static_cast<const std::string*>(from);
  return {text.data(), text.size()};
}

void write_members(const layout& how, AnyStruct::Builder to, const void* from);

void write_list(const model::type& of, const layout& how, AnyPointer::Builder to, const slot& at,
                const void* from) {
  const auto count = static_cast<unsigned>(of.count(from));
  if (at.item == slot_type::UINT32) {
    auto all = to.initAs<capnp::List<std::uint32_t>>(count);
    for (unsigned i = 0; i < count; ++i)
      all.set(i, static_cast<std::uint32_t>(model::load_number(*of.item, of.at(from, i))));
  } else if (at.item == slot_type::UINT64) {
    auto all = to.initAs<capnp::List<std::uint64_t>>(count);
    for (unsigned i = 0; i < count; ++i)
      all.set(i, model::load_number(*of.item, of.at(from, i)));
  } else if (at.item == slot_type::TEXT) {
    auto all = to.initAs<capnp::List<capnp::Text>>(count);
    for (unsigned i = 0; i < count; ++i)
      all.set(i, text_at(of.at(from, i)));
  } else {
    auto all = to.initAsListOfAnyStruct(at.data_words, at.pointers, count);
    for (unsigned i = 0; i < count; ++i)
      write_members(how, all[i], of.at(from, i));
  }
}

void write_text(const layout& how, AnyStruct::Builder to, const slot& at, const void* from) {
  const auto text = text_at(from);
  if (at.is == slot_type::ENUM) {
    const auto word = std::ranges::find(how.words, *static_cast<const std::string*>(from));
    write_bits(to, at, static_cast<std::uint64_t>(word - how.words.begin()));
  } else if (at.is == slot_type::DATA && text.size() > 0) {
    to.getPointerSection()[at.offset].setAs<capnp::Data>(text.asBytes());
  } else if (at.is == slot_type::TEXT) {
    to.getPointerSection()[at.offset].setAs<capnp::Text>(text);
  }
}

void write_value(const model::type& of, const layout& how, AnyStruct::Builder to, const slot& at,
                 const void* from) {
  switch (of.is) {
  case kind::none:
    return;
  case kind::object:
    return write_members(how, struct_at(to, at), from);
  case kind::list:
    return write_list(of, how, to.getPointerSection()[at.offset], at, from);
  case kind::optional:
    if (how.flag)
      write_bits(to, *how.flag, 1);
    return write_value(*of.item, how, to, at, of.at(from, 0));
  case kind::failure:
    return write_error(to.getPointerSection()[at.offset].initAs<Error>(),
                       *static_cast<const failure*>(from));
  case kind::text:
    return write_text(how, to, at, from);
  case kind::bytes: {
    const auto bytes = static_cast<const shared_bytes*>(from)->view();
    if (!bytes.empty())
      to.getPointerSection()[at.offset].setAs<capnp::Data>(
          kj::arrayPtr(bytes.data(), bytes.size()).asBytes());
    return;
  }
  default:
    const auto bits = model::load_number(of, from);
    const bool is_negative = is_duration(of) && static_cast<std::int64_t>(bits) < 0;
    write_bits(to, at, is_negative && !at.is_signed ? 0 : bits);
  }
}

/// As for reading; if `how` says so, it sets the unions on its way.
bool follow(AnyStruct::Builder& to, const layout& how, const slot_path& path) {
  for (const auto& each : path) {
    if (each.tag && how.sets_union)
      write_bits(to, tag_of(each), *each.tag);
    else if (each.tag && read_bits(to.asReader(), tag_of(each)) != *each.tag)
      return false;
    if (&each != &path.back())
      to = struct_at(to, each);
  }
  return true;
}

void write_member(const layout& how, AnyStruct::Builder within, const void* object) {
  const void* const from = static_cast<const char*>(object) + how.offset;
  if (how.of->is == kind::optional && how.of->count(from) == 0)
    return;
  if (how.of->is == kind::choice && how.paths.size() > 1) {
    follow(within, how, how.paths.at(model::load_number(*how.of, from)));
    return;
  }
  for (const auto& path : how.paths)
    if (auto to = within; follow(to, how, path))
      return write_value(*how.of, how, to, path.back(), from);
}

void write_members(const layout& how, AnyStruct::Builder to, const void* from) {
  for (const auto& each : how.members)
    write_member(each, to, from);
}

// ---- Calls --------------------------------------------------------------------------------------

struct call_layout {
  explicit call_layout(const model::call_info& call)
      : method{capnp::Schema::from<Session>().getMethodByName(call.method)},
        request{layout_of({.of = call.request, .wire = "."}, method.getParamType())},
        answer{layout_of({.of = call.answer, .wire = call.answer_path}, method.getResultType())},
        error{layout_of({.of = &model::type_of<failure>, .wire = "outcome.error"},
                        method.getResultType())} {}

  capnp::InterfaceSchema::Method method;
  layout request, answer, error;
};

const call_layout& layout_of_call(const model::call_info& call) {
  struct cache {
    std::mutex guard;
    std::map<const model::call_info*, call_layout> all;
  };
  // Never destroyed: a client's thread may still run while the program exits.
  static auto* const known = new cache;
  const std::lock_guard lock{known->guard};
  return known->all.try_emplace(&call, call).first->second;
}

} // namespace

failure read_error(Error::Reader from) {
  const auto number = static_cast<std::uint16_t>(from.getCode());
  const bool is_known = number > 0 && number <= static_cast<std::uint16_t>(ec::partitions_changed);
  const auto code = is_known ? static_cast<ec>(number) : ec::internal;
  std::string detail{value_reader{.text_max = text_bytes_max}.cut(from.getDetail())};
  if (detail.empty())
    detail = "the node returned '" + std::string{to_string(code)} + "' without details";
  // The schema counts both from 1, so `unstated` is no known number.
  return from_peer(code, std::move(detail),
                   {static_cast<std::uint32_t>(from.getEffect()) - 1,
                    static_cast<std::uint32_t>(from.getRemedy()) - 1});
}

void write_error(Error::Builder to, const failure& from) {
  to.setCode(static_cast<ErrorCode>(from.code));
  to.setRetry(retry_can_help(from.code));
  to.setDetail(text_at(&from.detail));
  to.setEffect(static_cast<Effect>(static_cast<std::uint16_t>(from.effect) + 1));
  to.setRemedy(static_cast<Remedy>(static_cast<std::uint16_t>(from.remedy) + 1));
}

capnp::InterfaceSchema::Method method_of(const model::call_info& call) {
  return layout_of_call(call).method;
}

void write_request(AnyStruct::Builder params, const model::any_request& request) {
  write_member(layout_of_call(*request.call).request, params, request.value.get());
}

result<model::any_request> read_request(const model::call_info& call, AnyStruct::Reader params) {
  auto value = call.new_request();
  const value_reader reader{.items_max = request_items_max + 1};
  if (!reader.member(layout_of_call(call).request, params, value.get()))
    return failure{ec::bad_argument, std::string{call.method} +
                                         " has a kind of argument that this node does not know: "
                                         "upgrade the node"};
  return model::any_request{&call, std::move(value)};
}

void write_answer(AnyPointer::Builder results, const model::call_info& call,
                  const model::any_answer& answer) {
  const auto& how = layout_of_call(call);
  const auto size = how.method.getResultType().getProto().getStruct();
  const auto to = results.initAsAnyStruct(size.getDataWordCount(), size.getPointerCount());
  if (answer)
    write_member(how.answer, to, answer->get());
  else
    write_member(how.error, to, &answer.error());
}

received_answer read_answer(const model::call_info& call, AnyStruct::Reader results) {
  const auto& how = layout_of_call(call);
  if (auto from = results; follow(from, how.error.paths.front())) {
    const auto error = pointer_at(from, how.error.paths.front().back()).getAs<Error>();
    return {read_error(error), error.getRetry()};
  }
  auto value = call.new_answer();
  const auto& path = how.answer.paths.front();
  const value_reader reader{.text_max = text_bytes_max};
  if (!follow(results, path) ||
      !reader.value(*call.answer, how.answer, results, path.back(), value.get()))
    return {
        failure{ec::internal, "the node sent a type of response that this library does not know"}};
  return {std::move(value)};
}

} // namespace waybill::wire
