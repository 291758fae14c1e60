// The manual pages of a program.
#pragma once

#include "apps/manual/description.hpp"

namespace waybill::manual {

struct page {
  std::string name; ///< the file's name without the section: `waybill-topic`
  std::string text;
};
/// One page for the program, and one for each of its commands.
[[nodiscard]] std::vector<page> pages(const described_program& program);

} // namespace waybill::manual
