// Sends decisions and lists undecided transactions, at any node that is believed to lead.
#include "decider.hpp"

#include "clients.hpp"
#include "node.hpp"

#include <algorithm>

namespace waybill::simulation {

namespace {

constexpr place decider_place = 151;
constexpr milliseconds check_interval{40}, checked_after{50};
constexpr std::uint32_t listed_per_page = 8;

} // namespace

choice decider::look_up(const std::string& id) {
  const auto drawn = scene_.time.chance(650) ? choice::commit : choice::rollback;
  return database_.try_emplace(id, drawn).first->second;
}

void decider::prepared(const prepared_receipt& receipt) {
  auto& time = scene_.time;
  const auto what = look_up(receipt.id);
  if (time.chance(150))
    return scene_.seen.saw("decision never sent");
  send_after(time.chance(200) ? 400 : 10, {receipt, what});
  if (scene_.is_calm)
    return;
  if (time.chance(150)) {
    scene_.seen.saw("decision sent twice");
    send_after(time.chance(500) ? 400 : 10, {receipt, what});
  }
  if (time.chance(200))
    send_after(time.chance(500) ? 400 : 10,
               {receipt, what == choice::commit ? choice::rollback : choice::commit});
}

void decider::send_after(std::uint64_t milliseconds_max, decision what) {
  scene_.time.after(milliseconds{scene_.time.below(milliseconds_max)},
                    [this, what = std::move(what)] { due_.push_back(what); });
}

void decider::tick() {
  if (!due_.empty())
    send(std::exchange(due_, {}));
  if (scene_.how.prepared == 0 || scene_.time.now() < lists_at_)
    return;
  lists_at_ = scene_.time.now() + check_interval;
  list({});
}

/// Nothing is repeated: the checker finds what stays undecided.
void decider::send(std::vector<decision> decisions) {
  decide_request request;
  for (const auto& [receipt, what] : decisions) {
    scene_.eyes.transactions().asks(receipt.id, what);
    request.decisions.push_back({receipt.offset, receipt.entry, what == choice::commit});
  }
  const auto told = [&s = scene_, decisions = std::move(decisions)](const decide_result& answer) {
    for (std::uint32_t i = 0; i < decisions.size(); ++i) {
      const auto refusal = std::ranges::find(answer.refused, i, &refused_decision::index);
      const auto code = refusal == answer.refused.end() ? ec::none : refusal->why.code;
      s.eyes.transactions().answered(decisions[i].receipt, decisions[i].what, code);
    }
  };
  auto& to = scene_.node(believed_leader(scene_));
  scene_.send(decider_place, to.number, [&s = scene_, &to, request, told] {
    if (auto* const l = to.process->leads())
      l->decide(request, [&s, told](const result<decide_result>& answer) {
        if (answer) // the witness hears of the entry last
          s.time.after({}, [told, found = *answer] { told(found); });
      });
  });
}

void decider::list(message_offset from) {
  auto& to = scene_.node(believed_leader(scene_));
  const auto told = [this](const undecided_list& page) {
    for (const auto& each : page.transactions)
      check({each.id, each.offset, each.entry});
    if (page.more)
      list(page.next);
  };
  // A clock that has jumped back makes every transaction young.
  const undecided_request request{.group = producer_group,
                                  .older = scene_.time.chance(700) ? checked_after : milliseconds{},
                                  .from = from,
                                  .most = listed_per_page};
  scene_.send(
      decider_place, to.number,
      [&s = scene_, &to, request, told] {
        if (auto* const l = to.process->leads())
          l->list_undecided(request, [&s, &to, told](const result<undecided_list>& page) {
            if (page)
              s.send(
                  to.number, decider_place, [told, found = *page] { told(found); }, wire::single);
          });
      },
      wire::single);
}

void decider::check(const prepared_receipt& receipt) {
  if (scene_.is_calm && !left_undecided_)
    left_undecided_ = receipt.id;
  const bool is_unknown =
      scene_.is_calm ? !decides_all_ && left_undecided_ == receipt.id : scene_.time.chance(300);
  scene_.seen.saw(is_unknown ? "checker that does not know" : "decision by the checker");
  if (!is_unknown)
    due_.push_back({receipt, look_up(receipt.id)});
}

} // namespace waybill::simulation
