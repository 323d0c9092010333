#pragma once

#include "config/settings/settings.hpp"
#include "messages/durable_steps.hpp"
#include "runtime/platform/system/secret_mask.hpp"
#include "runtime/platform/system/step_socket.hpp"

#include <atomic>
#include <functional>
#include <future>
#include <list>
#include <map>
#include <mutex>
#include <optional>
#include <string>

namespace overwatch {

/// Serves `overwatch step` for the processes of one running command, each step on a thread of its own.
class command_steps {
public:
  static constexpr size_t most_at_once = 100;

  /// `commands` are the possible undos and children. `kill` ends the command's processes; it is called from any thread
  /// once the attempt is interrupted and no step is running. `secrets` are hidden from those who read the steps. The
  /// references must outlive this object.
  command_steps(durable_steps& steps, const task_spec& task, const named_command& command,
                const std::map<std::string, named_command>& commands, const secret_mask& secrets,
                std::function<void()> kill);
  ~command_steps() { finish(); }
  command_steps(const command_steps&) = delete;
  command_steps& operator=(const command_steps&) = delete;

  /// For `step_address_variable`.
  const std::string& address() const { return listener_->address(); }

  /// Accepts no more steps, and returns when those that have been reported are stored.
  void finish();

  /// The command was killed through `kill`.
  bool killed() const { return killed_; }

  /// A step failed in a way that another attempt would repeat.
  bool failed_for_good() const { return failed_for_good_; }

private:
  struct session {
    owned_fd connection; // null: the step has ended
    std::future<void> done;
  };

  void accept(owned_fd connection, uid_t user);
  void serve(session& x, uid_t user);
  step_reply perform(const owned_fd& connection, const step_call& call);
  step_reply run(const owned_fd& connection, const step_call& call);
  step_reply name_signal(const step_call& call);
  step_reply run_children(const step_call& call);
  step_reply wait_for_first(const step_call& call);
  std::string next_contender(const std::string& race);
  void check_command(const char* option, const std::string& name) const;

  durable_steps& steps_;
  const task_spec& task_;
  const named_command& command_;
  const std::map<std::string, named_command>& commands_;
  const secret_mask& secrets_;
  std::function<void()> kill_;
  std::atomic<bool> killed_{false};
  std::atomic<bool> failed_for_good_{false};

  std::mutex mutex_;
  std::list<session> sessions_;
  std::map<std::string, size_t> contenders_; // how many children `--first-of` has started, by the name of the step
  size_t active_ = 0;
  bool interrupted_ = false;
  std::optional<step_listener> listener_;
};

/// The standard output that the result of a command's step holds.
std::string output_of_step(const std::string& result);

} // namespace overwatch
