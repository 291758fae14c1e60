// Field tables. A struct is described once, with one row for each member. Plain functions walk the
// rows to convert the struct to and from Cap'n Proto (net/wire_codec.hpp), and to write its JSON
// and its OpenAPI schema (net/admin/answer_json.hpp). A table is constant data: it adds next to no
// code. How to add a field or a call: docs/internals/calls.md.
#pragma once

#include "net/model/request.hpp"
#include "storage/model/types.hpp"

#include <cstddef>
#include <functional>
#include <iterator>
#include <span>
#include <type_traits>
#include <vector>

namespace waybill::model {

struct table;

enum class kind : std::uint8_t {
  none,
  boolean,
  unsigned_integer,
  signed_integer,
  real,
  text,
  bytes,     ///< `shared_bytes`; not in JSON
  text_view, ///< JSON only
  time,
  milliseconds,
  microseconds,
  choice, ///< an enum of one byte, numbered from 0
  failure,
  object,
  list,
  optional,
  pair,
  json ///< JSON only: a value that other tables have written
};

/// Gets a value whose type is known from a `type`.
class value_visitor {
public:
  /// @returns for `type::add`: whether to keep the value
  virtual bool visit(void* value) = 0;

protected:
  ~value_visitor() = default;
};

/// What generic code needs to know of a C++ type.
struct type {
  kind is = kind::none;
  std::size_t bytes = 0;              ///< of an integer; of a pair, the offset of `second`
  const table& (*fields)() = nullptr; ///< of an object
  const type* item = nullptr;         ///< of a list or an optional; of a pair, the first
  const type* second = nullptr;
  // Of a list. An optional is a list of at most one item.
  std::size_t (*count)(const void* list) = nullptr;
  const void* (*at)(const void* list, std::size_t index) = nullptr;
  void (*add)(void* list, value_visitor& fill) = nullptr; ///< null for a pointer
};

/// What JSON shows for an empty value: 0, "", the clock's epoch, or an optional without a value.
/// `shown` promises that an optional is always set in an answer.
enum class if_empty : std::uint8_t { shown, null, absent };
/// What JSON shows for text that is not UTF-8.
enum class if_binary : std::uint8_t { replaced, base64_instead, base64_beside };

/// One row. Lists of words have single spaces between them.
struct field {
  const type* of = nullptr;
  std::size_t offset = 0;
  /// For a row that is no member.
  void (*compute)(const void* object, value_visitor& to) = nullptr;
  /// The field of net/waybill.capnp. "": none; "a.b": inside a group or struct; ".": the member's
  /// own rows stand here. "a|b": members of a union. An enum says which of them is set, and the
  /// rows after it are sent only if theirs is.
  const char* wire = "";
  /// "": not in JSON; "*": the member's own rows stand here.
  const char* json = "";
  const char* help = "";
  const char* words = nullptr;
  const char* wire_detail = nullptr;
  const char* selection = nullptr;
  bool is_excluded = false; ///< `selection` names the rows to leave out
  bool is_computed = false; ///< under UBSan, g++ cannot test `compute` at compile time
  bool (*is_present)(const void* object) = nullptr;
  if_empty empty = if_empty::shown;
  if_binary binary = if_binary::replaced;

  /// Comes before its callers, because clang needs it defined there.
  template <class Value>
  [[nodiscard]] constexpr field with(Value field::*member, Value value) const {
    auto changed = *this;
    changed.*member = value;
    return changed;
  }
  [[nodiscard]] constexpr field or_null() const { return with(&field::empty, if_empty::null); }
  [[nodiscard]] constexpr field or_absent() const { return with(&field::empty, if_empty::absent); }
  /// The value counts as empty exactly if `Test` is false of the struct.
  template <auto Test>
  [[nodiscard]] constexpr field when() const {
    auto changed = *this;
    changed.is_present = [](const void* object) -> bool {
      return std::invoke(Test, *static_cast<const decltype(owner_of(Test))*>(object));
    };
    return changed;
  }
  /// `NAME`, or `NAME_base64` if the bytes are not UTF-8.
  [[nodiscard]] constexpr field as_bytes(if_binary how = if_binary::base64_instead) const {
    return with(&field::binary, how);
  }
  /// The values of a text or, in their order, of an enum in C++ or in the schema. Of a list of
  /// pairs, the keys. Of `kind::json`, the schemas that it may have: `Name`, `[Name]` or `null`.
  [[nodiscard]] constexpr field one_of(const char* all) const { return with(&field::words, all); }
  /// For a list of pairs, the two fields of its items. For an optional, the flag that says whether
  /// it is set. An optional without a flag is a member of a union, or else is absent if it is
  /// negative or has the schema's default.
  [[nodiscard]] constexpr field sent_with(const char* names) const {
    return with(&field::wire_detail, names);
  }
  /// With the JSON name "*": only these rows, in this order.
  [[nodiscard]] constexpr field only(const char* names) const {
    return with(&field::selection, names);
  }
  [[nodiscard]] constexpr field except(const char* names) const {
    return only(names).with(&field::is_excluded, true);
  }

