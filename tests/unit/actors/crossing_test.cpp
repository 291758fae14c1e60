// What crosses between nodes arrives whole: every message type through CAF's own writer and reader.
#include "actors/context.hpp"
#include "actors/figures/summary.hpp"
#include "actors/links/far_messages.hpp"
#include "actors/messages.hpp"
#include "actors/rules/cluster_version.hpp"
#include "actors/tie_members.hpp"

#include <catch2/catch.hpp>

#include <fstream>
#include <random>

#include <sys/resource.h>

using namespace waybill;

namespace {

struct system_config : caf::actor_system_config {
  system_config() { add_message_types<caf::id_block::waybill>(); }
};

// ---- Members of structs: those of the list, and those with an `inspect` of their own

template <class T>
constexpr std::size_t member_count = 0;
template <class Tag>
constexpr std::size_t member_count<tagged<Tag>> = 1;
template <>
constexpr std::size_t member_count<last_batch> = 3;
template <>
constexpr std::size_t member_count<partition_id> = 2;
template <>
constexpr std::size_t member_count<hash128> = 2;
template <>
constexpr std::size_t member_count<log_position> = 3;
template <>
constexpr std::size_t member_count<offset_range> = 2;
template <>
constexpr std::size_t member_count<tally> = 2;
/// By cluster version, the oldest first.
using member_counts = std::array<std::size_t, newest_cluster_version - oldest_cluster_version + 1>;
constexpr member_counts by_version(std::size_t now, std::size_t in_11 = 0) {
  return {in_11 > 0 ? in_11 : now, now};
}
template <class T>
constexpr member_counts member_counts_of = by_version(member_count<T>);
#define COUNT(type, count, ...)                                                                    \
  template <>                                                                                      \
  constexpr std::size_t member_count<type> = count;                                                \
  template <>                                                                                      \
  constexpr member_counts member_counts_of<type> = by_version(count __VA_OPT__(, ) __VA_ARGS__);
WAYBILL_CROSSING_STRUCTS(COUNT)
WAYBILL_CROSSING_FIGURES(COUNT)
#undef COUNT

template <class T>
concept plain_struct = member_count<T> >
0;
template <class T>
concept pointer_to_value = requires(T x) {
  typename T::element_type;
  *x;
  x.use_count();
};

template <class T>
bool same(const T& a, const T& b) {
  if constexpr (std::is_empty_v<T>) {
    return true;
  } else if constexpr (std::is_same_v<T, failure>) {
    return a.code == b.code && a.detail == b.detail && a.effect == b.effect && a.remedy == b.remedy;
  } else if constexpr (plain_struct<T>) {
    return [&]<std::size_t... I>(std::index_sequence<I...>) {
      const auto left = tie_members<member_count<T>>(a), right = tie_members<member_count<T>>(b);
      return (same(std::get<I>(left), std::get<I>(right)) && ...);
    }
    (std::make_index_sequence<member_count<T>>{});
  } else if constexpr (caf::detail::is_pair<T>::value) {
    return same(a.first, b.first) && same(a.second, b.second);
  } else if constexpr (caf::detail::is_iterable<T>::value && !std::is_same_v<T, std::string>) {
    return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                      [](const auto& x, const auto& y) { return same(x, y); });
  } else if constexpr (pointer_to_value<T> || requires { a.has_value(); }) {
    return a && b ? same(*a, *b) : !a && !b;
  } else {
    return a == b;
  }
}

/// Gives every member, however deep, a value that it does not have by itself.
class filler {
public:
  explicit filler(caf::strong_actor_ptr someone) : someone_{std::move(someone)} {}
  /// Fills only the members of that version, and no handles: their bytes differ in each process.
  explicit filler(std::uint32_t version) : version_{version} {}

