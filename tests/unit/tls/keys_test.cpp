// A node's folder of certificates, and files with secrets.
#include "tls/keys.hpp"

#include "tests/support/certificates.hpp"
#include "tls/private_file.hpp"

#include <catch2/catch.hpp>

#include <unistd.h>

using namespace waybill;
using namespace waybill::test;

namespace {

std::string why_unusable(const tls::key_files& files) {
  const auto made = tls::make_keys(files, "depot-1", {});
  return made ? "" : made.error().detail;
}

} // namespace

TEST_CASE("a folder is taken as a whole, or refused with the file and what is wrong") {
  using Catch::Contains;
  const authority ca{"Nodes"}, other{"Others"};
  const auto good = ca.files_of("depot-1");
  const auto with = [&good](const std::string& name, const std::string& text) {
    auto files = good;
    files[name] = text;
    return why_unusable(files);
  };
  CHECK(why_unusable(good).empty());
  CHECK(why_unusable({}).empty());
  CHECK(with("users-ca.crt", other.own.chain).empty());
  CHECK(with("ca.crt", other.own.chain + ca.own.chain).empty());
  CHECK_THAT(with("node.key", good.at("node.key").substr(0, 90)),
             Contains("no complete, unencrypted private key"));
  CHECK_THAT(with("node.crt", good.at("node.crt").substr(0, 300)),
             Contains("node.crt has a certificate that is truncated"));
  CHECK_THAT(with("node.crt", ""), Contains("node.crt holds no certificate"));
  CHECK_THAT(with("node.key", other.own.key), Contains("belongs to another certificate"));
  CHECK_THAT(with("ca.crt", other.own.chain),
             Contains("signed by \"Nodes\", which is not in ca.crt"));
  CHECK_THAT(with("users-ca.crt", other.own.chain + ca.own.chain), Contains("their own CA"));
  CHECK_THAT(with("clients.crt", other.own.chain), Contains("and no clients.key"));
  CHECK_THAT(why_unusable(ca.files_of("depot-3")),
             Contains("certificate of depot-3, 127.0.0.1, and node.id is depot-1"));
}

TEST_CASE("users' CA may not be the nodes' second one either") {
  const authority ca{"Nodes"}, next{"Next"}, users{"Users"};
  auto files = ca.files_of("depot-1");
  files["ca.crt"] += next.own.chain;
  files["users-ca.crt"] = users.own.chain + next.own.chain;
  CHECK_THAT(why_unusable(files), Catch::Contains("their own CA"));
}

TEST_CASE("a secret is read as editors save it, and not from a file that everybody can read") {
  const auto file =
      std::filesystem::temp_directory_path() / ("waybill-secret-" + std::to_string(::getpid()));
  const auto read = [&file](std::string_view text, tls::readers who) {
    REQUIRE(tls::write_file(file, text, who));
    const auto found = tls::read_secret_file(file);
    std::filesystem::remove(file);
    return found ? *found : found.error().detail;
  };
  for (const auto* text :
       {"two words", "two words\n", "two words\r\n\r\n", "\xef\xbb\xbftwo words"})
    CHECK(read(text, tls::readers::group) == "two words");
  CHECK_THAT(read("canary", tls::readers::all),
             Catch::Contains("chmod o-rw") && !Catch::Contains("canary"));
  CHECK_THAT(read("one\ntwo\n", tls::readers::owner), Catch::Contains("on one line"));
  CHECK_THAT(read({"\xff\xfew\0b\0", 6}, tls::readers::owner), Catch::Contains("UTF-16"));
  CHECK(tls::read_secret_file(file).error().code == ec::not_found);
}
