// Errors as RFC 9457 has them, with the codes of the contract.
#pragma once

#include "net/admin/json.hpp"
#include "net/http/exchange.hpp"
#include "storage/model/error.hpp"

#include <stdexcept>

namespace waybill::api {

class problem : public std::runtime_error {
public:
  /// @param more further members of the answer
  explicit problem(const failure& why, json more = json::object());
  /// With another status than the code's own.
  problem(unsigned status, const failure& why);

  void add(const json& more) { more_.update(more); }
  /// A request may make many calls, so the effect is `unknown` until its handler knows better.
  problem& with_effect(request_effect effect) {
    effect_ = effect;
    return *this;
  }
  [[nodiscard]] json object() const;
  [[nodiscard]] http::answer answer() const;
  /// The answer to a request that has not been started.
  [[nodiscard]] http::answer refusal() { return with_effect(request_effect::not_applied).answer(); }

private:
  ec code_;
  request_effect effect_ = request_effect::unknown;
  failure_remedy remedy_;
  unsigned status_;
  json more_;
};

/// @throws problem
template <class T>
[[nodiscard]] T value_of(result<T> outcome) {
  if (!outcome)
    throw problem{outcome.error()};
  return *std::move(outcome);
}

/// `bad_argument`, with this sentence.
[[nodiscard]] problem bad_argument(const std::string& why);
/// The problem that the exception being handled stands for. Call within a `catch`.
[[nodiscard]] problem current_problem();
/// The inverse of `to_string`; `internal` for a name that is not known.
[[nodiscard]] ec code_named(std::string_view name);
/// The page that a problem's `type` names. None: there is no such code.
[[nodiscard]] std::optional<std::string> error_page(std::string_view code);

} // namespace waybill::api
