// Which dead letters one replica has in the small store, and how they relate to its written
// checkpoint. Letters have no position in the log. The checkpoint gives them one: its letters stay
// until a later checkpoint replaces it, whatever the log after it removes. No I/O.
// Source: docs/internals/storage.md.
#pragma once

#include "storage/model/records.hpp"
#include "storage/model/types.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

struct stored_letter {
  std::string group;
  message_offset offset;
  std::uint64_t bytes = 0; ///< of its value in the small store
};

enum class letter_place : std::uint8_t { group, trash };

class letter_index {
public:
  /// The letter is stored, and readers see it.
  void put(const stored_letter& letter);
  /// Readers see the letter no more. @returns the letter if its value may be deleted now; none: the
  /// checkpoint holds it, or it is not there
  [[nodiscard]] std::optional<stored_letter> remove(const std::string& group,
                                                    message_offset offset);
  /// The letter enters the trash, or returns from it. Its value stays either way.
  void move(const std::string& group, message_offset offset, letter_place to);
  /// Shows the letters that the checkpoint's groups hold, and hides all others.
  void rewind();
  /// The hidden letters that `next` does not hold: they are deleted together with its write.
  [[nodiscard]] std::vector<stored_letter> obsolete_at(const partition_snapshot& next) const;
  /// That checkpoint is written, and its obsolete letters are deleted.
  void checkpointed(const partition_snapshot& written);
  /// Forgets up to `most` letters, hidden or not. @returns them
  [[nodiscard]] std::vector<stored_letter> take(std::size_t most);

  [[nodiscard]] bool is_hidden(const std::string& group, message_offset offset) const;
  /// Up to `most` letters that readers see, ascending from `from`.
  [[nodiscard]] std::vector<message_offset> visible(const std::string& group, message_offset from,
                                                    std::size_t most) const;
  [[nodiscard]] bool empty() const { return groups_.empty(); }
  /// The items of the written checkpoint. Their bytes include those of their dead letters.
  [[nodiscard]] const std::vector<trash_usage>& trash() const { return trash_; }

private:
  struct status {
    std::uint32_t bytes = 0;
    bool is_checkpointed = false; ///< in a group, or in the trash
    bool was_visible = false;     ///< in a group of that checkpoint
    bool is_hidden = false;
  };
  std::map<std::string, std::map<message_offset, status>> groups_; ///< none is empty
  std::vector<trash_usage> trash_;                                 ///< without the partition
  bool differs_ = false; ///< some letter may be hidden, or not checkpointed
};

} // namespace waybill
