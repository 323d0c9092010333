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

// The attempt knows whether this is a replay. Any other sender is not replayed.
std::string message_id_outside_steps(const signal_request& x) {
  constexpr size_t reply_bytes = 4'096;
  const char* address = std::getenv(step_address_variable);
  const auto attempt = address != nullptr ? connect_to_attempt(address) : owned_fd{};
  step_reply reply;
  if (attempt && send_step_message(attempt, encode(step_call{step_kind::signal, digest_of_send({}, x)})))
    receive_step_message(attempt, reply_bytes, reply);
  return reply.key.empty() ? random_message_id() : reply.key;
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
    return message_id_outside_steps(x);
  const auto digest = digest_of_send(key, x);
  const char* sends = std::getenv(sends_variable);
  return digest + '.' + std::to_string(sends != nullptr ? number_of_send(sends, digest) : 1);
}

} // namespace overwatch::cli
