// Checks a file of receipts, and cuts it to the part that a run can continue.
#include "apps/waybill/publish/receipts_file.hpp"

#include "apps/waybill/publish/outcomes.hpp"
#include "storage/model/text_encoding.hpp"
#include "storage/model/types.hpp"

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>

namespace waybill::cli {

namespace {

/// Whether these bytes may be the start of one of our lines whose rest was never written.
bool may_be_torn(std::string_view bytes, const std::string& topic) {
  const auto begins = [&](std::string_view whole) {
    return bytes.starts_with(whole) || whole.starts_with(bytes);
  };
  return begins(topic + "/") || begins(earlier_mark) || begins(given_up_mark);
}

/// Without the zeros that some file systems leave behind a line that a power cut has torn.
std::string_view written_part(std::string_view bytes) {
  return bytes.substr(0, bytes.find_last_not_of('\0') + 1);
}

failure foreign_line(const std::string& path, std::uint64_t number, const std::string& topic) {
  return {ec::bad_argument, "Line " + std::to_string(number) + " of `" + path +
                                "` is not a receipt of topic `" + topic +
                                "`; use another file, or move this one away."};
}

} // namespace

result<std::uint64_t> keep_receipts(const std::string& path, const std::string& topic) {
  std::error_code error;
  if (!std::filesystem::exists(path, error))
    return std::uint64_t{0};
  std::ifstream in{path, std::ios::binary};
  if (!in)
    return failure{ec::not_found, "`" + path + "` cannot be read: " + std::strerror(errno) + "."};
  std::uint64_t kept = 0, bytes = 0;
  std::string read;
  while (std::getline(in, read)) {
    if (in.eof()) { // the line lacks its newline
      const auto written = written_part(read);
      if ((written.empty() && kept == 0) || !may_be_torn(bare_line(written), topic))
        return foreign_line(path, kept + 1, topic);
      break;
    }
    if (read.find('\0') != std::string::npos)
      return failure{ec::bad_argument, "`" + path +
                                           "` is UTF-16 or binary, and cannot be continued: save "
                                           "it as UTF-8, or use another file."};
    const auto line = bare_line(read);
    const auto parsed = parse_receipt(line);
    if (!parsed && (line == earlier_mark || line.starts_with(given_up_mark)))
      break;
    if (!parsed || parsed->topic != topic)
      return foreign_line(path, kept + 1, topic);
    ++kept;
    bytes += read.size() + 1;
  }
  in.close();
  std::filesystem::resize_file(path, bytes, error);
  if (error)
    return failure{ec::not_found, "`" + path + "` cannot be truncated: " + error.message() + "."};
  return kept;
}

} // namespace waybill::cli
