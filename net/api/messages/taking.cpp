// A take: a session of its own fetches messages, has their leases lent to a borrower, and ends.
#include "actors/rules/delivery/offset_set.hpp"
#include "net/admin/message_json.hpp"
#include "net/api/messages/operations.hpp"
#include "net/api/messages/session_line.hpp"
#include "storage/model/records_codec.hpp"
#include "tls/authority.hpp"

#include <thread>

namespace waybill::api {

namespace {

/// How often a take that waits looks whether its client and its node are still there.
constexpr milliseconds look_around_every{100};
/// A take that has a message asks for further ones so long.
constexpr milliseconds gather_max{250};

/// `random_text` has almost six bits a letter.
std::uint64_t random_number() { return hash_of(tls::random_text(22)).low; }

milliseconds wait_of(const call& c) {
  const auto wait = c.span("wait").value_or(milliseconds{0});
  if (const auto most = c.node().node->bounds.http.wait_max; wait > most)
    throw bad_argument("`wait` must be at most " + to_string(limit_value{most}) +
                       " (http.wait-max): use a shorter wait, and poll again");
  return wait;
}

template <class T>
T or_problem(result<T> value) {
  if (!value)
    throw problem{value.error()};
  return *std::move(value);
}

/// Reads the batch of a chunk once for all its messages.
class chunk_reader {
public:
  browsed_message read(const session_line::delivery& what) {
    if (std::exchange(of_, what.of) != what.of) {
      messages_ = or_problem(read_batch(of_->batch.view()));
      times_ = or_problem(times_of(of_->batch.view(), message_offset{}, of_->published));
    }
    const auto& m = messages_.at(what.which.position);
    const auto times = times_[message_offset{what.which.position}];
    return {of_->partition,
            what.which.offset,
            of_->published,
            std::string{m.key},
            {m.headers.begin(), m.headers.end()},
            std::string{m.body},
            times.not_before,
            times.expires};
  }

private:
  std::shared_ptr<const chunk> of_;
  std::vector<message_view> messages_;
  timed_messages times_;
};

class one_take {
public:
  one_take(const message_desk& desk, const call& c, need on)
      : desk_{desk}, call_{c}, on_{std::move(on)}, bounds_{c.node().node->bounds},
        most_{c.count("max")}, wait_{wait_of(c)}, lease_{lease_span(c, "lease")}, line_{c.node()} {}

  json run() {
    const auto until = from_now(wait_);
    for (const auto level = from_now(charge_delivered(call_, 0)); !has_passed(level) && goes_on();)
      std::this_thread::sleep_until(std::min(level, from_now(look_around_every)));
    subscribe();
    const auto trouble = gather();
    if (trouble && line_.arrived().empty() && (has_passed(until) || !retry_can_help(trouble->code)))
      throw problem{*trouble};
    await_first(until);
    auto messages = goes_on() ? lend() : json::array();
    if (!trouble) // what is left over is free before the client can ask again
      (void)line_.await<done>(line_.send(atom::close_v), from_now(gather_max));
    return messages;
  }

private:
  /// @returns false: the client has gone
  [[nodiscard]] bool goes_on() const {
    if (desk_.is_stopping)
      throw problem{{ec::stopping, "the node is stopping; try another node, or try again later"}};
    return !call_.request().from.has_gone();
  }

  [[nodiscard]] std::string consumer_name() const {
    const auto& by = *call_.by();
    return call_.text("consumer").value_or(by.who().user + " at " + by.address() + " over HTTP");
  }

  void subscribe() {
    joined_ = or_problem(
        line_.subscribe({.subscription = {},
                         .topic = on_.topic,
                         .group = on_.group,
                         .consumer = consumer_name(),
                         .credit_messages = 1,
                         .credit_bytes = 1,
                         .is_paused = true,
                         .first_asked = static_cast<std::uint32_t>(borrower_.value >> 33)},
                        from_now(commit_patience)));
  }

