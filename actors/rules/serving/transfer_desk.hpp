// A leader's desk for transfers, which send dead letters to another partition. The producer at the
// target is opened, an entry begins the transfer, a courier carries the batch, and an entry ends
// it. actors/rules/delivery/transfers.hpp argues that nothing is lost or doubled. Source:
// docs/internals/delivery.md.
#pragma once

#include "actors/rules/serving/letter_desk.hpp"

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace waybill {

class transfer_desk final : public control_observer {
public:
  using offsets = letter_desk::offsets;

  transfer_desk(const desk_context& context, letter_desk& letters, transfer_host& host)
      : context_{context}, letters_{letters}, host_{host} {}

  /// Answers when it is known what became of each letter. @errors `overloaded`, `limit_reached`:
  /// too many calls or transfers; `unknown_topic`, `unknown_partition`: of the target
  void transfer(const std::string& group, const offsets& letters, const transfer_wish& wish,
                answer_to<redrive_result> answer);
  /// Gives up the transfers that these letters are in. Answers all of their letters, once
  /// committed.
  void release(const std::string& group, const offsets& letters, answer_to<redrive_result> answer);
  /// A courier's last word.
  void carried_out(log_index begun, const carried& outcome);
  /// The group's dead letters that are in a transfer.
  [[nodiscard]] letter_transfers transfers_of(const std::string& group) const;

private:
  /// One call of `transfer`.
  struct call {
    answer_to<redrive_result> answer;
    redrive_result result{};
    std::size_t open = 1; ///< parcels without an outcome; the call counts until they are made
  };
  using call_ptr = std::shared_ptr<call>;
  /// Dead letters that go to one partition in one batch, until their transfer begins.
  struct parcel {
    std::string group;
    partition_id target;
    std::string topic;
    offsets letters;
    std::string batch;
    call_ptr asked_by;
  };
  struct under_way {
    call_ptr asked_by{};       ///< null: an earlier leader began the transfer
    failure why{ec::none, {}}; ///< it ends without the batch's arrival
  };

  void leads() override;
  void applied(const entry& e, const applied_entry& changes, const own_entry& known) override;
  void ends(const failure& told) override;

  [[nodiscard]] std::optional<failure> no_room() const;
  void find_target(const std::string& group, const letter_list& letters, const transfer_wish& wish,
                   const call_ptr& asked_by);
  void make_parcels(const parcel& blank, const std::vector<dead_letter>& letters,
                    const target_topic& to, const transfer_wish& wish);
  void enter(parcel p, const std::vector<dead_letter>& letters);
  void next_parcel(partition_id target);
  void begin(const parcel& p, const opened_here& opened);
  void begun_in_log(const parcel& p, const transfer_state& transfer);
  void carry(const std::string& group, log_index begun, const transfer_state& transfer,
             std::string batch, call_ptr asked_by);
  void ended(const transfer_record& how, const transfer_state& was);
  void fail(const parcel& p, const failure& why);
  void leave(const parcel& p, const failure& why);
  void one_less(const call_ptr& asked_by);
  void answer(const call_ptr& asked_by, const result<redrive_result>& outcome);

  const desk_context& context_;
  letter_desk& letters_;
  transfer_host& host_;
  std::vector<call_ptr> calls_;                        ///< not answered yet
  std::map<partition_id, std::deque<parcel>> parcels_; ///< wait for others to the same target
  std::set<partition_id> opening_;                     ///< targets
  std::map<log_index, under_way> couriers_;            ///< by the entry that began the transfer
};

} // namespace waybill
