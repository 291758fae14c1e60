// Live news: the answers of some lists, sent again whenever they have changed. Nothing here waits.
#pragma once

#include "net/admin/json.hpp"
#include "net/http/exchange.hpp"

#include <mutex>

namespace waybill::api {

class live_news {
public:
  enum class carrier : std::uint8_t { events, websocket };
  /// Gives the answer to a `GET` of a link. @throws problem
  using reader = std::function<json(const std::string& link)>;

  /// @param watched links below /v1, such as `alarms` or `/topics?sort=waiting`
  /// @throws problem `limit_reached`: they are too many
  live_news(carrier over, std::vector<std::string> watched);

  /// Takes `{"watch": […]}` in place of what was watched; other texts are answered with an error.
  /// Any thread.
  void hear(std::string message);
  /// What has changed since the last piece. One call at a time, as often as the pieces say.
  [[nodiscard]] http::piece next(const reader& read, std::chrono::steady_clock::time_point now);

  /// `alarms` → `/v1/alarms`.
  [[nodiscard]] static std::string link_of(std::string_view watched);

private:
  void watch(std::vector<std::string> links);

  const carrier over_;
  std::mutex guard_; ///< guards the next one
  std::optional<std::string> heard_;
  std::map<std::string, std::size_t> sent_; ///< by what is watched: the hash of its last answer
  std::chrono::steady_clock::time_point sent_at_{};
};

} // namespace waybill::api
