// "Did you mean …?": finds the known word that is spelled most like a given word.
#pragma once

#include <string_view>
#include <vector>

namespace waybill {

/// Empty when no known word is close, because a far-fetched suggestion does not help.
[[nodiscard]] std::string_view nearest(std::string_view word,
                                       const std::vector<std::string_view>& known);

} // namespace waybill
