// Measures synced writes into a prepared file, alone and behind a minimal server.
#include "apps/waybill/bench/disk_floor.hpp"

#include "apps/waybill/bench/histogram.hpp"
#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"

#include <array>
#include <cerrno>
#include <cmath>
#include <cstdlib>
#include <functional>
#include <future>
#include <optional>
#include <random>
#include <system_error>

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

namespace waybill::cli::bench {

namespace {

using clock = std::chrono::steady_clock;

constexpr std::size_t floor_block_bytes = 4u << 10, floor_file_bytes = 32u << 20;
constexpr std::size_t floor_piece_bytes = 256u << 10, floor_large_bytes = 8u << 20;
constexpr std::size_t floor_request_bytes = 1u << 10, floor_answer_bytes = 64;

/// Bytes that no layer below can make smaller.
std::string random_bytes(std::size_t count) {
  std::mt19937_64 source{std::random_device{}()};
  std::string bytes(count, '\0');
  for (auto& each : bytes)
    each = static_cast<char>(source());
  return bytes;
}

void require_call(bool has_worked, const char* what) {
  if (!has_worked)
    throw std::system_error{errno, std::generic_category(), what};
}

class owned_descriptor {
public:
  owned_descriptor(int opened, const char* what) : number{opened} {
    require_call(opened >= 0, what);
  }
  ~owned_descriptor() { ::close(number); }
  owned_descriptor(const owned_descriptor&) = delete;
  owned_descriptor& operator=(const owned_descriptor&) = delete;

  const int number;
};

/// Its blocks exist before anything is timed, so a sync commits no metadata.
class prepared_file {
public:
  explicit prepared_file(std::string pattern) : file_{::mkstemp(pattern.data()), "create a file"} {
    ::unlink(pattern.c_str()); // the file goes with its descriptor, whatever happens
    commit(floor_file_bytes);
    // A small write into a large cached folio would dirty all of it.
    ::posix_fadvise(file_.number, 0, 0, POSIX_FADV_DONTNEED);
  }

