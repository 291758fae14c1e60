// Receipts against the log: one by one, and many at once.
#include "net/client/admin_call.hpp"
#include "net/client/client_impl.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

namespace waybill {

using client_parts::admin_answer;
using client_parts::asked;
using client_parts::call;
using client_parts::refusal;
using client_parts::strange;
using client_parts::to_text;

namespace {

/// Questions under way at once: fewer than a node takes from one client, unless told otherwise.
constexpr std::size_t questions_max = 64;
/// The wait for one question among many; a single `verify` waits longer.
constexpr milliseconds patience{5'000};

std::string verdict_text(wire::ReplicaVerdict::Verdict says) {
  using enum wire::ReplicaVerdict::Verdict;
  switch (says) {
  case IN_LOG:
    return "in-log";
  case DROPPED:
    return "dropped";
  case DIFFERENT:
    return "different";
  case BEHIND:
    return "behind";
  case LOST:
    return "lost";
  case UNREACHABLE:
    return "unreachable";
  case UNKNOWN:
    break;
  }
  return "unknown"; // or a newer node's word
}

std::vector<replica_verdict> to_replicas(wire::VerifyOutcome::Reader outcome) {
  std::vector<replica_verdict> all;
  for (const auto each : outcome.getReplicas())
    all.push_back(
        {to_text(each.getNode()), verdict_text(each.getVerdict()), to_text(each.getDetail())});
  return all;
}

admin_answer<verification> read_verdict(wire::VerifyOutcome::Reader outcome) {
  switch (outcome.which()) {
  case wire::VerifyOutcome::IN_LOG:
    return {verification{verdict::in_log, {}, to_replicas(outcome)}, false};
  case wire::VerifyOutcome::DROPPED:
    return {verification{verdict::dropped, {}, to_replicas(outcome)}, false};
  case wire::VerifyOutcome::DIFFERENT:
    return {verification{verdict::different, to_text(outcome.getDifferent()), to_replicas(outcome)},
            false};
  case wire::VerifyOutcome::UNKNOWN:
    return {verification{verdict::unknown, to_text(outcome.getUnknown()), to_replicas(outcome)},
            false};
  case wire::VerifyOutcome::LOST:
    return {verification{verdict::lost, to_text(outcome.getLost()), to_replicas(outcome)}, false};
  case wire::VerifyOutcome::ERROR:
    return refusal<verification>(outcome.getError());
  default:
    return strange<verification>();
  }
}

auto question(wire::Session::Client& session, const receipt& r) {
  auto request = session.verifyRequest();
  request.setTopic(r.topic);
  request.setPartition(r.partition);
  request.setOffset(r.offset.value);
  auto entry = request.initEntry();
  entry.setIndex(r.entry.index.value);
  entry.setEpoch(r.entry.written.value);
  entry.setHashHigh(r.entry.hash.high);
  entry.setHashLow(r.entry.hash.low);
  return request;
}

using verdicts = std::vector<std::optional<verification>>;

/// One question among many. A refusal leaves its receipt open; a lost connection fails all
/// questions.
kj::Promise<std::optional<verification>>
asked_one(client_parts::core& core, wire::Session::Client& session, const receipt& r) {
  const auto span = std::min(patience, core.options.call_timeout / 2);
  return core.net()
      ->timer()
      .timeoutAfter(client_parts::to_kj(span),
                    asked<verification>(question(session, r), read_verdict))
      .then(
          [](admin_answer<verification>&& a) {
            return a.value ? std::optional{*std::move(a.value)} : std::nullopt;
          },
          [](kj::Exception&& e) -> std::optional<verification> {
            if (client_parts::is_disconnect(e))
              kj::throwFatalException(kj::mv(e));
            return std::nullopt;
          });
}

/// Asks about some of `all`, a few at a time. A partition that leaves a receipt open is not asked
/// again.
class survey {
public:
  survey(std::shared_ptr<client_parts::core> core, std::span<const receipt> all)
      : core_{std::move(core)}, all_{all}, found_(all.size()) {}

  void ask(const std::vector<std::size_t>& which) {
    std::vector<std::size_t> some;
    for (const auto each : which) {
      if (!silent_.contains(partition_of(each)))
        some.push_back(each);
      if (some.size() == questions_max)
        ask_some(std::exchange(some, {}));
    }
    ask_some(some);
  }

  verdicts found_of_all() && { return std::move(found_); }
  std::optional<verification>& operator[](std::size_t place) { return found_[place]; }

private:
  [[nodiscard]] std::pair<std::string_view, std::uint32_t> partition_of(std::size_t place) const {
    return {all_[place].topic, all_[place].partition};
  }

  void ask_some(const std::vector<std::size_t>& some) {
    if (some.empty())
      return;
    auto answers = call<verdicts>(core_, "verify", [&](wire::Session::Client session, bool) {
      kj::Vector<kj::Promise<std::optional<verification>>> asked_now;
      for (const auto each : some)
        asked_now.add(asked_one(*core_, session, all_[each]));
      return kj::joinPromises(asked_now.releaseAsArray())
          .then([](kj::Array<std::optional<verification>>&& a) {
            return admin_answer<verdicts>{
                verdicts{std::make_move_iterator(a.begin()), std::make_move_iterator(a.end())},
                false};
          });
    });
    for (std::size_t i = 0; i < some.size(); ++i) {
      if (!answers[i])
        silent_.insert(partition_of(some[i]));
      found_[some[i]] = std::move(answers[i]);
    }
  }

  std::shared_ptr<client_parts::core> core_;
  std::span<const receipt> all_;
  verdicts found_;
  std::set<std::pair<std::string_view, std::uint32_t>> silent_;
};

bool proves(const std::optional<verification>& v) {
  return v && (v->found == verdict::in_log || v->found == verdict::dropped);
}

} // namespace

verification client::verify(const receipt& r) {
  return call<verification>(impl_->core, "verify", [r](wire::Session::Client session, bool) {
    return asked<verification>(question(session, r), read_verdict);
  });
}

/// An entry's offsets have no gaps. So if its lowest and highest receipt are in that very entry,
/// all receipts between them are too.
std::vector<std::optional<verification>> client::verify_all(std::span<const receipt> all) {
  std::map<std::tuple<std::string_view, std::uint32_t, log_position>, std::vector<std::size_t>>
      entries;
  for (std::size_t i = 0; i < all.size(); ++i)
    entries[{all[i].topic, all[i].partition, all[i].entry}].push_back(i);
  std::vector<std::size_t> ends, others;
  for (auto& [place, its] : entries) {
    std::ranges::sort(its, {}, [&](std::size_t i) { return all[i].offset; });
    ends.push_back(its.front());
    if (its.size() > 1)
      ends.push_back(its.back());
  }
  survey found{impl_->core, all};
  found.ask(ends);
  for (const auto& [place, its] : entries) {
    const auto &first = found[its.front()], &last = found[its.back()];
    const bool all_there = proves(first) && proves(last) && first->found == last->found;
    for (std::size_t i = 1; i + 1 < its.size(); ++i)
      if (all_there)
        found[its[i]] = first;
      else
        others.push_back(its[i]);
  }
  found.ask(others);
  return std::move(found).found_of_all();
}

} // namespace waybill
