// SCRAM's messages and stored verifiers. tests/kafka/logins_test.py has real clients.
#include "actors/access/scram.hpp"
#include "actors/access/user_records.hpp"
#include "storage/model/encodings.hpp"

#include <catch2/catch.hpp>

namespace waybill::scram_tests {

result<scram_exchange> begun(const std::string& message) {
  return scram_exchange::begin(scram_mechanism::sha_256, message);
}

std::string nonce_of(const scram_exchange& exchange) {
  return exchange.server_first().substr(0, exchange.server_first().find(','));
}

TEST_CASE("a token without verifiers gets them, and they survive in the user's record") {
  const secret token{"wb_example"};
  user shop{.name = "shop",
            .serial = 2,
            .tokens = {{"a", "other", "00"}, {"b", "ci", token_hash(token)}}};
  add_scram_verifiers(shop, token);
  CHECK(shop.tokens[0].scram[0].empty());
  // Computed with Python's hashlib. If it changes, no stored verifier fits any more.
  CHECK(shop.tokens[1].scram[0] ==
        "RwH+SurN2TXNpXXLVSJbJei9EPjhS6VEz1K6WhhUXdaL1KiStdyb2djgjDOWwo3wfnFX4wUuIL1AfbeILUe7zA==");
  user_table users;
  REQUIRE(read_record(std::string{user_prefix} + "shop", to_text(shop), users));
  CHECK(*users.find("shop") == shop);

  auto exchange = *begun("n,,n=shop,r=abc");
  const std::size_t proof_bytes = GENERATE(0, 31, 32, 64);
  REQUIRE(exchange.read_proof("c=biws," + nonce_of(exchange) +
                              ",p=" + base64(std::string(proof_bytes, '\0'))));
  CHECK_FALSE(exchange.proved_token(users));
}

TEST_CASE("a first SCRAM message is taken only if it is well-formed and asks for nothing more") {
  for (const auto* good : {"n,,n=shop,r=abc", "y,a=shop,n=shop,r=abc", "n,,n=shop,r=abc,more=1"})
    CHECK(begun(good)->user_name() == "shop");
  for (const auto* bad : {"", "n", "n,,n=shop", "p=tls-unique,,n=shop,r=abc",
                          "n,a=anna,n=shop,r=abc", "n,,m=1,n=shop,r=abc"})
    CHECK_FALSE(begun(bad));
  CHECK_FALSE(begun("n,,n=shop,r=" + std::string(2'000, 'x')));
}

TEST_CASE("a final SCRAM message must repeat the header and the nonce of its own exchange") {
  auto exchange = *begun("n,,n=shop,r=abc");
  const auto nonce = nonce_of(exchange);
  CHECK(nonce.starts_with("r=abc"));
  CHECK_FALSE(exchange.read_proof("c=biws," + nonce));
  CHECK_FALSE(exchange.read_proof("c=eSws," + nonce + ",p=AAAA"));
  CHECK_FALSE(exchange.read_proof("c=biws," + nonce_of(*begun("n,,n=shop,r=abc")) + ",p=AAAA"));
  CHECK(exchange.read_proof("c=biws," + nonce + ",p=AAAA"));
}

} // namespace waybill::scram_tests
