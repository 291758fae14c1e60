// A group's dead letters: listed, sent back, sent elsewhere, purged; each a call of the contract.
#include "net/client/ask.hpp"
#include "net/client/batch.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

namespace {

constexpr std::uint32_t page_letters = 1'000; ///< the contract's bound
constexpr std::size_t offsets_of_a_call = 1'000;

void decode_letter(model::stored_dead_letter& letter) {
  if (letter.message.empty())
    return;
  auto content = client_parts::read_single(
      kj::arrayPtr(letter.message.data(), letter.message.size()).asBytes());
  if (!content)
    throw client_error{content.error()};
  letter.info.key = std::move(content->key);
  letter.info.headers = std::move(content->content_headers);
  letter.info.body = std::move(content->body);
}

template <class Request>
model::dead_letter_selection& letters_of(Request& request) {
  if constexpr (requires { request.plain; })
    return request.plain.letters;
  else
    return request.letters;
}

/// Moves dead letters in calls of at most `offsets_of_a_call`.
template <class Request>
model::moved_dead_letters move_letters(admin_api& api, Request request,
                                       std::span<const message_offset> offsets) {
  model::moved_dead_letters all;
  const auto append = [](auto& to, const auto& more) {
    to.insert(to.end(), more.begin(), more.end());
  };
  while (!offsets.empty()) {
    const auto now = offsets.first(std::min(offsets.size(), offsets_of_a_call));
    offsets = offsets.subspan(now.size());
    letters_of(request).offsets.assign(now.begin(), now.end());
    const auto moved = all.removed.empty() ? ask(api, request) : ask_further(api, request);
    append(all.removed, moved.removed);
    append(all.offsets, moved.offsets);
    append(all.partitions, moved.partitions);
    append(all.left, moved.left);
  }
  return all;
}

redriven to_redriven(std::uint32_t partition, model::moved_dead_letters m) {
  redriven r{partition, {}, std::move(m.left)};
  for (std::size_t i = 0; i < m.removed.size(); ++i)
    r.moved.emplace_back(m.removed[i],
                         i < m.offsets.size() ? std::optional{m.offsets[i]} : std::nullopt);
  return r;
}

} // namespace

void admin_api::list_dead_letters(const std::string& topic, const std::string& group,
                                  std::uint32_t partition, message_offset from, bool with_bodies,
                                  const std::function<bool(const dead_letter_info&)>& page) {
  for (;;) {
    auto found = ask(*this, model::list_dead_letters_request{topic, group, partition, from,
                                                             page_letters, with_bodies});
    std::ranges::for_each(found.letters, decode_letter);
    for (const auto& each : found.letters)
      if (!page(each.info))
        return;
    if (!found.more)
      return;
    if (found.next <= from)
      throw client_error{{ec::internal, "the node's list of dead letters does not advance: it "
                                        "reports more, but returns the same position"}};
    from = found.next;
  }
}

redriven admin_api::redrive_dead_letters(const std::string& topic, const std::string& group,
                                         std::uint32_t partition,
                                         std::span<const message_offset> offsets) {
  const model::redrive_dead_letters_request request{{topic, group, partition, {}}};
  return to_redriven(partition, move_letters(*this, request, offsets));
}

redriven admin_api::purge_dead_letters(const std::string& topic, const std::string& group,
                                       std::uint32_t partition,
                                       std::span<const message_offset> offsets) {
  const model::purge_dead_letters_request request{{topic, group, partition, {}}};
  return to_redriven(partition, move_letters(*this, request, offsets));
}

redriven admin_api::purge_dead_letters(const std::string& topic, const std::string& group,
                                       std::uint32_t partition,
                                       std::span<const message_offset> offsets, disposal how) {
  if (how == disposal::to_trash)
    return purge_dead_letters(topic, group, partition, offsets);
  const model::purge_dead_letters_permanently_request request{{{topic, group, partition, {}}}};
  return to_redriven(partition, move_letters(*this, request, offsets));
}

transferred admin_api::transfer_dead_letters(const std::string& topic, const std::string& group,
                                             std::uint32_t partition,
                                             std::span<const message_offset> offsets,
                                             const std::string& to_topic,
                                             std::optional<std::uint32_t> to_partition) {
  const model::transfer_dead_letters_request request{
      {topic, group, partition, {}}, to_topic, to_partition};
  auto m = move_letters(*this, request, offsets);
  transferred t{{}, std::move(m.left)};
  for (std::size_t i = 0; i < m.removed.size(); ++i) {
    if (i >= m.offsets.size() || i >= m.partitions.size())
      throw client_error{
          {ec::internal, "the node reported a dead letter as moved, but gave no destination"}};
    t.moved.push_back({m.removed[i], m.partitions[i], m.offsets[i]});
  }
  return t;
}

std::vector<message_offset>
admin_api::release_dead_letters(const std::string& topic, const std::string& group,
                                std::uint32_t partition, std::span<const message_offset> offsets) {
  const model::release_dead_letters_request request{{topic, group, partition, {}}};
  return move_letters(*this, request, offsets).removed;
}

} // namespace waybill
