// Formats the access log's lines.
#include "actors/access/access_log.hpp"

#include "storage/model/types.hpp"
#include "tls/certificate.hpp"

#include <nlohmann/json.hpp>

namespace waybill {

void access_log::note(const access_event& what) {
  nlohmann::ordered_json line{{"at", iso_time(tls::time_now())},
                              {"node", options_.node},
                              {"user", what.user},
                              {"by", what.by},
                              {"from", what.from.empty() ? "socket" : what.from},
                              {"what", what.what.substr(0, 400)},
                              {"done", what.refusal.empty()}};
  if (!what.is_answered)
    line["done"] = nullptr;
  if (!what.refusal.empty())
    line["why"] = what.refusal.substr(0, 300);
  auto text = line.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  options_.log("access " + text);
  if (!options_.has_users())
    return;
  const std::lock_guard lock{guard_};
  if (topic_writer_)
    topic_writer_(std::move(text));
}

void access_log::forward_to(std::function<void(std::string)> topic_writer) {
  const std::lock_guard lock{guard_};
  topic_writer_ = std::move(topic_writer);
}

} // namespace waybill
