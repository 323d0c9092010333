#include "runtime/cli/commands/doctor/port_holder.hpp"

#include "config/fs/directories.hpp"
#include "config/settings/checks.hpp"
#include "runtime/platform/system/procfs.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <ifaddrs.h>
#include <memory>

namespace overwatch::cli::doctor {

namespace {

namespace fs = std::filesystem;

constexpr size_t largest_table = 64 * 1024 * 1024; // connections stand in it, too

bool is_any(const std::string& address) { return address == "0.0.0.0" || address == "::"; }

std::string text_of_address(const sockaddr& x) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  const void* bytes = nullptr;
  if (x.sa_family == AF_INET)
    bytes = &reinterpret_cast<const sockaddr_in&>(x).sin_addr;
  else if (x.sa_family == AF_INET6)
    bytes = &reinterpret_cast<const sockaddr_in6&>(x).sin6_addr;
  return bytes != nullptr && ::inet_ntop(x.sa_family, bytes, text.data(), text.size()) != nullptr ? text.data() : "";
}

} // namespace

std::vector<security::listening_socket> listening_sockets(const std::string& root) {
  std::vector<security::listening_socket> result;
  for (const auto* table : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    const auto text = procfs::read_file(root + table, largest_table).value_or("");
    for (auto& socket : security::parse_socket_table(text, security::protocol::tcp))
      result.push_back(socket);
  }
  return result;
}

const security::listening_socket* find_listener(const std::vector<security::listening_socket>& sockets,
                                                const std::string& address, uint16_t port) {
  const auto found = std::find_if(sockets.begin(), sockets.end(), [&](const auto& x) {
    return x.port == port &&
           (is_any(address) || x.reach() == security::exposure::every_address || x.address_text() == address);
  });
  return found == sockets.end() ? nullptr : &*found;
}

std::optional<pid_t> holder_of(const security::listening_socket& socket) {
  for (const auto process : procfs::process_ids()) {
    for (const auto& file : list_directory("/proc/" + std::to_string(process) + "/fd").paths) {
      std::error_code closed;
      if (security::inode_of_link(fs::read_symlink(file, closed).string()) == socket.inode && !closed)
        return process;
    }
  }
  return std::nullopt;
}

bool is_address_of_this_machine(const std::string& address) {
  ifaddrs* all = nullptr;
  if (is_any(address) || is_loopback(address).value_or(false) || ::getifaddrs(&all) != 0)
    return true;
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> owned{all, ::freeifaddrs};
  for (const auto* one = all; one != nullptr; one = one->ifa_next)
    if (one->ifa_addr != nullptr && text_of_address(*one->ifa_addr) == address)
      return true;
  return false;
}

} // namespace overwatch::cli::doctor
