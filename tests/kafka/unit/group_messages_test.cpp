// Names and records of Kafka's groups, and the versions of their APIs that Debian's clients lack.
#include "net/kafka/rules/group_messages.hpp"

#include <catch2/catch.hpp>

namespace waybill::kafka {
namespace {

using namespace std::string_view_literals;

/// Also checks that no shorter input is accepted.
group_request whole_group_request(api key, std::int16_t version, std::string_view bytes) {
  group_request request;
  for (std::size_t size = 0; size <= bytes.size(); ++size) {
    reader in{bytes.substr(0, size), {version, true}};
    request = read_group_request(key, in);
    REQUIRE(in.good() == (size == bytes.size()));
  }
  return request;
}

TEST_CASE("Each group id has a valid name of its own") {
  CHECK(group_name_of("billing") == "billing");
  CHECK(group_name_of("a b").starts_with("kafka.a_b."));
  CHECK(group_name_of("a b") != group_name_of("a/b"));
  for (const auto& id : std::vector<std::string>{"", ".x", std::string(1'000, 'x')}) {
    CHECK(is_valid_name(group_name_of(id)));
    CHECK(group_key_of(group_name_of(id)) == group_key_of(id));
  }
}

TEST_CASE("A group's record is read whole or not at all, and a backup has no members") {
  const auto record = encode_group({"g",
                                    "consumer",
                                    {"t"},
                                    "node",
                                    7,
                                    group_phase::stable,
                                    3,
                                    "range",
                                    "m",
                                    {{"m", {.protocols = {{"range", "x"}}}}}});
  CHECK(encode_group(decode_group(record).value()) == record);
  for (std::size_t size = 0; size < record.size(); ++size)
    CHECK(!decode_group(record.substr(0, size)));
  CHECK(group_for_backup(record) == encode_group({"g", "consumer", {"t"}}));
}

TEST_CASE("Topics are found in subscriptions and assignments") {
  CHECK(topics_named_in("\0\3\0\0\0\2\0\1t\0\1/more"sv) == topic_names{"t"});
  CHECK(topics_named_in("\0\0\0\0\0\2\0\1t"sv).empty());
  CHECK(topics_named_in("\0\0\0\0\0\2\0\1t\0\0\0\1\0\0\0\7\0\1u\0\0\0\0"sv,
                        consumer_bytes::assignment) == topic_names{"t", "u"});
}

TEST_CASE("The newest group requests are read to their last byte") {
  CHECK(whole_group_request(api::find_coordinator, 4, "\0\3\2g\2h\0"sv).groups.at(1).id == "h");
  CHECK(whole_group_request(api::join_group, 9, "\2g\0\0\0\1\0\0\0\2\2m\2i\2c\2\2r\2x\0\2y\0"sv)
            .member.joining.protocols.at(0) == named_bytes{"r", "x"});
  CHECK(whole_group_request(api::sync_group, 5, "\2g\0\0\0\1\2m\0\2c\2r\2\2m\2x\0\0"sv)
            .member.protocol == "r");
  CHECK(
      whole_group_request(api::leave_group, 5, "\2g\2\1\2i\2y\0\0"sv).leaving.at(0).who.instance ==
      "i");
  const auto fetch =
      whole_group_request(api::offset_fetch, 8, "\3\2g\0\0\2h\2\2t\2\0\0\0\5\0\0\1\0"sv);
  CHECK((fetch.requires_stable && fetch.groups.at(0).wants_all_topics));
  CHECK(fetch.groups.at(1).topics.at(0).partitions.at(0).partition == 5);
  const auto list = whole_group_request(api::list_groups, 4, "\2\7STABLE\0"sv);
  CHECK((list.lists(group_phase::stable) && !list.lists(group_phase::empty)));
}

TEST_CASE("DescribeGroups names the allowed operations only on request") {
  writer asked{{3}}, unasked{{3}};
  const std::vector<described_group> one(1);
  write_describe_groups(asked, whole_group_request(api::describe_groups, 5, "\2\2g\1\0"sv), one);
  write_describe_groups(unasked, {}, one);
  CHECK(asked.take().ends_with("\0\0\1\0"sv));
  CHECK(unasked.take().ends_with("\200\0\0\0"sv));
}

TEST_CASE("The newest group responses have their fields in order") {
  writer found{{4, true}}, joined{{9, true}}, fetched{{8, true}};
  write_find_coordinator(found, {{"g", {}, {.id = 1, .host = "h", .port = 7}}});
  CHECK(found.take() == "\0\0\0\0\2\2g\0\0\0\1\2h\0\0\0\7\0\0\0\0\0"sv);
  write_join_group(joined, {error::none, "m", 3, "c", "r", "l", {{"m", "", "x"}}, true});
  CHECK(joined.take() == "\0\0\0\0\0\0\0\0\0\3\2c\2r\2l\1\2m\2\2m\0\2x\0\0"sv);
  write_offset_fetch(fetched, {{"g", {{"t", {{1, 5, "x"}}}}}});
  CHECK(fetched.take() ==
        "\0\0\0\0\2\2g\2\2t\2\0\0\0\1\0\0\0\0\0\0\0\5\377\377\377\377\2x\0\0\0\0\0\0\0\0"sv);
}

} // namespace
} // namespace waybill::kafka
