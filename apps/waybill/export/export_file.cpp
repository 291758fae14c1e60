// Finds how far an earlier export has come, and cuts its torn last line.
#include "apps/waybill/export/export_file.hpp"

#include "apps/waybill/common/text.hpp"
#include "config/moments.hpp"
#include "net/admin/json.hpp"
#include "net/admin/letter_id.hpp"

#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <string_view>
#include <sys/stat.h>

namespace waybill::cli {

namespace {

constexpr std::string_view record_begins = R"({"id":")";

/// The id of a line as `export` writes it. The id is the first field, and needs no escapes.
std::optional<letter_id> id_of(std::string_view line, const std::string& topic) {
  if (!line.starts_with(record_begins))
    return std::nullopt;
  line.remove_prefix(record_begins.size());
  const auto place = admin::parse_place(line.substr(0, line.find('"')));
  return place && place->topic == topic ? std::optional{place->id} : std::nullopt;
}

std::optional<wall_time> published_of(const std::string& line) {
  const auto object = try_parse_json(line);
  const auto found = object.find("published");
  return found != object.end() && found->is_string() ? parse_time(found->get<std::string>())
                                                     : std::nullopt;
}

} // namespace

result<exported> continue_export(const std::string& path, const std::string& topic) {
  exported found;
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error)) // a pipe is written to as it is
    return found;
  std::ifstream in{path, std::ios::binary};
  if (!in)
    return failure{ec::not_found, "`" + path + "` cannot be read: " + std::strerror(errno) + "."};
  std::uint64_t bytes = 0;
  std::map<std::uint32_t, std::uint64_t> last_lines; // where each partition's begins
  std::string line;
  while (std::getline(in, line)) {
    const auto whole = record_begins.substr(0, line.size());
    if (in.eof() && std::string_view{line}.starts_with(whole)) // the line lacks its newline
      break;
    const auto id = id_of(line, topic);
    if (!id)
      return failure{ec::bad_argument, "Line " + std::to_string(found.messages + 1) + " of `" +
                                           path + "` is not an exported message of topic " + topic +
                                           "; use another file, or move this one away."};
    ++found.messages;
    last_lines[id->partition] = std::exchange(bytes, bytes + line.size() + 1);
    found.places[id->partition] = after(id->offset);
  }
  for (const auto& [partition, begin] : last_lines) {
    in.clear();
    std::getline(in.seekg(static_cast<std::streamoff>(begin)), line);
    if (const auto at = published_of(line))
      found.last_published[partition] = *at;
  }
  in.close();
  struct stat about {};
  if (::stat(path.c_str(), &about) == 0)
    found.written = wall_time{std::chrono::seconds{about.st_mtim.tv_sec} +
                              std::chrono::milliseconds{about.st_mtim.tv_nsec / 1'000'000}};
  std::filesystem::resize_file(path, bytes, error);
  if (error)
    return failure{ec::not_found, "`" + path + "` cannot be truncated: " + error.message() + "."};
  return found;
}

} // namespace waybill::cli
