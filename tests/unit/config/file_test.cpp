// The format of configuration files: what is read, and the sentence for everything that is not.
#include "config/config_file.hpp"

#include <catch2/catch.hpp>

#include <filesystem>
#include <fstream>
#include <random>
#include <string>

using namespace waybill;

namespace {

/// What is said about a text that must be refused.
std::string refusal_of_text(std::string_view text) {
  const auto read = parse_config_text(text, "f.ini");
  REQUIRE_FALSE(read);
  CHECK(read.error().code == ec::bad_argument);
  return read.error().detail;
}

/// The one value that a text sets.
written_value only_value(const std::string& value) {
  const auto read = parse_config_text("[net]\nlisten = " + value + "\n", "f.ini");
  INFO(value);
  REQUIRE(read);
  REQUIRE(read->size() == 1);
  return read->front().value;
}

} // namespace

TEST_CASE("a file is groups of keys, with comments and empty lines between", "[config]") {
  const auto read = parse_config_text("\xef\xbb\xbf; a comment\r\n"
                                      "# another\r\n"
                                      "[net] ; where clients are\r\n"
                                      "  listen=\"[::1]:0\";none\r\n"
                                      "\tallow-insecure\t=\ttrue ; yes\r\n"
                                      "[ node ]\n"
                                      "id = one\n"
                                      "[net]\n"
                                      "login-timeout = 5s",
                                      "f.ini");
  REQUIRE(read);
  REQUIRE(read->size() == 4);
  CHECK((*read)[0].key == "net.listen");
  CHECK((*read)[0].value.text == "[::1]:0");
  CHECK((*read)[0].value.quoted);
  CHECK((*read)[0].place == "f.ini:4");
  CHECK((*read)[1].key == "net.allow-insecure");
  CHECK((*read)[1].value.text == "true");
  CHECK_FALSE((*read)[1].value.quoted);
  CHECK((*read)[2].key == "node.id");
  CHECK((*read)[2].place == "f.ini:7");
  CHECK((*read)[3].key == "net.login-timeout");
  CHECK((*read)[3].value.text == "5s");
}

TEST_CASE("white space of other programs is white space", "[config]") {
  const auto read = parse_config_text("; old\r[node]\rid =\xc2\xa0one\xc2\xa0 \r", "f.ini");
  REQUIRE(read);
  REQUIRE(read->size() == 1);
  CHECK(read->front().value.text == "one");
  CHECK(read->front().place == "f.ini:3");
}

TEST_CASE("an empty file sets nothing", "[config]") {
  for (const auto* text : {"", "\n", "; nothing\n", "[net]", "  \r\n\t"}) {
    const auto read = parse_config_text(text, "f.ini");
    REQUIRE(read);
    CHECK(read->empty());
  }
}

TEST_CASE("a text in quotes keeps what stands in it", "[config]") {
  CHECK(only_value(R"("a ; b")").text == "a ; b");
  CHECK(only_value(R"("")").text.empty());
  CHECK(only_value(R"("a\\b\"c\n\r\t")").text == "a\\b\"c\n\r\t");
  CHECK(only_value(R"('sharing')").text == "sharing");
  CHECK(only_value(R"('a\b')").text == "a\\b");
  CHECK(only_value(R"(/var/lib/way bill ; here)").text == "/var/lib/way bill");
}

