// A pass has the form of a token, and is kept as one: by its hash.
#include "actors/access/passes.hpp"

namespace waybill {

secret passes::issue(pass what) {
  auto made = make_token();
  const std::lock_guard lock{guard_};
  by_hash_.emplace(token_hash(made), std::move(what));
  return made;
}

void passes::revoke(const secret& which) {
  const std::lock_guard lock{guard_};
  by_hash_.erase(token_hash(which));
}

std::optional<pass> passes::find(const secret& given) const {
  if (!is_token(given))
    return std::nullopt;
  const std::lock_guard lock{guard_};
  const auto found = by_hash_.find(token_hash(given));
  return found == by_hash_.end() ? std::nullopt : std::optional{found->second};
}

} // namespace waybill
