#include "runtime/cli/commands/tasks/step_sends.hpp"

#include "messages/message_ids.hpp"
#include "runtime/platform/system/step_socket.hpp"

#include <sys/mman.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>

namespace overwatch::cli {

namespace {

constexpr const char* sends_variable = "OVERWATCH_STEP_SENDS";

// Appends a line for this send, and counts the equal ones up to it. Concurrent appends are atomic.
size_t number_of_send(const char* path, const std::string& digest) {
  const auto own = random_message_id();
  std::ofstream{path, std::ios::app} << digest + ' ' + own + '\n';
  std::ifstream sends{path};
  size_t number = 1;
  for (std::string content, sender; sends >> content >> sender && sender != own;)
    number += content == digest ? 1 : 0;
  return number;
}

} // namespace

// A path, because many programs close the descriptors that they inherit.
owned_fd count_sends_of_step() {
  owned_fd file{::memfd_create("overwatch-sends", MFD_CLOEXEC)};
  const auto path = "/proc/" + std::to_string(::getpid()) + "/fd/" + std::to_string(file.get());
  ::setenv(sends_variable, path.c_str(), 1);
  return file;
}

std::string message_id_of_send(const signal_request& x) {
  const char* key = std::getenv(step_key_variable);
  if (key == nullptr)
    return random_message_id();
  const auto digest = digest_of_send(key, x);
  const char* sends = std::getenv(sends_variable);
  return digest + '.' + std::to_string(sends != nullptr ? number_of_send(sends, digest) : 1);
}

} // namespace overwatch::cli
