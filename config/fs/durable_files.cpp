#include "config/fs/durable_files.hpp"

#include "config/fs/owned_fd.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>

namespace overwatch {

bool write_all(int fd, std::string_view bytes, std::optional<uint64_t> offset) {
  for (size_t done = 0; done < bytes.size();) {
    const auto rest = bytes.substr(done);
    const auto written = offset ? ::pwrite(fd, rest.data(), rest.size(), static_cast<off_t>(*offset + done))
                                : ::write(fd, rest.data(), rest.size());
    if (written == 0)
      errno = ENOSPC;
    if (written <= 0 && errno != EINTR)
      return false;
    done += written > 0 ? static_cast<size_t>(written) : 0;
  }
  return true;
}

std::optional<size_t> read_all(int fd, char* buffer, size_t size, std::optional<uint64_t> offset) {
  size_t done = 0;
  while (done < size) {
    const auto got = offset ? ::pread(fd, buffer + done, size - done, static_cast<off_t>(*offset + done))
                            : ::read(fd, buffer + done, size - done);
    if (got == 0)
      break;
    if (got > 0)
      done += static_cast<size_t>(got);
    else if (errno != EINTR)
      return std::nullopt;
  }
  return done;
}

std::optional<std::string> read_rest(int fd, size_t limit) {
  std::array<char, 16'384> chunk{};
  for (std::string result;;) {
    const auto got = read_all(fd, chunk.data(), std::min(chunk.size(), limit - result.size()));
    if (!got)
      return std::nullopt;
    result.append(chunk.data(), *got);
    if (*got < chunk.size())
      return result;
  }
}

bool write_atomically(int directory, const std::string& name, std::string_view bytes, int staging,
                      std::optional<mode_t> mode, std::optional<gid_t> group) {
  const auto temporary = name + ".new";
  ::unlinkat(staging, temporary.c_str(), 0); // a leftover may be readable by others
  const owned_fd file{::openat(staging, temporary.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR)};
  if (!file)
    return false;
  if (write_all(file.get(), bytes) && (!group || ::fchown(file.get(), static_cast<uid_t>(-1), *group) == 0) &&
      (!mode || ::fchmod(file.get(), *mode) == 0) && ::fsync(file.get()) == 0 &&
      ::renameat(staging, temporary.c_str(), directory, name.c_str()) == 0)
    return ::fsync(directory) == 0;
  const int error = errno;
  ::unlinkat(staging, temporary.c_str(), 0);
  errno = error;
  return false;
}

bool write_atomically(const std::string& path, std::string_view bytes, std::optional<mode_t> mode,
                      std::optional<gid_t> group) {
  const auto name_at = path.rfind('/') + 1; // 0 without a slash
  const owned_fd directory{::open((path.substr(0, name_at) + ".").c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  return directory && write_atomically(directory.get(), path.substr(name_at), bytes, directory.get(), mode, group);
}

bool sync_directory(const std::string& path) {
  const owned_fd directory{::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  return directory && ::fsync(directory.get()) == 0;
}

} // namespace overwatch
