// The values of a request, as a JSON object, read by the rows of its table. Every reader throws
// `client_error` `bad_argument` or `bad_name`, and names the argument as the user has spelled it.
#pragma once

#include "net/admin/argument.hpp"
#include "net/admin/json.hpp"

namespace waybill::admin {

class given_arguments {
public:
  /// @param table outlives this object. An argument that has no row in it is never given
  /// @param path of the object in its document, such as `topics.orders`; errors begin with it
  given_arguments(const argument_list& table, json values, const std::string& path = {});

  /// Stores the given values in the members that `request` is bound to, and leaves the others.
  void read(const argument_list& request) const;

  [[nodiscard]] bool has(std::string_view name) const { return field(name) != nullptr; }
  /// The value as it is, under either of its names; null: there is none.
  [[nodiscard]] const json* field(std::string_view name) const;
  /// A number or a boolean counts as its text.
  [[nodiscard]] std::optional<std::string> text(std::string_view name) const;
  /// The text, or else the row's default. One of them must exist.
  [[nodiscard]] std::string required(std::string_view name) const;
  [[nodiscard]] std::vector<std::string> texts(std::string_view name) const;
  /// The name of a topic or a group; it is required.
  [[nodiscard]] std::string name(std::string_view which) const;
  [[nodiscard]] std::optional<std::uint64_t> number(std::string_view name) const;
  /// The number, or else the row's default. One of them must exist.
  [[nodiscard]] std::uint64_t count(std::string_view name) const;
  [[nodiscard]] std::optional<bool> flag(std::string_view name) const;
  [[nodiscard]] std::optional<std::chrono::milliseconds> span(std::string_view name) const;

protected:
  json values_;

private:
  /// The name under which the row's value is given, if it is.
  [[nodiscard]] const std::string& given_name(const argument& row) const;
  [[nodiscard]] std::vector<std::string> values_of(const argument& row) const;
  [[nodiscard]] std::string text_of(const std::string& name, const json& value) const;
  void read_row(const argument& row, const argument_target& target) const;
  void read_named(std::string_view name, const argument_target& target) const;
  [[noreturn]] void refuse(std::string_view name, const std::string& why) const;

  const argument_list* table_;
  std::string prefix_;
};

/// @param kind `field` or `parameter`
/// @throws client_error `bad_argument` if the table has no such name; the error lists those it has
void check_known(const argument_list& table, std::string_view kind, const std::string& name,
                 const std::string& path = {});

/// Reads a JSON object, such as a request's body, into the members that `request` is bound to.
/// Unknown fields are refused. @param path as for `given_arguments`
void read_request(const json& object, const argument_list& request, const std::string& path = {});

} // namespace waybill::admin
