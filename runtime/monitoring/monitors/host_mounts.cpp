#include "runtime/monitoring/monitors/host_mounts.hpp"

#include <unistd.h>

#include <cstdlib>
#include <ctime>
#include <filesystem>

namespace overwatch::monitors {

std::vector<procfs::mount> read_host_mounts() {
  const char* main_process = std::getenv("SYSTEMD_EXEC_PID");
  if (main_process == nullptr || std::to_string(::getpid()) != main_process)
    return {};
  return procfs::read("/proc/1/mountinfo", procfs::parse_mountinfo);
}

bool ext4_stopped_writing(const std::string& device, const std::string& root) {
  std::error_code no_block_device;
  auto name = std::filesystem::read_symlink(root + "/sys/dev/block/" + device, no_block_device).filename().string();
  auto options = procfs::read_file(root + "/proc/fs/ext4/" + name + "/options").value_or("");
  if (options.contains("emergency_ro"))
    return true;
  if (!options.contains("errors=remount-ro"))
    return false;
  auto last_error = procfs::read_file(root + "/sys/fs/ext4/" + name + "/last_error_time").value_or("0");
  auto uptime_s = procfs::read(root + "/proc/uptime", procfs::parse_uptime).value_or(0);
  return std::strtod(last_error.c_str(), nullptr) > static_cast<double>(std::time(nullptr)) - uptime_s;
}

} // namespace overwatch::monitors
