// Conditions on the headers and the body of a message. They run no program of a user.
#pragma once

#include "net/api/call.hpp"

namespace waybill::api::commands {

class message_filter {
public:
  /// Of the arguments `text`, `header` and `json`. @throws problem
  explicit message_filter(const call& c);
  [[nodiscard]] bool is_set() const {
    return !text_.empty() || !headers_.empty() || !values_.empty();
  }
  [[nodiscard]] bool matches(const browsed_message& m) const;

private:
  struct condition {
    std::string name;
    std::optional<std::string> value; ///< none: any
  };
  static std::vector<condition> conditions_of(const call& c, const std::string& argument);
  [[nodiscard]] bool has_values(const std::string& body) const;

  std::string text_;
  std::vector<condition> headers_, values_;
};

} // namespace waybill::api::commands
