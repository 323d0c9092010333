#pragma once

#include "config/fs/owned_fd.hpp"
#include "messages/time.hpp"
#include "runtime/platform/system/secret_mask.hpp"

#include <sys/types.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch {

struct guard_report;
struct launch_plan;

/// What a program gets. It gets nothing else: no descriptors beside the standard three, no signal handlers
/// or masks, no environment of the node's.
struct process_options {
  std::vector<std::string> argv; ///< argv[0] holds a slash or is looked up in PATH of `environment`
  std::map<std::string, std::string> environment;
  std::string directory; ///< empty: a new temporary one, removed afterwards
  std::string user;      ///< empty: the node's own; another one needs root
  std::string input;     ///< its standard input, a file that nobody else can open
  int input_from = -1;   ///< a descriptor that is its standard input instead, such as the end of a pipe
  int lease = -1;        ///< a timer that nobody reads: the program is killed when it has run out

  bool serves_node = false;    ///< it belongs to no attempt: `process::running` does not count it
  bool leaves_running = false; ///< what it started goes on when it ends by itself

  // Resource limits; 0: none. What is above the node's own hard limit is lowered to that, unless it is root.
  uint64_t cpu_seconds = 0;
  uint64_t memory_bytes = 0;
  uint64_t file_bytes = 0;
  uint64_t open_files = 0;
  uint64_t processes = 0;

  /// An env file that is read at the start. Its variables override `environment`, except those that begin with
  /// OVERWATCH_ there, and their values are masked in the output. It may refer to the variables that the program
  /// would have without it. Empty: none.
  std::string environment_file;

  std::vector<std::string> secrets; ///< further texts that are masked in the output
};

/// How a program ended, and what it took, with the children that it waited for.
struct process_end {
  int exit_status = 0;  ///< when `signal` is 0
  int signal = 0;       ///< that ended it
  bool stopped = false; ///< it was told to stop before it ended
  std::string lost;     ///< why it was killed by others than who runs it; else empty
  size_t survivors = 0; ///< members that could not be killed within `process::kill_limit`
  double user_cpu_s = 0;
  double system_cpu_s = 0;
  double elapsed_s = 0;
  uint64_t peak_memory_bytes = 0; ///< of its largest process; 0: it ended before that could be seen, see README
  uint64_t read_bytes = 0;        ///< from storage
  uint64_t written_bytes = 0;     ///< to storage, also what is still on its way there

  bool succeeded() const { return lost.empty() && signal == 0 && exit_status == 0; }
};

/// A program with all that it starts, whatever sessions, groups and environments these make: they stay below a guard
/// (`guard.hpp`), which kills the others when the program itself ends (unless it may leave them running), and
/// everything when this object or the node dies before that.
///
/// One owner, one thread, except for `kill`.
class process {
public:
  /// Between SIGTERM and SIGKILL.
  static constexpr milliseconds term_grace{5000};
  /// How long the end of a killed member is waited for.
  static constexpr milliseconds kill_limit{2000};

  enum class stream : uint8_t { output, error };

  /// Gets what the program wrote, in pieces of about 64 KiB at most. What it does not take in time stays in a
  /// pipe, which holds the program up.
  using on_output = std::function<void(stream from, std::string_view bytes)>;

  process() = default;
  ~process();
  process(const process&) = delete;
  process& operator=(const process&) = delete;

  /// How many programs of attempts this process runs.
  static size_t running() { return running_; }

  /// Empty, or a sentence that says why the program could not be started. Called once.
  std::string start(const process_options& options);

  /// For a caller that parses the output: `run` then passes it on unchanged, and the caller masks what it shows. Called
  /// between `start` and `run`.
  secret_mask take_secrets();

  /// The variables of the environment file, and the mask for their values. They do not change once the program runs.
  const std::map<std::string, std::string>& file_variables() const { return file_variables_; }
  const secret_mask& secrets() const { return secrets_; }

  /// Feeds `output` until the program has ended. When `stop_fd` becomes readable, the program and its
  /// descendants get SIGTERM, and SIGKILL after `term_grace`. Called once, after a successful start().
  process_end run(int stop_fd, const on_output& output);

  /// Sends SIGKILL to the program and its descendants, parents first, unless it has ended. Thread-safe.
  void kill();

private:
  std::string add_environment_file(const std::string& path, std::map<std::string, std::string>& environment);
  std::string connect(const launch_plan& plan, int lease);
  std::optional<guard_report> next_report(milliseconds limit);
  void tell(int signal) const;
  void drain(const on_output& output);
  void discard_further_output();
  void forget_guard();

  static inline std::atomic<size_t> running_{0};
  pid_t leader_ = 0;
  bool may_leave_writers_ = false;
  bool counts_ = true;    // among the running
  std::mutex mutex_;      // held by `kill`, and to change `guard_`
  owned_fd guard_;        // null: it does not run
  owned_fd streams_[2];   // reading ends, by `stream`
  secret_mask masks_[2];  // likewise
  std::string temporary_; // a directory to remove
  std::map<std::string, std::string> file_variables_;
  secret_mask secrets_;
};

} // namespace overwatch
