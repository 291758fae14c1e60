// Field tables: the headers of messages and the arguments of declarations. A table stays in its
// bytes, without the length in front, so every type reaches the consumer as it came. The types are
// those of RabbitMQ's errata to the specification.
#pragma once

#include "storage/amqp/wire.hpp"

#include <optional>
#include <vector>

namespace waybill::amqp {

/// Tables and arrays within each other; deeper ones are malformed.
inline constexpr int nesting_max = 32;

/// Points into its table.
struct field {
  std::string_view name; ///< empty in an array
  char type = 'V';
  std::string_view value; ///< without the length in front

  /// None, for each: the field is of another kind.
  [[nodiscard]] std::optional<std::int64_t> integer() const;
  [[nodiscard]] std::optional<std::string_view> text() const;
  /// These read a value as its sender means it: `60000`, `60000.0` and `"60000"` are one number,
  /// and `true`, `"true"` and `1` one truth. None: it means nothing of that kind.
  [[nodiscard]] std::optional<double> as_number() const;
  [[nodiscard]] std::optional<std::int64_t> as_integer() const;
  [[nodiscard]] std::optional<bool> as_boolean() const;
  /// Equal for equal values, whatever the width of integers or the order within tables.
  [[nodiscard]] std::string canonical() const;
  /// For people: `5000`, `retry`.
  [[nodiscard]] std::string shown() const;
};

/// Whether the bytes are a table, down to the last nested value.
[[nodiscard]] bool is_table(std::string_view bytes);
/// These stop at the first malformed field.
[[nodiscard]] std::vector<field> fields_of(std::string_view table);
[[nodiscard]] std::vector<field> items_of(std::string_view array);
[[nodiscard]] std::optional<field> find_field(std::string_view table, std::string_view name);
/// None: there is no such field, or it is of another kind.
[[nodiscard]] std::optional<std::string_view> find_text(std::string_view table,
                                                        std::string_view name);
[[nodiscard]] std::optional<std::int64_t> find_integer(std::string_view table,
                                                       std::string_view name);
/// As `field::canonical`.
[[nodiscard]] std::string canonical_table(std::string_view table);
/// The table without the fields of that name.
[[nodiscard]] std::string without_field(std::string_view table, std::string_view name);

class table_builder {
public:
  table_builder() = default;
  /// Goes on behind the fields of a table.
  explicit table_builder(std::string table) : bytes_{std::move(table)} {}

  table_builder& add(const field& what);
  table_builder& text(std::string_view name, std::string_view value) {
    return add({name, 'S', value});
  }
  table_builder& table(std::string_view name, std::string_view value) {
    return add({name, 'F', value});
  }
  table_builder& integer(std::string_view name, std::int64_t value);
  /// @param seconds since 1970
  table_builder& timestamp(std::string_view name, std::uint64_t seconds);
  table_builder& yes(std::string_view name) { return add({name, 't', "\1"}); }
  /// @param type of all items: 'S' for texts, 'F' for tables
  table_builder& array(std::string_view name, char type, const std::vector<std::string>& items);
  [[nodiscard]] const std::string& bytes() const { return bytes_; }

private:
  std::string bytes_;
};

} // namespace waybill::amqp