  template <class T>
  void fill(T& x) {
    if constexpr (std::is_empty_v<T>)
      return;
    else if constexpr (std::is_same_v<T, failure>)
      fill_failure(x);
    else if constexpr (plain_struct<T>)
      fill_struct(x);
    else if constexpr (std::is_same_v<T, bool>)
      x = !x;
    else if constexpr (std::is_enum_v<T>)
      x = static_cast<T>(x == T{1} ? 2 : 1);
    else if constexpr (std::is_arithmetic_v<T>)
      x = static_cast<T>(++last_);
    else if constexpr (std::is_same_v<T, std::string>)
      x = "text " + std::to_string(++last_);
    else if constexpr (std::is_same_v<T, shared_bytes>)
      x = shared_bytes{"bytes " + std::to_string(++last_)};
    else if constexpr (std::is_same_v<T, caf::strong_actor_ptr> || caf::is_typed_actor<T>::value)
      x = caf::actor_cast<T>(someone_);
    else
      fill_standard(x);
  }

private:
  /// Neither its effect nor its remedy is the default of its code.
  void fill_failure(failure& x) {
    x = {ec::not_leader, {}, request_effect::not_applied, failure_remedy::wait};
    fill(x.detail);
  }
  template <class T>
  void fill_struct(T& x) {
    const T plain{};
    auto members = tie_members<member_count<T>>(x);
    const auto before = tie_members<member_count<T>>(plain);
    const auto count = member_counts_of<T>.at(version_ - oldest_cluster_version);
    [&]<std::size_t... I>(std::index_sequence<I...>) {
      ((I < count ? fill(std::get<I>(members)) : void()), ...);
      if (someone_)
        CHECK((!same(std::as_const(std::get<I>(members)), std::get<I>(before)) && ...));
    }
    (std::make_index_sequence<member_count<T>>{});
  }
  template <class Rep, class Period>
  void fill_standard(std::chrono::duration<Rep, Period>& x) {
    x = std::chrono::duration<Rep, Period>{++last_};
  }
  void fill_standard(wall_time& x) { x = wall_time{milliseconds{++last_}}; }
  template <class T>
  void fill_standard(std::optional<T>& x) {
    fill(x.emplace());
  }
  template <class A, class B>
  void fill_standard(std::pair<A, B>& x) {
    fill(x.first);
    fill(x.second);
  }
  template <class T>
  void fill_standard(std::vector<T>& x) {
    x.resize(2);
    for (auto& each : x)
      fill(each);
  }
  template <class T, std::size_t Size>
  void fill_standard(std::array<T, Size>& x) {
    for (auto& each : x)
      fill(each);
  }
  template <class K, class V>
  void fill_standard(std::map<K, V>& x) {
    for (int i = 0; i < 2; ++i) {
      K key{};
      fill(key);
      fill(x[key]);
    }
  }
  template <class T>
  void fill_standard(std::shared_ptr<const T>& x) {
    const auto filled = std::make_shared<T>();
    fill(*filled);
    x = filled;
  }

  caf::strong_actor_ptr someone_;
  std::uint32_t version_ = newest_cluster_version;
  std::int64_t last_ = 1'000;
};

/// A type that crosses. Its messages hold one value.
struct crossing_type {
  const char* name;
  caf::message (*plain)();
  caf::message (*filled)(filler&);
  bool (*same)(const caf::message&, const caf::message&);
};
template <class T>
constexpr crossing_type crossing_type_of{
    caf::type_name<T>::value, [] { return caf::make_message(T{}); },
    [](filler& with) {
      T x{};
      with.fill(x);
      return caf::make_message(std::move(x));
    },
    [](const caf::message& a, const caf::message& b) {
      return a.match_elements<T>() && b.match_elements<T>() && same(a.get_as<T>(0), b.get_as<T>(0));
    }};

template <long... Ids>
std::vector<crossing_type> types_of(caf::detail::int_list<Ids...>) {
  return {crossing_type_of<typename caf::type_by_id<Ids>::type>...};
}
std::vector<crossing_type> crossing_types() {
  using block = caf::id_block::waybill;
  return types_of(caf::detail::il_range<block::begin, block::end>::type{});
}

