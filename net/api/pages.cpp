// Finds the file for a path. apps/console/bundle.js says which files there are.
#include "net/api/pages.hpp"

#include "net/api/embedded.hpp"

#include <algorithm>
#include <array>

namespace waybill::api {

namespace {

constexpr std::string_view without_pages =
    "This node was built without its console. To get it, install Node.js 26 with npm, "
    "and\nbuild again after `cmake --preset release -DWAYBILL_CONSOLE=ON`; or install the Debian "
    "package.\nThe API is still available: see /v1/openapi.json, /metrics and /health/ready.\n";

constexpr std::array<std::pair<std::string_view, std::string_view>, 5> types_by_ending{
    {{".html", "text/html; charset=utf-8"},
     {".js", "text/javascript; charset=utf-8"},
     {".css", "text/css; charset=utf-8"},
     {".svg", "image/svg+xml"},
     {".txt", http::plain_text}}};

/// Takes what stands before the next `mark` off `text`, and the mark too.
std::string_view cut_at(std::string_view& text, char mark) {
  const auto part = text.substr(0, text.find(mark));
  text.remove_prefix(std::min(text.size(), part.size() + 1));
  return part;
}

/// A step of `address` that begins with a colon stands for any name.
bool fits_address(std::string_view address, std::string_view path) {
  while (!address.empty() || !path.empty()) {
    const auto wanted = cut_at(address, '/');
    const auto step = cut_at(path, '/');
    if (wanted.starts_with(':') ? step.empty() : wanted != step)
      return false;
  }
  return true;
}

bool is_screen(const embedded_files& files, std::string_view path) {
  const auto listed = files.find("addresses");
  for (auto rest = listed == files.end() ? "" : listed->second; !rest.empty();)
    if (fits_address(cut_at(rest, '\n'), path))
      return true;
  return false;
}

bool takes_gzip(std::string_view accepted) {
  while (!accepted.empty()) {
    auto weight = cut_at(accepted, ',');
    if (cut_at(weight, ';').find("gzip") != std::string_view::npos)
      return weight.empty() || weight.find_first_of("123456789") != std::string_view::npos;
  }
  return false;
}

http::answer said(unsigned status, std::string text) {
  return {status, shared_bytes{std::move(text)}};
}

} // namespace

http::answer page_for(const http::request& what) {
  const auto& files = console_files();
  const bool lacks_pages = files.empty() && what.path == "/";
  const std::string name = is_screen(files, what.path)  ? "index.html"
                           : what.path.starts_with('/') ? what.path.substr(1)
                                                        : "";
  const auto type = std::ranges::find_if(
      types_by_ending, [&name](const auto& each) { return name.ends_with(each.first); });
  if (!lacks_pages && (type == types_by_ending.end() || !files.contains(name)))
    return said(404, "There is nothing at " + http::shown(what.path) +
                         ". This node serves the console at /, the API below /v1, /metrics, "
                         "/health/live, /health/ready and /health/can-stop.\n");
  if (what.method != "GET" && what.method != "HEAD") {
    auto refusal = said(405, "Only GET and HEAD are allowed here; the API is below /v1.\n");
    refusal.headers.emplace_back("Allow", "GET, HEAD");
    return refusal;
  }
  if (lacks_pages)
    return said(200, std::string{without_pages});

  const bool packed = takes_gzip(what.header("accept-encoding"));
  auto page = said(200, std::string{files.at(packed ? name + ".gz" : name)});
  page.type = type->second;
  page.route = "console";
  page.headers = {{"Vary", "Accept-Encoding"},
                  {"Cache-Control", name.starts_with("assets/") // their names have their hash
                                        ? "max-age=31536000, immutable"
                                        : "no-cache"}};
  if (packed)
    page.headers.emplace_back("Content-Encoding", "gzip");
  return page;
}

} // namespace waybill::api
