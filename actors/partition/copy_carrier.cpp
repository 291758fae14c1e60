// A carrier's pieces: the checkpoint, live entries, dead letters, and the end.
#include "actors/partition/copy_carrier.hpp"

#include "storage/checkpoint_codec.hpp"
#include "storage/model/entries_codec.hpp"

#include <algorithm>

namespace waybill {

namespace {

constexpr std::size_t copied_piece_bytes = 1u << 20;
/// A piece may be one entry of 32 MiB, so its size adds to the time that its answer may take.
constexpr std::chrono::seconds piece_patience{30};
constexpr std::size_t slowest_bytes_per_ms = 100;

} // namespace

struct copy_carrier_state {
  static inline const char* name = "copy-carrier";

  copy_carrier_actor::stateful_pointer<copy_carrier_state> self;
  copy_carrier_args args;
  std::shared_ptr<log_pin> pin; ///< of the entries that are still to be sent
  checkpoint up_to;
  std::string dropped;  ///< what is missing before it, encoded
  shared_bytes encoded; ///< the checkpoint
  std::size_t sent = 0; ///< bytes of it
  log_index next{1};
  std::size_t letters_sent = 0; ///< of those that the checkpoint holds

  ~copy_carrier_state() {
    if (args.node)
      --args.node->carriers;
  }

  void start(copy_carrier_args a) {
    args = std::move(a);
    ++args.node->carriers;
    self->monitor(args.to);
    pin = args.node->data->pin_log(args.partition);
    const auto newest = args.node->data->newest_checkpoint(args.partition);
    const auto missing = args.node->data->dropped(args.partition);
    if (!newest || !missing)
      return self->quit(to_error(newest ? missing.error() : newest.error()));
    if (!*newest || pin->is_revoked())
      return self->quit(); // there will be another one
    up_to = **newest;
    pin->narrow_to({next, up_to.state.at.index});
    encoded = shared_bytes{encode_checkpoint(up_to)};
    dropped = encode_dropped(*missing);
    send_checkpoint();
  }

  /// With many busy producers it has hundreds of megabytes: it goes in parts, the first with what
  /// is missing, and each with how many are still to come.
  void send_checkpoint() {
    const auto part = encoded.slice(encoded.view().substr(sent, copied_piece_bytes));
    sent += part.size();
    const auto left = (encoded.size() - sent + copied_piece_bytes - 1) / copied_piece_bytes;
    send({install_piece::kind::begin, args.leading, static_cast<std::uint32_t>(left), part,
          shared_bytes{std::exchange(dropped, {})}});
    if (left == 0)
      encoded = {};
  }

  void send(install_piece piece) {
    const bool is_last = piece.what == install_piece::kind::finish;
    const auto patience = piece_patience + milliseconds{piece.bytes.size() / slowest_bytes_per_ms};
    self->request(args.to, patience, atom::install_v, std::move(piece))
        .then(
            [this, is_last](done) {
              if (is_last)
                self->quit();
              else
                self->send(self, atom::tick_v);
            },
            [this](const caf::error&) { self->quit(); }); // the follower's trouble
  }

  void step() {
    pin->narrow_to({next, up_to.state.at.index});
    if (encoded.size() > 0)
      send_checkpoint();
    else if (next <= up_to.state.at.index)
      send_entries();
    else
      send_letters();
  }

  void send_entries() {
    auto live = args.node->data->read(args.partition, next, copied_piece_bytes);
    if (pin->is_revoked())
      return self->quit(); // the leader begins again, from a checkpoint that needs less
    if (!live)
      return self->quit(to_error(live.error()));
    const auto behind = std::ranges::find_if(
        *live, [this](const entry& e) { return e.index > up_to.state.at.index; });
    live->erase(behind, live->end());
    if (live->empty()) {
      next = log_index{up_to.state.at.index.value + 1};
      return step();
    }
    next = log_index{live->back().index.value + 1};
    send({install_piece::kind::entries, args.leading, static_cast<std::uint32_t>(live->size()),
          encode_entries(*live)});
  }

  void send_letters() {
    const auto piece = args.node->data->checkpoint_letters(args.partition, up_to, letters_sent,
                                                           copied_piece_bytes);
    if (!piece)
      return self->quit(to_error(piece.error()));
    if (piece->empty())
      return send({install_piece::kind::finish, args.leading, 0});
    for (const auto& each : *piece)
      if (const auto* lost = std::get_if<dead_letter_removed>(&each))
        return self->quit(to_error(
            {ec::damaged, "dead letter " + std::to_string(lost->offset.value) + " of group \"" +
                              lost->group + "\" is missing on node " + args.node->node}));
    letters_sent += piece->size();
    send({install_piece::kind::letters, args.leading, static_cast<std::uint32_t>(piece->size()),
          shared_bytes{encode_letters(*piece)}});
  }
};

static copy_carrier_actor::behavior_type
copy_carrier(copy_carrier_actor::stateful_pointer<copy_carrier_state> self,
             copy_carrier_args args) {
  auto& state = self->state;
  state.self = self;
  self->set_down_handler([self](const caf::down_msg&) { self->quit(); });
  state.start(std::move(args));
  return {[&state](atom::tick) { state.step(); }};
}

copy_carrier_actor spawn_copy_carrier(caf::actor_system& system, copy_carrier_args args) {
  return system.spawn<caf::detached>(copy_carrier, std::move(args));
}

} // namespace waybill
