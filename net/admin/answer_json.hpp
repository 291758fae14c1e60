// The JSON of an answer and its OpenAPI schema. Both are made from the answer's table
// (net/model/table.hpp), so they cannot differ.
#pragma once

#include "net/admin/json.hpp"
#include "net/model/tables.hpp"

namespace waybill::admin {

/// A member that other tables have written. Its row names their schemas with `one_of`.
struct raw_json {
  using written_json = json;
  json value;
};

[[nodiscard]] json json_of(const model::type& of, const void* value);
template <class T>
[[nodiscard]] json json_of(const T& value) {
  return json_of(model::type_of<T>, &value);
}

/// The rows in the JSON of an object that `row` has inlined, in their order.
[[nodiscard]] std::vector<const model::field*> inlined_rows(const model::field& row,
                                                            const model::table& of);

/// The `components.schemas` of an OpenAPI document.
class schema_set {
public:
  /// Adds the table's schema, which has a name, and the named ones that it uses.
  void add(const model::table& of) { static_cast<void>(schema_of(of)); }
  template <class... T>
  void add() {
    (add(model::table_for<T>()), ...);
  }
  /// Adds an object with the fields of each of `parts`.
  void add_object(const std::string& name, const std::vector<const model::table*>& parts);
  /// Adds an object with the array `items`, and then the fields of each of `parts`.
  void add_list(const std::string& name, const model::table& item,
                const std::vector<const model::table*>& parts);
  /// Adds a name for one of these schemas, which are given as for `field::one_of`.
  void add_choice(const std::string& name, const char* schemas);
  /// Adds a name for the schema of a field of `object`, which has been added.
  void add_name(const std::string& name, const char* object, const char* field);
  [[nodiscard]] const json& all() const { return all_; }

private:
  json with_parts(json object, const std::vector<const model::table*>& parts);
  json schema_of(const model::table& of);
  json schema_of(const model::type& of, const model::field& row);
  void add_row(json& object, const model::field& row, model::if_empty outer);

  json all_ = json::object();
};

// The answers of net/admin, by the source that writes them.
void add_amqp_schemas(schema_set& to);
void add_audit_schemas(schema_set& to);
void add_cluster_schemas(schema_set& to);
void add_definition_schemas(schema_set& to);
void add_deletion_schemas(schema_set& to);
void add_filter_schemas(schema_set& to);
void add_group_schemas(schema_set& to);
void add_letter_move_schemas(schema_set& to);
void add_placement_schemas(schema_set& to);
void add_purge_schemas(schema_set& to);
void add_seek_schemas(schema_set& to);
void add_topic_note_schemas(schema_set& to);
void add_topic_schemas(schema_set& to);
void add_transaction_schemas(schema_set& to);
void add_trash_schemas(schema_set& to);
void add_upgrade_schemas(schema_set& to);
void add_user_schemas(schema_set& to);

} // namespace waybill::admin
