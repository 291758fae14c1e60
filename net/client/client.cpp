// The client's public face: opens producers and consumers. Administration: admin.cpp.
#include "net/client/client_impl.hpp"
#include "net/client/producer_impl.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

namespace {

template <class Value>
Value or_throw(result<Value> parsed) {
  if (!parsed)
    throw client_error{parsed.error()};
  return *std::move(parsed);
}

client_options sane(client_options o) {
  o.connect_timeout = std::max(o.connect_timeout, milliseconds{1});
  o.call_timeout = std::max(o.call_timeout, milliseconds{1});
  return o;
}

} // namespace

client::client(std::string servers, client_options options) : impl_{std::make_shared<impl>()} {
  const auto url = or_throw(client_parts::parse_url(servers));
  impl_->core = std::make_shared<client_parts::core>(
      or_throw(client_parts::parse_servers(url.servers)), sane(std::move(options)), url);
  impl_->line = std::make_shared<client_parts::lifeline>(impl_->core);
}

client::client(client&&) noexcept = default;
client::~client() = default;

producer client::producer(const std::string& topic, producer_options options) {
  return waybill::producer{
      producer::impl::open(impl_->core, impl_->line, topic, std::move(options))};
}

consumer client::subscribe(const std::string& topic, const std::string& group,
                           consume_options options) {
  return waybill::consumer{
      consumer::impl::open(impl_->core, impl_->line, topic, group, std::move(options))};
}

transaction_result client::publish_atomically(const std::vector<topic_message>& outputs) {
  return client_parts::transact(impl_->core, {}, outputs, {});
}

std::string broadcast_group(const std::string& group, const std::string& instance) {
  auto name = instance;
  if (name.empty()) {
    name = client_parts::host_name();
    std::ranges::replace_if(
        name,
        [](char c) {
          return !is_valid_name(std::string{'a', c});
        },
        '-');
  }
  return group + "." + name;
}

void client::stop() {
  const std::lock_guard lock{impl_->mutex};
  impl_->is_stopped = true;
  impl_->stopped.notify_all();
  for (const auto& each : impl_->consuming)
    each->interrupt();
}

void client::save_ledger() {
  auto* const books = impl_->core->books();
  if (const auto saved = books ? books->save() : result<void>{}; !saved)
    throw client_error{saved.error()};
}

} // namespace waybill
