// The actors of one other node, as typed handles like any others. Messages to them are written for
// the line. Incoming messages go to the local actors whose handles were given out.
// Source: docs/internals/replication.md.
#pragma once

#include "actors/rules/links/link_frames.hpp"
#include "storage/model/types.hpp"

#include <caf/all.hpp>
#include <caf/proxy_registry.hpp>
#include <caf/scoped_execution_unit.hpp>

#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace waybill {

/// The types of which messages from other nodes may consist, by CAF's names.
class incoming_types {
public:
  struct hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view text) const noexcept {
      return std::hash<std::string_view>{}(text);
    }
  };
  using names = std::unordered_set<std::string, hash, std::equal_to<>>;

  explicit incoming_types(names all) : names_{std::move(all)} {}
  /// @param list as CAF writes it before a message: `@<>+name+name`
  [[nodiscard]] bool allow(std::string_view list) const;

private:
  names names_;
};

/// The actors of one other node, for as long as its connection lives. A peer reaches only actors
/// whose handles it was given, in a greeting or a message. The line carries no names, exit
/// messages, links, or CAF streams.
class far_actors final : public caf::proxy_registry::backend,
                         public std::enable_shared_from_this<far_actors> {
public:
  struct options {
    std::shared_ptr<const incoming_types> types{};
    std::uint64_t actors_max = 0;        ///< that the other node may make known here
    std::uint64_t message_bytes_max = 0; ///< the other node's limit
    std::function<void(link_lane, link_message)> send{}; ///< any thread
    /// A message was refused; the argument is a sentence for people. Any thread.
    std::function<void(std::string)> refused{};
    std::function<std::uint64_t()> waiting{};     ///< bytes that are not sent yet. Any thread
    std::uint64_t waiting_bytes_max = UINT64_MAX; ///< beyond that the line is cut
    std::uint32_t version = UINT32_MAX;           ///< of the link
  };
  /// @param peer the other node's name, as its `name_of` wrote it
  /// @returns null if that is no such name
  static std::shared_ptr<far_actors> make(caf::actor_system& system, std::string_view peer,
                                          options o);
  /// This system's name, for the greeting.
  [[nodiscard]] static std::string name_of(caf::actor_system& system);

  /// The other node may send to this actor from now on, until it ends.
  void give(const caf::strong_actor_ptr& who);
  /// The other node's actor with this number. Null: there are too many.
  [[nodiscard]] caf::strong_actor_ptr find(caf::actor_id number);

  /// Takes an incoming message. One thread.
  /// @param owner holds `message`, so that its large part need not be copied; or empty
  /// @returns why to cut the line; none: it goes on
  [[nodiscard]] std::optional<std::string> take(std::string_view message,
                                                const shared_bytes& owner = {});
  /// The line has ended. Monitors of its actors get a down message, and open questions get an
  /// error. Runs on the thread of `take`.
  void end();
  [[nodiscard]] bool has_ended();

  /// See `room_on_line`.
  [[nodiscard]] std::shared_ptr<const void> room_for(std::uint64_t bytes);

  // ---- For the handles --------------------------------------------------------------------------
  /// @returns whether the message is under way, and `what` taken; otherwise `why` has the reason
  bool send(caf::mailbox_element_ptr& what, caf::actor_id to, caf::error& why);
  void let_go() { --known_; }
  /// Whether the other node may name this node's actor with that number.
  [[nodiscard]] bool was_given(caf::actor_id number) { return given(number) != nullptr; }
  [[nodiscard]] const std::string& own_name() const { return own_name_; }
  [[nodiscard]] std::uint32_t version() const { return options_.version; }
  [[nodiscard]] const incoming_types& types() const { return *options_.types; }

  /// The token that identifies this line's watch on an actor that was given out.
  [[nodiscard]] caf::attachable::token watch() const { return {watch_mark, this}; }

private:
  static constexpr std::size_t watch_mark = 1'000; ///< CAF's own are small
  class end_watch;
  enum class kind : std::uint8_t { message, watch, down };
  struct head;
  using question = std::pair<caf::actor_id, std::uint64_t>; ///< the asker; the answer's id
  struct asked {
    caf::weak_actor_ptr who;
    caf::actor_id whom;
  };

  far_actors(caf::actor_system& system, caf::node_id peer, options o);
  caf::strong_actor_ptr make_proxy(caf::node_id node, caf::actor_id number) override;
  void set_last_hop(caf::node_id*) override {} // CAF's own network module calls it

  [[nodiscard]] caf::strong_actor_ptr given(caf::actor_id number);
  void ended(caf::actor_id number, const caf::error& why);
  void tell(link_lane lane, const head& what, const caf::error* why = nullptr);
  void give_all_within(const std::vector<char>& bytes, const std::vector<std::size_t>& places);
  std::optional<std::string> deliver(const head& what, caf::binary_deserializer& rest,
                                     const shared_bytes& owner);
  void down(caf::actor_id number, caf::error why);
  [[nodiscard]] bool was_asked(const head& what);

  caf::actor_system& system_;
  const caf::node_id peer_;
  const options options_;
  const std::string own_name_;
  caf::proxy_registry registry_;
  caf::scoped_execution_unit context_;
  std::vector<std::pair<caf::node_id, caf::actor_id>> strays_; ///< of third nodes, in one message
  std::atomic<std::uint64_t> known_{0};
  std::atomic<std::uint64_t> expected_{0}; ///< bytes for which there is room

  std::mutex guard_;
  bool has_ended_ = false;
  std::unordered_map<caf::actor_id, caf::strong_actor_ptr> given_;
  std::map<question, asked> open_;
};

/// Reserves room on the line to this actor, for data that is read from disk to be sent. Hold the
/// result until the data is sent. Null: a quarter of the line's limit is waiting already; the rest
/// is for messages that cannot be put off. An actor of this node always has room. Any thread.
[[nodiscard]] std::shared_ptr<const void> room_on_line(const caf::strong_actor_ptr& to,
                                                       std::uint64_t bytes);

/// Whether the line to this actor is still there. An actor of this node is always reached. Any
/// thread.
[[nodiscard]] bool is_reached(const caf::strong_actor_ptr& who);
/// The version of the line to this actor. Any thread.
[[nodiscard]] std::uint32_t link_version_to(const caf::strong_actor_ptr& who);

} // namespace waybill
