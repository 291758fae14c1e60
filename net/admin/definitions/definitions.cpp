// Reads the objects of a file, and checks all that can be checked without a cluster.
#include "net/admin/definitions/definitions.hpp"

#include "actors/rules/access/passwords.hpp"
#include "net/admin/definitions/amqp_arguments.hpp"
#include "net/admin/definitions/document.hpp"
#include "net/admin/given_arguments.hpp"
#include "net/admin/text.hpp"
#include "net/admin/users.hpp"
#include "storage/amqp/arguments.hpp"
#include "storage/amqp/field_table.hpp"

#include <algorithm>
#include <cerrno>
#include <cmath>
#include <fstream>
#include <set>

namespace waybill::admin {

namespace {

constexpr std::size_t password_file_bytes_max = 4'096;

// ---- Tables -------------------------------------------------------------------------------------

argument name_row(std::string_view field, std::string& name) {
  return argument{field, value_type::name, "Its name", &name}.required();
}
argument amqp_name_row(std::string_view field, std::string_view sentence, std::string& name) {
  return argument{field, value_type::text, sentence, &name}.required().not_empty();
}
/// The object is read apart from the table, since its values may be nested.
argument amqp_arguments_row() {
  return {"arguments", value_type::pairs, "As in AMQP's declaration"};
}

argument_list rows_of(topic_definition& topic) {
  return argument_list{name_row("topic", topic.name)} + create_topic_arguments(topic.request);
}

argument_list rows_of(group_definition& group) {
  return argument_list{name_row("topic", group.topic), name_row("group", group.name)} +
         set_group_arguments(group.request);
}

argument_list rows_of(user_definition& user) {
  return argument_list{name_row("user", user.name)} + user_settings_arguments(user.settings) +
         argument_list{argument{"password_file", value_type::text,
                                "A file with the password; not over HTTP", &user.password_file}
                           .not_empty()};
}

argument vhost_row(std::string& vhost) {
  return argument{"vhost", value_type::text, "Its virtual host (/)", &vhost}.not_empty();
}

argument_list rows_of(model::vhost_definition& vhost) {
  return {amqp_name_row("name", "Its name", vhost.name),
          argument{"default_queue_type", value_type::text,
                   "For durable queues that are declared without x-queue-type (classic)",
                   &vhost.default_queue_type}
              .one_of({"classic", "quorum", "stream"})};
}

/// `read_object` reads the last two itself.
argument_list rows_of(model::amqp_policy_definition& policy) {
  using enum value_type;
  return {amqp_name_row("name", "Its name", policy.name),
          vhost_row(policy.vhost),
          argument{"apply_to", text, "What it applies to (all)", &policy.apply_to}.one_of(
              {amqp::policy_target_names.begin(), amqp::policy_target_names.end()}),
          {"pattern", text, "A regular expression that names must match", &policy.pattern},
          {"priority", real, "A whole number; only the highest matching policy applies (0)"},
          {"definition", pairs, "Keys such as max-length and dead-letter-exchange"}};
}

argument_list rows_of(model::exchange_definition& exchange) {
  using enum value_type;
  return {amqp_name_row("name", "Its name", exchange.name),
          amqp_name_row("type",
                        "direct, fanout, topic, headers, x-consistent-hash or x-delayed-message",
                        exchange.type),
          {"durable", flag, "As in AMQP's declaration (true)", &exchange.durable},
          {"auto_delete", flag, "Delete it with its last binding", &exchange.auto_delete},
          {"internal", flag, "Only other exchanges may publish to it", &exchange.internal},
          vhost_row(exchange.vhost),
          amqp_arguments_row()};
}

argument_list rows_of(model::queue_definition& queue) {
  using enum value_type;
  return {amqp_name_row("name", "Its name", queue.name),
          {"durable", flag, "As in AMQP's declaration (true)", &queue.durable},
          {"auto_delete", flag, "Delete it when its last consumer leaves", &queue.auto_delete},
          vhost_row(queue.vhost),
          amqp_arguments_row()};
}

argument_list rows_of(model::binding_definition& binding) {
  using enum value_type;
  return {amqp_name_row("source", "An exchange", binding.source),
          amqp_name_row("destination", "A queue or an exchange", binding.destination),
          argument{"destination_type", text, "What the destination is", &binding.to_exchange}
              .one_of({"queue", "exchange"})
              .by_default("queue"),
          {"routing_key", text, "The binding's key", &binding.routing_key},
          vhost_row(binding.vhost),
          amqp_arguments_row()};
}

template <class Definition>
definition_table table_of_list(std::string list) {
  Definition unused;
  definition_table table{std::move(list), rows_of(unused)};
  for (auto& row : table.rows) {
    row.target = {};
    row.parser = nullptr;
  }
  return table;
}

// ---- Objects. Each `read_object` returns what must be unique in its list. -----------------------

std::string read_object(const json& object, const std::string& path, topic_definition& topic) {
  read_request(object, rows_of(topic), path);
  topic.has_partitions = object.contains("partitions");
  topic.has_durability = object.contains("durability");
  return topic.name;
}

std::string read_object(const json& object, const std::string& path, group_definition& group) {
  read_request(object, rows_of(group), path);
  try {
    if (!group.request.from.empty())
      static_cast<void>(place_in_log(group.request.from));
  } catch (const usage_error& e) {
    refuse_field(path + ".from", std::string{"is not valid: "} + e.what());
  }
  try {
    group.request.policy = policy_of(group.request);
    group.request.filter = {};
  } catch (const client_error& e) {
    refuse_field(path + (object.contains("filter") ? ".filter" : ".tag"),
                 std::string{"is not valid: "} + e.what());
  }
  return name_of(group);
}

std::string read_object(const json& object, const std::string& path, user_definition& user) {
  read_request(object, rows_of(user), path);
  for (std::size_t i = 0; auto& each : user.settings.grant) {
    const auto parsed = parse_grant(each);
    if (!parsed)
      refuse_field(path + ".grant[" + std::to_string(i) + "]",
                   "is not valid: " + parsed.error().detail);
    each = to_string(*parsed);
    ++i;
  }
  user.has_grants = object.contains("grant");
  user.has_certificates = object.contains("certificate") || object.contains("certify");
  user.has_limits = object.contains("limits");
  return user.name;
}

/// @returns the table of the object's `arguments`
std::string read_amqp(const json& object, const argument_list& rows, const std::string& path) {
  auto scalars = object;
  if (scalars.is_object())
    scalars.erase("arguments");
  read_request(scalars, rows, path);
  for (const auto& each : scalars.items())
    if (each.value().is_string() && each.value().get<std::string>().size() > amqp::short_text_max)
      refuse_field(path + "." + each.key(), "has more than 255 bytes");
  const auto arguments = object.find("arguments");
  return arguments == object.end() ? "" : arguments_table(*arguments, path + ".arguments");
}

std::string read_object(const json& object, const std::string& path,
                        model::exchange_definition& exchange) {
  exchange.arguments = read_amqp(object, rows_of(exchange), path);
  return exchange.vhost + "\n" + exchange.name;
}

std::string read_object(const json& object, const std::string& path,
                        model::queue_definition& queue) {
  queue.arguments = read_amqp(object, rows_of(queue), path);
  return queue.vhost + "\n" + queue.name;
}

std::string read_object(const json& object, const std::string& path,
                        model::binding_definition& binding) {
  binding.arguments = read_amqp(object, rows_of(binding), path);
  return identity_of(binding);
}

std::string read_object(const json& object, const std::string& path,
                        model::vhost_definition& vhost) {
  read_request(object, rows_of(vhost), path);
  return vhost.name;
}

std::string read_object(const json& object, const std::string& path,
                        model::amqp_policy_definition& policy) {
  auto scalars = object;
  if (scalars.is_object()) {
    scalars.erase("priority");
    scalars.erase("definition");
  }
  read_request(scalars, rows_of(policy), path);
  if (!object.contains("pattern"))
    refuse_field(path + ".pattern", "is missing: give a regular expression");
  const auto priority = object.value("priority", json(0));
  if (!priority.is_number_integer() || std::abs(priority.get<double>()) > INT32_MAX)
    refuse_field(path + ".priority", "must be a whole number of 32 bits");
  policy.priority = priority.get<std::int32_t>();
  policy.definition =
      arguments_table(object.value("definition", json::object()), path + ".definition");
  return policy.vhost + "\n" + policy.name;
}

// ---- Lists --------------------------------------------------------------------------------------

void check_fields(const json& object, std::initializer_list<std::string_view> names,
                  const std::string& path) {
  if (!object.is_object())
    throw client_error{{ec::bad_argument, (path.empty() ? "the definitions" : "`" + path + "`") +
                                              " must be a JSON object, in braces"}};
  argument_list known;
  for (const auto name : names)
    known.emplace_back(name, value_type::text, "");
  for (const auto& each : object.items())
    check_known(known, "field", each.key(), path);
}

using object_reader = std::function<std::string(const json&, const std::string& path)>;

void read_objects(const json& parent, const std::string& path, const object_reader& read) {
  const auto list = parent.find(path.substr(path.find('.') + 1));
  if (list == parent.end())
    return;
  if (!list->is_array())
    refuse_field(path, "must be a list, in brackets");
  std::map<std::string, std::string> first_places;
  for (const auto& each : *list) {
    const auto place = path + "[" + std::to_string(first_places.size()) + "]";
    if (const auto [first, is_new] = first_places.emplace(read(each, place), place); !is_new)
      refuse_field(place, "defines the same as `" + first->second + "`: remove one of them");
  }
}

template <class Definition>
void read_list(const json& parent, const std::string& path, std::vector<Definition>& into) {
  read_objects(parent, path, [&into](const json& object, const std::string& place) {
    return read_object(object, place, into.emplace_back());
  });
}

void check_size(std::string_view bytes) {
  if (bytes.size() > definitions_bytes_max)
    throw client_error{{ec::limit_reached, "the definitions have more than " +
                                               human_bytes(definitions_bytes_max) +
                                               ": split them, and apply each part"}};
}

definitions parse_lists(std::string_view bytes) {
  check_size(bytes);
  const auto document = parse_definitions_document(bytes);
  if (document.contains("rabbit_version"))
    throw client_error{{ec::bad_argument, "these are RabbitMQ's definitions: give them to "
                                          "`waybill apply --from-rabbitmq`"}};
  check_fields(document, {"topics", "groups", "users", "amqp"}, "");
  definitions all;
  read_list(document, "topics", all.topics);
  read_list(document, "groups", all.groups);
  read_list(document, "users", all.users);
  if (const auto section = document.find("amqp"); section != document.end()) {
    check_fields(*section, {"vhosts", "policies", "exchanges", "queues", "bindings"}, "amqp");
    read_list(*section, "amqp.vhosts", all.amqp.vhosts);
    read_list(*section, "amqp.policies", all.amqp.policies);
    read_list(*section, "amqp.exchanges", all.amqp.exchanges);
    read_list(*section, "amqp.queues", all.amqp.queues);
    read_list(*section, "amqp.bindings", all.amqp.bindings);
  }
  return all;
}

// ---- Files --------------------------------------------------------------------------------------

/// Stops one byte behind `bytes_max`.
result<std::string> file_start(const std::filesystem::path& file, std::size_t bytes_max) {
  std::ifstream in{file, std::ios::binary};
  std::string bytes(in ? bytes_max + 1 : 0, '\0');
  in.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  if (!in.is_open() || in.bad())
    return failure{ec::bad_argument, "cannot be read: " + std::generic_category().message(errno)};
  bytes.resize(static_cast<std::size_t>(in.gcount()));
  return bytes;
}

void read_password(user_definition& user, const std::filesystem::path& folder,
                   const std::string& path) {
  if (user.settings.password)
    refuse_field(path + ".password", "would be a secret in this file: use `password_file`");
  if (user.password_file.empty())
    return;
  const auto file = folder / user.password_file;
  const auto refuse = [&](const std::string& why) {
    refuse_field(path + ".password_file", "names " + printable(file.string(), 200) + ", " + why);
  };
  const auto bytes = file_start(file, password_file_bytes_max);
  if (!bytes)
    refuse("which " + bytes.error().detail);
  auto text = plain_text(*bytes);
  if (text)
    text->erase(text->find_last_not_of("\r\n") + 1);
  if (!text || text->empty() || bytes->size() > password_file_bytes_max ||
      text->find('\n') != std::string::npos)
    refuse("which must have one line, with the password");
  if (const auto allowed = check_new_password(*text); !allowed)
    refuse("but " + allowed.error().detail);
  user.settings.password = *std::move(text);
}

} // namespace

std::vector<definition_table> definition_tables() {
  return {table_of_list<topic_definition>("topics"),
          table_of_list<group_definition>("groups"),
          table_of_list<user_definition>("users"),
          table_of_list<model::vhost_definition>("amqp.vhosts"),
          table_of_list<model::amqp_policy_definition>("amqp.policies"),
          table_of_list<model::exchange_definition>("amqp.exchanges"),
          table_of_list<model::queue_definition>("amqp.queues"),
          table_of_list<model::binding_definition>("amqp.bindings")};
}

definitions parse_definitions(std::string_view bytes) {
  auto all = parse_lists(bytes);
  for (std::size_t i = 0; i < all.users.size(); ++i) {
    const auto path = "users[" + std::to_string(i) + "]";
    if (!all.users[i].password_file.empty())
      refuse_field(path + ".password_file", "cannot be used in a request: give `password`");
    const auto password = all.users[i].settings.password.value_or("");
    if (const auto allowed = check_new_password(password); !allowed && !password.empty())
      refuse_field(path + ".password", "is not valid: " + allowed.error().detail);
  }
  return all;
}

void parse_file(const std::filesystem::path& file,
                const std::function<void(std::string_view)>& parse) {
  try {
    const auto bytes = file_start(file == "-" ? "/dev/stdin" : file, definitions_bytes_max);
    if (!bytes)
      throw client_error{bytes.error()};
    check_size(*bytes);
    parse(*bytes);
  } catch (const client_error& e) {
    const auto name = file == "-" ? "standard input" : printable(file.string(), 200);
    throw client_error{{e.code(), name + ": " + e.what()}};
  }
}

definitions read_definitions(const std::filesystem::path& file, blank_file blank) {
  definitions all;
  parse_file(file, [&](std::string_view bytes) {
    if (blank == blank_file::defines_nothing && is_blank_document(bytes))
      return;
    all = parse_lists(bytes);
    for (std::size_t i = 0; i < all.users.size(); ++i)
      read_password(all.users[i], file.parent_path(), "users[" + std::to_string(i) + "]");
  });
  return all;
}

std::string name_of(const group_definition& group) { return group.topic + "/" + group.name; }

std::string name_in(const std::string& vhost, const std::string& name) {
  return vhost == amqp::default_vhost ? name : name + " in " + vhost;
}

std::string name_of(const model::binding_definition& binding) {
  const auto arguments = amqp::shown_arguments(binding.arguments);
  return binding.source + " to " + (binding.to_exchange ? "exchange " : "") + binding.destination +
         (binding.routing_key.empty() ? "" : " by " + binding.routing_key) +
         (arguments.empty() ? "" : " with " + arguments) + name_in(binding.vhost, "");
}

std::string identity_of(const model::binding_definition& binding) {
  return amqp::escaped(binding.vhost) + "\n" + amqp::escaped(binding.source) + "\n" +
         (binding.to_exchange ? "exchange " : "queue ") + amqp::escaped(binding.destination) +
         "\n" + amqp::escaped(binding.routing_key) + "\n" +
         amqp::canonical_table(binding.arguments);
}

} // namespace waybill::admin
