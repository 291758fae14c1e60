// The storage writer's part that fills replicas from a leader's checkpoint, piece by piece. Belongs
// to the writer's thread.
#pragma once

#include "actors/context.hpp"

#include <map>

namespace waybill {

/// A name for a new replica.
[[nodiscard]] copy_id draw_copy_id();

/// The replica that a filling replaces gives its room back only after some steps of tidying. So a
/// piece that finds no room waits for a while, one for each partition.
class filling_writer {
public:
  using promise = caf::typed_response_promise<done>;

  /// `node` outlives this.
  explicit filling_writer(node_context& node) : node_{node} {}

  /// Answers the piece now, or at a later `retry`. @pre all promised epochs are written
  /// @errors `storage_failed`: the store has ended; other errors go to the answer alone
  [[nodiscard]] result<void> write(partition_id partition, const install_piece& piece,
                                   promise answer, milliseconds now);
  /// Tries the waiting pieces again. Precondition and errors as above.
  [[nodiscard]] result<void> retry(milliseconds now);
  /// Refuses the partition's waiting piece, whose filling is over.
  void abandon(partition_id partition);

private:
  struct waiting_piece {
    install_piece piece;
    milliseconds deadline;
    promise answer;
  };
  [[nodiscard]] result<void> attempt(partition_id partition, milliseconds now);
  [[nodiscard]] result<void> store_piece(partition_id partition, const install_piece& piece);

  node_context& node_;
  std::map<partition_id, waiting_piece> waiting_;
};

} // namespace waybill
