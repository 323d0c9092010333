#include "runtime/tasks/backup/file_bytes.hpp"

#include "config/fs/durable_files.hpp"
#include "runtime/tasks/backup/failure.hpp"
#include "runtime/snapshots/places.hpp"

#include <fcntl.h>
#include <sys/stat.h>

namespace overwatch::backup {

void write_all(int fd, std::string_view bytes, const std::string& path) {
  if (!overwatch::write_all(fd, bytes))
    fail("write", path);
}

bool read_exactly(int fd, char* bytes, size_t size, uint64_t offset, const std::string& path) {
  const auto got = read_all(fd, bytes, size, offset);
  if (!got)
    fail("read", path);
  return *got == size;
}

uint64_t size_of(int fd, const std::string& path) {
  struct stat st {};
  if (::fstat(fd, &st) != 0)
    fail("stat", path);
  return static_cast<uint64_t>(st.st_size);
}

void write_file_durably(int directory, const std::string& name, int aside, std::string_view bytes,
                        const std::string& path) {
  if (!write_atomically(directory, name, bytes, aside))
    fail("write", path);
}

std::optional<std::string> read_file(int directory, const std::string& name, const std::string& path) {
  owned_fd file{::openat(directory, name.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC)};
  if (!file && errno == ENOENT)
    return std::nullopt;
  if (!file)
    fail("read", path);
  std::string bytes(size_of(file.get(), path), '\0');
  if (!read_exactly(file.get(), bytes.data(), bytes.size(), 0, path))
    fail("read", path, EIO);
  return bytes;
}

owned_fd make_directory(int parent, const std::string& name, const std::string& path) {
  if (::mkdirat(parent, name.c_str(), 0700) != 0 && errno != EEXIST)
    fail("create", path);
  owned_fd result{::openat(parent, name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
  if (!result)
    fail("open", path);
  return result;
}

void sync_directory(int directory, const std::string& path) {
  if (::fsync(directory) != 0)
    fail("write", path);
}

std::vector<std::string> names_in(int directory, const std::string& path) {
  try {
    return snapshots::names_in(directory, path);
  } catch (const std::exception& error) {
    throw backup_failed{error.what(), true};
  }
}

void append_u32(std::string& out, uint32_t x) {
  for (int i = 0; i < 4; ++i)
    out.push_back(static_cast<char>(x >> 8 * i));
}

uint32_t read_u32(std::string_view bytes) {
  uint32_t result = 0;
  for (size_t i = 0; i < 4; ++i)
    result |= static_cast<uint32_t>(static_cast<uint8_t>(bytes[i])) << 8 * i;
  return result;
}

} // namespace overwatch::backup