  /// The struct that a getter or a function of a row is about. Only for `decltype`.
  template <class Value, class Owner>
  static Owner owner_of(Value Owner::*);
  template <class Value, class Owner>
  static Owner owner_of(Value (*)(const Owner&));
};

struct table {
  const char* name = ""; ///< of its OpenAPI schema; "": the schema stands where it is used
  const char* help = "";
  std::span<const field> rows;
};

[[nodiscard]] std::vector<std::string_view> split(std::string_view text, char separator);
/// The bits of a boolean, a number, a time, a duration or an enum.
[[nodiscard]] std::uint64_t load_number(const type& of, const void* value);
/// A number that is too large for an unsigned type becomes its largest.
void store_number(const type& of, void* value, std::uint64_t bits);

// ---- From C++ types to `type` -------------------------------------------------------------------

template <class T>
constexpr type describe();
template <class T>
inline constexpr type type_of = describe<T>();

/// The table that `WAYBILL_TABLE` has defined.
template <class T>
const table& table_for() {
  return table_of(static_cast<const T*>(nullptr));
}

// These offsets are of plain aggregates and pairs, none of which has a virtual base.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Winvalid-offsetof"
template <class Pair>
inline constexpr std::size_t offset_of_second = offsetof(Pair, second);
#pragma GCC diagnostic pop

template <class List, class Item>
constexpr type describe_list() {
  return {.is = kind::list,
          .item = &type_of<Item>,
          .count = [](const void* list) { return static_cast<const List*>(list)->size(); },
          .at = [](const void* list, std::size_t index) -> const void* {
            return &*std::next(static_cast<const List*>(list)->begin(),
                               static_cast<std::ptrdiff_t>(index));
          },
          .add =
              [](void* list, value_visitor& fill) {
                auto& all = *static_cast<List*>(list);
                if constexpr (requires { all.emplace_back(); }) {
                  if (!fill.visit(&all.emplace_back()))
                    all.pop_back();
                } else if (Item item{}; fill.visit(&item)) {
                  all.insert_or_assign(item.first, item.second);
                }
              }};
}

template <class Optional>
constexpr type describe_optional() {
  type made{.is = kind::optional,
            .item = &type_of<std::remove_cvref_t<decltype(*std::declval<Optional>())>>,
            .count = [](const void* one) -> std::size_t {
              return *static_cast<const Optional*>(one) ? 1 : 0;
            },
            .at = [](const void* one, std::size_t) -> const void* {
              return &**static_cast<const Optional*>(one);
            }};
  if constexpr (!std::is_pointer_v<Optional>)
    made.add = [](void* one, value_visitor& fill) {
      if (typename Optional::value_type item{}; fill.visit(&item))
        *static_cast<Optional*>(one) = std::move(item);
    };
  return made;
}

template <class T>
inline constexpr bool is_tagged = false;
template <class Tag>
inline constexpr bool is_tagged<tagged<Tag>> = true;

template <class T>
concept is_small_enum = std::is_enum_v<T> && sizeof(std::underlying_type_t<T>) == 1;

template <class T>
constexpr type describe() {
  if constexpr (std::is_same_v<T, none>)
    return {kind::none};
  else if constexpr (std::is_same_v<T, bool>)
    return {kind::boolean, 1};
  else if constexpr (std::is_unsigned_v<T> || is_tagged<T>)
    return {kind::unsigned_integer, sizeof(T)};
  else if constexpr (std::is_same_v<T, std::int64_t> || std::is_same_v<T, std::int32_t>)
    return {kind::signed_integer, sizeof(T)};
  else if constexpr (std::is_same_v<T, double>)
    return {kind::real, sizeof(T)};
  else if constexpr (std::is_same_v<T, std::string>)
    return {kind::text};
  else if constexpr (std::is_same_v<T, shared_bytes>)
    return {kind::bytes};
  else if constexpr (std::is_same_v<T, std::string_view>)
    return {kind::text_view};
  else if constexpr (std::is_same_v<T, wall_time>)
    return {kind::time, sizeof(T)};
  else if constexpr (std::is_same_v<T, std::chrono::milliseconds>)
    return {kind::milliseconds, sizeof(T)};
  else if constexpr (std::is_same_v<T, std::chrono::microseconds>)
    return {kind::microseconds, sizeof(T)};
  else if constexpr (is_small_enum<T>)
    return {kind::choice, 1};
  else if constexpr (std::is_same_v<T, failure>)
    return {kind::failure};
  else if constexpr (requires { typename T::written_json; })
    return {kind::json};
  else if constexpr (requires { typename T::second_type; })
    return {kind::pair, offset_of_second<T>, nullptr, &type_of<typename T::first_type>,
            &type_of<typename T::second_type>};
  else if constexpr (requires { typename T::mapped_type; })
    return describe_list<T, std::pair<typename T::key_type, typename T::mapped_type>>();
  else if constexpr (requires { typename T::iterator; })
    return describe_list<T, typename T::value_type>();
  else if constexpr (std::is_pointer_v<T> || requires { typename T::value_type; })
    return describe_optional<T>();
  else
    return {kind::object, 0, &table_for<T>};
}

/// A row whose value is what `Get` returns: a getter, or a function of the struct.
template <auto Get>
constexpr field computed(const char* json, const char* help = "") {
  using owner = decltype(field::owner_of(Get));
  using value = std::remove_cvref_t<std::invoke_result_t<decltype(Get), const owner&>>;
  return {.of = &type_of<value>,
          .compute =
              [](const void* object, value_visitor& to) {
                const value& found = std::invoke(Get, *static_cast<const owner*>(object));
                to.visit(const_cast<value*>(&found));
              },
          .json = json,
          .help = help,
          .is_computed = true};
}

constexpr field member(const type& of, std::size_t offset, const char* wire, const char* json,
                       const char* help = "") {
  return {.of = &of, .offset = offset, .wire = wire, .json = json, .help = help};
}

// ---- Every member has a row ---------------------------------------------------------------------

struct any_initializer {
  template <class T>
  operator T() const;
};

template <class T, std::size_t... Index>
constexpr bool takes_initializers(std::index_sequence<Index...>) {
  return requires { T{(static_cast<void>(Index), any_initializer{})...}; };
}

/// The number of rows that are members; more than any struct has if a member has two.
constexpr std::size_t members_in(std::span<const field> rows) {
  std::size_t count = 0;
  for (const auto& row : rows)
    for (const auto& other : rows)
      if (!row.is_computed && !other.is_computed && row.offset == other.offset)
        count += &row == &other ? 1 : 64;
  return count;
}

/// A class with private members is described by its getters.
template <class T, std::size_t Count>
inline constexpr bool has_members =
    !std::is_aggregate_v<T> || (takes_initializers<T>(std::make_index_sequence<Count>{}) &&
                                !takes_initializers<T>(std::make_index_sequence<Count + 1>{}));

} // namespace waybill::model

