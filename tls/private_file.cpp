// Reads small files with a check of their mode, and replaces them atomically.
#include "tls/private_file.hpp"

#include "storage/model/text_encoding.hpp"

#include <array>
#include <cerrno>
#include <cstring>

#include <sys/stat.h>

namespace waybill::tls {

namespace {

constexpr std::size_t file_bytes_max = 1u << 20;

struct open_file {
  const int number;
  const std::function<int(int)> close = ::close;
  ~open_file() {
    if (number >= 0)
      close(number);
  }
};

bool write_whole(const open_file& to, std::string_view bytes, const file_calls& calls) {
  while (!bytes.empty()) {
    const auto done = calls.write(to.number, bytes.data(), bytes.size());
    if (done < 0 && errno != EINTR)
      return false;
    bytes.remove_prefix(done < 0 ? 0 : static_cast<std::size_t>(done));
  }
  return true;
}

bool close_to_others(const std::filesystem::path& path) {
  constexpr mode_t others = S_IRWXG | S_IRWXO;
  struct stat about {};
  return ::stat(path.c_str(), &about) == 0 &&
         ((about.st_mode & others) == 0 || ::chmod(path.c_str(), about.st_mode & ~others) == 0);
}

failure cannot(std::string_view what, const std::filesystem::path& file) {
  return {errno == ENOENT && what == "read" ? ec::not_found : ec::not_allowed,
          file.string() + " cannot be " + std::string{what} + ": " + std::strerror(errno)};
}

/// @param forbidden bits of its mode
result<std::string> read_file(const std::filesystem::path& file, mode_t forbidden) {
  const open_file from{::open(file.c_str(), O_RDONLY | O_CLOEXEC)};
  struct stat about {};
  if (from.number < 0 || ::fstat(from.number, &about) != 0)
    return cannot("read", file);
  if (S_ISREG(about.st_mode) && (about.st_mode & forbidden) != 0)
    return failure{
        ec::not_allowed,
        file.string() +
            " holds a secret, and is accessible to every user of this machine: chmod o-rw " +
            file.string()};
  std::string text;
  for (std::array<char, 4'096> piece{}; text.size() <= file_bytes_max;) {
    const auto count = ::read(from.number, piece.data(), piece.size());
    if (count == 0)
      return text;
    if (count > 0)
      text.append(piece.data(), static_cast<std::size_t>(count));
    else if (errno != EINTR)
      return cannot("read", file);
  }
  return failure{ec::not_allowed, file.string() + " is larger than 1 MiB: is it the right file?"};
}

} // namespace

result<std::string> read_public_file(const std::filesystem::path& file) {
  return read_file(file, 0);
}

result<std::string> read_private_file(const std::filesystem::path& file) {
  return read_file(file, S_IROTH | S_IWOTH);
}

result<std::string> read_secret_file(const std::filesystem::path& file) {
  const auto text = read_private_file(file);
  if (!text)
    return text;
  std::string_view line = *text;
  if (line.starts_with(byte_order_mark))
    line.remove_prefix(byte_order_mark.size());
  if (line.find('\0') != std::string_view::npos)
    return failure{ec::bad_argument, file.string() + " is UTF-16 or not text: save it as UTF-8"};
  line = line.substr(0, line.find_last_not_of("\r\n") + 1);
  if (line.empty() || line.find_first_of("\r\n") != std::string_view::npos)
    return failure{ec::bad_argument, file.string() + " must hold a secret on one line"};
  return std::string{line};
}

result<void> write_file(const std::filesystem::path& file, std::string_view text, readers who,
                        const file_calls& calls) {
  const auto draft = file.string() + ".new";
  // One that a crash has left may have another mode.
  if (calls.unlink(draft.c_str()) != 0 && errno != ENOENT)
    return cannot("written", file);
  const auto mode = static_cast<mode_t>(who);
  const open_file to{calls.open(draft.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode),
                     calls.close};
  // Without the sync before the rename, the name may lead to nothing.
  if (to.number < 0 || (who != readers::by_umask && ::fchmod(to.number, mode) != 0) ||
      !write_whole(to, text, calls) || calls.fsync(to.number) != 0 ||
      calls.rename(draft.c_str(), file.c_str()) != 0) {
    auto why = cannot("written", file);
    calls.unlink(draft.c_str());
    return why;
  }
  const auto above = file.has_parent_path() ? file.parent_path() : ".";
  const open_file folder{calls.open(above.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC, 0),
                         calls.close};
  // EINVAL: this file system does not sync directories.
  if (folder.number < 0 || (calls.fsync(folder.number) != 0 && errno != EINVAL))
    return cannot("written", file);
  return {};
}

result<void> make_private(const std::filesystem::path& directory) {
  if (close_to_others(directory))
    return {};
  result<void> outcome;
  std::error_code error;
  for (std::filesystem::directory_iterator each{directory, error}, end; each != end;
       each.increment(error))
    if (!close_to_others(each->path()))
      outcome = cannot("closed to other users", each->path());
  return error ? cannot("closed to other users", directory) : outcome;
}

} // namespace waybill::tls
