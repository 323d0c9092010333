#pragma once

#include "config/fs/owned_fd.hpp"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include <atomic>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace overwatch::test {

/// An HTTP server on the loopback address that says what a test wants: a function makes the whole answer of the first
/// line of a request. Without text the connection stays open and silent.
class answering_server {
public:
  explicit answering_server(std::function<std::string(const std::string&)> answer, int family = AF_INET)
    : answer_{std::move(answer)}, listener_{::socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0)} {
    sockaddr_in four{};
    four.sin_family = AF_INET;
    four.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    sockaddr_in6 six{};
    six.sin6_family = AF_INET6;
    six.sin6_addr = in6addr_loopback;
    auto* address = family == AF_INET ? reinterpret_cast<sockaddr*>(&four) : reinterpret_cast<sockaddr*>(&six);
    socklen_t size = family == AF_INET ? sizeof(four) : sizeof(six);
    works_ = ::bind(listener_.get(), address, size) == 0 && ::listen(listener_.get(), 8) == 0 &&
             ::getsockname(listener_.get(), address, &size) == 0;
    port_ = ntohs(family == AF_INET ? four.sin_port : six.sin6_port);
    if (works_)
      thread_ = std::thread{[this] { serve(); }};
  }

  ~answering_server() {
    stop_ = true;
    if (thread_.joinable())
      thread_.join();
  }

  bool works() const { return works_; }
  std::string port() const { return std::to_string(port_); }
  std::string address(const std::string& path = "/") const { return "http://127.0.0.1:" + port() + path; }

  /// Every request so far, with its headers and body.
  std::vector<std::string> requests() const {
    std::lock_guard lock{mutex_};
    return requests_;
  }

private:
  static bool is_complete(const std::string& request) {
    const std::string length = "Content-Length: ";
    auto end = request.find("\r\n\r\n");
    auto at = request.find(length);
    return end != std::string::npos &&
           (at > end || request.size() >= end + 4 + std::stoul(request.substr(at + length.size())));
  }

  void serve() {
    constexpr int look_ms = 10;
    while (!stop_) {
      pollfd x{listener_.get(), POLLIN, 0};
      if (::poll(&x, 1, look_ms) <= 0)
        continue;
      owned_fd fd{::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC)};
      std::string request;
      char chunk[4096];
      for (ssize_t n = 1; n > 0 && !is_complete(request);) {
        n = ::recv(fd.get(), chunk, sizeof(chunk), 0);
        request.append(chunk, static_cast<size_t>(std::max<ssize_t>(n, 0)));
      }
      {
        std::lock_guard lock{mutex_};
        requests_.push_back(request);
      }
      auto text = answer_(request.substr(0, request.find('\r')));
      if (text.empty()) {
        silent_.push_back(std::move(fd));
        continue;
      }
      for (size_t sent = 0; sent < text.size();) {
        auto n = ::send(fd.get(), text.data() + sent, text.size() - sent, MSG_NOSIGNAL);
        if (n <= 0)
          break;
        sent += static_cast<size_t>(n);
      }
    }
  }

  std::function<std::string(const std::string&)> answer_;
  owned_fd listener_;
  bool works_ = false;
  unsigned port_ = 0;
  std::vector<owned_fd> silent_;
  mutable std::mutex mutex_;
  std::vector<std::string> requests_;
  std::atomic<bool> stop_{false};
  std::thread thread_;
};

inline std::string http_text(const std::string& status, const std::string& body, const std::string& fields = {}) {
  return "HTTP/1.1 " + status + "\r\nContent-Length: " + std::to_string(body.size()) + "\r\n" + fields + "\r\n" + body;
}

} // namespace overwatch::test
