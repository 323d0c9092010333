#include "runtime/configuration.hpp"

#include "actors/state/documents/log_level_setting.hpp"
#include "config/log/log.hpp"
#include "config/text/strings.hpp"

#include <unistd.h>

#include <utility>

namespace overwatch {

namespace {

constexpr const char* limit_option = "tasks.max-concurrent-tasks";

} // namespace

bool has_default_limit(const load_result& x) {
  const auto source = x.sources.find(limit_option);
  return (source == x.sources.end() || source->second == "default") &&
         x.values.tasks.max_concurrent_tasks == settings{}.tasks.max_concurrent_tasks;
}

configuration::configuration(const load_result& first, user use)
  : current_{first.values}, load_{first.again}, use_{std::move(use)}, limit_is_default_{has_default_limit(first)} {
  note_.pid = ::getpid();
}

void configuration::offer() const {
  if (!cli::leave_reload_note(current_.node.data_dir, note_))
    log_line(severity::warning, "config", "`overwatch config reload` will not work: node.reload cannot be written",
             {{"data_dir", current_.node.data_dir}});
}

const cli::reload_note& configuration::reread() {
  read_again();
  offer();
  return note_;
}

const cli::reload_note& configuration::reread_unoffered() {
  read_again();
  return note_;
}

void configuration::read_again() {
  const auto loaded = load_();
  ++note_.times;
  note_.problems.clear();
  note_.warnings.clear();
  note_.changed.clear();
  note_.need_restart.clear();
  for (const auto& problem : loaded.problems) {
    note_.problems.push_back(problem.to_string());
    log_line(severity::error, "config", problem.to_string());
  }
  if (!loaded.ok()) {
    log_line(severity::error, "config", "the configuration has errors; keeping the current configuration");
    return;
  }
  auto taken = take_over(current_, loaded.values);
  taken.limit_is_default = has_default_limit(loaded);
  if (std::exchange(limit_is_default_, taken.limit_is_default) != taken.limit_is_default &&
      current_.tasks.max_concurrent_tasks == taken.values.tasks.max_concurrent_tasks)
    taken.changed.emplace_back(limit_option);
  note_.changed = taken.changed;
  note_.need_restart = taken.need_restart;
  current_ = taken.values;
  // Always: whoever moved a log file wants a new one.
  start_logging(current_);
  set_configured_log_level(current_.log.level);
  for (const auto& warning : loaded.warnings) {
    note_.warnings.push_back(warning.to_string());
    log_line(severity::warning, "config", warning.to_string());
  }
  if (!taken.changed.empty())
    use_(taken);
  log_line(severity::info, "config", "configuration reloaded", {{"changed", strings::join(note_.changed, ", ")}});
  if (!note_.need_restart.empty())
    log_line(severity::warning, "config", "some settings take effect only after a restart",
             {{"settings", strings::join(note_.need_restart, ", ")}});
}

std::string describe(const cli::reload_note& x) {
  if (!x.problems.empty())
    return "keeps its previous configuration: " + x.problems.front();
  if (!x.need_restart.empty())
    return "needs a restart for " + strings::join(x.need_restart, ", ");
  return "reloaded its configuration";
}

} // namespace overwatch
