// Computes and reads the batch numbers of a resumable publish.
#include "apps/waybill/publish/batch_numbers.hpp"

#include "storage/model/assert.hpp"

#include <algorithm>

namespace waybill::cli {

namespace {

sent_as way_of(batch_number number) {
  const auto marks = number.value / batch_numbers::mark;
  return marks == 0 ? sent_as::lines : marks == 1 ? sent_as::text : sent_as::records;
}

} // namespace

std::string sent_another_way(sent_as earlier) {
  switch (earlier) {
  case sent_as::lines:
    return "This producer sent its earlier lines without --csv: omit that option, or use another "
           "name.";
  case sent_as::text:
    return "This producer sent its earlier lines without byte-order marks and carriage returns: "
           "omit --raw and --csv and give it the same input, or use another name.";
  case sent_as::records:
    break;
  }
  return "This producer sent CSV records before: use --csv again, or use another name.";
}

batch_numbers::batch_numbers(sent_as how, std::span<const last_batch> last)
    : how_{how}, text_from_{how == sent_as::text ? mark : 0} {
  for (const auto& each : last) {
    if (!each.is_known && !unknown_)
      unknown_ = static_cast<std::uint32_t>(&each - last.data());
    if (each.number == batch_number{})
      continue;
    const auto way = way_of(each.number);
    // A text's lines have no mark as long as they are messages as they stand.
    if (way != how_ && (how_ != sent_as::text || way != sent_as::lines))
      other_way_ = way;
    if (way == sent_as::text) {
      has_text_ = true;
      text_from_ = std::min(text_from_, line_of(each.number));
    }
    if (way == sent_as::lines)
      last_as_it_stands_ = std::max(last_as_it_stands_, each.number.value);
  }
}

std::optional<std::uint32_t> batch_numbers::awaits(std::uint64_t line) const {
  return has_text_ || last_as_it_stands_ >= line ? std::nullopt : unknown_;
}

bool batch_numbers::begin_text(std::uint64_t line) {
  WAYBILL_ASSERT(how_ == sent_as::text && !awaits(line));
  if (last_as_it_stands_ >= line) {
    how_ = sent_as::lines;
    if (has_text_) // then the line was different when it was sent
      other_way_ = sent_as::text;
    return false;
  }
  text_from_ = std::min(text_from_, line);
  return true;
}

batch_number batch_numbers::number_of(std::uint64_t last_line) const {
  switch (how_) {
  case sent_as::lines:
    break;
  case sent_as::text:
    return {last_line < text_from_ ? last_line : mark + last_line};
  case sent_as::records:
    return {2 * mark + last_line};
  }
  return {last_line};
}

} // namespace waybill::cli
