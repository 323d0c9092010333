#include "runtime/monitoring/monitors/dns_look.hpp"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>

namespace overwatch::monitors {

namespace {

std::string text_of_address(int family, const void* bytes) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  return ::inet_ntop(family, bytes, text.data(), text.size()) == nullptr ? std::string{} : std::string{text.data()};
}

dns_answer resolve(const std::string& name) {
  dns_answer result;
  addrinfo wanted{};
  wanted.ai_family = AF_UNSPEC;
  wanted.ai_socktype = SOCK_STREAM; // else each address comes three times
  addrinfo* raw = nullptr;
  auto began = std::chrono::steady_clock::now();
  auto error = ::getaddrinfo(name.c_str(), nullptr, &wanted, &raw);
  result.latency_ms = std::chrono::duration<double, std::milli>(std::chrono::steady_clock::now() - began).count();
  if (error != 0) {
    result.problem = ::gai_strerror(error);
    return result;
  }
  std::unique_ptr<addrinfo, void (*)(addrinfo*)> all{raw, ::freeaddrinfo};
  for (const auto* x = raw; x != nullptr; x = x->ai_next)
    if (x->ai_family == AF_INET)
      result.addresses.push_back(text_of_address(AF_INET, &reinterpret_cast<sockaddr_in*>(x->ai_addr)->sin_addr));
    else if (x->ai_family == AF_INET6)
      result.addresses.push_back(text_of_address(AF_INET6, &reinterpret_cast<sockaddr_in6*>(x->ai_addr)->sin6_addr));
  std::sort(result.addresses.begin(), result.addresses.end());
  result.addresses.erase(std::unique(result.addresses.begin(), result.addresses.end()), result.addresses.end());
  return result;
}

} // namespace

std::string plain_address(const std::string& text) {
  std::array<unsigned char, sizeof(in6_addr)> bytes{};
  for (auto family : {AF_INET, AF_INET6})
    if (::inet_pton(family, text.c_str(), bytes.data()) == 1)
      return text_of_address(family, bytes.data());
  return {};
}

dns_answer dns_look::ask(const std::string& name, milliseconds limit) {
  calls_.begin(name, [name] { return resolve(name); });
  if (auto answer = calls_.wait(name, std::chrono::steady_clock::now() + limit))
    return std::move(*answer);
  dns_answer result;
  result.problem = "no DNS response for " + std::to_string(calls_.hanging(name).count()) + " s";
  return result;
}

} // namespace overwatch::monitors
