// The filter of a group, or of browsing: a condition on a message's key and headers, in RocketMQ's
// subset of SQL92. The language: docs/filters.md.
#pragma once

#include "storage/model/error.hpp"
#include "storage/model/filter_verdict.hpp"
#include "storage/model/records_codec.hpp"

#include <cstddef>
#include <memory>
#include <string_view>

namespace waybill {

namespace filtering {

inline constexpr std::size_t text_bytes_max = 4'096;
inline constexpr std::size_t depth_max = 32;   ///< parentheses and `NOT` within each other
inline constexpr std::size_t values_max = 256; ///< constants, in lists and elsewhere together

struct syntax_tree;

} // namespace filtering

/// Immutable: copies are cheap, and may be used by several threads at once.
class filter_expression {
public:
  /// @errors `bad_argument`: the text is empty, wrong or beyond a limit. The detail starts with
  /// "the filter is wrong at column N: ", where N counts characters from 1.
  [[nodiscard]] static result<filter_expression> parse(std::string_view text);

  /// `matches`: the condition is true. `filtered`: it is false, or unknown because a header is
  /// missing. `invalid`: a header is not of the type that it is compared with, and the message
  /// would match or not depending on that comparison; the reason names the header, in UTF-8.
  ///
  /// Also sees the headers of a message that was published over AMQP. Never reads the body, and
  /// allocates only for a reason, or for an empty header of a Kafka record.
  [[nodiscard]] filter_verdict evaluate(const message_view& message) const;
  /// For a filter that release 0.2 may have stored, in which `KEYS` was only a header, and a null
  /// header was empty. A message that does not match now gets the verdict that it had then.
  [[nodiscard]] filter_verdict evaluate_leniently(const message_view& message) const;

private:
  explicit filter_expression(std::shared_ptr<const filtering::syntax_tree> tree)
      : tree_{std::move(tree)} {}

  std::shared_ptr<const filtering::syntax_tree> tree_;
};

} // namespace waybill
