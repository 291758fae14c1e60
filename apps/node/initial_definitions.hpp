// `node.definitions`: creates what the file lists and the cluster lacks. A thread retries until all
// of it exists, because a cluster cannot create topics before enough of its nodes have started.
#pragma once

#include "storage/model/error.hpp"

#include <filesystem>
#include <functional>
#include <memory>
#include <thread>

namespace waybill {

namespace admin {
struct definitions;
} // namespace admin
namespace frontend {
class request_dispatcher;
class server;
} // namespace frontend

class metadata_client;

/// It ends after the server, and before the actor system.
class initial_definitions {
public:
  struct log_functions {
    std::function<void(const std::string&)> info, warning;
  };

  /// Reads the file and its passwords. @errors `bad_argument`, with the place of the mistake
  [[nodiscard]] result<void> read(const std::filesystem::path& file);
  /// Does nothing unless a file was read. The calls are made as the node's owner.
  void start(const frontend::server& server, const metadata_client& metadata, log_functions log);
  /// Returns when no call is under way, which may take the timeout of one.
  void stop() { thread_ = {}; }

private:
  std::shared_ptr<const admin::definitions> wanted_;
  std::shared_ptr<frontend::request_dispatcher> requests_;
  std::jthread thread_;
};

} // namespace waybill
