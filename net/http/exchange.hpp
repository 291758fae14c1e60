// A request over HTTP and its answer, as plain values, so that routes need not know KJ.
#pragma once

#include "storage/model/types.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace waybill::http {

struct request {
  std::string path;   ///< from the first slash on, as it was sent
  std::string query;  ///< the text after the question mark
  std::string accept; ///< the header; empty: there was none
};

inline constexpr std::string_view plain_text = "text/plain; charset=utf-8";

struct answer {
  unsigned status = 200;
  shared_bytes body;
  std::string_view type = plain_text; ///< a constant
};
/// To be called once. Any thread.
using answerer = std::function<void(answer)>;

/// Serves one path. `serve` runs on the server's loop and must not wait. A route that has to ask
/// first answers later.
struct route {
  std::string path;
  std::function<void(const request&, answerer)> serve;
};

} // namespace waybill::http
