// Runs the processes of a cluster: ZooKeeper first, then the nodes. Restarts a process that ends,
// and carries out the requests of other commands.
#pragma once

#include "apps/waybill/cluster/control.hpp"
#include "apps/waybill/cluster/member.hpp"

#include <functional>
#include <initializer_list>

namespace waybill::cli::cluster {

/// Use only from the thread that made the supervisor. The destructor kills all that still runs.
class supervisor {
public:
  /// Starts ZooKeeper. `note`: takes sentences for people.
  supervisor(const plan& p, const programs& with, control_server control,
             std::function<void(const std::string&)> note);

  /// Waits until something happens, one of `others` is readable, or `until` has come. Then handles
  /// the supervisor's own events.
  void turn(std::initializer_list<int> others = {}, std::optional<instant> until = {});
  /// Whether every process listens.
  [[nodiscard]] bool all_listen() const;
  /// A process that fails to start, again and again; nullptr: none does.
  [[nodiscard]] const member* hopeless() const;
  /// `ZooKeeper running, node 1 starting, …`
  [[nodiscard]] std::string summary() const;

  /// Ends everything: the nodes, and when they have ended, ZooKeeper.
  /// @returns whether all processes ended cleanly
  bool stop();

private:
  void look();
  void answer_callers();
  /// Nothing: the request is not done yet.
  std::optional<result<json>> answer(control_server::caller& to);
  static void begin(const std::string& action, member& who);
  member* find(const std::string& name);
  bool end(const std::vector<member*>& these);

  std::vector<member> members_; ///< ZooKeeper, node 1, node 2, …
  control_server control_;
  std::function<void(const std::string&)> note_;
  bool nodes_begun_ = false;
  bool ending_ = false;
};

} // namespace waybill::cli::cluster
