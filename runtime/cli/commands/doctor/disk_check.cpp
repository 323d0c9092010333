#include "config/fs/owned_fd.hpp"
#include "runtime/cli/commands/doctor/checks.hpp"
#include "runtime/cli/render/text.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <unistd.h>

/// How long does a synced write take? Whatever the node acknowledges waits for one.
namespace overwatch::cli::doctor {

namespace {

using steady = std::chrono::steady_clock;

constexpr size_t most_writes = 20;
constexpr std::chrono::milliseconds longest_measurement{1'500};
constexpr double slow_write_s = 0.05;

// The file has no name: nothing is left of it, however this ends.
owned_fd open_nameless_file(const std::string& directory) {
  return owned_fd{::open(directory.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600)};
}

// Seconds, sorted; empty, and `errno` says why, when the disk refuses.
std::vector<double> time_writes(int file) {
  constexpr std::array<char, 4'096> block{};
  std::vector<double> result;
  const auto begin = steady::now();
  while (result.size() < most_writes && steady::now() - begin < longest_measurement) {
    const auto before = steady::now();
    if (::write(file, block.data(), block.size()) != static_cast<ssize_t>(block.size()) || ::fdatasync(file) != 0)
      return {};
    result.push_back(std::chrono::duration<double>(steady::now() - before).count());
  }
  std::sort(result.begin(), result.end());
  return result;
}

} // namespace

void check_disk(const subject& x, report& out) {
  const auto directory = x.data_directory();
  std::error_code fault;
  if (!std::filesystem::is_directory(directory, fault))
    return; // there is nothing to measure before the first start
  const auto file = open_nameless_file(directory);
  if (!file) {
    out.note("fsync latency was not measured in " + directory + ": " + std::strerror(errno));
    return;
  }
  const auto times = time_writes(file.get());
  if (times.empty()) {
    out.fail("cannot write to " + directory + ": " + std::strerror(errno));
    return;
  }
  const auto typical = times[times.size() / 2];
  const auto text = "fsync takes " + format_duration(typical) + ", the slowest of " + std::to_string(times.size()) +
                    " took " + format_duration(times.back());
  if (typical < slow_write_s)
    out.good(text);
  else
    out.warn(text +
             ", and every submit waits for an fsync: use a faster disk, or find what keeps it busy (`iostat -x 1`)");
}

} // namespace overwatch::cli::doctor
