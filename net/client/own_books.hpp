// A client's own side of the books: which messages it holds receipts for, and which it has
// acknowledged, kept in a file, to be compared with the broker's (`waybill audit --with`).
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

/// What stands in such a file. Messages are kept as tallies by block of 65,536 offsets: so a file
/// is small however long it was written, and a difference is known to that block.
struct own_sums {
  static constexpr std::uint64_t block_messages = 65'536;
  struct place {
    std::string topic;
    std::uint32_t partition = 0;
    std::string group;       ///< that acknowledged them; empty: they were published
    std::uint64_t epoch = 0; ///< published: that confirmed them
    std::uint64_t block = 0; ///< offsets from `block` * 65,536 on
    friend auto operator<=>(const place&, const place&) = default;
  };
  struct sum {
    tally messages;
    message_offset last; ///< the highest
    friend bool operator==(const sum&, const sum&) = default;
  };
  std::map<place, sum> all;

  /// `where.block` is set for each block that they lie in.
  void add(place where, offset_range messages);
  void add(const own_sums& others);

  /// A line for people, then a line for each place.
  [[nodiscard]] std::string to_text() const;
  /// @errors `bad_argument`: it is not such a text
  [[nodiscard]] static result<own_sums> parse(const std::string& text);
  /// @errors `not_found`: it cannot be read; `bad_argument`
  [[nodiscard]] static result<own_sums> read(const std::string& path);
};

/// Keeps such a file while a client works; nobody else can meanwhile, for `PATH.lock` is locked. It
/// is replaced as a whole a second after it was last written, if something came, and at the end. So
/// a crash leaves a whole one; it lacks what came since that writing began: a second's messages,
/// and those of the time that writing takes. Any thread.
class own_books {
public:
  using held_file = std::unique_ptr<std::FILE, int (*)(std::FILE*)>; ///< locked until it is closed

  /// Goes on with what is there. `log` gets a line when the file cannot be written any more, and if
  /// so at the end.
  /// @throws client_error: the file is something else, or in use; or no file can be there
  own_books(const std::string& path, std::function<void(const std::string&)> log);
  ~own_books();
  own_books(const own_books&) = delete;
  own_books& operator=(const own_books&) = delete;

  void add(const own_sums::place& where, offset_range messages);
  /// Once it has answered well, all that was added before is in the file, and lasts.
  /// @errors `not_found`: it cannot be written; it is tried again later
  [[nodiscard]] result<void> save();

private:
  void run();

  const std::string path_;
  const std::function<void(const std::string&)> log_;
  const held_file lock_;
  std::mutex writing_; ///< the file; taken before the other
  std::mutex mutex_;   ///< of what follows
  std::condition_variable changed_;
  own_sums sums_;
  bool is_dirty_ = true, is_ending_ = false;
  std::thread writer_;
};

} // namespace waybill
