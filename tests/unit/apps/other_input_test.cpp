// What the lengths of messages say about an input that is not the one before.
#include "apps/waybill/publish/other_input.hpp"

#include <catch2/catch.hpp>

using namespace waybill::cli;

TEST_CASE("a last line that was half there is told from another header, and from another input",
          "[other_input]") {
  CHECK(compare_lengths({10, 20, 6}, {10, 20, 10}) == length_change::last_grew);
  CHECK(compare_lengths({6}, {10}) == length_change::last_grew);
  CHECK(compare_lengths({20, 6}, {7, 20, 10}) == length_change::last_grew);
  CHECK(compare_lengths({10, 20, 6}, {10, 20, 6}) == length_change::none);
  CHECK(compare_lengths({10, 20, 6}, {11, 21, 7}) == length_change::none);
  CHECK(compare_lengths({6}, {6}) == length_change::none);
  CHECK(compare_lengths({10, 20, 6}, {10, 20, 5}) == length_change::other);
  CHECK(compare_lengths({10, 20, 6}, {10, 25, 10}) == length_change::other);
  CHECK(compare_lengths({10, 20}, {20}) == length_change::other);
  CHECK(compare_lengths({}, {20}) == length_change::other);
}
