// Asks the kernel for the type of a directory's file system.
#include "storage/file_system.hpp"

#include <linux/magic.h>
#include <sys/statfs.h>

#include <cerrno>

namespace waybill {

file_system_kind file_system_of(const std::filesystem::path& directory) {
  std::error_code ignored; // the path is empty then, and statfs fails
  auto path = std::filesystem::absolute(directory, ignored);
  struct statfs about {};
  while (::statfs(path.c_str(), &about) != 0) {
    if (errno != ENOENT || path == path.parent_path())
      return file_system_kind::durable;
    path = path.parent_path();
  }
  const auto type = static_cast<std::uint32_t>(about.f_type);
  if (type == TMPFS_MAGIC || type == RAMFS_MAGIC)
    return file_system_kind::memory;
  return type == OVERLAYFS_SUPER_MAGIC ? file_system_kind::overlay : file_system_kind::durable;
}

} // namespace waybill
