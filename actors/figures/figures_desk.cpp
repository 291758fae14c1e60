// The figures desk's parts, and the table of its messages.
#include "actors/figures/figures_desk.hpp"

#include "actors/figures/desk/gatherer.hpp"
#include "actors/figures/desk/letter_walks.hpp"
#include "actors/figures/desk/memory_watch.hpp"
#include "actors/figures/desk/recorder.hpp"

namespace waybill {

namespace {

struct figures_desk_state {
  static inline const char* name = "figures-desk";
  figures_desk_state(figures_desk_actor::pointer self, context_ptr node)
      : scope{self, std::move(node)} {}

  desk_scope scope;
  figures_recorder recorder{scope};
  letter_walks letters{scope, recorder.reports()};
  figures_gatherer gatherer{scope};
  memory_watch memory{scope};

  void tell_part(const group_wish_ptr& wish, const answer_to<group_part_ptr>& answer) {
    if (!wish) // another node can send that
      answer(failure{ec::bad_argument, "the request names no group"});
    else if (wish->what == group_wish::kind::reasons)
      letters.tell_reasons(wish, answer);
    else
      answer(std::make_shared<const group_part>(recorder.part_for(*wish)));
  }
};

figures_desk_actor::behavior_type
figures_desk(figures_desk_actor::stateful_pointer<state_holder<figures_desk_state>> self,
             context_ptr node) {
  auto& all = self->state.held.emplace(self, std::move(node));
  return {
      [&all, self](atom::describe, const summary_cursor_ptr& known) {
        return answer_surely<summary_ptr>(self, [&](answer_to<summary_ptr> answer) {
          all.recorder.tell_changes(known ? *known : summary_cursor{}, std::move(answer));
        });
      },
      [&all, self](atom::describe, const group_wish_ptr& wish) {
        return answer_surely<group_part_ptr>(
            self, [&](const answer_to<group_part_ptr>& answer) { all.tell_part(wish, answer); });
      },
      [&all, self](atom::list, milliseconds age_max) {
        return answer_surely<picture_ptr>(self, [&](answer_to<picture_ptr> answer) {
          all.gatherer.tell_picture(age_max, std::move(answer));
        });
      },
      [&all, self](atom::find, const group_wish_ptr& wish) {
        return answer_surely<group_parts>(self, [&](answer_to<group_parts> answer) {
          all.gatherer.tell_parts(wish, std::move(answer));
        });
      },
      [&all](atom::tick, std::uint64_t timer) { all.scope.ring(timer); },
  };
}

} // namespace

figures_desk_actor spawn_figures_desk(caf::actor_system& system, context_ptr node) {
  return system.spawn<caf::detached>(figures_desk, std::move(node));
}

} // namespace waybill
