// Writes a value as JSON, by its table.
#include "net/admin/answer_json.hpp"

#include "net/admin/text.hpp"
#include "storage/model/assert.hpp"

#include <algorithm>

namespace waybill::admin {

namespace {

using model::kind;

/// Room for the keys of an object that inlines others: growing it would copy all its values.
constexpr std::size_t inlined_keys_usual = 24;

std::string_view text_in_field(const model::type& of, const void* value) {
  return of.is == kind::text ? std::string_view{*static_cast<const std::string*>(value)}
                             : *static_cast<const std::string_view*>(value);
}

bool is_empty_value(const model::type& of, const void* value) {
  switch (of.is) {
  case kind::text:
  case kind::text_view:
    return text_in_field(of, value).empty();
  case kind::list:
  case kind::optional:
    return of.count(value) == 0;
  case kind::json:
    return static_cast<const raw_json*>(value)->value.is_null();
  case kind::object:
  case kind::failure:
    return false;
  default:
    return model::load_number(of, value) == 0;
  }
}

/// Adds one row of a struct to a JSON object.
class row_writer final : public model::value_visitor {
public:
  row_writer(json::object_t& to, const model::field& row, const void* object)
      : to_{to}, row_{row}, object_{object} {}

  void write() {
    if (*row_.json == '\0')
      return;
    if (row_.is_present && !row_.is_present(object_))
      write_empty();
    else if (row_.compute)
      row_.compute(object_, *this);
    else
      write_value(*row_.of, static_cast<const char*>(object_) + row_.offset);
  }

  bool visit(void* value) override {
    write_value(*row_.of, value);
    return true;
  }

private:
  void write_empty() {
    if (row_.empty != model::if_empty::absent && *row_.json != '*')
      to_.emplace_back(row_.json, nullptr);
  }

  void write_value(const model::type& of, const void* value) {
    const bool is_tested = of.is == kind::optional || (row_.empty != model::if_empty::shown &&
                                                       !row_.is_present && &of == row_.of);
    if (is_tested && is_empty_value(of, value))
      write_empty();
    else if (of.is == kind::optional)
      write_value(*of.item, of.at(value, 0));
    else if (*row_.json == '*')
      write_inlined(of.fields(), value);
    else if (row_.binary != model::if_binary::replaced)
      write_bytes(text_in_field(of, value));
    else if (of.is == kind::choice)
      to_.emplace_back(row_.json, model::split(row_.words, ' ').at(model::load_number(of, value)));
    else
      to_.emplace_back(row_.json, json_of(of, value));
  }

  void write_inlined(const model::table& of, const void* value) {
    for (const auto* each : inlined_rows(row_, of))
      row_writer{to_, *each, value}.write();
  }

  void write_bytes(std::string_view bytes) {
    const bool is_text = is_utf8(bytes);
    if (is_text || row_.binary == model::if_binary::base64_beside)
      to_.emplace_back(row_.json, bytes);
    if (!is_text)
      to_.emplace_back(std::string{row_.json} + "_base64", base64(bytes));
  }

  json::object_t& to_;
  const model::field& row_;
  const void* object_;
};

json object_json(const model::table& of, const void* value) {
  json made(json::value_t::object);
  auto& keys = made.get_ref<json::object_t&>();
  const bool inlines =
      std::ranges::any_of(of.rows, [](const auto& row) { return *row.json == '*'; });
  keys.reserve(of.rows.size() + (inlines ? inlined_keys_usual : 0));
  for (const auto& row : of.rows)
    row_writer{keys, row, value}.write();
  return made;
}

/// A list of pairs becomes an object.
json list_json(const model::type& of, const void* list) {
  const auto& item = *of.item;
  json made(item.is == kind::pair ? json::value_t::object : json::value_t::array);
  for (std::size_t i = 0, count = of.count(list); i < count; ++i) {
    const auto* const each = static_cast<const char*>(of.at(list, i));
    if (item.is == kind::pair)
      made[std::string{text_in_field(*item.item, each)}] = json_of(*item.second, each + item.bytes);
    else
      made.push_back(json_of(item, each));
  }
  return made;
}

} // namespace

std::vector<const model::field*> inlined_rows(const model::field& row, const model::table& of) {
  const auto names = model::split(row.selection ? row.selection : "", ' ');
  std::vector<const model::field*> found;
  found.reserve(of.rows.size());
  if (names.empty() || row.is_excluded) {
    for (const auto& each : of.rows)
      if (std::ranges::find(names, each.json) == names.end())
        found.push_back(&each);
    return found;
  }
  for (const auto name : names) {
    const auto each = std::ranges::find(of.rows, name, &model::field::json);
    WAYBILL_ASSERT(each != of.rows.end());
    found.push_back(&*each);
  }
  return found;
}

json json_of(const model::type& of, const void* value) {
  switch (of.is) {
  case kind::boolean:
    return *static_cast<const bool*>(value);
  case kind::unsigned_integer:
    return model::load_number(of, value);
  case kind::signed_integer:
  case kind::milliseconds:
  case kind::microseconds:
    return static_cast<std::int64_t>(model::load_number(of, value));
  case kind::real:
    return *static_cast<const double*>(value);
  case kind::text:
  case kind::text_view:
    return text_in_field(of, value);
  case kind::time:
    return iso_time(*static_cast<const wall_time*>(value));
  case kind::object:
    return object_json(of.fields(), value);
  case kind::list:
    return list_json(of, value);
  case kind::optional:
    return of.count(value) > 0 ? json_of(*of.item, of.at(value, 0)) : json();
  case kind::json:
    return static_cast<const raw_json*>(value)->value;
  default:
    return nullptr;
  }
}

} // namespace waybill::admin
