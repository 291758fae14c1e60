// One history: nodes, clients and people for a while among troubles, then in calm; and what is left
// must be what was promised. Also what a script does by hand.
#pragma once

#include "actors/rules/books/ledger.hpp"
#include "clients.hpp"
#include "kafka_clients.hpp"
#include "node.hpp"
#include "scene.hpp"

#include <deque>
#include <string>
#include <vector>

namespace waybill::simulation {

class history {
public:
  history(const plan& p, world::telling telling, sightings& seen);
  /// The second partition of `source`'s history, on nodes of its own and without clients.
  explicit history(scene& source);
  /// Troubles, then none. @throws broken
  void run();

  /// The real journal beside the modelled disks. @pre nothing has happened yet
  void use_journal();

  // ---- For scripts
  /// Clients and nodes at work, nothing else, for so long or until it is so. @returns whether it is
  bool work_until(const std::function<bool()>& it_is_so, milliseconds at_most);
  void work_for(milliseconds span);
  /// No more troubles: everybody gets through, and each promise is looked at. @throws broken
  void end_well();
  /// A person empties the items that no rule evicts, if these alone keep a replica from being
  /// refilled. @returns whether they did
  bool empty_trash_for_refill();

private:
  std::optional<world> time_; ///< the second partition shares the first one's

public:
  scene s;
  [[nodiscard]] static std::string group_name(std::uint64_t number);

private:
  void begin();
  void tick_clients();
  void trouble_soon();
  void suffer(trouble what);
  void tell(const host& at, const char* what);
  void cut(const host& some, milliseconds while_it_lasts);
  void damage(host& some);
  void cut_log_short(host& some);
  void fill_disk(host& some, milliseconds while_it_lasts);
  void move_replicas();
  void tell_of_move();
  void force_leader(host& some);
  void do_as_people(trouble what, hosted_leader& at);
  void seek(hosted_leader& at, const std::string& group);
  [[nodiscard]] discard_options draw_discard();
  void use_trash(hosted_leader& at);
  void restore(hosted_leader& at, std::uint64_t item);
  void remove_group(hosted_leader& at, const std::string& group);
  void change_retention(hosted_leader& at);
  void doubt_retention();
  void make_space(const host& at);
  void ask_leader(const host& from, const trash_request& request);
  void transfer(hosted_leader& at, const std::string& group);
  [[nodiscard]] std::vector<message_offset> some_letters(const std::string& group);
  void add_consumers();
  void set_group(hosted_leader& at, std::uint32_t group);
  void set_filter(hosted_leader& at, std::uint32_t group);
  [[nodiscard]] bool are_groups_done(hosted_leader& at);
  void close_amid_troubles();
  void ask_to_close();
  void delete_amid_troubles();
  void restore_topic();
  void check_restored() const;
  void calm_down();
  [[nodiscard]] bool make_room_by_hand();
  [[nodiscard]] bool enlarge_replaced_disks();
  [[nodiscard]] bool can_lose(const host& some) const;
  void tick_groups();
  void drop_some();
  [[nodiscard]] hosted_leader* who_leads() const;
  void look_at_deliveries();
  [[nodiscard]] bool is_settled();
  [[nodiscard]] bool is_at_rest() const;
  [[nodiscard]] std::string what_is_left() const;
  void audit_replicas();
  audited_partition audit(const host& at, const partition_snapshot& state) const;

  decider decider_{s};
  kafka_sender kafka_sender_{s};
  kafka_reader kafka_reader_{s};
  std::deque<producer> producers_;
  std::deque<consumer> consumers_;
  std::unique_ptr<history> target_; ///< of transfers
  bool has_forced_ = false, is_moving_ = false;
  std::uint64_t receipts_when_calm_ = 0;
  milliseconds calm_since_{};
  std::pair<epoch, milliseconds> led_since_; ///< the leader's start, in calm
  bool uses_journal_ = false;
  bool is_over_ = false; ///< clients do nothing more
};

} // namespace waybill::simulation
