// What the tests and the benchmark of both ends run against: a node, PostgreSQL and pgbouncer, each
// a child process with a temporary folder. They end with their object, or with the thread that
// started them. Every failure is a std::runtime_error with the server's log.
#pragma once

#include "net/ends/database.hpp"

#include <sys/types.h>

namespace waybill::ends_test {

/// A new folder among the temporary files; removed with this object.
class folder {
public:
  folder();
  folder(const folder&) = delete;
  folder& operator=(const folder&) = delete;
  ~folder();
  [[nodiscard]] const std::string& path() const noexcept { return path_; }
  [[nodiscard]] std::string operator/(const std::string& name) const { return path_ + '/' + name; }

private:
  std::string path_;
};

/// Asks again and again. @returns false when `patience` has passed and it is still not so
[[nodiscard]] bool comes_true(const std::function<bool()>& is_so,
                              milliseconds patience = milliseconds{30'000});

/// Runs `work` in a copy of this process. @pre this process has no other thread, so no `client`
/// @returns whether SIGKILL ended the copy; false: `work` returned
[[nodiscard]] bool is_killed_in(const std::function<void()>& work);

/// A program that runs in the background, with its output in a file.
class child {
public:
  enum class user : std::uint8_t { same, not_root };
  child(std::vector<std::string> words, std::string log, user as);
  child(const child&) = delete;
  child& operator=(const child&) = delete;
  ~child();
  void start();
  /// Waits until `is_ready`, which may throw meanwhile.
  void await(const std::function<void()>& is_ready);
  /// Sends the signal, unless it is 0, and waits. @returns the status that `waitpid` tells
  int end(int signal);
  [[nodiscard]] std::string output() const;

private:
  std::vector<std::string> words_;
  std::string log_;
  user as_;
  pid_t pid_ = 0;
};

/// `waybilld` on a port of the loopback; it answers when the constructor returns.
class node {
public:
  /// @param flags further ones, such as `--producers.age-max=1s`
  explicit node(const std::vector<std::string>& flags = {});
  [[nodiscard]] const std::string& address() const noexcept { return address_; }
  [[nodiscard]] std::string data_directory() const { return folder_ / "data"; }
  void kill();
  void stop();  ///< cleanly
  void start(); ///< again, with the same data and address

private:
  folder folder_;
  std::string address_;
  child process_;
};

/// PostgreSQL on a Unix socket alone. Making one takes a second or two: share it between tests.
class postgresql_server {
public:
  /// @param settings such as `synchronous_commit=off`
  explicit postgresql_server(const std::vector<std::string>& settings = {});
  ~postgresql_server();
  /// Makes a database: an empty one, or a copy of one that nobody is connected to.
  /// @returns its name
  std::string make_database(const std::string& copy_of = "template1");
  /// What libpq takes.
  [[nodiscard]] std::string connection(const std::string& name) const;
  /// Ends the server at once: commits that it has not written yet are lost, as in a power cut.
  void crash();
  void start();

private:
  folder folder_;
  child process_;
  unsigned databases_ = 0;
};

/// pgbouncer in transaction mode before that server, on a Unix socket. It hands its connections out
/// in turn.
class pooler {
public:
  explicit pooler(const postgresql_server& server);
  [[nodiscard]] std::string connection(const std::string& name) const;

private:
  folder folder_;
  child process_;
};

/// The first value of a statement's first row, on a connection of its own.
[[nodiscard]] std::int64_t number_in(const database& db, const std::string& statement);

} // namespace waybill::ends_test
