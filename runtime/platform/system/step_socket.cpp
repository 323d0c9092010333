#include "runtime/platform/system/step_socket.hpp"

#include "config/fs/thread_name.hpp"

#include <poll.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <deque>
#include <map>
#include <mutex>
#include <system_error>
#include <thread>
#include <vector>

namespace overwatch {

namespace {

constexpr size_t step_secret_size = 32;       // hexadecimal digits
constexpr size_t most_silent_step_peers = 64; // connections that have not sent a secret yet
constexpr int step_accept_pause_ms = 100;     // while the process has no descriptor left

// Empty if the kernel has no random numbers.
std::string new_step_secret() {
  std::string secret(step_secret_size, '\0');
  if (::getrandom(secret.data(), secret.size(), 0) != static_cast<ssize_t>(secret.size()))
    return {};
  for (auto& c : secret)
    c = "0123456789abcdef"[static_cast<unsigned char>(c) % 16];
  return secret;
}

// A socket that `use` (bind or connect) has given this name in the abstract namespace; null if that failed.
owned_fd abstract_socket(const std::string& name, int flags, int (*use)(int, const sockaddr*, socklen_t)) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const auto size = offsetof(sockaddr_un, sun_path) + 1 + name.copy(address.sun_path + 1, sizeof(address.sun_path) - 1);
  owned_fd result{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | flags, 0)};
  if (result && use(result.get(), reinterpret_cast<const sockaddr*>(&address), static_cast<socklen_t>(size)) != 0)
    result.reset();
  return result;
}

bool send_step_bytes(const owned_fd& connection, std::string_view bytes) {
  while (!bytes.empty()) {
    const auto n = ::send(connection.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (n < 0 && errno != EINTR)
      return false;
    bytes.remove_prefix(static_cast<size_t>(std::max<ssize_t>(n, 0)));
  }
  return true;
}

bool receive_step_bytes(const owned_fd& connection, char* place, size_t size) {
  for (size_t done = 0; done < size;) {
    const auto n = ::recv(connection.get(), place + done, size - done, 0);
    if (n == 0 || (n < 0 && errno != EINTR))
      return false;
    done += static_cast<size_t>(std::max<ssize_t>(n, 0));
  }
  return true;
}

// Passes each connection to the listener whose secret it sends first.
class step_dispatcher {
public:
  // Never destroyed: its thread, and handlers that ignore a stop, last until the process ends.
  static step_dispatcher& instance() {
    static auto* const one = new step_dispatcher;
    return *one;
  }

  // The socket's name; empty if there is no socket.
  std::string add(const std::string& secret, step_listener::acceptor accept) {
    const std::lock_guard lock{mutex_};
    if (secret.empty() || (!socket_ && !start()))
      return {};
    acceptors_[secret] = std::move(accept);
    return name_;
  }

  void remove(const std::string& secret) {
    const std::lock_guard lock{mutex_};
    acceptors_.erase(secret);
  }

private:
  bool start() {
    name_ = "overwatch-steps-" + new_step_secret();
    socket_ = abstract_socket(name_, SOCK_NONBLOCK, ::bind);
    try {
      if (socket_ && ::listen(socket_.get(), SOMAXCONN) == 0)
        std::thread{[this] {
          name_this_thread("command-steps");
          serve();
        }}.detach();
      else
        socket_.reset();
    } catch (const std::system_error&) {
      socket_.reset();
    }
    return static_cast<bool>(socket_);
  }

  [[noreturn]] void serve() {
    std::deque<owned_fd> silent;
    for (;;) {
      std::vector<pollfd> waited;
      for (const auto& connection : silent)
        waited.push_back({connection.get(), POLLIN, 0});
      waited.push_back({socket_.get(), POLLIN, 0});
      ::poll(waited.data(), waited.size(), -1);
      for (size_t i = 0; i < silent.size(); ++i)
        if (waited[i].revents != 0)
          dispatch(std::move(silent[i]));
      std::erase_if(silent, [](const owned_fd& x) { return !x; });
      if (waited.back().revents == 0)
        continue;
      if (owned_fd connection{::accept4(socket_.get(), nullptr, nullptr, SOCK_CLOEXEC)}; connection)
        silent.push_back(std::move(connection));
      else if (errno != EAGAIN)
        ::poll(nullptr, 0, step_accept_pause_ms);
      if (silent.size() > most_silent_step_peers)
        silent.pop_front();
    }
  }

  void dispatch(owned_fd connection) {
    std::string secret(step_secret_size, '\0');
    ucred peer{};
    socklen_t size = sizeof(peer);
    if (::recv(connection.get(), secret.data(), secret.size(), MSG_DONTWAIT) != static_cast<ssize_t>(secret.size()) ||
        ::getsockopt(connection.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0)
      return;
    const std::lock_guard lock{mutex_};
    if (const auto found = acceptors_.find(secret); found != acceptors_.end())
      found->second(std::move(connection), peer.uid);
  }

  std::mutex mutex_;
  std::string name_;
  owned_fd socket_;
  std::map<std::string, step_listener::acceptor> acceptors_; // by secret
};

} // namespace

bool send_step_message(const owned_fd& connection, std::string_view bytes) {
  const auto size = static_cast<uint32_t>(bytes.size());
  return send_step_bytes(connection, {reinterpret_cast<const char*>(&size), sizeof(size)}) &&
         send_step_bytes(connection, bytes);
}

std::string receive_step_message(const owned_fd& connection, size_t max_bytes) {
  uint32_t size = 0;
  if (!receive_step_bytes(connection, reinterpret_cast<char*>(&size), sizeof(size)) || size > max_bytes)
    return {};
  std::string bytes(size, '\0');
  if (!receive_step_bytes(connection, bytes.data(), bytes.size()))
    bytes.clear();
  return bytes;
}

owned_fd connect_to_attempt(const std::string& address) {
  const auto colon = address.find(':');
  if (colon == std::string::npos || address.size() - colon - 1 != step_secret_size)
    return {};
  auto connection = abstract_socket(address.substr(0, colon), 0, ::connect);
  if (connection && !send_step_bytes(connection, std::string_view{address}.substr(colon + 1)))
    connection.reset();
  return connection;
}

step_listener::step_listener(acceptor accept) : secret_{new_step_secret()} {
  if (const auto name = step_dispatcher::instance().add(secret_, std::move(accept)); !name.empty())
    address_ = name + ':' + secret_;
}

step_listener::~step_listener() { step_dispatcher::instance().remove(secret_); }

} // namespace overwatch
