#pragma once

#include "messages/event.hpp"
#include "messages/requests.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace overwatch::http::heady {

/// What clients are told: the name of an event, and its argument as JSON.
struct live_message {
  std::string event;
  std::string content;
};

/// A task with its log.
struct live_task {
  task_record task;
  std::vector<log_entry> log; ///< oldest first
};

/// Which of Heady's events the events of a node become, each with the execution as it was then. Keeps the newest tasks,
/// so that a new client gets them as they are between two events: it is told nothing twice, and misses nothing. No
/// actors, no clock.
class live_tasks {
public:
  static constexpr size_t max_newest = 50;

  /// A payload or result that is larger is left out: each client gets each event. Who wants it asks for the task.
  static constexpr size_t max_shown_bytes = 64u * 1024;

  /// Of all that a new client gets; when there is more, the older tasks come without payload, result and log.
  static constexpr size_t max_newest_bytes = 1024u * 1024;

  /// What is to be asked for about a task, because its events do not say it.
  struct question {
    bool task = false;
    bool log = false;
  };
  using questions = std::map<task_id, question>;

  /// Of a task that is gone there is nothing.
  struct answer {
    std::optional<task_record> task;
    std::vector<log_entry> log;
  };
  using answers = std::map<task_id, answer>;

  /// Of each log the newest `max_log` entries are shown.
  explicit live_tasks(size_t max_log) : max_log_{max_log} {}

  /// Forgets all, and goes on from these.
  void begin(std::vector<live_task> newest);

  questions ask_about(const std::vector<event>& events) const;

  /// What becomes of the events, with what was found out about their tasks.
  std::vector<live_message> tell(const std::vector<event>& events, const answers& found);

  /// The newest tasks as a JSON array, oldest first: those that are created later go behind them.
  std::string newest() const;

private:
  using tasks = std::map<task_id, live_task>;

  void tell(const event& x, const answers& found, tasks& passing, std::vector<live_message>& out);
  static live_task& recall(const event& x, const answers& found, tasks& passing);
  void create(const event& x, live_task& task, std::vector<live_message>& out);
  static void finish(live_task& task, const answers& found);

  const size_t max_log_;
  tasks newest_;
};

} // namespace overwatch::http::heady
