// Turns the lines of a file into the texts of receipts.
#include "apps/waybill/audit/receipts_input.hpp"

#include "apps/waybill/common/descriptor.hpp"
#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/publish/line_reader.hpp"
#include "net/admin/verifying.hpp"

#include <cerrno>
#include <fcntl.h>
#include <sys/stat.h>
#include <system_error>

namespace waybill::cli {

void read_receipts(const std::string& path, const std::function<void(std::string_view)>& take,
                   const std::function<void()>& on_idle,
                   const std::function<void(double)>& on_progress) {
  const descriptor opened{path == "-" ? -1 : ::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  const int fd = path == "-" ? STDIN_FILENO : opened.get();
  if (fd < 0)
    throw client_error{{ec::not_found, "`" + path + "` cannot be opened: " +
                                           std::generic_category().message(errno) + "."}};
  struct stat about {};
  const bool has_size = ::fstat(fd, &about) == 0 && S_ISREG(about.st_mode) && about.st_size > 0;
  line_reader reader{{.fd = fd,
                      .stop_fd = stop_signal::descriptor(),
                      .line_bytes_max = 64 * 1024,
                      .text = unmarked_utf16::read}};
  while (true) {
    auto item = reader.next(milliseconds{200});
    if (has_size && on_progress)
      on_progress(static_cast<double>(reader.bytes_read()) / static_cast<double>(about.st_size));
    if (item.what == line_reader::kind::end)
      return;
    if (item.what == line_reader::kind::failed || item.what == line_reader::kind::no_text)
      throw client_error{{ec::internal, "`" + path + "` cannot be read: " + item.bytes + "."}};
    if (item.what == line_reader::kind::stopped)
      throw client_error{{ec::stopping, "Interrupted: not every receipt was read."}};
    if (item.what == line_reader::kind::idle && on_idle)
      on_idle();
    else if (item.what == line_reader::kind::last_piece)
      take(item.bytes); // the end of a line that is too long is no receipt either
    else if (item.what == line_reader::kind::line)
      for (const auto each : admin::receipts_in(item.bytes))
        take(each);
  }
}

} // namespace waybill::cli
