#include "tests/bench/peers/durable_file.hpp"

#include "config/fs/durable_files.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

namespace overwatch::bench {

durable_file::durable_file(const std::string& path)
  : fd_{::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0600)} {
  if (!fd_)
    throw std::system_error{errno, std::generic_category(), "open " + path};
}

void durable_file::append(std::string_view text) {
  if (!write_all(fd_.get(), text))
    throw std::system_error{errno, std::generic_category(), "append"};
  if (fdatasync(fd_.get()) != 0)
    throw std::system_error{errno, std::generic_category(), "fdatasync"};
}

} // namespace overwatch::bench