  /// Writes whole blocks. The disk starts on each piece while the next one is copied.
  void commit(std::size_t bytes) {
    for (auto left = std::max(bytes, floor_block_bytes); left > 0;) {
      const auto count = std::min(left, piece_.size());
      if (end_ + count > floor_file_bytes)
        end_ = 0;
      const auto at = static_cast<off_t>(end_);
      const auto written = ::pwrite(file_.number, piece_.data(), count, at);
      require_call(written > 0, "write");
      end_ += static_cast<std::size_t>(written);
      left -= static_cast<std::size_t>(written);
      if (left > 0)
        ::sync_file_range(file_.number, at, written, SYNC_FILE_RANGE_WRITE);
    }
    require_call(::fdatasync(file_.number) == 0, "fdatasync");
  }

private:
  owned_descriptor file_;
  std::string piece_ = random_bytes(floor_piece_bytes);
  std::size_t end_ = 0;
};

disk_floor time_steps(std::size_t bytes, std::chrono::milliseconds duration,
                      const std::function<void()>& step) {
  histogram times;
  const auto start = clock::now();
  auto last = start;
  while (last - start < duration && !stop_signal::requested()) {
    step();
    const auto now = clock::now();
    times.add(now - last);
    last = now;
  }
  const double seconds = std::max(std::chrono::duration<double>(last - start).count(), 1e-9);
  const double rate = static_cast<double>(times.count()) / seconds;
  return {bytes, rate, rate * static_cast<double>(bytes) / 1e6, times.percentile(0.5)};
}

/// Answers each request after a commit, until the client has ended.
void serve_confirms(int accepted, prepared_file& file) {
  const owned_descriptor client{accepted, "accept on loopback"};
  std::array<char, floor_request_bytes> request{};
  while (::recv(client.number, request.data(), request.size(), MSG_WAITALL) > 0) {
    file.commit(request.size());
    ::send(client.number, request.data(), floor_answer_bytes, MSG_NOSIGNAL);
  }
}

disk_floor time_confirms(prepared_file& file, std::chrono::milliseconds duration) {
  const owned_descriptor listener{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), "socket"};
  const owned_descriptor client{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), "socket"};
  const int on = 1;
  const timeval timeout{30, 0};
  for (const int each : {listener.number, client.number}) {
    ::setsockopt(each, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    ::setsockopt(each, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  }
  sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
  auto* const any = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  require_call(::bind(listener.number, any, size) == 0 && ::listen(listener.number, 1) == 0 &&
                   ::getsockname(listener.number, any, &size) == 0 &&
                   ::connect(client.number, any, size) == 0,
               "connect on loopback");
  auto server = std::async(std::launch::async, [&] {
    serve_confirms(::accept4(listener.number, nullptr, nullptr, SOCK_CLOEXEC), file);
  });
  std::array<char, floor_request_bytes> request{};
  const auto found = time_steps(request.size(), duration, [&] {
    ::send(client.number, request.data(), request.size(), MSG_NOSIGNAL);
    ::recv(client.number, request.data(), floor_answer_bytes, MSG_WAITALL);
  });
  ::shutdown(client.number, SHUT_WR);
  server.get(); // throws if the requests were not served
  return found;
}

disk_floor mean_of(const disk_floor& one, const disk_floor& other) {
  return {one.bytes, (one.per_second + other.per_second) / 2,
          (one.megabytes_per_second + other.megabytes_per_second) / 2,
          (one.median + other.median) / 2};
}

} // namespace

result<machine_floors> measure_floors(const std::string& directory,
                                      std::chrono::milliseconds duration) {
  try {
    prepared_file file{directory + "/waybill-floor-XXXXXX"};
    const auto writes_of = [&](std::size_t bytes) {
      return time_steps(bytes, duration, [&] { file.commit(bytes); });
    };
    return machine_floors{time_confirms(file, duration),
                          {writes_of(1u << 10), writes_of(64u << 10), writes_of(256u << 10)},
                          writes_of(floor_large_bytes)};
  } catch (const std::system_error& e) {
    return failure{ec::storage_failed,
                   "Cannot measure the disk baseline: " + directory + ": " + e.what() + "."};
  }
}

machine_floors mean_of(const machine_floors& one, const machine_floors& other) {
  machine_floors mean{mean_of(one.confirm, other.confirm), {}, mean_of(one.large, other.large)};
  for (std::size_t i = 0; i < mean.writes.size(); ++i)
    mean.writes.at(i) = mean_of(one.writes.at(i), other.writes.at(i));
  return mean;
}

std::optional<double> share_of_floor(double speed, double floor) {
  if (!(floor > 0 && speed <= 2 * floor))
    return std::nullopt;
  return speed / floor;
}

std::string floor_text(const machine_floors& floors) {
  table t{{{"BASELINE: WRITE + FDATASYNC"},
           {"PER SECOND", align::right},
           {"MB/S", align::right},
           {"MEDIAN MS", align::right}}};
  const auto add = [&t](const disk_floor& f, const char* remark) {
    t.add({human_bytes(static_cast<double>(f.bytes)) + remark,
           grouped(static_cast<std::uint64_t>(f.per_second)), fixed(f.megabytes_per_second, 1),
           fixed(static_cast<double>(f.median.count()) / 1e6, 3)});
  };
  add(floors.confirm, ", over loopback");
  for (const auto& each : floors.writes)
    add(each, "");
  add(floors.large, "");
  return t.text();
}

json floor_json(const disk_floor& floor) {
  return {{"bytes", floor.bytes},
          {"per_s", std::round(floor.per_second * 10) / 10},
          {"mb_per_s", std::round(floor.megabytes_per_second * 100) / 100},
          {"p50_ms", std::round(static_cast<double>(floor.median.count()) / 1e3) / 1e3}};
}

} // namespace waybill::cli::bench
