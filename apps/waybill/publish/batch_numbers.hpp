// The numbers of a resumable publish's batches. Each batch has the number of its last line. From
// the first line whose message differs from the line as it stands, the number also carries a mark.
// So a run knows how earlier runs sent the lines that it skips. That includes runs of releases that
// sent every line as it stands. A repeated batch must have the same bytes, and a key must lead to
// the same partition.
#pragma once

#include "storage/model/types.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>

namespace waybill::cli {

enum class sent_as : std::uint8_t {
  lines, ///< as they stand
  text,  ///< without byte-order marks and carriage returns
  records
};

/// The error text for a run that sends its lines another way than earlier runs.
[[nodiscard]] std::string sent_another_way(sent_as earlier);

class batch_numbers {
public:
  /// Added once to the number of a batch of text, and twice to that of a batch of records. No input
  /// has so many lines, and every program can hold the sum (2^53).
  static constexpr std::uint64_t mark = 1'000'000'000'000'000;

  /// @param last each partition's last batch, as the node told it when the producer was opened
  batch_numbers(sent_as how, std::span<const last_batch> last);
  /// How earlier runs sent this producer's lines, if this run cannot continue them.
  [[nodiscard]] std::optional<sent_as> other_way() const { return other_way_; }
  /// `line` is the first line that is no message as it stands.
  /// @returns a partition that the node could tell nothing of, and that alone may know how earlier
  ///   runs sent the line. None: that is known
  [[nodiscard]] std::optional<std::uint32_t> awaits(std::uint64_t line) const;
  /// `line` is the first line that is no message as it stands.
  /// @returns whether the line is sent as text. False: earlier runs sent it and the following lines
  ///   as they stand, and so must this run
  /// @pre the run sends text, and awaits no partition
  [[nodiscard]] bool begin_text(std::uint64_t line);
  /// The number of the batch that ends with this line.
  [[nodiscard]] batch_number number_of(std::uint64_t last_line) const;
  [[nodiscard]] static std::uint64_t line_of(batch_number number) { return number.value % mark; }

private:
  sent_as how_;
  std::optional<sent_as> other_way_;
  std::uint64_t text_from_;              ///< a line; batches that end before it have no mark
  std::uint64_t last_as_it_stands_ = 0;  ///< line
  bool has_text_ = false;                ///< some batch numbers have a text's mark
  std::optional<std::uint32_t> unknown_; ///< the first partition that has told nothing
};

} // namespace waybill::cli