/// Declares the table of `Struct`, in the struct's namespace.
#define WAYBILL_HAS_TABLE(Struct) const ::waybill::model::table& table_of(const Struct*)

/// Defines the table of `Struct`, in the struct's namespace. The rows come in the order of the
/// JSON.
#define WAYBILL_TABLE(Struct, name, help, ...)                                                     \
  _Pragma("GCC diagnostic push") _Pragma("GCC diagnostic ignored \"-Winvalid-offsetof\"")          \
      WAYBILL_HAS_TABLE(Struct) {                                                                  \
    using described [[maybe_unused]] = Struct;                                                     \
    static constexpr ::waybill::model::field rows[] = __VA_ARGS__;                                 \
    static_assert(::waybill::model::has_members<Struct, ::waybill::model::members_in(rows)>,       \
                  "each member of " #Struct " needs exactly one row");                             \
    static constexpr ::waybill::model::table all{name, help, rows};                                \
    return all;                                                                                    \
  }                                                                                                \
  _Pragma("GCC diagnostic pop") static_assert(true)

/// A member's row: its name in net/waybill.capnp, its name in JSON, and perhaps a sentence.
#define WAYBILL_FIELD(name, ...)                                                                   \
  ::waybill::model::member(::waybill::model::type_of<decltype(described::name)>,                   \
                           offsetof(described, name), __VA_ARGS__)

/// The row of a member that is only in JSON.
#define WAYBILL_JSON(name, ...) WAYBILL_FIELD(name, "", __VA_ARGS__)
/// The row of a member that is only in net/waybill.capnp.
#define WAYBILL_WIRE(name, wire) WAYBILL_FIELD(name, wire, "")
/// The row of a member that is in neither.
#define WAYBILL_OMITTED(name)                                                                      \
  ::waybill::model::member(::waybill::model::type_of<::waybill::model::none>,                      \
                           offsetof(described, name), "", "")
