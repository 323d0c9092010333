#include "runtime/confined_users.hpp"

#include "config/text/digits.hpp"
#include "runtime/tasks/security/lines.hpp"
#include "runtime/platform/system/process_launch.hpp"
#include "runtime/platform/system/procfs.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstring>

namespace overwatch {

namespace {

constexpr size_t max_socket_table_bytes = 64 * 1024 * 1024;
constexpr int socket_table_reads = 3; // a read can skip a row while the table changes

// Columns of the table.
constexpr size_t local_end_column = 1;
constexpr size_t remote_end_column = 2;
constexpr size_t uid_column = 7;
constexpr size_t inode_column = 9;

// As the kernel prints it: 32-bit words in host byte order.
std::string table_address(const ip_address& x) {
  std::string out;
  for (size_t at = 0; at < x.size(); at += sizeof(uint32_t)) {
    uint32_t word = 0;
    std::memcpy(&word, &x[at], sizeof(word));
    out += strings::hex(word, 8);
  }
  return out;
}

} // namespace

void confined_users::add(const settings& config) {
  if (::geteuid() != 0)
    return; // only root can start a program as another user
  const std::lock_guard lock{mutex_};
  for (const auto& [name, command] : config.commands)
    names_.insert(command.user);
  for (const auto& [name, server] : config.mcp)
    names_.insert(server.user);
  names_.erase("");
}

bool confined_users::own(const tcp_peer& peer) const {
  std::unique_lock lock{mutex_};
  const auto names = names_;
  lock.unlock();
  std::set<uid_t> users;
  for (const auto& name : names)
    if (auto found = find_user(name); found && found->user != ::geteuid())
      users.insert(found->user);
  if (users.empty())
    return false;
  for (int i = 0; i < socket_table_reads; ++i) {
    const auto tables = procfs::read_file("/proc/net/tcp", max_socket_table_bytes).value_or("") +
                        procfs::read_file("/proc/net/tcp6", max_socket_table_bytes).value_or("");
    if (auto owner = owner_of_client(tables, peer, users); owner != socket_owner_kind::not_listed)
      return owner != socket_owner_kind::other;
  }
  return is_loopback(peer.address);
}

socket_owner_kind owner_of_client(std::string_view tables, const tcp_peer& peer, const std::set<uid_t>& confined) {
  const auto as_ip6 = table_address(peer.address) + ':' + strings::hex(peer.port, 4);
  const auto is_ip4 = parse_ip_range("::ffff:0:0/96")->contains(peer.address);
  const auto as_ip4 = is_ip4 ? as_ip6.substr(24) : as_ip6;
  const auto server_port = ':' + strings::hex(peer.server_port, 4);
  auto out = socket_owner_kind::not_listed;
  security::for_each_line(tables, [&](std::string_view line) {
    const auto row = security::words_of(line);
    if (row.size() <= inode_column || (row[local_end_column] != as_ip4 && row[local_end_column] != as_ip6) ||
        !row[remote_end_column].ends_with(server_port))
      return;
    const auto user = strings::parse_number<uid_t>(row[uid_column]);
    if (!user || row[inode_column] == "0")
      out = std::max(out, socket_owner_kind::closed);
    else
      out = std::max(out, confined.contains(*user) ? socket_owner_kind::confined : socket_owner_kind::other);
  });
  return out;
}

} // namespace overwatch
