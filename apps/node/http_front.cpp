// Answers a node's HTTP requests for health and metrics, and watches the servers that do so.
#include "apps/node/http_front.hpp"

#include "actors/figures/figures_board.hpp"
#include "actors/figures/metrics_page.hpp"
#include "actors/figures/partitions_page.hpp"
#include "actors/figures/stop_survey.hpp"
#include "actors/limit_gauge.hpp"
#include "apps/node/security.hpp"
#include "apps/waybilld/watchdog.hpp"
#include "config/advertised.hpp"
#include "net/api/service.hpp"
#include "net/http/host_names.hpp"
#include "net/http/http_server.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <mutex>
#include <utility>

namespace waybill {

namespace {

/// As long as the package's service manager waits: a slow disk is no hang.
constexpr milliseconds node_patience{30'000};
/// A stop waits for a running check, and the HTTP server never waits for a disk.
constexpr milliseconds http_patience{3'000};
constexpr milliseconds survey_patience{5'000};
/// The leaders' figures are no fresher than this, so more frequent requests get the same page.
constexpr milliseconds page_lasts{1'000};

using http::answer;
using http::answerer;

answer text(unsigned status, std::string what) { return {status, shared_bytes{std::move(what)}}; }

text_form form_for(const http::request& what) {
  return what.accept.find("application/openmetrics-text") == std::string::npos
             ? text_form::prometheus
             : text_form::open_metrics;
}

answer metrics_answer(shared_bytes page, text_form form) {
  return {200, std::move(page),
          form == text_form::open_metrics
              ? "application/openmetrics-text; version=1.0.0; charset=utf-8"
              : "text/plain; version=0.0.4; charset=utf-8"};
}

/// A name has no character that a URL would have to escape.
answer partitions_of(const figures_board& figures, const http::request& what) {
  constexpr std::string_view key = "topic=";
  const std::string_view query = what.query;
  if (!query.starts_with(key) || !is_valid_name(query.substr(key.size())))
    return text(
        400,
        "Specify exactly one topic and no other parameter: /metrics/partitions?topic=orders\n");
  const auto form = form_for(what);
  return metrics_answer(shared_bytes{partitions_page(figures, query.substr(key.size()), form)},
                        form);
}

/// The metrics as they were written last, in each form.
class pages {
public:
  pages(const node_config& config, std::shared_ptr<figures_board> figures)
      : frame_{config.bounds(), version_text().substr(version_text().find(' ') + 1), {}},
        figures_{std::move(figures)} {}

  /// @param data null: the store is not open
  answer get(text_form form, const store* data) {
    auto& page = written_[static_cast<std::size_t>(form)];
    const auto now = std::chrono::steady_clock::now();
    if (page.body.size() == 0 || now - page.at >= page_lasts) {
      frame_.used = read_process_figures();
      frame_.extents = nullptr;
      if (data)
        frame_.extents = [data](partition_id each) { return log_extent::read_counts(*data, each); };
      frame_.bytes = page.body.size() + page.body.size() / 8;
      page = {shared_bytes{metrics_page(*figures_, frame_, form)}, now};
      figures_->page_took =
          std::chrono::duration_cast<microseconds>(std::chrono::steady_clock::now() - now).count();
    }
    return metrics_answer(page.body, form);
  }

private:
  struct written {
    shared_bytes body;
    std::chrono::steady_clock::time_point at{};
  };
  metrics_frame frame_;
  std::shared_ptr<figures_board> figures_;
  std::array<written, 2> written_;
};

} // namespace

/// Shared with the servers' threads, which may outlive everything else if they hang.
struct front_state : std::enable_shared_from_this<front_state> {
  enum class phase : std::uint8_t { opening, recovering, serving, stopping };

  front_state(const node_config& config, const std::shared_ptr<figures_board>& f)
      : figures{f}, metrics{config, f}, connections{way(), "http.connections-max", "",
                                                    near_limit{
                                                        config.bounds().http.connections_max}},
        topics{way(), "http.metrics-topics-max", "",
               near_limit{config.bounds().http.metrics_topics_max}} {}

  const std::shared_ptr<figures_board> figures;
  std::mutex guard; ///< guards the next five
  phase now = phase::opening;
  std::string trouble; ///< the last check's finding; empty: all is well
  caf::actor_system* system = nullptr;
  context_ptr node;
  std::map<stop_request, std::vector<answerer>> asking; ///< requests that await a survey

  std::mutex entering; ///< held while a request enters the service; taken before `guard`
  api::service* service = nullptr;

  std::mutex serving; ///< guards the next four; taken before `guard`
  pages metrics;
  limit_gauge connections, topics;
  std::map<std::string, std::uint64_t> open; ///< connections, by the setting that has the address

  alarm_way way() {
    return [this](alarm_report report) {
      const std::lock_guard lock{guard};
      if (!system)
        return;
      if (const auto desk = find_role<alarm_desk_actor>(*system, role::alarm_desk))
        caf::anon_send(desk, atom::alarm_v, std::move(report));
    };
  }

  /// @pre `guard` is held
  [[nodiscard]] std::string standing() const {
    switch (now) {
    case phase::opening:
      return "The node is opening its store.\n";
    case phase::recovering:
      return "The node is recovering: " + std::to_string(figures->led().partitions) + " of " +
             std::to_string(figures->partitions) + " partitions have a leader here.\n";
    case phase::serving:
      return "The node is ready.\n";
    case phase::stopping:
      break;
    }
    return "The node is stopping.\n";
  }

  /// Disks and other nodes do not count here: restarting this node mends neither.
  answer live() {
    const std::lock_guard lock{guard};
    return trouble.empty() ? text(200, standing()) : text(503, "Unhealthy: " + trouble + ".\n");
  }

  answer ready() {
    const std::lock_guard lock{guard};
    if (now == phase::serving && !node->is_up_to_date())
      return text(503, "The node reaches neither ZooKeeper nor most other nodes.\n");
    return text(now == phase::serving ? 200 : 503, standing());
  }

  /// A request that arrives while another is being answered gets the same answer.
  void can_stop(stop_request kind, const answerer& then) {
    std::unique_lock lock{guard};
    if (now != phase::serving) {
      const auto told = text(503, standing());
      lock.unlock();
      return then(told);
    }
    auto& waiting = asking[kind];
    waiting.push_back(then);
    if (waiting.size() == 1)
      survey_stop(*system, node, kind, survey_patience,
                  [self = shared_from_this(), kind](const stop_verdict& found) {
                    const bool is_final = kind == stop_request::reserve && found.is_final;
                    const unsigned refusal = is_final ? 409 : 503;
                    self->answer_all(kind, text(found.can_stop ? 200 : refusal, found.text));
                  });
  }

  void answer_all(stop_request kind, const answer& told) {
    std::vector<answerer> all;
    {
      const std::lock_guard lock{guard};
      all.swap(asking[kind]);
    }
    for (const auto& then : all)
      then(told);
  }

  void serve_api(std::shared_ptr<const http::request> what, const answerer& then) {
    if (auto told = api::answer_at_door(*what))
      return then(*std::move(told));
    const std::lock_guard lock{entering};
    if (service)
      return service->serve(std::move(what), then);
    const std::lock_guard inner{guard};
    auto words = standing();
    words.pop_back();
    then(api::not_serving(words));
  }

  answer page(text_form form) {
    const std::lock_guard lock{serving};
    topics.look(figures->led().topics);
    std::shared_ptr<const store> data;
    if (const std::lock_guard inner{guard}; node)
      data = node->data;
    return metrics.get(form, data.get());
  }

  /// Each server has the whole limit, so clients that fill one server keep no probe from the other.
  void count_connections(const std::string& key, std::uint64_t now_open) {
    const std::lock_guard lock{serving};
    open[key] = now_open;
    std::uint64_t all = 0, most = 0;
    for (const auto& [whose, count] : open) {
      all += count;
      most = std::max(most, count);
    }
    figures->http_connections = all;
    connections.look(most);
  }
};

struct http_front::impl {
  std::shared_ptr<front_state> state;
  std::vector<std::unique_ptr<http::http_server>> servers;
  std::optional<listen_address> address{};
  std::unique_ptr<api::service> service{};
  std::unique_ptr<watchdog> watching{};
  std::unique_ptr<standing_alarm> silent{}; ///< used by the watchdog
  bool hung = false;                        ///< likewise: the result of its last check

  /// A hanging HTTP server is only reported: a client that monitors a node must not end it.
  result<void> look(const std::function<result<void>(milliseconds)>& answers) {
    const auto found = answers(node_patience);
    {
      const std::lock_guard lock{state->guard};
      state->trouble = found ? std::string{} : found.error().detail;
    }
    const bool hangs = !std::ranges::all_of(
        servers, [](const auto& each) { return each->answers(http_patience); });
    const bool hangs_still = std::exchange(hung, hangs) && hangs; // once may just be a busy machine
    if (hangs_still && !silent->is_raised())
      silent->raise(
          "health and metrics are unavailable: the HTTP server has failed two checks in a row");
    else if (!hangs && silent->is_raised())
      silent->take_back("health and metrics are served again");
    return found;
  }
};

/// A reservation needs no login, and delays the other nodes' restarts. Loopback counts even where
/// it gives no other right, as in a user namespace. A browser's POST has an `Origin`.
static bool may_reserve_stop(const http::request& what) {
  return (what.is_local() || listen_address{what.from.address, 0}.is_loopback()) &&
         !what.headers.contains("origin");
}

static std::vector<http::route> routes_of(const std::shared_ptr<front_state>& state) {
  return {
      {"/health/live",
       [state](const http::request&, const answerer& then) { then(state->live()); }},
      {"/health/ready",
       [state](const http::request&, const answerer& then) { then(state->ready()); }},
      {"/health/can-stop",
       [state](const http::request&, const answerer& then) {
         state->can_stop(stop_request::ask, then);
       }},
      {"/health/reserve-stop",
       [state](const http::request& what, const answerer& then) {
         if (may_reserve_stop(what))
           state->can_stop(stop_request::reserve, then);
         else
           then(text(403, "Only a program on the node's own machine may reserve a stop.\n"));
       },
       true},
      {"/metrics", [state](const http::request& what,
                           const answerer& then) { then(state->page(form_for(what))); }},
      {"/metrics/partitions",
       [state](const http::request& what, const answerer& then) {
         then(partitions_of(*state->figures, what));
       }},
  };
}

/// Metrics name topics and groups, and ask for no login.
static void keep_metrics_here(std::vector<http::route>& routes) {
  for (auto& each : routes)
    if (each.path != "/health/live" && each.path != "/health/ready")
      each.serve = [serve = each.serve](const http::request& what, const answerer& then) {
        if (what.is_local())
          serve(what, then);
        else
          then(text(
              403,
              "From other machines and through proxies, use the address in http.probe-listen.\n"));
      };
}

/// @param key the setting that has `address`
/// @param options has what only `http.listen` serves
static result<std::unique_ptr<http::http_server>>
serve_at(const std::string& key, listen_address address, const node_config& config,
         const std::shared_ptr<front_state>& state,
         const std::function<void(log_level, const std::string&)>& log,
         http::server_options options) {
  const bool has_api = options.others != nullptr;
  options.key = key;
  options.listen = to_string(address);
  const auto& settings = config.values();
  const auto advertised = advertised_to_clients(settings, address, settings.http.advertise);
  options.names = http::host_names(settings.http.hosts + "," + address.host + "," +
                                   advertised.host + "," + settings.node.id);
  options.limits = config.bounds().http;
  options.routes = routes_of(state);
  options.origins = origin_policy_of(config.values());
  options.origins.requires_header = has_api; // no probe's answer depends on who asks
  if (has_api && !config.values().net.allow_insecure)
    keep_metrics_here(options.routes);
  options.log = [log](const std::string& line) { log(log_level::info, line); };
  options.connections = [state, key](std::uint64_t open) { state->count_connections(key, open); };
  options.answered = [state](const std::string& route, unsigned status) {
    state->figures->answered(route, status);
  };
  options.took = [state](microseconds span) { state->figures->http_answers.add(span); };
  auto started = http::http_server::start(std::move(options));
  if (started) {
    address.port = (*started)->port();
    log(log_level::info, "health and metrics are served at http://" + to_string(address));
    const bool needs_tls = !address.is_loopback() && !config.values().net.allow_insecure;
    if (has_api)
      log(log_level::info,
          std::string{"the console and its API are served at "} +
              (needs_tls ? "https://" : "http://") +
              to_string(advertised_to_clients(settings, address, settings.http.advertise)));
  }
  return started;
}

http_front::http_front(std::unique_ptr<impl> started) : impl_{std::move(started)} {}

result<std::unique_ptr<http_front>>
http_front::start(const node_config& config, std::shared_ptr<figures_board> figures,
                  std::function<void(log_level, const std::string&)> log,
                  std::shared_ptr<const tls::key_ring> keys) {
  const auto& settings = config.values().http;
  auto made = std::make_unique<impl>(impl{std::make_shared<front_state>(config, figures), {}});
  if (settings.probe_listen) {
    auto started =
        serve_at("http.probe-listen", *settings.probe_listen, config, made->state, log, {});
    if (!started)
      return started.error();
    made->servers.push_back(*std::move(started));
  }
  if (settings.listen) {
    http::server_options options;
    options.others = std::bind_front(&front_state::serve_api, made->state);
    options.body_bytes_max = config.bounds().net.batch_bytes_max;
    options.bodies = figures->memory->publishes;
    options.keys = std::move(keys);
    auto started =
        serve_at("http.listen", *settings.listen, config, made->state, log, std::move(options));
    if (started) {
      made->address = {settings.listen->host, (*started)->port()};
      made->servers.push_back(*std::move(started));
    } else if (settings.is_asked_for) {
      return started.error();
    } else {
      log(log_level::info, (made->servers.empty() ? "health and metrics are not served: "
                                                  : "the console is not served: ") +
                               started.error().detail + " Set http.listen to another port");
    }
  }
  if (made->servers.empty())
    return std::unique_ptr<http_front>{};
  return std::unique_ptr<http_front>{new http_front{std::move(made)}};
}

http_front::~http_front() { stops(); }

void http_front::recovers(caf::actor_system& system, context_ptr node) {
  const std::lock_guard lock{impl_->state->guard};
  impl_->state->now = front_state::phase::recovering;
  impl_->state->system = &system;
  impl_->state->node = std::move(node);
}

std::optional<listen_address> http_front::address() const { return impl_->address; }

void http_front::opens(api::node_parts node) {
  if (!impl_->address)
    return;
  impl_->service = std::make_unique<api::service>(std::move(node));
  const std::lock_guard lock{impl_->state->entering};
  impl_->state->service = impl_->service.get();
}

void http_front::serves(std::function<result<void>(milliseconds)> answers,
                        milliseconds look_every) {
  {
    const std::lock_guard lock{impl_->state->guard};
    impl_->state->now = front_state::phase::serving;
  }
  impl_->silent = std::make_unique<standing_alarm>(impl_->state->way(), "http-silent",
                                                   "http.listen", alarm_level::warning);
  impl_->watching = std::make_unique<watchdog>(watchdog_options{
      look_every,
      [i = impl_.get(), answers = std::move(answers)](milliseconds) { return i->look(answers); },
      [] {},
      [](const std::string&) {}}); // requests get the finding; the daemon has its own watchdog
}

void http_front::stops() {
  impl_->watching.reset();
  impl_->silent.reset();
  {
    const std::lock_guard lock{impl_->state->guard};
    impl_->state->now = front_state::phase::stopping;
    impl_->state->system = nullptr;
    impl_->state->node.reset();
  }
  if (!impl_->service)
    return;
  {
    const std::lock_guard lock{impl_->state->entering};
    impl_->state->service = nullptr;
  }
  impl_->service->stop();
}

} // namespace waybill