TEST_CASE("a line that is none is refused with its place and its text", "[config]") {
  CHECK(refusal_of_text("[net]\n\nlisten\n") ==
        "f.ini:3: 'listen' is neither [group], nor key = value, nor a comment after ; or #.");
  CHECK(refusal_of_text("[net]\n= 5\n").starts_with("f.ini:2: '= 5' is neither"));
  CHECK(refusal_of_text("[net]\nlis ten = 5\n").starts_with("f.ini:2: 'lis ten = 5' is neither"));
  CHECK(refusal_of_text("node { id = 5 }\n").starts_with("f.ini:1: 'node { id = 5 }' is neither"));
  CHECK(refusal_of_text(std::string(1'000, 'x')).size() < 200);
  CHECK(refusal_of_text("\x1b[31m") ==
        "f.ini:1: '?[31m' is neither [group], nor key = value, nor a "
        "comment after ; or #.");
}

TEST_CASE("what stands behind # is a comment, unless the key would take it", "[config]") {
  CHECK(only_value("127.0.0.1:7411 # here").text == "127.0.0.1:7411");
  CHECK(only_value("\"[::1]:0\" # here").text == "[::1]:0");
  const auto read = parse_config_text("[node] # one\nrack = a#1\nid = one\t# two\n"
                                      "[delivery]\nlease = 1h30m # long\n",
                                      "f.ini");
  REQUIRE(read);
  REQUIRE(read->size() == 3);
  CHECK((*read)[0].value.text == "a#1");
  CHECK((*read)[1].value.text == "one");
  CHECK((*read)[2].value.text == "1h30m");
  CHECK(refusal_of_text("[node]\ndata-dir = /srv/a # old\n") ==
        "f.ini:2: node.data-dir = '/srv/a # old' is ambiguous, because # may start a comment: put "
        "the "
        "value in quotes.");
  CHECK(
      refusal_of_text("[net]\nlisten = # none\n").starts_with("f.ini:2: net.listen has no value"));
}

TEST_CASE("a semicolon within a text is not taken for a comment", "[config]") {
  for (const std::string list : {"a:2181;b:2181", "a:2181; b:2181"})
    CHECK(refusal_of_text("[coordinator]\nservers = " + list)
              .starts_with("f.ini:2: coordinator.servers = '" + list + "' is ambiguous"));
  CHECK(parse_config_text("[node]\nid = one;\n[delivery]\nlease = 90s;long\n", "f.ini"));
  CHECK(parse_server_list("a:2181, b:2181") == std::vector<std::string>{"a:2181", "b:2181"});
}

TEST_CASE("a file that was saved as something else is refused by name", "[config]") {
  for (const auto text : {std::string_view{"\xff\xfe[\0n\0e\0t\0]\0\n\0", 14},
                          std::string_view{"\xfe\xff\0[\0n\0e\0t\0]\0\n", 14},
                          std::string_view{"[\0n\0e\0t\0]\0\n\0", 12}})
    CHECK(refusal_of_text(text) == "f.ini:1: it is UTF-16: save the file as UTF-8.");
  CHECK(refusal_of_text("[node]\ndata-dir = \xe2\x80\x9c/srv/a\xe2\x80\x9d\n")
            .ends_with("has typographic quotes: use \"."));
}

TEST_CASE("a value in an old code page is refused; a path and comments may have any bytes",
          "[config]") {
  CHECK(refusal_of_text("[node]\nrack = \"Zo\xeb\"\n") ==
        "f.ini:2: node.rack is not UTF-8: save the file as UTF-8, or convert it, as with `iconv -f "
        "WINDOWS-1252 -t UTF-8`.");
  const auto read = parse_config_text("; Zo\xeb\n[node]\ndata-dir = /srv/Zo\xeb ; Zo\xeb\n"
                                      "rack = Zo\xc3\xab\n",
                                      "f.ini");
  REQUIRE(read);
  CHECK((*read)[0].value.text == "/srv/Zo\xeb");
  CHECK((*read)[1].value.text == "Zo\xc3\xab");
}

TEST_CASE("a key outside of a group is refused, and a group is proposed", "[config]") {
  CHECK(refusal_of_text("listen = 5\n")
            .starts_with("f.ini:1: the key listen is outside any group: "));
  CHECK(refusal_of_text("net.listen = 5\n") ==
        "f.ini:1: the key net.listen is outside any group: put a line [net] or another "
        "group's before it.");
}

TEST_CASE("a key with a dot within a group is refused", "[config]") {
  CHECK(refusal_of_text("[net]\nnet.listen = 5\n") ==
        "f.ini:2: the key net.listen has a dot: within [net] a key is written without its group.");
}

TEST_CASE("a group that does not exist is refused, also when it is empty", "[config]") {
  CHECK(refusal_of_text("[nett]\n") == "f.ini:1: there is no group [nett]; did you mean [net]?");
  CHECK(refusal_of_text("[]\n").starts_with("f.ini:1: there is no group []"));
  CHECK(refusal_of_text("[net\n") == "f.ini:1: '[net' is not a complete [group] line.");
  CHECK(refusal_of_text("[net] listen = 5\n") ==
        "f.ini:1: '[net] listen = 5' is not a complete [group] line.");
}

TEST_CASE("a value that is missing or does not end is refused", "[config]") {
  CHECK(refusal_of_text("[net]\nlisten =\n") ==
        "f.ini:2: net.listen has no value; for an empty text write \"\".");
  CHECK(
      refusal_of_text("[net]\nlisten = ; none\n").starts_with("f.ini:2: net.listen has no value"));
  CHECK(refusal_of_text("[net]\nlisten = \"a\n") ==
        "f.ini:2: net.listen = '\"a' lacks its closing quote.");
  CHECK(refusal_of_text("[net]\nlisten = \"a\\") ==
        "f.ini:2: net.listen = '\"a\\' has an unknown escape: "
        "allowed are \\\\, \\\", \\n, \\r and \\t.");
  CHECK(refusal_of_text("[net]\nlisten = \"a\" b\n") ==
        "f.ini:2: net.listen = '\"a\" b' has text after its closing quote.");
  CHECK(refusal_of_text("[net]\nlisten = \"\\x\"\n").find("unknown escape") != std::string::npos);
}

TEST_CASE("a file that is missing, a directory or too long is refused by name", "[config]") {
  const auto missing = read_config_file("no/such.ini");
  REQUIRE_FALSE(missing);
  CHECK(missing.error().code == ec::not_found);
  CHECK(missing.error().detail == "the configuration file no/such.ini does not exist; use "
                                  "--config-file=FILE to select another one.");

  const auto scratch = std::filesystem::temp_directory_path() /
                       ("waybill-config-" + std::to_string(std::random_device{}()));
  std::filesystem::create_directory(scratch);
  const auto directory = read_config_file(scratch);
  REQUIRE_FALSE(directory);
  CHECK(directory.error().code == ec::bad_argument);
  CHECK(directory.error().detail ==
        "the configuration file " + scratch.string() + " cannot be read: it is a directory.");

  const auto file = scratch / "long.ini";
  std::ofstream{file} << std::string(config_file_bytes_max, '\n');
  CHECK(read_config_file(file));
  std::ofstream{file} << std::string(config_file_bytes_max + 1, '\n');
  const auto too_long = read_config_file(file);
  REQUIRE_FALSE(too_long);
  CHECK(too_long.error().detail.find("is longer than 1048576 bytes") != std::string::npos);

  std::filesystem::remove(file);
  std::filesystem::create_symlink(file, file); // a loop: neither missing nor readable
  const auto unreadable = read_config_file(file);
  REQUIRE_FALSE(unreadable);
  CHECK(unreadable.error().code == ec::bad_argument);
  CHECK(unreadable.error().detail.find(file.string() + " cannot be read: ") != std::string::npos);
  std::filesystem::remove_all(scratch);
}

TEST_CASE("bytes at random are read or refused with their place, never more", "[config]") {
  const auto seed = Catch::rngSeed();
  INFO("seed " << seed);
  std::mt19937 random{seed};
  constexpr std::string_view letters = "[]net.listen = \"'\\;\n\r\t\0\x7f\xff#0123s";
  for (int round = 0; round < 2'000; ++round) {
    std::string text = round % 2 == 0 ? "[net]\n" : "";
    for (std::size_t length = random() % 64; length > 0; --length)
      text += letters[random() % letters.size()];
    const auto read = parse_config_text(text, "f.ini");
    if (!read)
      CHECK(read.error().detail.starts_with("f.ini:"));
  }
}
