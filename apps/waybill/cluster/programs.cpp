// Finds the programs that a cluster on this machine runs.
#include "apps/waybill/cluster/programs.hpp"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <string_view>
#include <unistd.h>

namespace waybill::cli::cluster {

namespace {

using std::filesystem::path;

bool can_run(const path& program) {
  std::error_code unknown;
  return std::filesystem::is_regular_file(program, unknown) && ::access(program.c_str(), X_OK) == 0;
}

std::optional<path> on_the_path(const std::string& name) {
  const auto* value = std::getenv("PATH"); // NOLINT(concurrency-mt-unsafe): nobody sets any
  const std::string_view all = value ? value : "/usr/bin:/bin";
  for (std::size_t from = 0; from <= all.size();) {
    const auto colon = std::min(all.find(':', from), all.size());
    if (const auto found = path{all.substr(from, colon - from)} / name; can_run(found))
      return std::filesystem::absolute(found);
    from = colon + 1;
  }
  return std::nullopt;
}

/// Installed, both programs lie in one folder. In a build each has its own folder.
std::optional<path> beside_us(const std::string& name) {
  std::error_code unknown;
  const auto here = std::filesystem::read_symlink("/proc/self/exe", unknown).parent_path();
  for (const auto& found : {here / name, here.parent_path() / name / name})
    if (can_run(found))
      return found;
  return std::nullopt;
}

/// ZooKeeper's own binary release in $ZOOKEEPER_HOME, or else Debian's package.
std::optional<std::string> zookeeper_class_path() {
  std::error_code unknown;
  if (const auto* value = std::getenv("ZOOKEEPER_HOME")) { // NOLINT(concurrency-mt-unsafe)
    const auto home = std::filesystem::absolute(value, unknown);
    for (const auto& each : std::filesystem::directory_iterator{home / "lib", unknown})
      if (each.path().stem().string().starts_with("zookeeper") && each.path().extension() == ".jar")
        return (home / "lib/*").string() + ":" + (home / "conf").string();
  }
  if (!std::filesystem::exists("/usr/share/java/zookeeper.jar", unknown))
    return std::nullopt;
  // The package's manifest names all other classes needed, except those for the log.
  return "/usr/share/java/zookeeper.jar:/usr/share/java/slf4j-log4j12.jar:"
         "/usr/share/java/log4j-1.2.jar";
}

} // namespace

result<programs> find_programs(const path& waybilld) {
  programs found;
  if (!waybilld.empty() && !can_run(waybilld))
    return failure{ec::not_found, "`" + waybilld.string() + "` is not an executable program."};
  if (!waybilld.empty())
    found.waybilld = std::filesystem::absolute(waybilld);
  else if (const auto ours = beside_us("waybilld"))
    found.waybilld = *ours;
  else if (const auto known = on_the_path("waybilld"))
    found.waybilld = *known;
  else
    return failure{ec::not_found, "There is no `waybilld` next to this program or in $PATH: build "
                                  "it, or give its path with --waybilld."};
  const auto java = on_the_path("java");
  if (!java)
    return failure{ec::not_found, "There is no `java` in $PATH, which ZooKeeper needs: install the "
                                  "package `default-jre-headless`."};
  found.java = *java;
  const auto classes = zookeeper_class_path();
  if (!classes)
    return failure{ec::not_found, "ZooKeeper is not installed (/usr/share/java/zookeeper.jar): "
                                  "install the package `zookeeper`, or set ZOOKEEPER_HOME to "
                                  "ZooKeeper's unpacked binary release."};
  found.zookeeper_classes = *classes;
  return found;
}

} // namespace waybill::cli::cluster
