// Pages of a sorted list, and the text of a place in it.
#include "net/api/overview/listing.hpp"

#include "net/api/answers/overview.hpp"
#include "net/api/problem.hpp"

#include <charconv>

namespace waybill::api {

namespace {

std::string text_of_place(const row_place& place) {
  return std::to_string(place.rank[0]) + "/" + std::to_string(place.rank[1]) + "/" +
         std::to_string(place.number) + "/" + std::string{place.name} + "/" +
         std::string{place.second};
}

row_place place_in(std::string_view text) {
  const auto wrong = [] {
    return bad_argument("`after` is not a position in this list: follow the link in `next`");
  };
  const auto next_part = [&] {
    const auto end = text.find('/');
    if (end == std::string_view::npos)
      throw wrong();
    return std::exchange(text, text.substr(end + 1)).substr(0, end);
  };
  row_place place;
  for (auto* const number : {place.rank.data(), &place.rank[1], &place.number}) {
    const auto part = next_part();
    const auto [end, error] = std::from_chars(part.begin(), part.end(), *number);
    if (error != std::errc{} || end != part.end())
      throw wrong();
  }
  place.name = next_part();
  place.second = text;
  return place;
}

} // namespace

json listing::first(std::size_t most) {
  const auto end = rows_.begin() + static_cast<std::ptrdiff_t>(std::min(most, rows_.size()));
  std::ranges::partial_sort(rows_, end, {}, &row::place);
  auto items = json::array();
  for (auto each = rows_.begin(); each != end; ++each)
    items.push_back(each->write());
  return items;
}

json listing::page(const call& c) {
  const auto total = rows_.size(), most = c.limit();
  if (const auto after = c.text("after"))
    std::erase_if(rows_, [last = place_in(*after)](const row& each) { return each.place <= last; });
  auto items = first(most);
  next_page next;
  if (rows_.size() > most)
    next.link = c.link_with({{"after", text_of_place(rows_[most - 1].place)}});
  return page_json(std::move(items), next, shown::total{total});
}

} // namespace waybill::api
