// Tells what becomes of dead letters, for people or as JSON.
#include "apps/waybill/dlq/letter_moves.hpp"

#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/trash/trash.hpp"

namespace waybill::cli {

namespace {

std::string move_text(const letter_move& move, const std::string& done) {
  if (move.left)
    return move.from + " was not moved: " + printable(move.left->detail, 1'000) + "\n";
  return move.from + (move.to.empty() ? done : " -> " + move.to) + "\n";
}

} // namespace

status move_letters(context& c, client& depot, const letter_wish& s, letter_action what,
                    const std::string& done_word) {
  const auto done = (s.dry_run ? " would be " : " ") + done_word;
  const auto tell = [&](const std::vector<letter_move>& moves) {
    std::string lines;
    for (const auto& each : moves)
      lines += c.json_wanted ? json_line(move_json(each)) : move_text(each, done);
    print(lines);
  };
  letter_mover mover{depot, s, what, {stop_signal::requested, tell}};
  {
    const progress shown{c.err, [&mover] {
                           return progress_text({mover.moved(), "dead letter", 0, -1});
                         }};
    mover.run();
  }
  const auto left = mover.left(), missing = mover.not_found();
  if (c.json_wanted)
    print(json_line(mover.summary()));
  else
    c.err.note(counted(mover.moved(), "dead letter") + done +
               (left > 0 ? ", " + grouped(left) + " left unchanged" : "") +
               (missing > 0 ? ", " + grouped(missing) + " not found." : "."));
  if (const auto& report = mover.report(); report && !c.json_wanted)
    if (const auto undo = undo_text(*report); !undo.empty())
      c.err.note(undo.substr(0, undo.size() - 1));
  return missing + left == 0 && !stop_signal::requested() ? status::done : status::failed;
}

} // namespace waybill::cli
