#include "tests/http/raw_client.hpp"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/time.h>

#include <algorithm>
#include <cctype>
#include <stdexcept>
#include <utility>

raw_client::raw_client(uint16_t port, const char* address) {
  sockaddr_in v4{};
  sockaddr_in6 v6{};
  v4.sin_family = AF_INET;
  v6.sin6_family = AF_INET6;
  v4.sin_port = v6.sin6_port = htons(port);
  bool is_v4 = inet_pton(AF_INET, address, &v4.sin_addr) == 1;
  if (!is_v4 && inet_pton(AF_INET6, address, &v6.sin6_addr) != 1)
    throw std::runtime_error("not an address");
  fd_ = overwatch::owned_fd{socket(is_v4 ? AF_INET : AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  timeval limit{10, 0};
  setsockopt(fd(), SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit));
  setsockopt(fd(), SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
  int on = 1;
  setsockopt(fd(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  if (is_v4 ? connect(fd(), reinterpret_cast<sockaddr*>(&v4), sizeof(v4)) != 0
            : connect(fd(), reinterpret_cast<sockaddr*>(&v6), sizeof(v6)) != 0)
    throw std::runtime_error("cannot connect");
}

void raw_client::send(std::string_view bytes) {
  while (!bytes.empty()) {
    auto count = ::send(fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (count <= 0)
      return; // the server hung up; what it said is read next
    bytes.remove_prefix(static_cast<size_t>(count));
  }
}

bool raw_client::fill() {
  char bytes[65536];
  auto count = recv(fd(), bytes, sizeof(bytes), 0);
  if (count <= 0)
    return false;
  buffer_.append(bytes, static_cast<size_t>(count));
  return true;
}

std::string raw_client::read_until(std::string_view text) {
  size_t end = 0;
  while ((end = buffer_.find(text)) == std::string::npos)
    if (!fill())
      return std::exchange(buffer_, {});
  auto out = buffer_.substr(0, end + text.size());
  buffer_.erase(0, out.size());
  return out;
}

bool raw_client::ended() {
  while (buffer_.empty())
    if (!fill())
      return true;
  return false;
}

http_reply raw_client::read(bool head_only) {
  auto head = read_until("\r\n\r\n");
  http_reply out;
  if (head.size() < 12 || head.compare(0, 9, "HTTP/1.1 ") != 0)
    return out;
  out.status = std::stoi(head.substr(9, 3));
  size_t line = head.find("\r\n") + 2;
  while (line + 2 < head.size()) {
    auto end = head.find("\r\n", line);
    auto colon = head.find(": ", line);
    auto name = head.substr(line, colon - line);
    std::transform(name.begin(), name.end(), name.begin(), [](unsigned char c) { return std::tolower(c); });
    out.headers[name] = head.substr(colon + 2, end - colon - 2);
    line = end + 2;
  }
  if (head_only || out.headers.count("content-length") == 0)
    return out;
  auto size = std::stoul(out.headers["content-length"]);
  while (buffer_.size() < size && fill()) {
  }
  out.body = buffer_.substr(0, size);
  buffer_.erase(0, out.body.size());
  return out;
}

http_reply raw_client::request(const std::string& method, const std::string& target, const std::string& body,
                               const std::string& headers) {
  auto text = method + ' ' + target + " HTTP/1.1\r\nHost: test\r\n" + headers;
  if (!body.empty())
    text += "Content-Length: " + std::to_string(body.size()) + "\r\n";
  send(text + "\r\n" + body);
  return read(method == "HEAD");
}

http_reply fetch(uint16_t port, const std::string& method, const std::string& target, const std::string& body,
                 const std::string& headers) {
  return raw_client{port}.request(method, target, body, headers);
}