/// A node's messages, written and read. By the message's own functions: where CAF calls them, it
/// loses their errors.
struct node {
  caf::error read(const std::vector<char>& bytes, caf::message& into) {
    caf::binary_deserializer source{system, bytes};
    if (auto why = into.load(source))
      return why;
    return source.remaining() == 0 ? caf::none : caf::make_error(caf::sec::invalid_argument);
  }
  std::vector<char> write(const caf::message& m) {
    std::vector<char> bytes;
    caf::binary_serializer sink{system, bytes};
    REQUIRE(m.save(sink) == caf::none);
    return bytes;
  }

  system_config config;
  caf::actor_system system{config};
  caf::scoped_actor someone{system};
  filler fill{caf::actor_cast<caf::strong_actor_ptr>(someone)};
};

/// The type's name and, in hexadecimal, a message of it on a link of that version.
std::string sample_line(node& here, const crossing_type& type, std::uint32_t version) {
  filler fill{version};
  link_message sent;
  far_writer writer{here.system.dummy_execution_unit(), sent, version};
  REQUIRE(type.filled(fill).save(writer) == caf::none);
  constexpr std::string_view digits = "0123456789abcdef";
  auto line = std::string{type.name} + " ";
  for (const char each : sent.bytes) {
    line += digits[static_cast<unsigned char>(each) / 16];
    line += digits[static_cast<unsigned char>(each) % 16];
  }
  return line;
}

/// The lines of a version's sample, by the name of their type.
std::map<std::string, std::string> sample_lines(std::uint32_t version) {
  std::ifstream file{WAYBILL_SAMPLES "/links-" + std::to_string(version) + ".txt"};
  std::map<std::string, std::string> lines;
  for (std::string line; std::getline(file, line);)
    lines[line.substr(0, line.find(' '))] = line;
  return lines;
}

// ---- Interfaces

template <class T>
constexpr bool can_cross = std::is_void_v<T> || (caf::has_type_id<T>::value &&
                                                 !caf::allowed_unsafe_message_type<T>::value);

/// Whether all that such a message and its answer hold can cross; true of one that begins with an
/// atom of `Local`: it is sent within a node alone. So is a batch with a ticket for the node's
/// memory.
template <class... Local, class Atom, class... In, class... Out>
constexpr bool
crosses(caf::typed_mpi<caf::detail::type_list<Atom, In...>, caf::output_tuple<Out...>>*) {
  return (std::is_same_v<Atom, Local> || ...) || (std::is_same_v<In, ticket_ptr> || ...) ||
         ((can_cross<In> && ...) && (can_cross<Out> && ...));
}
template <class... Local, class... Messages>
constexpr bool all_cross(caf::typed_actor<Messages...>*) {
  return (crosses<Local...>(static_cast<Messages*>(nullptr)) && ...);
}
template <class Actor, class... Local>
constexpr bool crossing_interface = all_cross<Local...>(static_cast<Actor*>(nullptr));

static_assert(crossing_interface<publisher_actor>);
static_assert(crossing_interface<receiver_actor>);
static_assert(crossing_interface<peer_actor>);
static_assert(crossing_interface<peer_relay_actor>);
static_assert(crossing_interface<replica_follower_actor, atom::basis, atom::tick, atom::stop>);
static_assert(crossing_interface<partition_leader_actor, atom::carried, atom::basis, atom::peer,
                                 atom::fetch, atom::retain, atom::tick, atom::stop>);
static_assert(crossing_interface<link_supervisor_actor, atom::changed, atom::session, atom::peer,
                                 atom::tick>);

} // namespace

