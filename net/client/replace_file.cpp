// Writes and syncs `PATH.new`, renames it, and syncs the folder.
#include "net/client/replace_file.hpp"

#include <cerrno>
#include <filesystem>
#include <system_error>

namespace waybill::client_parts {

namespace {

/// A file that is closed with its scope.
class open_file {
public:
  open_file(const file_calls& calls, const std::string& path, int flags)
      : calls_{calls}, file_{calls.open(path.c_str(), flags | O_CLOEXEC)} {}
  ~open_file() {
    if (file_ >= 0)
      calls_.close(file_);
  }
  open_file(const open_file&) = delete;
  open_file& operator=(const open_file&) = delete;
  [[nodiscard]] bool put(std::string_view bytes) const {
    while (file_ >= 0 && !bytes.empty()) {
      const auto done = calls_.write(file_, bytes.data(), bytes.size());
      if (done < 0 && errno != EINTR)
        return false;
      bytes.remove_prefix(done < 0 ? 0 : static_cast<std::size_t>(done));
    }
    return file_ >= 0;
  }
  [[nodiscard]] bool sync() const { return file_ >= 0 && calls_.fsync(file_) == 0; }

private:
  const file_calls& calls_;
  int file_;
};

} // namespace

result<void> replace_file(const std::string& path, std::string_view bytes,
                          const file_calls& calls) {
  const auto fails = [&path](int why) {
    return failure{ec::not_found,
                   "`" + path + "` cannot be written: " + std::generic_category().message(why)};
  };
  const auto fresh = path + ".new";
  {
    const open_file file{calls, fresh, O_WRONLY | O_CREAT | O_TRUNC};
    if (!file.put(bytes) || !file.sync()) // sync before the rename, or the name may lead to nothing
      return fails(errno);
  }
  if (calls.rename(fresh.c_str(), path.c_str()) != 0)
    return fails(errno);
  const auto folder = std::filesystem::path{path}.parent_path();
  const open_file names{calls, folder.empty() ? "." : folder.string(), O_RDONLY | O_DIRECTORY};
  if (!names.sync() && errno != EINVAL) // EINVAL: this file system does not sync folders
    return fails(errno);
  return {};
}

} // namespace waybill::client_parts
