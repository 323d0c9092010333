#include "runtime/cli/commands/doctor/checks.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/platform/system/procfs.hpp"

#include <deque>
#include <filesystem>
#include <fstream>

/// Does it run and answer, in which version, and if not: why?
namespace overwatch::cli::doctor {

namespace {

constexpr std::streamoff looked_at_log = 16 * 1024;
constexpr std::string_view last_words_begin = "overwatch: "; // of a node that cannot go on

constexpr char stopped_by_signal = 'T';

// Why it ended, when that is the last thing in its log.
std::string last_words(const subject& x) {
  const auto& own = x.config.values.log.file;
  std::ifstream log{own.empty() ? x.data_directory() + "/node.log" : own, std::ios::ate};
  const std::streamoff size = log.tellg();
  log.seekg(std::max<std::streamoff>(size - looked_at_log, 0));
  std::string last;
  for (std::string line; std::getline(log, line);)
    if (!line.empty())
      last = std::move(line);
  return last.rfind(last_words_begin, 0) == 0 ? last.substr(last_words_begin.size()) : std::string{};
}

void explain_silence(const subject& x, report& out) {
  if (x.process) {
    const auto stat = procfs::read_process_stat(*x.process);
    const auto node = x.process_text() + " has the data directory " + x.data_directory();
    if (stat && stat->state == stopped_by_signal)
      out.fail(node + ", and was stopped by a signal: `kill -CONT " + std::to_string(*x.process) + "` lets it go on");
    else if (x.answers.code == exit_code::unreachable)
      out.fail(node + ", and nobody answers at " + x.answers.url +
               ": it starts, stops, or listens elsewhere; its log says more");
    else
      out.fail(node + ", and does not answer as it should: " + x.answers.problem);
  } else if (!x.here || x.answers.code != exit_code::unreachable) {
    out.fail(x.answers.problem);
  } else {
    const auto reason = last_words(x);
    const std::string start =
      x.is_service ? "`systemctl start overwatch` starts it" : "`overwatch start --daemon` starts one";
    const std::string log = x.is_service ? "; `journalctl -u overwatch -n 20` says why it ended" : "";
    const auto there = x.answers.other_directory.empty() ? "nobody answers at " + x.answers.url : x.answers.problem;
    out.fail(there + ", and no node runs with the data directory " + x.data_directory() +
             (reason.empty() ? ": " + start + log : ". The last one ended so: " + reason));
  }
}

void compare_versions(const subject& x, const std::string& version, report& out) {
  std::error_code fault;
  const auto program =
    x.process ? std::filesystem::read_symlink(x.root + "/proc/" + std::to_string(*x.process) + "/exe", fault).string()
              : std::string{};
  constexpr std::string_view replaced = " (deleted)";
  if (version != OVERWATCH_VERSION)
    out.warn("the node is version " + version + ", this program " OVERWATCH_VERSION ": " +
             (x.here ? "restart the node to run what is installed" : "install the same on both"));
  else if (program.size() > replaced.size() &&
           program.compare(program.size() - replaced.size(), replaced.size(), replaced) == 0)
    out.warn("the program was replaced since the node started: restart the node to run the new one");
}

void judge_state(const boost::json::value& health, report& out) {
  if (const auto problem = text_of(health, "problem"); !problem.empty())
    out.fail(problem);
  else if (!is_true(health, "ready"))
    out.fail("it is not ready yet: its log says what it waits for");
  if (is_true(health, "stopping"))
    out.note("it is stopping: running tasks may end first");
  else if (is_true(health, "ready") && !is_true(health, "dispatching"))
    out.warn("no task starts, as dispatch is paused: `overwatch resume` goes on");
  if (const auto restarts = count_of(health, "restarts"); restarts > 0)
    out.warn("a part of it failed and was started again, " + counted(restarts, "time") +
             " since it runs: its log says why");
}

} // namespace

void check_node(const subject& x, report& out) {
  if (!x.answers.good())
    return explain_silence(x, out);
  const auto& health = x.answers.at("/health");
  const auto started = parse_api_time(text_of(health, "started_at"));
  const auto uptime = started ? std::chrono::duration<double>(now() - *started).count() : 0;
  const auto version = text_of(health, "version");
  out.good(text_of(health, "node") + " answers at " + x.answers.url + ", version " + version +
           (x.process ? ", " + x.process_text() : "") + (uptime > 0 ? ", up for " + format_duration(uptime) : ""));
  if (!x.answers.missing.empty())
    out.fail("it does not answer GET " + x.answers.missing +
             " in time: it is overloaded, or nobody leads; what follows may lack something");
  compare_versions(x, version, out);
  judge_state(health, out);
  if (text_of(x.answers.at("/status"), "access") == "open")
    out.warn("who reaches it may do everything: `overwatch access close` asks strangers for a key");
}

} // namespace overwatch::cli::doctor
