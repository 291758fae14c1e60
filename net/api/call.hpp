// One request to an operation. An argument is in the path, in the query, or in a body that is a
// JSON object; its type, bounds and older name come from the operation's rows.
#pragma once

#include "net/admin/given_arguments.hpp"
#include "net/api/description.hpp"
#include "net/api/encodings.hpp"
#include "net/api/principal.hpp"
#include "net/http/exchange.hpp"

namespace waybill::api {

class call : public admin::given_arguments {
public:
  /// @param by null for an operation that is open
  /// @throws problem, client_error: an argument is not known or comes twice, or the body is of the
  /// wrong kind
  call(const node_parts& node, const http::request& what, routed where, principal_ptr by);

  [[nodiscard]] const node_parts& node() const { return node_; }
  [[nodiscard]] const http::request& request() const { return request_; }
  /// May be kept beyond the call.
  [[nodiscard]] const principal_ptr& by() const { return by_; }
  [[nodiscard]] admin_api& depot() const { return by_->administration(); }

  /// The number of items on a page.
  [[nodiscard]] std::size_t limit() const { return count("limit"); }
  /// This request's path and query with these parameters replaced: a list's `next`.
  [[nodiscard]] std::string link_with(const parameters& changed) const;
  /// For what is final. @throws problem unless the argument `confirm` is `name`
  void confirm(const std::string& name) const;

private:
  void read_query();
  void read_body();

  const node_parts& node_;
  const http::request& request_;
  const routed where_;
  const principal_ptr by_;
  parameters query_;
};

/// JSON as people save it: also with a byte-order mark, or as UTF-16.
/// @throws problem `bad_argument`, with the place
[[nodiscard]] json parse_body(std::string_view bytes);

} // namespace waybill::api
