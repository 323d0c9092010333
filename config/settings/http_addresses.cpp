#include "config/settings/http_addresses.hpp"

#include "config/settings/checks.hpp"
#include "config/settings/cluster_nodes.hpp"

#include <algorithm>

namespace overwatch {

namespace {

bool is_every_address(const std::string& x) { return x == "0.0.0.0" || x == "::"; }

// Where programs on this machine find the node, or else others; when there is none, the first address.
cluster_node address_for(const settings& values, bool local) {
  auto all = http_addresses(values);
  if (all.empty())
    all.emplace_back(values.http.address, values.http.port);
  auto found = std::find_if(all.begin(), all.end(), [local](const auto& x) {
    return is_every_address(x.first) || is_loopback(x.first).value_or(false) == local;
  });
  auto& [host, port] = found == all.end() ? all.front() : *found;
  return {{}, std::move(host), port};
}

} // namespace

std::vector<std::pair<std::string, uint16_t>> http_addresses(const settings& values) {
  if (values.http.listen.empty())
    return {{values.http.address, values.http.port}};
  std::vector<std::pair<std::string, uint16_t>> out;
  for (const auto& text : values.http.listen)
    if (auto x = read_node_address(text))
      out.emplace_back(resolved_address(x->host), x->port);
  return out;
}

std::string local_api_url(const settings& values) {
  auto x = address_for(values, true);
  if (is_every_address(x.host))
    x.host = x.host == "::" ? "::1" : "127.0.0.1";
  return "http://" + x.address();
}

std::string shown_api_url(const settings& values, const std::string& host_name) {
  auto x = address_for(values, false);
  if (is_every_address(x.host))
    x.host = host_name;
  bool plain = values.http.certificate.empty() || is_loopback(x.host).value_or(false);
  return (plain ? "http://" : "https://") + x.address();
}

} // namespace overwatch
