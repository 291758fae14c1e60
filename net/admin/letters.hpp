// A group's dead letters: which ones are meant, and their JSON.
#pragma once

#include "net/admin/letter_choice.hpp"
#include "net/admin/letter_id.hpp"
#include "net/admin/message_json.hpp"
#include "net/admin/operation.hpp"

#include <set>

namespace waybill::admin {

/// `TOPIC` or `TOPIC/PARTITION`.
struct redrive_target {
  std::string topic;
  std::optional<std::uint32_t> partition; ///< none: each by its key
};
[[nodiscard]] std::optional<redrive_target> parse_redrive_target(std::string_view text);

struct letter_wish {
  std::string topic, group;
  std::vector<std::string> ids{};
  letter_choice choice{};
  bool all = false, dry_run = false;
  bool again = false, give_up = false; ///< letters in doubt: send once more, or give up
  std::optional<redrive_target> to{};  ///< elsewhere than to the group
  std::optional<std::uint64_t> rate{}; ///< messages a second
  disposal how = disposal::to_trash;   ///< of a purge
  std::vector<std::string> except{};   ///< ids that are left out, however they were chosen

  /// Ids, `all` or conditions: exactly one of the three.
  [[nodiscard]] bool chooses_once() const { return all + !ids.empty() + choice.is_set() == 1; }
};
/// Without those of `except`. @throws usage_error
[[nodiscard]] std::vector<letter_id> chosen_ids(const letter_wish& s);
/// @throws usage_error
[[nodiscard]] std::set<letter_id> excepted_ids(const letter_wish& s);

enum class with_bodies : std::uint8_t { no, yes };
[[nodiscard]] std::optional<dead_letter_info> find_letter(admin_api& depot, const letter_wish& s,
                                                          const letter_id& id, with_bodies how);
/// The sentence for a letter that is not found.
[[nodiscard]] std::string no_letter_text(const letter_wish& s, const letter_id& id);

struct dead_letter_view {
  std::string id;
  const dead_letter_info* letter = nullptr;
  std::optional<std::vector<header_view>> headers{};
  std::optional<std::string_view> body{};
  std::optional<amqp_view> amqp_fields{};
  std::optional<kafka_view> kafka_fields{};
};
WAYBILL_HAS_TABLE(dead_letter_view);
[[nodiscard]] json letter_json(const std::string& topic, const dead_letter_info& d);
/// The same, with headers and body.
[[nodiscard]] json whole_letter_json(const std::string& topic, const dead_letter_info& d);

} // namespace waybill::admin
