// Finds an argument's value in a JSON object, and words the errors.
#include "net/admin/given_arguments.hpp"

#include "net/admin/operation.hpp"
#include "net/admin/text.hpp"

namespace waybill::admin {

namespace {

std::string prefix_of(const std::string& path) { return path.empty() ? path : path + "."; }

bool is_given_empty(const argument& row, const json& value) {
  if (value.is_structured())
    return value.empty();
  return !row.is_list && value.is_string() && value.get_ref<const std::string&>().empty();
}

json as_list(const json& value) { return value.is_array() ? value : json::array({value}); }

} // namespace

given_arguments::given_arguments(const argument_list& table, json values, const std::string& path)
    : values_(std::move(values)), table_{&table}, prefix_{prefix_of(path)} {}

void given_arguments::refuse(std::string_view name, const std::string& why) const {
  throw client_error{{ec::bad_argument, "`" + prefix_ + std::string{name} + "` " + why}};
}

const std::string& given_arguments::given_name(const argument& row) const {
  if (row.older_name.empty() || !values_.contains(row.older_name))
    return row.name;
  if (values_.contains(row.name) && as_list(values_[row.name]) != as_list(values_[row.older_name]))
    refuse(row.older_name, "is the older name of `" + row.name +
                               "`, and their values differ: give only one of them");
  return row.older_name;
}

const json* given_arguments::field(std::string_view name) const {
  const auto* row = find_argument(*table_, name);
  const auto found = row ? values_.find(given_name(*row)) : values_.end();
  return found == values_.end() ? nullptr : &*found;
}

std::string given_arguments::text_of(const std::string& name, const json& value) const {
  if (value.is_null()) // not taken as absent: a filter that a program left unset would choose all
    refuse(name, "is null: give it a value, or omit it");
  if (value.is_structured())
    refuse(name, std::string{"must be a single value, not "} +
                     (value.is_array() ? "a list" : "an object"));
  return value.is_string() ? value.get<std::string>() : value.dump();
}

std::vector<std::string> given_arguments::values_of(const argument& row) const {
  const auto& name = given_name(row);
  const auto value = values_.find(name);
  if (value == values_.end() && row.is_required)
    refuse(name, "is missing");
  if (value == values_.end())
    return {};
  if (row.refuses_empty && is_given_empty(row, *value))
    refuse(name, row.is_required ? "is empty" : "is empty: omit it, or give it a value");
  if (row.type == value_type::real && !value->is_number())
    refuse(name, "must be a number, without quotes");
  std::vector<std::string> all;
  if ((row.type == value_type::pairs || row.type == value_type::object) && !value->is_object() &&
      !value->empty()) // PHP writes an empty map as `[]`, and Go as null
    refuse(name, "must be an object, in braces");
  if (row.type == value_type::object) {
    all.push_back(value->is_object() ? value->dump() : "{}");
  } else if (row.type == value_type::pairs) {
    for (const auto& each : value->items())
      all.push_back(each.key() + "=" +
                    text_of(name + "." + printable(each.key(), 80), each.value()));
  } else if (row.is_list && value->is_array()) {
    if (value->size() > row.items_max)
      refuse(name, "takes at most " + grouped(row.items_max) + " values");
    for (const auto& each : *value)
      all.push_back(text_of(name + "[" + std::to_string(all.size()) + "]", each));
  } else {
    all.push_back(text_of(name, *value));
  }
  return all;
}

void given_arguments::read_row(const argument& row, const argument_target& target) const {
  for (const auto& each : values_of(row)) {
    const auto why = store_value(row, each, target);
    if (!why.empty() && row.type == value_type::name)
      throw client_error{{ec::bad_name, prefix_ + row.name + ": " + why}};
    if (!why.empty())
      refuse(given_name(row), why);
  }
}

void given_arguments::read(const argument_list& request) const {
  for (const auto& row : request)
    read_row(row, row.target);
}

void given_arguments::read_named(std::string_view name, const argument_target& target) const {
  if (const auto* row = find_argument(*table_, name))
    read_row(*row, target);
}

std::optional<std::string> given_arguments::text(std::string_view name) const {
  const auto* row = find_argument(*table_, name);
  if (row && !row->choices.empty())
    read_row(*row, {});
  auto all = texts(name);
  return all.empty() ? std::nullopt : std::optional{std::move(all.front())};
}

std::string given_arguments::required(std::string_view name) const {
  if (auto value = text(name))
    return *std::move(value);
  const auto* row = find_argument(*table_, name);
  if (!row || row->default_value.empty())
    refuse(name, "is missing");
  return row->default_value;
}

std::vector<std::string> given_arguments::texts(std::string_view name) const {
  const auto* row = find_argument(*table_, name);
  return row ? values_of(*row) : std::vector<std::string>{};
}

std::string given_arguments::name(std::string_view which) const {
  auto value = required(which);
  if (!is_valid_name(value))
    throw client_error{{ec::bad_name, store_value({which, value_type::name, {}}, value, {})}};
  return value;
}

std::optional<std::uint64_t> given_arguments::number(std::string_view name) const {
  std::optional<std::uint64_t> value;
  read_named(name, &value);
  return value;
}

std::uint64_t given_arguments::count(std::string_view name) const {
  const auto value = number(name);
  return value ? *value : std::stoull(required(name));
}

std::optional<bool> given_arguments::flag(std::string_view name) const {
  std::optional<bool> value;
  read_named(name, &value);
  return value;
}

std::optional<milliseconds> given_arguments::span(std::string_view name) const {
  std::optional<milliseconds> value;
  read_named(name, &value);
  return value;
}

void check_known(const argument_list& table, std::string_view kind, const std::string& name,
                 const std::string& path) {
  if (find_argument(table, name))
    return;
  std::string names;
  for (const auto& row : table)
    names += (names.empty() ? "valid names are " : ", ") + row.name;
  throw client_error{{ec::bad_argument, "the " + std::string{kind} + " `" + prefix_of(path) +
                                            printable(name, 100) + "` is not known here; " +
                                            (names.empty() ? "this request takes none" : names)}};
}

void read_request(const json& object, const argument_list& request, const std::string& path) {
  if (!object.is_object())
    throw client_error{{ec::bad_argument, (path.empty() ? "the body" : "`" + path + "`") +
                                              " must be a JSON object, in braces"}};
  for (const auto& each : object.items())
    check_known(request, "field", each.key(), path);
  given_arguments{request, object, path}.read(request);
}

} // namespace waybill::admin
