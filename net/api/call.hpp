// One request to an operation, with its arguments checked against the description. An argument
// stands in the path, in the query, or in a body that is a JSON object. Every reader throws
// `problem` `bad_argument`, naming the argument, if the value is of another kind.
#pragma once

#include "net/api/callers.hpp"
#include "net/api/description.hpp"
#include "net/api/encodings.hpp"
#include "net/http/exchange.hpp"

namespace waybill::api {

/// Both ends belong to it.
struct number_range {
  std::uint64_t low = 0, high = UINT64_MAX;
};

class call {
public:
  /// @param by null for an operation that is open
  /// @throws problem: an argument is not known or comes twice, or the body is of the wrong kind
  call(const node_parts& node, const http::request& what, routed where, caller_ptr by);

  [[nodiscard]] const node_parts& node() const { return node_; }
  [[nodiscard]] const http::request& request() const { return request_; }
  /// May be kept beyond the call.
  [[nodiscard]] const caller_ptr& by() const { return by_; }
  [[nodiscard]] client& depot() const { return by_->depot(); }

  /// A number or a switch in a body counts as its text.
  [[nodiscard]] std::optional<std::string> text(std::string_view name) const;
  [[nodiscard]] std::string required(std::string_view name) const;
  /// A parameter that is repeated, or an array in the body.
  [[nodiscard]] std::vector<std::string> texts(std::string_view name) const;
  /// The name of a topic or a group; it is required. @throws problem `bad_name`
  [[nodiscard]] std::string name(std::string_view which) const;
  [[nodiscard]] std::optional<std::uint64_t> number(std::string_view name,
                                                    number_range within = {}) const;
  /// `true` or `false`; a parameter without a value is true.
  [[nodiscard]] std::optional<bool> flag(std::string_view name) const;
  /// `500ms`, `30s`, `1h30m`; a bare number is seconds, as on the command line.
  [[nodiscard]] std::optional<milliseconds> span(std::string_view name) const;
  /// Bytes: `4096`, `64KiB`, `10GB`.
  [[nodiscard]] std::optional<std::uint64_t> size(std::string_view name) const;
  /// The body's field as it is; null: there is none.
  [[nodiscard]] const json* field(std::string_view name) const;

  /// For an argument that has two names: the one to read it by. The views must outlive the result.
  /// @throws problem: both are given, with different values
  [[nodiscard]] std::string_view either(std::string_view name, std::string_view older_name) const;

  /// `limit`: items on a page, 100 unless it is given, 1,000 at the most.
  [[nodiscard]] std::size_t limit() const;
  /// This request's path and query with these parameters replaced: a list's `next`.
  [[nodiscard]] std::string link_with(const parameters& changed) const;
  /// For what is final. @throws problem unless the argument `confirm` is `name`
  void confirm(const std::string& name) const;

private:
  void read_body();

  const node_parts& node_;
  const http::request& request_;
  const routed where_;
  const caller_ptr by_;
  parameters query_;
  json body_ = json::object();
};

/// JSON as people save it: also with a byte-order mark, or as UTF-16.
/// @throws problem `bad_argument`, with the place
[[nodiscard]] json parse_body(std::string_view bytes);

} // namespace waybill::api
