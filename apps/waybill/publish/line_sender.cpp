// What the senders of a publish's lines share, and the plain one.
#include "apps/waybill/publish/line_sender.hpp"

namespace waybill::cli {

namespace {

template <class T>
std::optional<T> either(const std::optional<when>& from) {
  const auto* found = from ? std::get_if<T>(&*from) : nullptr;
  return found ? std::optional{*found} : std::nullopt;
}

} // namespace

bool is_about_size(ec code) { return code == ec::message_too_large || code == ec::batch_too_large; }

outgoing_message message_of(const envelope& e, numbered_line line) {
  if (e.read)
    return e.read(line.body);
  outgoing_message m;
  m.key = e.key_of(line);
  m.headers = e.extra;
  m.body = std::move(line.body);
  m.deliver_at = either<wall_time>(e.deliver_at);
  m.delay = either<milliseconds>(e.deliver_at);
  m.expires = either<wall_time>(e.expires);
  m.time_to_live = either<milliseconds>(e.expires);
  return m;
}

std::string_view envelope::key_of(const numbered_line& line) const {
  if (line.key)
    return *line.key;
  if (key_field == 0)
    return key;
  std::string_view rest{line.body};
  for (std::uint32_t field = 1; field < key_field; ++field) {
    const auto end = rest.find(separator);
    if (end == std::string_view::npos)
      return {};
    rest.remove_prefix(end + 1);
  }
  return rest.substr(0, rest.find(separator));
}

// ---- What is shared -----------------------------------------------------------------------------

void send_state::stop(send_stop why) {
  const std::lock_guard lock{mutex_};
  if (!stop_)
    stop_ = std::move(why);
}

std::optional<send_stop> send_state::stopped() const {
  const std::lock_guard lock{mutex_};
  return stop_;
}

void send_state::give_up(numbered_line line, const failure& why) {
  {
    const std::lock_guard lock{mutex_};
    auto& alike =
        failures_.try_emplace(why.code, given_up_lines{why, line.number, 0}).first->second;
    ++alike.count;
    if (why.effect == request_effect::unknown) // they are reported together
      alike.why.effect = why.effect;
  }
  outcome given_up{fate::given_up, std::string{to_string(why.code)}, {}, line.newline};
  if (log.wants_bodies())
    given_up.body = std::move(line.body);
  log.settle(line.number, std::move(given_up));
}

std::vector<given_up_lines> send_state::failures() const {
  const std::lock_guard lock{mutex_};
  std::vector<given_up_lines> all;
  for (const auto& [code, lines] : failures_)
    all.push_back(lines);
  return all;
}

// ---- As they come -------------------------------------------------------------------------------

plain_sender::plain_sender(producer p, envelope e, std::shared_ptr<send_state> state)
    : producer_{std::move(p)}, envelope_{std::move(e)}, state_{std::move(state)} {}

std::function<void(result<receipt>, outgoing_message)>
settle_when_done(std::shared_ptr<send_state> state, const numbered_line& line) {
  const auto number = line.number;
  const bool newline = line.newline;
  return [state = std::move(state), number, newline](result<receipt> r, outgoing_message m) {
    if (r) {
      state->log.settle(number, {fate::confirmed,
                                 state->log.wants_receipts() ? to_string(*r) : std::string{},
                                 {},
                                 newline});
      return;
    }
    if (!is_about_size(r.error().code) && !retry_can_help(r.error().code))
      state->stop({r.error().code, r.error().detail});
    state->give_up({number, std::move(m.body), newline}, r.error());
  };
}

void plain_sender::send(numbered_line line) {
  auto done = settle_when_done(state_, line);
  producer_.send_async(message_of(envelope_, std::move(line)), std::move(done));
}

} // namespace waybill::cli
