// A file of definitions: topics, groups, users, and AMQP's exchanges, queues and bindings. Its
// objects are read by the tables of the HTTP API's requests. Source: docs/definitions.md.
#pragma once

#include "net/admin/requests.hpp"
#include "net/model/amqp_definitions.hpp"

#include <filesystem>

namespace waybill::admin {

inline constexpr std::size_t definitions_bytes_max = 16u << 20;

// What a definition does not give stays as it is, or has its default if the object is new.

struct topic_definition {
  std::string name;
  topic_request request{};
  bool has_partitions = false, has_durability = false;
};
struct group_definition {
  std::string topic, name;
  group_request request{};
};
/// A list that is given is complete: the user loses what it does not name.
struct user_definition {
  std::string name;
  user_update settings{};
  std::string password_file{};
  bool has_grants = false, has_certificates = false, has_limits = false;
};

struct definitions {
  std::vector<topic_definition> topics;
  std::vector<group_definition> groups;
  std::vector<user_definition> users;
  model::amqp_definitions amqp;
};

/// The rows of each list's objects, for the OpenAPI document. They have no targets.
struct definition_table {
  std::string list; ///< `topics`, `amqp.queues`
  argument_list rows;
};
[[nodiscard]] std::vector<definition_table> definition_tables();

/// For a request's body, which may not name the node's files.
/// @throws client_error `bad_argument` or `bad_name`, with the path of the field
[[nodiscard]] definitions parse_definitions(std::string_view bytes);
/// Passes the file's bytes on. `-` is standard input.
/// @throws client_error, also of `parse`, which begins with the file's name
void parse_file(const std::filesystem::path& file,
                const std::function<void(std::string_view)>& parse);
enum class blank_file : std::uint8_t { is_refused, defines_nothing };
/// Also reads each `password_file`, relative to the file's folder. `-` is standard input.
/// @throws client_error, which begins with the file's name
[[nodiscard]] definitions read_definitions(const std::filesystem::path& file,
                                           blank_file blank = blank_file::is_refused);

// As plans and errors show them.
[[nodiscard]] std::string name_of(const group_definition& group);
[[nodiscard]] std::string name_of(const model::binding_definition& binding);
/// Equal for equal bindings, whatever the order of their arguments.
[[nodiscard]] std::string identity_of(const model::binding_definition& binding);
/// `jobs`, or `jobs in shop` outside the virtual host `/`.
[[nodiscard]] std::string name_in(const std::string& vhost, const std::string& name);

} // namespace waybill::admin
