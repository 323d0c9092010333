#include "runtime/cli/client/node_process.hpp"
#include "runtime/cli/commands/doctor/checks.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"
#include "runtime/platform/system/procfs.hpp"
#include "messages/restore_pause.hpp"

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
    const auto node = x.process_text() + " uses the data directory " + x.data_directory();
    if (stat && stat->state == stopped_by_signal)
      out.fail(node + " but was stopped by a signal: run `kill -CONT " + std::to_string(*x.process) + "` to resume it");
    else if (is_edge_directory(x.data_directory()))
      out.note(x.process_text() + " is an edge node and has no API: its log and `overwatch cluster status` on a server "
                                  "show whether it is connected");
    else if (x.answers.code == exit_code::unreachable)
      out.fail(node + " but does not respond at " + x.answers.url +
               ": it is starting, stopping or listening on another address; see the node log");
    else
      out.fail(node + " but does not respond correctly: " + x.answers.problem);
  } else if (!x.here || x.answers.code != exit_code::unreachable) {
    out.fail(x.answers.problem);
  } else {
    const auto reason = last_words(x);
    const std::string start =
      x.is_service ? "start it with `systemctl start overwatch`" : "start one with `overwatch start --daemon`";
    const std::string log = x.is_service ? "; `journalctl -u overwatch -n 20` shows why it exited" : "";
    const auto there = x.answers.other_directory.empty() ? "no response at " + x.answers.url : x.answers.problem;
    out.fail(there + ", and no node is running with the data directory " + x.data_directory() +
             (reason.empty() ? ": " + start + log : ". The last node exited with: " + reason));
  }
}

void compare_versions(const subject& x, const std::string& version, report& out) {
  std::error_code fault;
  const auto program =
    x.process ? std::filesystem::read_symlink(x.root + "/proc/" + std::to_string(*x.process) + "/exe", fault).string()
              : std::string{};
  constexpr std::string_view replaced = " (deleted)";
  if (version != OVERWATCH_VERSION)
    out.warn("the node is version " + version + ", but this program is " OVERWATCH_VERSION ": " +
             (x.here ? "restart the node to run the installed version" : "install the same version on both machines"));
  else if (program.size() > replaced.size() &&
           program.compare(program.size() - replaced.size(), replaced.size(), replaced) == 0)
    out.warn("the program was replaced after the node started: restart the node to run the new one");
}

void judge_state(const boost::json::value& health, const boost::json::value& status, report& out) {
  if (const auto problem = text_of(health, "problem"); !problem.empty())
    out.fail(problem);
  else if (!is_true(health, "ready"))
    out.fail("the node is not ready yet: the node log shows what it is waiting for");
  if (is_true(health, "stopping"))
    out.note("the node is shutting down: running tasks may finish first");
  else if (is_true(status, "paused_by_restore"))
    out.warn("a restore has paused dispatch, so no task starts: " + std::string{restore_pause_fix});
  else if (is_true(health, "ready") && !is_true(health, "dispatching"))
    out.warn("dispatch is paused, so no task starts: run `overwatch resume`");
  if (const auto restarts = count_of(health, "restarts"); restarts > 0)
    out.warn("a component failed and was restarted " + counted(restarts, "time") +
             " since the node started: see the node log");
}

} // namespace

void check_node(const subject& x, report& out) {
  check_actors(x, out);
  if (!x.answers.good())
    return explain_silence(x, out);
  const auto& health = x.answers.at("/health");
  const auto started = parse_api_time(text_of(health, "started_at"));
  const auto uptime = started ? std::chrono::duration<double>(now() - *started).count() : 0;
  const auto version = text_of(health, "version");
  const auto name = text_of(health, "node");
  out.good((name.empty() ? "the node" : name) + " responds at " + x.answers.url + ", version " + version +
           (x.process ? ", " + x.process_text() : "") + (uptime > 0 ? ", up for " + format_duration(uptime) : ""));
  if (!x.answers.missing.empty())
    out.fail("GET " + x.answers.missing +
             " timed out: the node is overloaded or has no leader, so the following results may be incomplete");
  compare_versions(x, version, out);
  judge_state(health, x.answers.at("/status"), out);
  if (text_of(x.answers.at("/status"), "access") == "open")
    out.warn("authentication is disabled, so every client has full access: run `overwatch access close` to require an "
             "access key");
}

} // namespace overwatch::cli::doctor