TEST_CASE("a message that crosses arrives with every member as it was") {
  node here;
  for (const auto& type : crossing_types()) {
    INFO(type.name);
    for (const auto& sent : {type.filled(here.fill), type.plain()}) {
      caf::message arrived;
      REQUIRE(here.read(here.write(sent), arrived) == caf::none);
      CHECK(type.same(arrived, sent));
    }
  }
}

TEST_CASE("every message has the bytes that are checked in for each cluster version") {
  node here;
  for (auto version = oldest_cluster_version; version <= newest_cluster_version; ++version) {
    INFO("cluster version " << version);
    auto samples = sample_lines(version);
    CHECK_FALSE(samples.empty());
    for (const auto& type : crossing_types()) {
      const auto sample = samples.extract(type.name);
      if (!sample && version < newest_cluster_version)
        continue; // the type is newer than that version
      if (const auto line = sample_line(here, type, version); !sample || sample.mapped() != line)
        FAIL_CHECK("the sample lacks this line:\n" << line);
    }
    for (const auto& [name, line] : samples)
      FAIL_CHECK(name << " no longer crosses");
  }
}

TEST_CASE("an error of 0.3.0 with only a sentence has the defaults of its code") {
  const auto back = to_failure(caf::make_error(ec::not_leader, std::string{"it has moved"}));
  CHECK(back.detail == "it has moved");
  CHECK(back.effect == request_effect::unknown);
  CHECK(back.remedy == failure_remedy::find_leader);
}

TEST_CASE("an error states even a default effect, or 0.3.0 would infer one from the sentence") {
  const auto sent = to_error({ec::not_leader, "this leader of orders/0 has stopped; repeat"});
  CHECK((sent.context().match_elements<std::string, std::uint32_t, std::uint32_t>()));
}

TEST_CASE("a message that was cut short anywhere is an error") {
  node here;
  for (const auto& type : crossing_types()) {
    INFO(type.name);
    auto bytes = here.write(type.filled(here.fill));
    std::size_t taken = 0;
    while (!bytes.empty()) {
      bytes.pop_back();
      caf::message arrived;
      // Of its own size, so that a sanitizer sees who reads behind its end.
      taken += here.read(std::vector<char>{bytes}, arrived) == caf::none;
    }
    CHECK(taken == 0);
  }
}

TEST_CASE(
    "damaged bytes are an error or another message, and take no memory that a length asks for") {
  const auto seed = Catch::rngSeed();
  INFO("seed " << seed);
  std::mt19937 random{seed};
  const auto kilobytes_at_most = [] {
    rusage used{};
    getrusage(RUSAGE_SELF, &used);
    return used.ru_maxrss;
  };
  node here;
  const auto before = kilobytes_at_most();
  for (const auto& type : crossing_types()) {
    const auto whole = here.write(type.filled(here.fill));
    for (int round = 0; round < 200; ++round) {
      auto bytes = whole;
      const auto place = random() % bytes.size();
      // A length of 4 GiB is ff ff ff ff 0f.
      for (std::size_t i = 0, width = 1 + random() % 5; i < width && place + i < bytes.size(); ++i)
        bytes[place + i] = static_cast<char>(round % 2 ? random() : i == 4 ? 0x0f : 0xff);
      caf::message arrived;
      static_cast<void>(here.read(bytes, arrived));
    }
  }
  CHECK(kilobytes_at_most() - before < 512 * 1024); // a sanitizer keeps for a while what was freed
}

TEST_CASE("an enumerator that there is not is an error, but for the code of a failure") {
  node here;
  caf::message arrived;
  settle_request wrong;
  wrong.kind = settle_kind{77};
  CHECK(here.read(here.write(caf::make_message(wrong)), arrived) == caf::sec::invalid_argument);
  settle_outcome newer;
  newer.why.code = ec{200};
  REQUIRE(here.read(here.write(caf::make_message(settle_outcomes{newer})), arrived) == caf::none);
  CHECK(arrived.get_as<settle_outcomes>(0).front().why.code == ec{200});
}
