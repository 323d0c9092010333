#include "tests/bench/peers/server_program.hpp"

#include "tests/bench/interrupt.hpp"
#include "tests/support/process/http_client.hpp"

#include <signal.h>
#include <unistd.h>

#include <chrono>
#include <stdexcept>

namespace overwatch::bench {

namespace {

using clock = std::chrono::steady_clock;

constexpr std::chrono::seconds start_limit{20};
constexpr std::chrono::milliseconds start_interval{5};

bool takes_connections(uint16_t port) {
  try {
    support::connect_to_loopback(port);
    return true;
  } catch (const support::http_error&) {
    return false;
  }
}

} // namespace

server_program::server_program(const make_arguments& arguments)
  : program_{arguments(port_.text(), directory_.path()), directory_.path() + "/output"} {
  auto limit = clock::now() + start_limit;
  while (!takes_connections(port())) {
    if (clock::now() > limit)
      throw std::runtime_error{"a server did not start; it has printed:\n" + program_.output()};
    pause_until(clock::now() + start_interval);
  }
}

void server_program::freeze() { kill(pid(), SIGSTOP); }
void server_program::thaw() { kill(pid(), SIGCONT); }

} // namespace overwatch::bench
