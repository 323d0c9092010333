#pragma once

#include "config/fs/owned_fd.hpp"
#include "messages/codec.hpp"
#include "messages/steps.hpp"

#include <sys/types.h>

#include <functional>
#include <optional>
#include <string>
#include <string_view>

/// The connection between `overwatch step` and the attempt whose command runs it: one per step, over a Unix socket.
/// The program sends a `step_call` and gets a `step_reply`. If that has a key, it runs its command, sends a
/// `step_report` and gets the next reply, which has a key again for another try. The structs may grow at their ends.
/// A call of kind `signal` has the digest of a signal as its name, and the reply has its message id as the key.
namespace overwatch {

/// The environment variable with `step_listener::address`.
inline constexpr const char* step_address_variable = "OVERWATCH_STEPS";
inline constexpr const char* step_key_variable = "OVERWATCH_IDEMPOTENCY_KEY";

inline constexpr size_t step_output_bytes = size_t{512} << 10; ///< fits in a step's result as base64
inline constexpr size_t step_input_bytes = size_t{8} << 20;    ///< of the payloads of children

/// Exit statuses of `overwatch step`, as those of timeout(1).
inline constexpr uint32_t step_timed_out_status = 124;
inline constexpr uint32_t step_error_status = 125;

struct step_alternative {
  step_kind kind = step_kind::wait;
  std::string name{}; ///< of the signal, or of the command that the child runs; of a sleep, its duration as given
  milliseconds duration{0};
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, step_alternative& x) {
  return f(x.kind, x.name, x.duration);
}

struct step_call {
  step_kind kind = step_kind::run;
  std::string name{};
  std::string command{};                  ///< a named command: the undo, or what the children run
  std::optional<milliseconds> duration{}; ///< of a sleep; the timeout of a wait or of each try
  std::string input{};                    ///< the payloads of children, one per line
  retry_policy retry{};
  std::vector<step_alternative> alternatives{}; ///< of a call of kind `mark`, which waits for the first of them
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, step_call& x) {
  return f(x.kind, x.name, x.command, x.duration, x.input, x.retry, x.alternatives);
}

struct step_reply {
  uint32_t exit_status = 0;
  std::string output{};
  std::string message{}; ///< for standard error
  std::string key{};     ///< not empty: run the command with this idempotency key
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, step_reply& x) {
  return f(x.exit_status, x.output, x.message, x.key);
}

struct step_report {
  std::string error{}; ///< empty: the command succeeded
  std::string output{};
  bool overflowed = false; ///< the output exceeded `step_output_bytes`, and is left out
  uint32_t exit_status = 0;
  bool timed_out = false;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, step_report& x) {
  return f(x.error, x.output, x.overflowed, x.exit_status, x.timed_out);
}

/// Sends one message. Blocks; false if the peer is gone.
bool send_step_message(const owned_fd& connection, std::string_view bytes);

/// Receives one message. Blocks; empty if the peer is gone or the message exceeds `max_bytes`.
std::string receive_step_message(const owned_fd& connection, size_t max_bytes);

/// Receives and decodes one message; false if there is none.
template <class Message>
bool receive_step_message(const owned_fd& connection, size_t max_bytes, Message& message) {
  const auto bytes = receive_step_message(connection, max_bytes);
  return !bytes.empty() && decode(bytes, message);
}

/// Null if nothing listens there.
owned_fd connect_to_attempt(const std::string& address);

/// Receives the connections to one address, which contains a secret. All listeners of a process share one abstract
/// socket and one thread, so a listener costs no descriptor and no thread of its own.
class step_listener {
public:
  /// Called on the shared thread, and must not block. `user` is the peer's.
  using acceptor = std::function<void(owned_fd connection, uid_t user)>;

  explicit step_listener(acceptor accept);

  /// The acceptor is not called afterwards.
  ~step_listener();
  step_listener(const step_listener&) = delete;
  step_listener& operator=(const step_listener&) = delete;

  /// Empty if the process cannot listen.
  const std::string& address() const { return address_; }

private:
  std::string secret_;
  std::string address_;
};

} // namespace overwatch
