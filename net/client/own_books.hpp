// A client's own side of the books: the messages that it has receipts for or has acknowledged. They
// are kept in a file, for comparison with the broker's books (`waybill audit --with`).
#pragma once

#include "net/client/client.hpp"
#include "storage/model/tally.hpp"

#include <condition_variable>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

namespace waybill {

/// The content of such a file: one tally per block of 65,536 offsets. So the file stays small, and
/// a difference can be traced to its block.
struct own_sums {
  static constexpr std::uint64_t block_messages = 65'536;
  struct place {
    std::string topic;
    std::uint32_t partition = 0;
    std::string group;       ///< the group that acknowledged; empty: published messages
    std::uint64_t epoch = 0; ///< for published messages: the epoch that confirmed them
    std::uint64_t block = 0; ///< offsets from `block` * 65,536 on
    friend auto operator<=>(const place&, const place&) = default;
  };
  struct sum {
    tally messages;
    message_offset last; ///< the highest
    friend bool operator==(const sum&, const sum&) = default;
  };
  std::map<place, sum> all;

  /// Sets `where.block` for each block that the messages lie in.
  void add(place where, offset_range messages);
  void add(const own_sums& others);

  /// A line for people, then a line for each place.
  [[nodiscard]] std::string to_text() const;
  /// @errors `bad_argument`: the text is no ledger
  [[nodiscard]] static result<own_sums> parse(const std::string& text);
  /// @errors `not_found`: the file cannot be read; `bad_argument`
  [[nodiscard]] static result<own_sums> read(const std::string& path);
};

/// Keeps such a file while a client works; `PATH.lock` keeps other clients out. The file is
/// replaced whole a second after the last write if messages came, and at the end. A crash thus
/// leaves a whole file, which lacks the messages of one second plus the time of one write. Any
/// thread.
class own_books {
public:
  using held_file = std::unique_ptr<std::FILE, int (*)(std::FILE*)>; ///< locked until it is closed

  /// Continues an existing file. `log` gets a line when writing starts to fail, and again if the
  /// last write fails.
  /// @throws client_error: the file is no ledger, is in use, or cannot be created
  own_books(const std::string& path, std::function<void(const std::string&)> log);
  ~own_books();
  own_books(const own_books&) = delete;
  own_books& operator=(const own_books&) = delete;

  void add(const own_sums::place& where, offset_range messages);
  /// After success, everything added before is durably in the file.
  /// @errors `not_found`: the file cannot be written; writing is tried again later
  [[nodiscard]] result<void> save();

private:
  void run();

  const std::string path_;
  const std::function<void(const std::string&)> log_;
  const held_file lock_;
  std::mutex writing_; ///< guards the file; taken before `mutex_`
  std::mutex mutex_;   ///< guards the members below
  std::condition_variable changed_;
  own_sums sums_;
  bool is_dirty_ = true, is_ending_ = false;
  std::thread writer_;
};

} // namespace waybill
