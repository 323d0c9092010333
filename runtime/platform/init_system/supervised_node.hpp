#pragma once

#include "runtime/platform/init_system/notify_socket.hpp"
#include "runtime/platform/init_system/start_patience.hpp"

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

namespace overwatch {

/// What the init system wants to hear.
struct supervision {
  std::string socket;                      ///< NOTIFY_SOCKET; empty: nothing
  std::chrono::microseconds watchdog{0};   ///< it ends a node that was silent for so long; 0: it does not
  std::chrono::milliseconds look{100};     ///< between two looks at a node that starts
  std::chrono::milliseconds extend{5'000}; ///< between two looks whether its start gets on

  /// From the variables of this process.
  static supervision from_environment();
};

/// Tells it why a node does not start.
void report_failed_start(const std::string& reason);

/// How the node is, for the init system.
struct node_looks {
  /// Whether it serves, or waits for something that its init system cannot help with; with a sentence for people.
  struct readiness {
    bool ready = false;
    std::string status;
  };
  std::function<readiness()> readiness_of_node;
  /// Asks its actors; whether all answer in this time.
  std::function<bool(std::chrono::milliseconds limit)> answers;
};

/// Tells the init system how the node is. Where nobody wants to hear it, it does nothing and has no thread.
/// The functions are for one thread, which is that of the node's `main`.
class supervised_node {
public:
  explicit supervised_node(supervision how);
  ~supervised_node();
  supervised_node(const supervised_node&) = delete;
  supervised_node& operator=(const supervised_node&) = delete;

  /// The node listens. From here on a thread asks it: says that it is ready once it is, and then proves that it lives.
  void watch(node_looks looks);

  /// Between these two it reads its configuration again.
  void reloading();
  void reloaded(const std::string& status);

  /// It ends, and may take `limit` for it.
  void stopping(std::chrono::milliseconds limit);

  /// Its actors are about to go: nothing that `watch` got is called after this.
  void let_go();

private:
  enum class phase : uint8_t { starting, listening, ready, stopping };

  void run();
  void look_at_start();
  void feed();

  const supervision how_;
  const notify_socket socket_;
  node_looks looks_;
  start_patience patience_;
  std::chrono::steady_clock::time_point extended_at_;
  std::mutex mutex_;
  std::condition_variable changed_;
  phase phase_ = phase::starting;
  bool ends_ = false;
  std::thread thread_;
};

} // namespace overwatch
