// The numbers of a resumable publish's batches: each has that of its last line. From the first line
// on whose message is not the line as it stands, the number says so as well. So a run knows how
// earlier ones have sent what it passes over, also those of releases that sent every line as it
// stands: what comes again must have the same bytes, and a key must lead to the same partition.
#pragma once

#include "storage/model/types.hpp"

#include <cstdint>
#include <optional>
#include <span>

namespace waybill::cli {

enum class sent_as : std::uint8_t {
  lines, ///< as they stand
  text,  ///< without byte-order marks and carriage returns
  records
};

class batch_numbers {
public:
  /// Added to the number of a text's batch, and twice that to a record's: no input has so many
  /// lines, and every program can hold the sum (2^53).
  static constexpr std::uint64_t mark = 1'000'000'000'000'000;

  /// @param last of each partition, as the node told it when the producer was opened
  batch_numbers(sent_as how, std::span<const last_batch> last);
  /// How earlier runs have sent this producer's lines, if this one cannot go on with them.
  [[nodiscard]] std::optional<sent_as> other_way() const { return other_way_; }
  /// A partition of which the node could not tell anything, and which alone may know how earlier
  /// runs have sent this line, the first that is no message as it stands. None: that is known.
  [[nodiscard]] std::optional<std::uint32_t> awaits(std::uint64_t line) const;
  /// This is the first line that is no message as it stands. @returns whether it is sent as text;
  /// false: earlier runs have sent it and what follows as it stands, and so must this one
  /// @pre the run sends text, and awaits no partition
  [[nodiscard]] bool begin_text(std::uint64_t line);
  /// Of the batch that ends with this line.
  [[nodiscard]] batch_number number_of(std::uint64_t last_line) const;
  [[nodiscard]] static std::uint64_t line_of(batch_number number) { return number.value % mark; }

private:
  sent_as how_;
  std::optional<sent_as> other_way_;
  std::uint64_t text_from_; ///< line; numbers of batches that end before it have no mark
  std::uint64_t last_as_it_stands_ = 0;  ///< line
  bool has_text_ = false;                ///< numbers with a text's mark
  std::optional<std::uint32_t> unknown_; ///< the first partition that has told nothing
};

} // namespace waybill::cli
