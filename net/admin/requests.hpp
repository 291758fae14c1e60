// The table of each request that both the command line and the HTTP API take. A table is bound to
// the members of one request, which must outlive its use. The names of the topic, group, user or
// node are not in it: they are the HTTP path, and the command's positional arguments.
#pragma once

#include "net/admin/argument.hpp"
#include "net/admin/filters.hpp"
#include "net/admin/letters.hpp"
#include "net/admin/placement.hpp"
#include "net/admin/purging.hpp"
#include "net/admin/seeking.hpp"
#include "net/admin/topics.hpp"
#include "net/admin/transactions.hpp"
#include "net/admin/trash.hpp"
#include "net/admin/upgrading.hpp"

namespace waybill::admin {

struct topic_request : topic_change {
  std::uint32_t partitions = 1;
  std::optional<key_partitioner> partitioner{};
};
void create_topic(admin_api& depot, const std::string& name, const topic_request& request);
[[nodiscard]] argument_list create_topic_arguments(topic_request& request);
[[nodiscard]] argument_list set_topic_arguments(topic_change& request);
[[nodiscard]] argument_list purge_arguments(purge_wish& request);
/// `permanent`, of a purge or a deletion.
[[nodiscard]] argument permanent_argument(disposal& how);
[[nodiscard]] argument_list restore_arguments(restore_request& request);
/// The number of partitions of a topic.
inline constexpr number_range partition_counts{1, 100'000};

struct group_request {
  policy_change policy; ///< its filter is in `filter`, until `policy_of` joins the two
  std::string from;     ///< where a new group starts, as for `place_in_log`; empty: at the oldest
  filter_request filter{};
};
/// @throws client_error as `filter_of`
[[nodiscard]] policy_change policy_of(const group_request& request);
[[nodiscard]] argument_list set_group_arguments(group_request& request);
[[nodiscard]] argument from_argument(std::string& from);
[[nodiscard]] argument_list seek_arguments(seek_wish& request);
/// `tag` and `filter`, for consumers and for browsing. `filter_of` makes the expression.
[[nodiscard]] argument_list filter_arguments(filter_request& request);

/// `tag`, of a message that is published.
[[nodiscard]] argument tag_argument(std::string& tag);
/// `prepare`, as `GROUP/ID`.
[[nodiscard]] argument prepare_argument(std::optional<transaction_name>& name);
[[nodiscard]] argument_list list_transactions_arguments(transactions_request& request);
[[nodiscard]] argument_list decide_arguments(std::vector<std::string>& receipts);

// Each of these five includes the one before it.
[[nodiscard]] argument_list letter_filter_arguments(letter_choice& request);
[[nodiscard]] argument_list list_letters_arguments(letter_wish& request);
[[nodiscard]] argument_list select_letters_arguments(letter_wish& request);
[[nodiscard]] argument_list move_letters_arguments(letter_wish& request);
[[nodiscard]] argument_list redrive_arguments(letter_wish& request);
/// As `move_letters_arguments`, with `permanent`.
[[nodiscard]] argument_list purge_letters_arguments(letter_wish& request);

struct user_request {
  user_update update; ///< without its token
  bool wants_token = false;
  token_wish token;

  [[nodiscard]] bool has_token_settings() const {
    return token.lasts != milliseconds{0} || !token.from.empty();
  }
};
/// What adding and changing a user have in common.
[[nodiscard]] argument_list user_settings_arguments(user_update& request);
[[nodiscard]] argument_list add_user_arguments(user_request& request);
[[nodiscard]] argument_list set_user_arguments(user_update& request);
[[nodiscard]] argument_list token_arguments(token_wish& request);
[[nodiscard]] argument end_connections_argument(user_update& request);

struct move_request {
  std::vector<std::string> nodes;
  std::optional<milliseconds> within;
};
[[nodiscard]] argument_list move_arguments(move_request& request);
[[nodiscard]] argument_list drain_arguments(drain_wish& request);

struct rebalance_request {
  bool dry_run = false;
  std::optional<milliseconds> within;
};
[[nodiscard]] argument_list rebalance_arguments(rebalance_request& request);
[[nodiscard]] argument_list adopt_arguments(adoption_wish& request);
[[nodiscard]] argument_list finalize_arguments(finalize_options& request);

} // namespace waybill::admin
