// HTTP requests by libcurl.
#include "apps/waybill/work/http_line.hpp"

#include <algorithm>
#include <array>
#include <curl/curl.h>
#include <limits>
#include <new>

namespace waybill::cli {

namespace {

constexpr std::chrono::milliseconds connecting_at_most{5'000};

std::size_t keep_beginning(char* bytes, std::size_t, std::size_t count, void* to) {
  auto& kept = *static_cast<std::string*>(to);
  kept.append(bytes, std::min(count, http_line::kept_bytes_max - kept.size()));
  return count;
}

/// libcurl sends a request again when a reused connection ends without an answer. The server may
/// have done the work by then.
int allow_request(void* left, char*, char*, int, int) {
  return (*static_cast<int*>(left))-- > 0 ? CURL_PREREQFUNC_OK : CURL_PREREQFUNC_ABORT;
}

/// Empty: the URL has no such part.
std::string part_of_url(CURLU* url, CURLUPart which) {
  char* text = nullptr;
  if (::curl_url_get(url, which, &text, 0) != CURLUE_OK)
    return {};
  const std::unique_ptr<char, void (*)(void*)> owned{text, ::curl_free};
  return text;
}

} // namespace

std::string objection_to_url(const std::string& url) {
  const std::unique_ptr<CURLU, void (*)(CURLU*)> parts{::curl_url(), ::curl_url_cleanup};
  const bool is_url = ::curl_url_set(parts.get(), CURLUPART_URL, url.c_str(), 0) == CURLUE_OK;
  const auto scheme = is_url ? part_of_url(parts.get(), CURLUPART_SCHEME) : "";
  if (scheme != "http" && scheme != "https")
    return "must be an http or https URL, such as http://127.0.0.1:8080/orders";
  if (!part_of_url(parts.get(), CURLUPART_USER).empty() ||
      !part_of_url(parts.get(), CURLUPART_PASSWORD).empty())
    return "must not contain a user or password, because `ps` shows arguments to every user: put "
           "an Authorization header in the --post-headers file";
  return {};
}

http_line::http_line(const std::string& url, std::chrono::milliseconds at_most)
    : handle_{::curl_easy_init(), ::curl_easy_cleanup} {
  auto* line = handle_.get();
  if (!line)
    throw std::bad_alloc{};
  ::curl_easy_setopt(line, CURLOPT_URL, url.c_str());
  ::curl_easy_setopt(line, CURLOPT_PROXY, "");
  ::curl_easy_setopt(line, CURLOPT_NOSIGNAL, 1L);
  ::curl_easy_setopt(line, CURLOPT_USERAGENT, "waybill/" WAYBILL_VERSION);
  ::curl_easy_setopt(line, CURLOPT_TIMEOUT_MS, static_cast<long>(at_most.count()));
  ::curl_easy_setopt(line, CURLOPT_CONNECTTIMEOUT_MS,
                     static_cast<long>(connecting_at_most.count()));
  ::curl_easy_setopt(line, CURLOPT_WRITEFUNCTION, keep_beginning);
  ::curl_easy_setopt(line, CURLOPT_PREREQFUNCTION, allow_request);
}

http_reply http_line::post(const std::vector<std::string>& fields, std::string_view body) {
  ::curl_easy_setopt(handle_.get(), CURLOPT_CUSTOMREQUEST, "POST");
  ::curl_easy_setopt(handle_.get(), CURLOPT_POSTFIELDSIZE_LARGE,
                     static_cast<curl_off_t>(body.size()));
  ::curl_easy_setopt(handle_.get(), CURLOPT_POSTFIELDS, body.empty() ? "" : body.data());
  return perform(fields, resending::forbidden);
}

http_reply http_line::get() {
  ::curl_easy_setopt(handle_.get(), CURLOPT_HTTPGET, 1L);
  ::curl_easy_setopt(handle_.get(), CURLOPT_CUSTOMREQUEST, "GET");
  return perform({}, resending::allowed);
}

http_reply http_line::probe(const std::vector<std::string>& fields) {
  ::curl_easy_setopt(handle_.get(), CURLOPT_HTTPGET, 1L); // without the last request's body
  ::curl_easy_setopt(handle_.get(), CURLOPT_CUSTOMREQUEST, "OPTIONS");
  return perform(fields, resending::allowed);
}

http_reply http_line::perform(const std::vector<std::string>& fields, resending how) {
  auto* line = handle_.get();
  // Without this field a large body would wait a second for `100 Continue`.
  const std::unique_ptr<curl_slist, void (*)(curl_slist*)> list{
      ::curl_slist_append(nullptr, "Expect:"), ::curl_slist_free_all};
  for (const auto& each : fields)
    if (!list || !::curl_slist_append(list.get(), each.c_str()))
      throw std::bad_alloc{};
  http_reply reply;
  std::array<char, CURL_ERROR_SIZE> words{};
  ::curl_easy_setopt(line, CURLOPT_HTTPHEADER, list.get());
  ::curl_easy_setopt(line, CURLOPT_WRITEDATA, &reply.body);
  ::curl_easy_setopt(line, CURLOPT_ERRORBUFFER, words.data());
  int requests_left = how == resending::allowed ? std::numeric_limits<int>::max() : 1;
  ::curl_easy_setopt(line, CURLOPT_PREREQDATA, &requests_left);
  const auto outcome = ::curl_easy_perform(line);
  ::curl_easy_setopt(line, CURLOPT_ERRORBUFFER, static_cast<char*>(nullptr));
  long status = 0, request_bytes = 0;
  ::curl_easy_getinfo(line, CURLINFO_RESPONSE_CODE, &status);
  ::curl_easy_getinfo(line, CURLINFO_REQUEST_SIZE, &request_bytes);
  reply.was_sent = request_bytes > 0 || requests_left < 0;
  if (outcome == CURLE_OK)
    reply.status = static_cast<int>(status);
  else if (requests_left < 0)
    reply.trouble = "the connection closed before a response arrived";
  else
    reply.trouble = words[0] != '\0' ? words.data() : ::curl_easy_strerror(outcome);
  return reply;
}

} // namespace waybill::cli
