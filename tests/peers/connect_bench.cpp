// `waybill-connect-bench`: how long it takes until many clients are logged in that all come at
// once. One thread stands for all of them, and shares the machine with the node.
#include "net/waybill.capnp.h"
#include "tls/private_file.hpp"
#include "tls/stream.hpp"

#include <CLI/CLI.hpp>
#include <capnp/rpc-twoparty.h>

#include <cstdio>

namespace {

using namespace waybill;

struct crowd {
  kj::NetworkAddress& address;
  tls::context_ptr trusted; ///< null: plain
  std::string host, token;
  unsigned resumed = 0;
  std::vector<kj::Own<tls::stream>> lines{};
  std::vector<kj::Own<capnp::TwoPartyClient>> clients{}; ///< end before their lines

  kj::Promise<void> log_in(tls::stream& line) {
    auto& client = *clients.emplace_back(kj::heap<capnp::TwoPartyClient>(line));
    auto request = client.bootstrap().castAs<wire::Depot>().loginRequest();
    request.setSecret(token);
    request.setVersion(wire::PROTOCOL_VERSION);
    return request.send().then([](auto&& told) {
      KJ_REQUIRE(told.getOutcome().isOk(), told.getOutcome().getError().getDetail());
    });
  }

  kj::Promise<void> come() {
    return address.connect().then([this](kj::Own<kj::AsyncIoStream> socket) {
      auto& line = *lines.emplace_back(kj::heap<tls::stream>(kj::mv(socket)));
      if (!trusted)
        return log_in(line);
      return line.secure(std::make_unique<tls::session>(trusted, tls::expected{.name = host}))
          .then([this, &line](bool is_done) {
            KJ_REQUIRE(is_done, line.secured()->ended()->words);
            resumed += line.secured()->is_resumed() ? 1 : 0;
            return log_in(line);
          });
    });
  }

  /// As the library does when a node has pushed it out.
  kj::Promise<void> come_until_in(unsigned& repeats, unsigned left = 5) {
    return come().catch_([this, &repeats, left](kj::Exception&& why) -> kj::Promise<void> {
      ++repeats;
      if (left == 0)
        return kj::mv(why);
      return come_until_in(repeats, left - 1);
    });
  }
};

} // namespace

int main(int argc, char** argv) {
  std::string host = "127.0.0.1", secret_file, ca_file;
  unsigned port = 7411, count = 10'000;
  CLI::App app{"Logs many clients in at once, and prints how long that took, as JSON."};
  app.footer("Example: waybill-connect-bench --secret-file token --ca certs/ca.crt");
  app.add_option("--host", host)->capture_default_str();
  app.add_option("--port", port)->capture_default_str();
  app.add_option("--clients", count)->capture_default_str();
  app.add_option("--secret-file", secret_file, "Has a token")->required()->check(CLI::ExistingFile);
  app.add_option("--ca", ca_file, "With TLS, trusting this CA")->check(CLI::ExistingFile);
  CLI11_PARSE(app, argc, argv);
  const auto token = tls::read_secret_file(secret_file);
  const auto trusted = ca_file.empty()
                           ? tls::context_ptr{}
                           : tls::context::of_client({*tls::read_public_file(ca_file)}, {});
  if (!token || !trusted) {
    std::fprintf(stderr, "%s\n", (token ? trusted.error() : token.error()).detail.c_str());
    return 1;
  }
  auto io = kj::setupAsyncIo();
  auto address = io.provider->getNetwork().parseAddress(host, port).wait(io.waitScope);
  crowd all{*address, *trusted, host, *token};
  unsigned repeats = 0;
  all.come().wait(io.waitScope); // like clients that reconnect, the others have a session ticket
  const auto began = std::chrono::steady_clock::now();
  auto coming = kj::heapArrayBuilder<kj::Promise<void>>(count);
  while (coming.size() < count) {
    coming.add(all.come_until_in(repeats).eagerlyEvaluate(nullptr));
    if (coming.size() % 100 ==
        0) // each has a machine of its own, and waits for no other one's turn
      io.waitScope.poll();
  }
  kj::joinPromises(coming.finish()).wait(io.waitScope);
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
  std::printf("{\"clients\":%u,\"seconds\":%.3f,\"repeats\":%u,\"resumed\":%u}\n", count,
              took.count(), repeats, all.resumed);
  std::fflush(stdout);
  std::_Exit(0); // ten thousand goodbyes are nothing that is measured
}
