// Creates and removes the file, and words the alarm.
#include "apps/node/run_marker.hpp"

#include "actors/rules/alarms/alarm_book.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

namespace waybill {

run_marker::run_marker(const std::filesystem::path& data_directory, const std::string& node,
                       const alarm_way& alarms)
    : file_{data_directory / "RUNNING"} {
  const int created =
      ::open(file_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
  if (created >= 0)
    ::close(created);
  else if (errno == EEXIST)
    alarms({std::string{unclean_restart_alarm}, "node " + node, alarm_level::notice,
            "node " + node +
                " has restarted without a clean stop: it was killed, crashed or failed, or its "
                "machine went down"});
}

void run_marker::remove() const { ::unlink(file_.c_str()); }

} // namespace waybill