  /// Asks the leaders for what is ready now. @returns why one could not say
  std::optional<failure> gather() {
    auto until = from_now(commit_patience);
    for (std::uint64_t count = 0;
         count < most_ && line_.bytes_arrived() < bounds_.net.batch_bytes_max && !has_passed(until);
         ++count) {
      const auto told = line_.await<taken_message>(line_.send(atom::take_v), until);
      if (!told)
        return told.error();
      if (!told->offset)
        break;
      until = std::min(until, from_now(gather_max));
    }
    return std::nullopt;
  }

  /// Every partition gets credit, so that the first message comes at once, wherever it arrives.
  void await_first(due_time until) {
    if (has_passed(until) || !line_.arrived().empty())
      return;
    const auto listed = call_.by()->list_as("waiting take");
    listed->subscribe(0, {on_.topic, on_.group, consumer_name(), most_});
    const auto credit = std::min(std::max<std::uint64_t>(most_, joined_.partitions),
                                 bounds_.delivery.credit_messages_max);
    line_.send(atom::credit_v, static_cast<std::uint32_t>(credit),
               std::min(bounds_.net.batch_bytes_max, bounds_.delivery.credit_bytes_max));
    while (!has_passed(until) && goes_on())
      if (or_problem(line_.await_arrival(std::min(until, from_now(look_around_every)))))
        return;
  }

  /// By partition: as many of the messages that came as the client wants.
  [[nodiscard]] std::map<std::uint32_t, offset_set> chosen() const {
    std::map<std::uint32_t, offset_set> all;
    std::uint64_t count = 0, bytes = 0;
    for (const auto& [place, each] : line_.arrived()) {
      if (count++ == most_ || bytes >= bounds_.net.batch_bytes_max)
        break;
      bytes += each.which.bytes;
      all[place.first].add(just(place.second));
    }
    return all;
  }

  /// @returns by partition, the messages that the borrower holds now
  std::map<std::uint32_t, offset_set> lent() {
    auto wanted = chosen();
    std::map<std::uint32_t, call_id> calls;
    for (const auto& [partition, offsets] : wanted)
      calls[partition] = line_.send(
          atom::settle_v, partition,
          settle_request{0, {}, settle_kind::lend, offsets.ranges(), lease_, {}, borrower_});
    const auto until = from_now(commit_patience);
    for (const auto& [partition, asked] : calls) {
      const auto told = line_.await<settle_outcome>(asked, until);
      if (const auto& why = told ? told->why : told.error(); why.code != ec::none) {
        wanted.erase(partition);
        if (wanted.empty())
          throw problem{why};
        continue;
      }
      for (const auto& each : told->lost)
        wanted[partition].remove(each);
    }
    return wanted;
  }

  json lend() {
    call_.by()->require(on_); // a grant may go during the wait
    // The leases begin after this moment, so none ends before `ends`.
    const auto ends = iso_time(tls::time_now() + lease_.value_or(joined_.lease));
    auto held = lent();
    auto messages = json::array();
    std::uint64_t bytes = 0;
    chunk_reader reader;
    for (const auto& [place, each] : line_.arrived()) {
      if (!held[place.first].contains(place.second))
        continue;
      auto object = admin::message_json(on_.topic, reader.read(each));
      object["attempt"] = each.which.attempt;
      object["lease"] = lease_text({place.first, place.second, borrower_});
      object["until"] = ends;
      messages.push_back(std::move(object));
      bytes += each.which.bytes;
    }
    charge_delivered(call_, bytes);
    return messages;
  }

  const message_desk& desk_;
  const call& call_;
  const need on_;
  const limits& bounds_;
  const std::uint64_t most_;
  const milliseconds wait_;
  const std::optional<milliseconds> lease_;
  const consumer_id borrower_{random_number()};
  session_line line_;
  subscribed joined_;
};

} // namespace

reply take_messages(message_desk& desk, const call& c) {
  const need on{need::kind::consume, c.name("topic"), c.name("group")};
  desk.usage.admit(c, on);
  if (!c.node().shows_bodies)
    throw problem{
        {ec::not_allowed,
         "this node shows no messages over HTTP (http.bodies = false): consume with a client"}};
  return json{{"messages", one_take{desk, c, on}.run()}};
}

} // namespace waybill::api
