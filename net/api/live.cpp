// Compares each answer with the last one that was sent.
#include "net/api/live.hpp"

#include "net/api/answers/answers.hpp"
#include "net/api/call.hpp"
#include "net/api/openapi/operation.hpp"
#include "net/api/problem.hpp"

namespace waybill::api {

namespace {

constexpr milliseconds frame_every{1'000};
constexpr std::chrono::seconds sign_of_life_every{15};

/// An answer that differs only in its time is no news.
std::size_t news_hash(json answer) {
  if (answer.is_object())
    answer.erase("as_of");
  return std::hash<std::string>{}(json_line(answer));
}

std::vector<std::string> links_in(const std::string& message) {
  const auto said = parse_body(message);
  if (!said.is_object() || said.size() != 1 || !said.contains("watch") ||
      !said["watch"].is_array() ||
      !std::ranges::all_of(said["watch"], [](const json& each) { return each.is_string(); }))
    throw bad_argument(R"(a message here must be {"watch": ["alarms", …]})");
  return said["watch"];
}

} // namespace

live_news::live_news(carrier over, std::vector<std::string> watched) : over_{over} {
  watch(std::move(watched));
}

void live_news::watch(std::vector<std::string> links) {
  if (links.size() > watched_max)
    throw problem{{ec::limit_reached,
                   "one connection can watch at most " + std::to_string(watched_max) + " lists"}};
  sent_.clear();
  for (auto& each : links)
    sent_.emplace(std::move(each), 0);
}

void live_news::hear(std::string message) {
  const std::lock_guard lock{guard_};
  heard_ = std::move(message);
}

std::string live_news::link_of(std::string_view watched) {
  if (watched.starts_with("/v1/"))
    return std::string{watched};
  return (watched.starts_with('/') ? "/v1" : "/v1/") + std::string{watched};
}

http::piece live_news::next(const reader& read, std::chrono::steady_clock::time_point now) {
  std::optional<std::string> heard;
  {
    const std::lock_guard lock{guard_};
    heard.swap(heard_);
  }
  live_frame frame;
  try {
    if (heard)
      watch(links_in(*heard));
  } catch (const problem& why) {
    frame.failed.emplace_back("watch", raw_json{why.object()});
  }
  for (auto& [watched, hash] : sent_) {
    json answer;
    auto* list = &frame.changed;
    try {
      answer = read(link_of(watched));
    } catch (const std::exception&) {
      answer = current_problem().object();
      list = &frame.failed;
    }
    if (const auto found = news_hash(answer); std::exchange(hash, found) != found)
      list->emplace_back(watched, raw_json{std::move(answer)});
  }
  if (frame.changed.empty() && frame.failed.empty() && now < sent_at_ + sign_of_life_every)
    return {{}, http::piece::kind::more, frame_every};
  sent_at_ = now;
  const auto line = json_line(json_of(frame));
  return {over_ == carrier::events ? "data: " + line + "\n" : line, http::piece::kind::more,
          frame_every};
}

} // namespace waybill::api
