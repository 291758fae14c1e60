// A client's own books: sums by block that survive a crash, and what they say of an honest client.
#include "client_fixture.hpp"
#include "net/client/own_books.hpp"

#include <catch2/catch.hpp>

#include <sys/stat.h>

#include <filesystem>
#include <fstream>

using namespace waybill;
using namespace waybill::testing;

namespace {

constexpr auto block = own_sums::block_messages;

offset_range offsets(std::uint64_t first, std::uint64_t end) {
  return {message_offset{first}, message_offset{end}};
}

/// A file that is gone with its test.
struct temporary_file {
  temporary_file() {
    std::string name = (std::filesystem::temp_directory_path() / "waybill-ledger-XXXXXX").string();
    REQUIRE(::mkdtemp(name.data()) != nullptr);
    folder = name;
  }
  ~temporary_file() { std::filesystem::remove_all(folder); }
  [[nodiscard]] std::string path() const { return (folder / "own.ledger").string(); }
  std::filesystem::path folder;
};

} // namespace

TEST_CASE("a client's own sums are kept by block, and come back from their text as they were") {
  own_sums sums;
  sums.add({"orders", 3, {}, 7, 0}, offsets(block - 2, 2 * block + 1));
  sums.add({"orders", 3, "billing", 0, 0}, offsets(5, 9));
  REQUIRE(sums.all.size() == 4);
  const auto& first = sums.all.at({"orders", 3, {}, 7, 0});
  CHECK(first.messages == tally_of(offsets(block - 2, block)));
  CHECK(first.last == message_offset{block - 1});
  CHECK(sums.all.at({"orders", 3, {}, 7, 2}).messages == 1);
  const auto read = own_sums::parse(sums.to_text());
  REQUIRE(read);
  CHECK(read->all == sums.all);
  auto elsewhere = "\xef\xbb\xbf" + sums.to_text(); // saved by another program
  for (std::size_t at = 0; (at = elsewhere.find('\n', at)) != std::string::npos; at += 2)
    elsewhere.insert(at, "\r");
  const auto again = own_sums::parse(elsewhere + "\r\n");
  REQUIRE(again);
  CHECK(again->all == sums.all);
  for (const auto* const strange :
       {"", "waybill ledger, version 2\n", "waybill ledger, version 1\nconfirmed orders 3\n",
        "waybill ledger, version 1\nlost orders 3 7 0 1 1 1\n"})
    CHECK_FALSE(own_sums::parse(strange));
}

TEST_CASE("a ledger goes on with what an earlier process has left, and never with something else") {
  const temporary_file file;
  const own_sums::place where{"orders", 0, {}, 1, 0};
  const auto silent = [](const std::string&) {};
  { own_books{file.path(), silent}.add(where, offsets(0, 10)); }
  std::ofstream{file.path() + ".new"} << "half a led"; // a crash while it was written anew
  { own_books{file.path(), silent}.add(where, offsets(10, 15)); }
  const auto read = own_sums::read(file.path());
  REQUIRE(read);
  CHECK(read->all.at(where).messages == tally_of(offsets(0, 15)));
  std::ofstream{file.path()} << "a letter to somebody\n";
  CHECK_THROWS_AS((own_books{file.path(), silent}), client_error);
  CHECK_THROWS_AS((own_books{"/nowhere/at/all", silent}), client_error);
}

TEST_CASE("a ledger is kept by one client at a time, whatever it is called by") {
  const temporary_file file;
  const own_sums::place where{"orders", 0, {}, 1, 0};
  const auto silent = [](const std::string&) {};
  const auto link = (file.folder / "link").string();
  std::filesystem::create_symlink("own.ledger", link);
  {
    own_books first{file.path(), silent};
    first.add(where, offsets(0, 10));
    CHECK_THROWS_WITH((own_books{file.path(), silent}), Catch::Contains("in use"));
    CHECK_THROWS_WITH((own_books{link, silent}), Catch::Contains("in use"));
  }
  { own_books{link, silent}.add(where, offsets(10, 15)); }
  const auto read = own_sums::read(file.path());
  REQUIRE(read);
  CHECK(read->all.at(where).messages == tally_of(offsets(0, 15)));
}

TEST_CASE("why a ledger cannot be kept, or read, is told") {
  const temporary_file file;
  const auto said_of = [](const std::string& path) -> std::string {
    try {
      const own_books books{path, [](const std::string&) {}};
    } catch (const client_error& e) {
      return e.what();
    }
    return {};
  };
  std::ofstream{file.folder / "empty"};
  REQUIRE(::mkfifo((file.folder / "pipe").c_str(), 0600) == 0);
  for (const auto* const strange : {"", "empty", "pipe"}) {
    CAPTURE(strange);
    CHECK_THAT(said_of((file.folder / strange).string()),
               Catch::Contains("is not a Waybill ledger"));
  }
  CHECK_THAT(said_of((file.folder / "no" / "folder").string()),
             Catch::Contains("No such file or directory"));
  CHECK_THAT(own_sums::read(file.folder.string()).error().detail,
             Catch::Contains("Is a directory"));

  const auto heard = new_notes();
  {
    own_books books{file.path(), [&](const std::string& line) { heard->add(line); }};
    books.add({"orders", 0, {}, 1, 0}, offsets(0, 10));
    REQUIRE(books.save());
    CHECK(own_sums::read(file.path())->all.size() == 1); // it does not wait for its turn
    std::filesystem::remove_all(file.folder);
    CHECK(books.save()); // nothing new
    books.add({"orders", 0, {}, 1, 0}, offsets(10, 20));
    CHECK_FALSE(books.save());
  }
  CHECK(heard->count("cannot be written: No such file or directory") > 0);
}

TEST_CASE("a ledger has each message that was confirmed, and each ack that was committed, once") {
  const temporary_file file;
  fake_depot depot{{.topics = {{"orders", 1}}}};
  auto options = quick();
  options.ledger = file.path();
  {
    client c{depot.address(), options};
    auto p = c.producer("orders", patient());
    for (const auto& each : numbered("m", 50))
      p.send(each);
    auto from = c.subscribe("orders", "billing");
    for (int i = 0; i < 30; ++i)
      from.ack(*from.next(10'000ms));
    from.flush();
  }
  const auto read = own_sums::read(file.path());
  REQUIRE(read);
  tally confirmed, acked;
  for (const auto& [where, sum] : read->all)
    (where.group.empty() ? confirmed : acked) += sum.messages;
  CHECK(confirmed == tally_of(offsets(0, 50)));
  CHECK(acked == tally_of(offsets(0, 30)));
}

TEST_CASE("a batch that an earlier process has sent is not counted again in its ledger") {
  const temporary_file file;
  fake_depot depot{{.topics = {{"orders", 1}}}};
  depot.at_publish({{.what = reaction::kind::drop_after}}); // sent again in one life, it counts
  auto options = quick();
  options.ledger = file.path();
  auto named = patient();
  named.name = "till";
  for (std::uint64_t batches : {2, 3}) { // the second process goes through its input once more
    client c{depot.address(), options};
    auto p = c.producer("orders", named);
    for (std::uint64_t number = 1; number <= batches; ++number)
      p.send_numbered(0, batch_number{number}, {{.body = std::to_string(number)}},
                      [](const result<std::vector<receipt>>& r) { CHECK(r); });
    p.flush();
  }
  const auto read = own_sums::read(file.path());
  REQUIRE(read);
  REQUIRE(read->all.size() == 1);
  CHECK(read->all.begin()->second.messages == tally_of(offsets(0, 3)));
}
