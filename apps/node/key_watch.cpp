// Loads, makes and checks a node's certificates, and raises the alarms about them.
#include "apps/node/key_watch.hpp"

#include "actors/rules/alarms/certificate_ends.hpp"
#include "config/advertised.hpp"
#include "tls/authority.hpp"
#include "tls/private_file.hpp"

#include <algorithm>
#include <array>
#include <set>

#include <ifaddrs.h>
#include <netdb.h>
#include <unistd.h>

namespace waybill {

namespace {

bool is_in_cluster(const node_settings& of) { return !of.coordinator.servers.empty(); }

bool faces_other_machines(const node_settings& of) {
  return door_to_others(of) || !of.net.proxy_from.empty() ||
         (is_in_cluster(of) && !of.node.actor_listen.is_loopback());
}

/// All names by which a client may dial this machine, as far as the machine knows them.
std::vector<std::string> own_names(const node_settings& of) {
  std::set<std::string> further{"localhost", of.net.listen.host};
  for (const auto& each : {of.net.advertise, of.http.advertise, of.amqp.advertise,
                           of.amqp.tls_advertise, of.kafka.advertise})
    if (const auto address = parse_advertised(each))
      further.insert(address->host);
  std::array<char, NI_MAXHOST> text{};
  if (::gethostname(text.data(), text.size() - 1) == 0 && is_valid_name(text.data()))
    further.emplace(text.data());
  if (ifaddrs* all = nullptr; ::getifaddrs(&all) == 0) {
    for (const auto* each = all; each; each = each->ifa_next)
      if (each->ifa_addr &&
          ::getnameinfo(each->ifa_addr, sizeof(sockaddr_in6), text.data(), text.size(), nullptr, 0,
                        NI_NUMERICHOST) == 0 &&
          tls::is_address(text.data()))
        further.emplace(text.data());
    ::freeifaddrs(all);
  }
  further.erase("*");
  further.erase(of.node.id);
  std::vector<std::string> names{of.node.id};
  names.insert(names.end(), further.begin(), further.end());
  return names;
}

/// The CA in `folder`, or a new one.
result<tls::key_pair> own_authority(const std::filesystem::path& folder, const std::string& node) {
  const auto chain = tls::read_public_file(folder / "ca.crt");
  if (chain || chain.error().code != ec::not_found) {
    const auto key = tls::read_private_file(folder / "ca.key");
    return chain && key ? result<tls::key_pair>{{*chain, *key}} : (chain ? key : chain).error();
  }
  auto made = tls::make_authority("Waybill node " + node, tls::from_now(tls::authority_lasts));
  std::error_code ignored; // the write reports any fault
  std::filesystem::create_directories(folder, ignored);
  // The key is written first, so a certificate on disk always has its key.
  auto done =
      made ? tls::write_file(folder / "ca.key", made->key, tls::readers::owner) : made.error();
  if (done)
    done = tls::write_file(folder / "ca.crt", made->chain, tls::readers::all);
  return done ? made : done.error();
}

std::string name_of(const tls::needed_certificate& which) {
  return which.is_authority ? "the CA \"" + which.facts.subject + "\" of " + which.file
                            : which.file;
}

/// Why the new keys must not replace those in use. A fault that those have too is no reason.
std::optional<std::string> objection_to(const tls::node_keys& next, const tls::node_keys& in_use,
                                        wall_time now) {
  if (!in_use.for_clients)
    return std::nullopt;
  if ((in_use.for_nodes && !next.for_nodes) || !next.for_clients)
    return "the node's certificate is missing";
  for (const auto& each : next.needed) {
    const auto is_same = [&each](const tls::needed_certificate& other) {
      return other.facts.fingerprint == each.facts.fingerprint;
    };
    if (!each.facts.is_valid_at(now) && std::ranges::none_of(in_use.needed, is_same))
      return name_of(each) + " is valid from " + iso_time(each.facts.begins) + " to " +
             iso_time(each.facts.ends) + ", which does not include the current time";
  }
  for (const auto& [where, why] : next.defects)
    if (!in_use.defects.contains(where))
      return why;
  return std::nullopt;
}

/// Why peers refuse the keys in use, apart from an end, which has its own alarm. Empty: they do
/// not.
std::string fault_of(const tls::node_keys& in_use, wall_time now) {
  for (const auto& each : in_use.needed)
    if (now < each.facts.begins)
      return name_of(each) + " is not valid before " + iso_time(each.facts.begins);
  return in_use.defects.empty() ? std::string{} : in_use.defects.begin()->second;
}

} // namespace

result<std::unique_ptr<key_watch>> key_watch::open(const node_settings& settings) {
  std::unique_ptr<key_watch> made{new key_watch{settings}};
  const auto loaded = made->load(tls::time_now());
  if (settings.net.allow_insecure) // the node runs without keys; the first look raises the alarm
    return made;
  if (!loaded)
    return failure{ec::bad_argument,
                   "the certificates in " + made->folder() +
                       " (tls.directory) cannot be used: " + loaded.error().detail};
  const auto keys = made->ring_->now();
  const bool lacks_some = (!settings.node.actor_listen.is_loopback() && !keys->for_nodes) ||
                          (door_to_others(settings) && !keys->for_clients);
  if (is_in_cluster(settings) && settings.net.local_logins == "socket" && !keys->for_nodes)
    return failure{
        ec::bad_argument,
        "with net.local-logins = socket, nodes authenticate each other only by certificates: "
        "create them with `waybill certs new`, and set tls.directory to their directory"};
  if (is_in_cluster(settings) && lacks_some)
    return failure{
        ec::bad_argument,
        "this node can be reached from other machines, and there are no certificates in " +
            made->folder() + " (tls.directory): create them with `waybill certs new certs " +
            settings.node.id + "=" + advertised_to_nodes(settings).host + " …`, and copy certs/" +
            settings.node.id + " there. On an isolated network, " +
            "net.allow-insecure = true runs without them"};
  return made;
}

result<void> key_watch::make_own_if_needed() {
  if (!door_to_others(settings_) || settings_.net.allow_insecure || ring_->now()->for_clients)
    return {};
  const auto authority = own_authority(settings_.node.data_dir / "tls", settings_.node.id);
  if (!authority)
    return authority.error();
  // Issued anew at each start, since the machine may have other addresses by then.
  const auto own =
      tls::issue(*authority, own_names(settings_), tls::from_now(tls::certificate_lasts));
  if (!own)
    return own.error();
  own_ = {{"ca.crt", authority->chain}, {"node.crt", own->chain}, {"node.key", own->key}};
  const auto loaded = load(tls::time_now());
  return loaded ? result<void>{} : loaded.error();
}

result<tls::key_files> key_watch::read_files() const {
  const bool is_read =
      !folder().empty() && (settings_.tls.is_asked_for || faces_other_machines(settings_));
  auto files = is_read ? tls::read_key_files(folder()) : tls::key_files{};
  if (files && !files->contains("node.crt") && !files->contains("clients.crt"))
    for (const auto& [name, text] : own_)
      files->insert_or_assign(name, text);
  return files;
}

result<bool> key_watch::load(wall_time now) {
  auto files = read_files();
  if (!files)
    return files.error();
  if (*files == files_)
    return false;
  const auto keys = tls::make_keys(*files, settings_.node.id, settings_.tls.expired_nodes_for);
  if (!keys)
    return keys.error();
  if (auto why = objection_to(**keys, *ring_->now(), now))
    return failure{ec::bad_argument, *std::move(why)};
  files_ = *std::move(files);
  ring_->put(*keys);
  return true;
}

void key_watch::look(const alarm_way& alarms, const std::function<void(const std::string&)>& log,
                     wall_time now) {
  const auto loaded = load(now);
  if (loaded && *loaded)
    log("new connections get the certificates that are in " + folder() + " now");
  const auto why = loaded
                       ? fault_of(*ring_->now(), now)
                       : "the content of " + folder() + " was not loaded: " + loaded.error().detail;
  if (std::exchange(unusable_, why) != why)
    alarms({"certificate-unusable", folder(), alarm_level::warning,
            why.empty() ? "its files can be used" : why, !why.empty()});
  tell_ends(alarms, now);
}

void key_watch::tell_ends(const alarm_way& alarms, wall_time now) {
  std::map<std::string, alarm_report> due;
  auto needed = ring_->now()->needed;
  std::ranges::sort(needed, {}, [](const auto& each) { return each.facts.ends; });
  for (const auto& each : needed) { // a file's alarm is its gravest, and of those the earliest
    const auto ends = each.facts.ends;
    const auto level = level_of_end(ends, each.lifetime, now);
    const auto known = due.find(each.file);
    if (level &&
        (known == due.end() || (level == alarm_level::critical && known->second.level != level)))
      due[each.file] = {"certificate-expires", each.file, *level,
                        name_of(each) + (ends <= now ? " expired on " : " expires on ") +
                            iso_time(ends)};
  }
  const auto is_same = [](const alarm_report& one, const alarm_report& other) {
    return one.level == other.level && one.detail == other.detail;
  };
  for (const auto& [file, told] : ending_)
    if (!due.contains(file) || !is_same(told, due.at(file)))
      alarms({told.name, file, told.level, due.contains(file) ? "" : "the certificate was replaced",
              false});
  for (const auto& [file, report] : due)
    if (!ending_.contains(file) || !is_same(report, ending_.at(file)))
      alarms(report);
  ending_ = std::move(due);
}

} // namespace waybill
