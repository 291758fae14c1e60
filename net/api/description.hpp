// The OpenAPI description, put together from net/api/openapi. Requests are routed by it, so that it
// cannot differ from what the node takes.
#pragma once

#include "net/admin/json.hpp"

#include <map>
#include <string>
#include <vector>

namespace waybill::api {

struct operation {
  std::string id;
  std::string method;                    ///< in capitals
  std::string path;                      ///< `/v1/topics/{topic}`
  std::vector<std::string> parameters{}; ///< of its query
  std::vector<std::string> repeatable{}; ///< those of them that are arrays
  /// True if its only kind of body is a JSON object; that may have these fields.
  bool takes_object = false;
  std::vector<std::string> fields{};
  bool takes_body = false;
  bool is_open = false;               ///< nobody logs in for it: `"security": []`
  std::vector<std::string> columns{}; ///< the fields of its items, if it answers with a list
};

struct routed {
  const operation* to = nullptr;
  std::map<std::string, std::string, std::less<>> values{}; ///< of the path's variables, decoded
};

class description {
public:
  /// Read at the first call, and kept. Any thread.
  [[nodiscard]] static const description& of_node();
  [[nodiscard]] const json& whole() const { return whole_; }
  /// The operations at a path, one for each method. A fixed word counts before a variable.
  /// @throws problem `bad_argument`: the path cannot be decoded
  [[nodiscard]] std::vector<routed> at(std::string_view path) const;

private:
  description();
  [[nodiscard]] const json& resolved(const json& part) const;
  [[nodiscard]] json properties_of(const json& schema) const;
  [[nodiscard]] operation read(const std::string& path, const std::string& method) const;

  json whole_;
  std::vector<operation> operations_;
};

} // namespace waybill::api
