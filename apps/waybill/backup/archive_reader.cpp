// Finds the bases and files of an archive, and reads checked sections from them.
#include "apps/waybill/backup/archive_reader.hpp"

#include "storage/checkpoint_codec.hpp"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <fcntl.h>
#include <fstream>
#include <sys/stat.h>

namespace waybill::cli {

namespace fs = std::filesystem;

namespace {

constexpr std::string_view base_name_shape = "0000-00-00T000000.000Z";

bool is_base_name(std::string name) {
  std::ranges::replace_if(
      name, [](char c) { return c >= '0' && c <= '9'; }, '0');
  return name == base_name_shape;
}

/// 0: it is not the name of an archive's file.
std::uint64_t file_number_of(const std::string& name) {
  std::uint64_t number = 0;
  std::from_chars(name.data(), name.data() + name.size(), number);
  return name == archive_file_name(number) ? number : 0;
}

result<std::vector<std::string>> names_in(const fs::path& folder) {
  std::vector<std::string> names;
  std::error_code error;
  for (fs::directory_iterator each{folder, error}; !error && each != fs::directory_iterator{};
       each.increment(error))
    names.push_back(each->path().filename());
  if (error)
    return failure{ec::not_found, "`" + folder.string() + "` cannot be read: " + error.message()};
  std::ranges::sort(names);
  return names;
}

failure unreadable_file() {
  if (errno == ENOENT)
    return {ec::damaged, "is missing"};
  return {ec::storage_failed, "cannot be read: " + std::generic_category().message(errno)};
}

} // namespace

std::string archive_file_name(std::uint64_t number) {
  const auto digits = std::to_string(number);
  return std::string(6 - std::min<std::size_t>(6, digits.size()), '0') + digits + ".wb";
}

std::string base_name_at(wall_time time) {
  auto name = iso_time(time);
  std::erase(name, ':');
  return name;
}

result<std::vector<fs::path>> list_bases(const fs::path& archive) {
  const auto names = names_in(archive);
  if (!names)
    return names.error();
  std::vector<fs::path> bases;
  for (const auto& name : *names)
    if (is_base_name(name))
      bases.push_back(archive / name);
  return bases;
}

result<std::vector<fs::path>> bases_to_read(const fs::path& archive_or_base) {
  auto bases = list_bases(archive_or_base);
  if (!bases || !bases->empty())
    return bases;
  if (const auto names = names_in(archive_or_base);
      names && std::ranges::any_of(*names, file_number_of))
    return std::vector{archive_or_base};
  return failure{ec::not_found, "`" + archive_or_base.string() +
                                    "` contains no backup: name the directory that `waybill backup "
                                    "run` wrote to"};
}

std::uint64_t read_marker(const fs::path& base, const char* marker) {
  std::string name;
  std::ifstream in{base / marker};
  in.width(32);
  in >> name;
  return file_number_of(name);
}

// ---- The index ----------------------------------------------------------------------------------

result<void> base_reader::load(const base_index* following) {
  // Before the listing, because a running backup writes the marker after the file.
  auto last = read_marker(folder_, last_file_marker);
  const auto names = names_in(folder_);
  if (!names)
    return names.error();
  for (const auto& name : *names)
    last = std::max(last, file_number_of(name));
  if (following && following->follows.base == folder_.filename())
    last = std::max(last, following->follows.number);
  auto loaded = load_up_to(last);
  if (!loaded) // the faulty file may be half added
    if (const auto again = load_up_to(index_.last.number); !again)
      index_ = {};
  return loaded;
}

result<void> base_reader::load_until(wall_time time) {
  until_ = time;
  return load();
}

result<void> base_reader::load_up_to(std::uint64_t last) {
  index_ = {};
  for (std::uint64_t number = 1; number <= last && index_.reached < until_; ++number) {
    const auto contents = read_contents(number);
    if (!contents)
      return contents.error();
    if (const auto added = index_.add(*contents); !added)
      return in_file(number, added.error());
  }
  return {};
}

result<file_contents> base_reader::read_contents(std::uint64_t number) {
  if (const auto opened = open(number); !opened)
    return opened.error();
  const auto ends = std::min<std::size_t>(file_bytes_, archive_trailer_bytes);
  const auto header = read_at(0, std::min(ends, archive_header_bytes));
  const auto trailer = read_at(file_bytes_ - ends, ends);
  if (!header || !trailer)
    return header ? trailer.error() : header.error();
  const auto size = contents_size(*header, *trailer, file_bytes_);
  if (!size)
    return in_file(number, size.error());
  const auto tail = read_at(file_bytes_ - *size - ends, *size + ends);
  if (!tail)
    return tail.error();
  auto contents = decode_contents(*tail, file_bytes_);
  if (!contents)
    return in_file(number, contents.error());
  const auto& self = contents->self;
  if (const std::string base = folder_.filename();
      self.number != number || (is_base_name(base) && self.base != base))
    return in_file(number, {ec::damaged, "has been swapped or renamed: it was written as " +
                                             self.base + "/" + archive_file_name(self.number)});
  return contents;
}

result<void> base_reader::for_each_section(const section_visitor& visit) {
  for (std::uint64_t number = 1; number <= index_.last.number; ++number) {
    const auto contents = read_contents(number);
    if (!contents)
      return contents.error();
    for (const auto& section : contents->sections)
      if (auto visited = visit(section, ref_to(section, *contents)); !visited)
        return visited;
  }
  return {};
}

// ---- Sections -----------------------------------------------------------------------------------

result<shared_bytes> base_reader::read(const section_ref& where) {
  if (const auto opened = open(where.file); !opened)
    return opened.error();
  auto bytes = read_at(where.offset, where.bytes);
  if (!bytes)
    return bytes.error();
  if (hash_of(*bytes) != where.hash)
    return in_section(where, {ec::damaged, "it does not match its checksum"});
  return shared_bytes{*std::move(bytes)};
}

result<std::vector<entry>> base_reader::read_entries(const archive_section& section,
                                                     const section_ref& where) {
  const auto bytes = read(where);
  if (!bytes)
    return bytes.error();
  auto entries = entries_of(section, *bytes);
  if (!entries)
    return in_section(where, entries.error());
  return entries;
}

result<checkpoint> base_reader::read_checkpoint(const archived_state& state) {
  const auto& first = state.checkpoint.front();
  std::string encoded;
  for (const auto& part : state.checkpoint) {
    if (encoded.size() + part.bytes > checkpoint_bytes_max)
      return in_section(first, {ec::damaged, "its checkpoint is impossibly large"});
    const auto bytes = read(part);
    if (!bytes)
      return bytes.error();
    encoded += bytes->view();
  }
  auto decoded = decode_checkpoint(encoded);
  if (!decoded || point_of(decoded->state) != state.at)
    return in_section(first,
                      {ec::damaged, "it is not the checkpoint that the table of contents lists"});
  return decoded;
}

result<std::vector<letter_change>> base_reader::read_letters(const section_ref& where) {
  const auto bytes = read(where);
  if (!bytes)
    return bytes.error();
  auto letters = decode_letters(bytes->view());
  if (!letters)
    return in_section(where, letters.error());
  return letters;
}

result<catalog_records> base_reader::read_catalog(const archived_catalog& catalog) {
  const auto bytes = read(catalog.where);
  if (!bytes)
    return bytes.error();
  auto records = decode_catalog(bytes->view());
  if (!records)
    return in_section(catalog.where, records.error());
  return records;
}

// ---- Files --------------------------------------------------------------------------------------

result<void> base_reader::open(std::uint64_t number) {
  if (file_ && file_number_ == number)
    return {};
  // O_NONBLOCK: a named pipe in the file's place must not block the reader.
  descriptor file{
      ::open((folder_ / archive_file_name(number)).c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
  struct stat about {};
  if (!file || ::fstat(file.get(), &about) != 0)
    return in_file(number, unreadable_file());
  ::posix_fadvise(file.get(), 0, 0, POSIX_FADV_SEQUENTIAL);
  file_ = std::move(file);
  file_number_ = number;
  file_bytes_ = static_cast<std::uint64_t>(about.st_size);
  return {};
}

result<std::string> base_reader::read_at(std::uint64_t offset, std::size_t bytes) const {
  std::string content(bytes, '\0');
  for (std::size_t done = 0; done < bytes;) {
    const auto got = ::pread(file_.get(), content.data() + done, bytes - done,
                             static_cast<off_t>(offset + done));
    if (got == 0)
      return in_file(file_number_, {ec::damaged, "is cut short"});
    if (got < 0 && errno != EINTR)
      return in_file(file_number_, unreadable_file());
    done += got < 0 ? 0 : static_cast<std::size_t>(got);
  }
  return content;
}

failure base_reader::in_file(std::uint64_t number, const failure& why) const {
  return {why.code, "`" + (folder_ / archive_file_name(number)).string() + "` " + why.detail};
}

failure base_reader::in_section(const section_ref& where, const failure& why) const {
  return in_file(where.file, {why.code, "is damaged in the section at byte " +
                                            std::to_string(where.offset) + ": " + why.detail});
}

} // namespace waybill::cli
