#include "runtime/monitoring/notify/transfer_guard.hpp"

#include "config/text/strings.hpp"
#include "config/url/url.hpp"
#include "runtime/platform/system/curl_setup.hpp"

#include <ifaddrs.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <memory>

namespace overwatch {

namespace {

std::optional<ip_address> ip_address_of(const sockaddr& x) {
  std::array<char, NI_MAXHOST> host{};
  const socklen_t size = x.sa_family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
  if ((x.sa_family != AF_INET && x.sa_family != AF_INET6) ||
      ::getnameinfo(&x, size, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST) != 0)
    return std::nullopt;
  return parse_ip(host.data());
}

// A connection to the unspecified address also reaches this machine.
bool reaches_loopback(const ip_address& x) { return is_loopback(x) || x == ip_address{} || x == parse_ip("0.0.0.0"); }

void add_cluster_listener(const sockaddr* address, uint16_t port, std::vector<cluster_listener>& out) {
  if (const auto ip = address == nullptr ? std::nullopt : ip_address_of(*address))
    out.push_back({*ip, port});
}

curl_socket_t open_guarded_socket(void* guard, curlsocktype, curl_sockaddr* to) {
  if (!static_cast<transfer_guard*>(guard)->admits(to->addr))
    return CURL_SOCKET_BAD;
  return ::socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
}

} // namespace

std::string address_refusal(const ip_address& to, uint16_t port, const std::vector<cluster_listener>& listeners) {
  if (is_link_local_or_metadata(to))
    return "the receiver's host has a link-local or metadata address, which managed receivers may not use";
  auto is_it = [&](const cluster_listener& x) {
    return x.port == port && (x.address == to || (reaches_loopback(x.address) && reaches_loopback(to)));
  };
  if (std::ranges::any_of(listeners, is_it))
    return "port " + std::to_string(port) +
           " of the receiver's host belongs to this cluster, which managed receivers may not use";
  return {};
}

std::vector<cluster_listener> listeners_on(uint16_t port, const cluster_ports& cluster) {
  std::vector<cluster_listener> result;
  const auto is_own = std::ranges::find(cluster.own, port) != cluster.own.end();
  if (is_own) {
    result.push_back({ip_address{}, port});
    ifaddrs* first = nullptr;
    const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> all{::getifaddrs(&first) == 0 ? first : nullptr, ::freeifaddrs};
    for (const auto* x = all.get(); x != nullptr; x = x->ifa_next)
      add_cluster_listener(x->ifa_addr, port, result);
  }
  for (const auto& server : cluster.servers) {
    addrinfo* first = nullptr;
    if ((!is_own && server.port != port) || ::getaddrinfo(server.host.c_str(), nullptr, nullptr, &first) != 0)
      continue;
    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> all{first, ::freeaddrinfo};
    for (const auto* x = first; x != nullptr; x = x->ai_next)
      add_cluster_listener(x->ai_addr, port, result);
  }
  return result;
}

std::string transfer_guard::refusal_of(const ip_address& to, uint16_t port) const {
  return address_refusal(to, port, listeners_on(port, cluster_));
}

void transfer_guard::apply(void* handle, const std::string& url) {
  const auto parsed = parse_url(url);
  const auto address = parse_ip(strings::trim(parsed.host, "[]"));
  url_refusal_ = address ? refusal_of(*address, parsed.port) : std::string{};
  refusal_.clear();
  curl_easy_setopt(handle, CURLOPT_OPENSOCKETFUNCTION, open_guarded_socket);
  curl_easy_setopt(handle, CURLOPT_OPENSOCKETDATA, this);
  if (ca_.empty())
    return;
  curl_blob certificates{ca_.data(), ca_.size(), CURL_BLOB_COPY};
  curl_easy_setopt(handle, CURLOPT_CAINFO_BLOB, &certificates);
  curl_easy_setopt(handle, CURLOPT_CAINFO, nullptr);
  curl_easy_setopt(handle, CURLOPT_CAPATH, nullptr);
}

bool transfer_guard::admits(const sockaddr& to) {
  sockaddr_in head{}; // both families have the port at the same offset
  std::memcpy(&head, &to, sizeof head);
  const auto address = ip_address_of(to);
  auto refusal = address ? refusal_of(*address, ntohs(head.sin_port)) : "the receiver's address is not an IP address";
  if (!url_refusal_.empty())
    refusal = url_refusal_;
  if (refusal.empty())
    return true;
  refusal_ = std::move(refusal);
  return false;
}

} // namespace overwatch
