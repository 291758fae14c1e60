// Checks of a node's settings against its machine, before the node starts anything.
#pragma once

#include "apps/node/node.hpp"
#include "config/options.hpp"
#include "storage/model/error.hpp"
#include "storage/store.hpp"

namespace waybill {

/// Other nodes resolve this node's name themselves.
/// @errors `bad_argument`: they would find another address than the one it listens at
[[nodiscard]] result<void> check_link_address(const node_settings& settings);

/// @errors `bad_argument`: the data directory is volatile, and `node.allow-volatile` is false
[[nodiscard]] result<void> check_data_directory(const node_settings& settings);

/// Opens the store, and closes its directory to other users, or warns. In this order, because a
/// directory that the store refuses must stay as it is.
[[nodiscard]] result<std::unique_ptr<store>> open_private_store(const store_options& settings,
                                                                const node_options& node);

} // namespace waybill
