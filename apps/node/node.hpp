// A whole node in a process: the store, the actors, the server. `waybilld` runs this class, and
// custom nodes and the tests build on it.
#pragma once

#include "actors/messages.hpp"
#include "apps/node/node_config.hpp"
#include "net/frontend/protocol.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace leveldb {
class Env;
}

namespace waybill {

enum class log_level : std::uint8_t { info, warning, error };

struct node_options {
  /// A line for people. Any thread.
  std::function<void(log_level, const std::string&)> log;
  leveldb::Env* env = nullptr; ///< null: the machine's files; tests put theirs here
  /// Bytes free on the data directory's disk; null: as its file system says. Any thread.
  std::function<std::uint64_t()> disk_free{};
  std::vector<protocol_definition> protocols{}; ///< of one's own, beside the node's
};

class node {
public:
  /// Opens the store, recovers and listens. Returns when every partition that can lead does.
  /// `config` outlives the node.
  /// @errors `directory_held`, `damaged`, `version_unsupported`, `storage_failed`, `bad_argument`
  ///   (the address, the certificates)
  [[nodiscard]] static result<std::unique_ptr<node>> start(node_config& config,
                                                           node_options options);
  /// Calls `stop`, if that was not called before.
  ~node();

  [[nodiscard]] std::uint16_t port() const;
  /// The port of `amqp.listen`; 0: that is not set.
  [[nodiscard]] std::uint16_t amqp_port() const;
  /// The port of one of `node_options::protocols`; 0: none has that name.
  [[nodiscard]] std::uint16_t protocol_port(std::string_view name) const;
  /// Checks the certificates now instead of within ten seconds. Any thread, while the node runs.
  void reload();
  /// A clean stop. No new connections are taken. Requests in flight are answered or left for the
  /// next start. Subscriptions give back what they hold. A checkpoint is written, and then
  /// everything ends.
  void stop();
  /// Why the node has ended by itself; nothing while it runs.
  [[nodiscard]] std::optional<failure> failed() const;
  /// Calls back once, from another thread, when the node ends by itself.
  void on_failure(std::function<void(const failure&)> then);

  /// Whether the node's essential parts still answer: the event loops, and each actor that has no
  /// substitute. All are asked at once. An actor that its parent is restarting counts as answering.
  /// Any thread, while the node runs.
  /// @errors `timed_out`: names the part that has not answered within `patience`
  [[nodiscard]] result<void> answers(milliseconds patience);

  /// The store's statistics, for metrics and tests. Any thread, while the node runs.
  [[nodiscard]] store_statistics statistics() const;

  /// For tests and extensions, to find the actor that has a role now (actors/context.hpp).
  [[nodiscard]] caf::actor_system& system();

private:
  struct impl;
  explicit node(std::unique_ptr<impl> started);
  std::unique_ptr<impl> impl_;
};

} // namespace waybill
