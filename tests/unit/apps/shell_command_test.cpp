// Commands of the user's: what they are given, and what their end is called.
#include "apps/waybill/work/shell_command.hpp"
#include "tests/unit/apps/support.hpp"

#include <sys/resource.h>
#include <sys/stat.h>

using namespace waybill::cli;
using namespace waybill::cli::testing;
using namespace std::chrono_literals;

namespace {

/// A pipe with a name: who reads it waits until somebody writes.
std::string pipe_in(const scratch& work) {
  const auto name = work.file("go");
  REQUIRE(::mkfifo(name.c_str(), 0600) == 0);
  return name;
}

} // namespace

TEST_CASE("a command gets the whole input and the environment, and its success says nothing",
          "[shell_command]") {
  const scratch work;
  const std::string input = std::string(300'000, 'x') + '\0' + "end";
  const auto copy = work.file("copy");
  CHECK_FALSE(run({"cat > \"$COPY\"; printf %s \"$GREETING\" > \"$COPY.greeting\""}, input,
                  {{"COPY", copy}, {"GREETING", "two words"}}));
  CHECK(content_of(copy) == input);
  CHECK(content_of(copy + ".greeting") == "two words");
}

TEST_CASE("our own environment goes along, unless a setting replaces it", "[shell_command]") {
  ::setenv("WAYBILL_TEST_KEPT", "kept", 1);
  ::setenv("WAYBILL_TEST_REPLACED", "old", 1);
  CHECK_FALSE(run({"test \"$WAYBILL_TEST_KEPT$WAYBILL_TEST_REPLACED\" = keptnew"}, "",
                  {{"WAYBILL_TEST_REPLACED", "new"}}));
}

TEST_CASE("what no environment can hold is not in it, and the command runs all the same",
          "[shell_command]") {
  ::setenv("WAYBILL_TEST_LONG", "from outside", 1);
  const std::string is_unset = "test -z \"${WAYBILL_TEST_LONG+set}\" && test \"$SHORT\" = short";
  CHECK_FALSE(
      run({is_unset}, "", {{"WAYBILL_TEST_LONG", std::string(200'000, 'x')}, {"SHORT", "short"}}));
  CHECK_FALSE(
      run({is_unset}, "", {{"WAYBILL_TEST_LONG", std::string{"a\0b", 3}}, {"SHORT", "short"}}));
}

TEST_CASE("of settings that are too many together the longest are left out", "[shell_command]") {
  rlimit before{};
  REQUIRE(::getrlimit(RLIMIT_STACK, &before) == 0);
  const rlimit little{1 << 20, before.rlim_max}; // a quarter of it is for arguments and environment
  REQUIRE(::setrlimit(RLIMIT_STACK, &little) == 0);
  const auto outcome = run({"test -z \"$A\" && test ${#B} = 110000 && test ${#C} = 100000"}, "",
                           {{"A", std::string(120'000, 'a')},
                            {"B", std::string(110'000, 'b')},
                            {"C", std::string(100'000, 'c')}});
  ::setrlimit(RLIMIT_STACK, &before);
  CHECK_FALSE(outcome);
}

TEST_CASE("a command that the system does not start has not failed", "[shell_command]") {
  CHECK_THROWS_AS(run({": " + std::string(200'000, 'x')}, "", {}), not_started);
}

TEST_CASE("a command can read a file that goes with its input", "[shell_command]") {
  const scratch work;
  const auto copy = work.file("copy");
  const std::string content = std::string(300'000, 'x') + '\0' + "end";
  CHECK_FALSE(run({"cat \"$BESIDE\" \"$BESIDE\" > \"$COPY\""}, "input", {{"COPY", copy}},
                  attached_file{"BESIDE", content}));
  CHECK(content_of(copy) == content + content);
}

TEST_CASE("a command that does not read its input holds nobody up", "[shell_command]") {
  CHECK_FALSE(run({"exit 0"}, std::string(4'000'000, 'x'), {}));
  CHECK_FALSE(run({"head -c 1 > /dev/null"}, std::string(4'000'000, 'x'), {}));
}

TEST_CASE("how a command failed is told in words", "[shell_command]") {
  const auto words = [](const char* text) {
    const auto failed = run({text}, "", {});
    REQUIRE(failed);
    return std::pair{failed->words, failed->status};
  };
  CHECK(words("exit 3") == std::pair{std::string{"exit status 3"}, 3});
  CHECK(words("/nonexistent/program 2> /dev/null") ==
        std::pair{std::string{"exit status 127"}, 127});
  CHECK(words("kill -KILL $$") == std::pair{std::string{"ended by signal 9 (Killed)"}, -1});
}

TEST_CASE("all that a command writes to its standard error is heard", "[shell_command]") {
  std::string said;
  const stream_reader hear = [&said](std::string_view bytes) { said += bytes; };
  CHECK(run({"head -c 300000 /dev/zero >&2; echo why >&2; exit 3"}, "", {}, {}, hear));
  CHECK(said == std::string(300'000, '\0') + "why\n");
  said.clear();
  CHECK_FALSE(run({"echo fine >&2"}, "", {}, {}, hear));
  CHECK(said == "fine\n");
}

TEST_CASE("what a command leaves running is not waited for, and can go on to write",
          "[shell_command]") {
  const scratch work;
  const auto done = work.file("done");
  std::string said;
  CHECK_FALSE(run({"(cat \"$GO\"; echo late; echo late >&2; echo yes > \"$DONE\") > /dev/null & "
                   "echo early >&2"},
                  "", {{"GO", pipe_in(work)}, {"DONE", done}}, {},
                  [&said](std::string_view bytes) { said += bytes; }));
  CHECK(said == "early\n");
  put_content(work.file("go"), "now");
  for (int look = 0; look < 1'000 && content_of(done).empty(); ++look)
    ::usleep(10'000);
  CHECK(content_of(done) == "yes\n");
}

TEST_CASE("a command that takes too long is killed, with its children", "[shell_command]") {
  const scratch work;
  const auto pid_file = work.file("pid");
  const auto failed =
      run({"sleep 1000 & echo $! > \"$PID_FILE\"; wait", 300ms}, "", {{"PID_FILE", pid_file}});
  REQUIRE(failed);
  CHECK(failed->words == "took longer than 300ms");
  const auto child = std::stoi(content_of(pid_file));
  // Its parent is gone, so whoever adopted it has to take note before the number is free.
  bool gone = false;
  for (int look = 0; look < 1'000 && !gone; ++look) {
    const auto state = content_of("/proc/" + std::to_string(child) + "/stat");
    gone = state.empty() || state.find(") Z ") != std::string::npos;
    if (!gone)
      ::usleep(10'000);
  }
  CHECK(gone);
  CHECK_FALSE(run({"exit 0", 10s}, "", {}));
}
