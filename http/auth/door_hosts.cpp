#include "http/auth/door_hosts.hpp"

#include "config/text/ip_address.hpp"
#include "config/text/strings.hpp"

#include <unistd.h>

#include <climits>
#include <fstream>
#include <sstream>

namespace overwatch::http {

namespace {

bool is_loopback_name(std::string_view host) {
  constexpr std::string_view name = "localhost";
  return host == name || (host.size() > name.size() && host[host.size() - name.size() - 1] == '.' &&
                          host.substr(host.size() - name.size()) == name);
}

// Names for 0.0.0.0 are there to block them.
void read_hosts_file(const std::string& path, std::set<std::string>& out) {
  std::ifstream file{path};
  std::string line;
  while (std::getline(file, line)) {
    std::istringstream words{line.substr(0, line.find('#'))};
    std::string address;
    words >> address;
    auto ip = parse_ip(address);
    if (!ip || *ip == parse_ip("0.0.0.0") || *ip == ip_address{})
      continue;
    for (std::string name; words >> name;)
      out.insert(host_of(name));
  }
}

} // namespace

std::string host_of(std::string_view authority) {
  if (!authority.empty() && authority.front() == '[')
    authority = authority.substr(1, authority.find(']') - 1);
  else if (auto colon = authority.find(':'); colon == authority.rfind(':')) // two: an IPv6 address without brackets
    authority = authority.substr(0, colon);
  if (!authority.empty() && authority.back() == '.')
    authority.remove_suffix(1);
  return strings::lower(authority);
}

known_hosts::known_hosts(names allowed, std::string hosts_file, std::function<names()> nodes)
  : allowed_{std::move(allowed)}, hosts_file_{std::move(hosts_file)}, nodes_{std::move(nodes)} {}

bool known_hosts::has_seen(std::string_view authority) {
  auto host = host_of(authority);
  return is_loopback_name(host) || parse_ip(host) || has(host);
}

bool known_hosts::know(std::string_view authority, clock::time_point now) {
  if (has_seen(authority))
    return true;
  auto host = host_of(authority);
  std::lock_guard lock{looking_};
  if (looked_at_ == clock::time_point{} || now - looked_at_ >= refresh_interval) {
    auto found = look();
    std::lock_guard names_lock{mutex_};
    names_ = std::move(found);
    looked_at_ = now;
  }
  return has(host);
}

bool known_hosts::has(const std::string& host) {
  std::lock_guard lock{mutex_};
  return names_.count(host) > 0;
}

std::set<std::string> known_hosts::look() {
  std::set<std::string> out;
  for (const auto& name : allowed_)
    out.insert(host_of(name));
  char own[HOST_NAME_MAX + 1] = "";
  if (gethostname(own, sizeof(own) - 1) == 0) {
    auto full = host_of(own);
    out.insert(full.substr(0, full.find('.')));
    out.insert(std::move(full));
  }
  read_hosts_file(hosts_file_, out);
  if (auto found = nodes_(); !found.empty())
    node_names_ = std::move(found);
  for (const auto& name : node_names_)
    out.insert(host_of(name));
  out.erase("");
  return out;
}

} // namespace overwatch::http
