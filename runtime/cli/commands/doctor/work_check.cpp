#include "config/text/nearest_name.hpp"
#include "runtime/cli/views/alert_view.hpp"
#include "runtime/cli/views/receiver_view.hpp"
#include "runtime/cli/commands/doctor/checks.hpp"
#include "config/monitors/monitor_home.hpp"
#include "config/text/strings.hpp"
#include "messages/machine_tasks.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <algorithm>
#include <map>
#include <set>

/// What is on fire in the node: alerts, monitors, rules, and tasks that nobody runs.
namespace overwatch::cli::doctor {

namespace {

namespace json = boost::json;

constexpr size_t most_named = 5; // of a kind; the others are counted
constexpr double long_wait_s = 600;
constexpr double time_of_first_looks_s = 60; // before it a monitor may have seen nothing yet

// Sentences of one kind: the first ones, and how many there are more.
class sentences {
public:
  sentences(report& out, std::string all) : out_{out}, all_{std::move(all)} {}
  ~sentences() {
    if (count_ > most_named)
      out_.warn("and " + format_count(count_ - most_named) + " more: " + all_ + names_);
  }
  sentences(const sentences&) = delete;
  sentences& operator=(const sentences&) = delete;

  // `name` is for a kind that no command lists: the last sentence then names the others.
  void add(std::string text, const std::string& name = {}) {
    if (++count_ <= most_named)
      out_.warn(std::move(text));
    else if (!name.empty())
      names_ += (names_.empty() ? "" : ", ") + name;
  }

private:
  report& out_;
  std::string all_;
  std::string names_;
  size_t count_ = 0;
};

void judge_alerts(const json::value& page, report& out) {
  if (count_of(page, "open") == 0)
    return;
  const auto& alerts = list_of(page, "alerts");
  const auto is_critical = [](const json::value& x) { return text_of(x, "severity") == "critical"; };
  out.add(std::any_of(alerts.begin(), alerts.end(), is_critical) ? grade::problem : grade::warning,
          "alerts: " + open_alerts_text(page) + "; `overwatch alerts` lists them");
}

void judge_receivers(const json::value& receivers, const json::value& gaps, report& out) {
  for (const auto& receiver : list_of(receivers, "receivers"))
    if (const auto failure = receiver_failure_text(receiver); !failure.empty())
      out.add(grade::problem, "receiver " + text_of(receiver, "name") + " is " + failure +
                                "; after fixing it, run `overwatch notify test " + text_of(receiver, "name") + "`");
  for (const auto& receiver : list_of(receivers, "receivers"))
    if (is_true(receiver, "hides_managed"))
      out.warn("receiver " + text_of(receiver, "name") +
               " of the configuration file hides the managed receiver with that name: remove one of them");
  for (auto& notice : receiver_notices(receivers, gaps))
    out.note(std::move(notice));
}

// The leader routes by its own file, and any server delivers by its own.
void judge_receiver_files(const json::value& comparison, report& out) {
  auto names = [](const json::array& x) { return strings::join(x, ", ", [](const auto& y) { return text_of(y); }); };
  for (const auto& x : list_of(comparison, "differences")) {
    const auto missing = names(list_of(x, "missing_on"));
    const auto groups = strings::join(list_of(x, "groups"), " and ",
                                      [&](const auto& group) { return '(' + names(list_of(group, {})) + ')'; });
    out.warn(text_of(x, "setting") + (missing.empty() ? " differs between " + groups : " is missing on " + missing) +
             ", so notifications depend on the server that sends them: make the configuration files equal, and run "
             "`overwatch config reload`");
  }
}

// What a monitor measured and found bad is an alert. Here: those that see nothing, except those of `check_thresholds`.
void judge_monitors(const json::value& monitors, report& out) {
  sentences found{out, "`overwatch monitors` lists them"};
  for (const auto& monitor : list_of(monitors, "monitors")) {
    const auto name = text_of(monitor, "name");
    if (text_of(monitor, "status") != "no_data" || is_true(monitor, "paused") ||
        !text_of(monitor, "threshold_warning").empty())
      continue;
    std::string problem;
    for (const auto& resource : list_of(monitor, "resources"))
      if (problem.empty())
        problem = text_of(resource, "problem");
    const auto home = text_of(monitor, "home");
    found.add(
      "monitor " + name + " has no data" + (problem.empty() ? "" : " (" + problem + ")") +
      ": run `overwatch monitors test " + name + "` to check it once" +
      (home.empty() ? "" : "; if its home " + home + " has left the cluster, save it again through another server"));
  }
}

void check_thresholds(const json::value& monitors, report& out) {
  sentences found{out, "the monitors "};
  for (const auto& monitor : list_of(monitors, "monitors"))
    if (const auto warning = text_of(monitor, "threshold_warning"); !warning.empty() && !is_true(monitor, "paused"))
      found.add("monitor " + text_of(monitor, "name") + ": " + warning, text_of(monitor, "name"));
}

void judge_rules(const json::value& rules, report& out) {
  sentences found{out, "`overwatch rules` lists them"};
  for (const auto& rule : list_of(rules, "rules"))
    if (const auto error = text_of(rule, "error"); !error.empty())
      found.add("rule " + text_of(rule, "name") + " fails: " + error);
}

void check_placements(const json::value& schedules, report& out) {
  sentences found{out, "`overwatch schedules` lists them"};
  for (const auto& schedule : list_of(schedules, "schedules"))
    if (const auto* task = find_field(schedule, "task");
        task != nullptr && !is_true(schedule, "each_node") && is_machine_task(text_of(*task, "task_type")) &&
        text_of(*task, "placement").empty() && text_of(schedule, "home").empty())
      found.add("schedule " + text_of(schedule, "name") + ": " +
                unplaced_machine_task_warning(text_of(*task, "task_type")) + "add --node NAME or --each-node");
}

void check_required_gates(const node_answers& answers, report& out) {
  if (answers.at("/gates").is_null())
    return;
  std::set<std::string> declared;
  for (const auto& gate : list_of(answers.at("/gates"), "gates"))
    declared.insert(text_of(gate, "name"));
  sentences found{out, ""};
  const auto check = [&](const std::string& owner, const json::value* task) {
    if (task != nullptr)
      for (const auto& entry : list_of(*task, "required_gates"))
        if (const auto gate = text_of(entry); !declared.contains(gate))
          found.add(owner + " requires the undeclared gate " + gate + ", which is closed" +
                      strings::nearest_name_hint(gate, declared) + ": correct it, or run `overwatch gates set " + gate +
                      " --kind manual`",
                    owner);
  };
  for (const auto& x : list_of(answers.at("/schedules"), "schedules"))
    check("schedule " + text_of(x, "name"), find_field(x, "task"));
  for (const auto& x : list_of(answers.at("/rules"), "rules"))
    check("rule " + text_of(x, "name"), find_field(x, "task"));
  for (const auto& x : list_of(answers.at("/monitors"), "monitors"))
    if (const auto* repair = find_field(x, "repair"))
      check("the repair of monitor " + text_of(x, "name"), find_field(*repair, "task"));
  for (const auto& x : list_of(answers.at("/task-types"), "task_types")) {
    const auto owner = "task type " + text_of(x, "task_type");
    check(owner, find_field(x, "constraints"));
    for (const auto& one : list_of(x, "subsystems"))
      check(owner + " in " + text_of(one, "subsystem"), find_field(one, "constraints"));
  }
}

void check_monitor_placements(const json::value& monitors, report& out) {
  sentences found{out, "the monitors "};
  for (const auto& monitor : list_of(monitors, "monitors")) {
    const auto* labels = find_field(monitor, "node_labels");
    if (is_machine_target(text_of(monitor, "kind"), text_of(monitor, "target")) && text_of(monitor, "node").empty() &&
        text_of(monitor, "home").empty() && (labels == nullptr || labels->is_null()))
      found.add("monitor " + text_of(monitor, "name") + " checks " + text_of(monitor, "target") +
                  " on an arbitrary server: set --node NAME, or remove it and add it again on the server that is meant",
                text_of(monitor, "name"));
  }
}

// True: there are tasks that nobody can run.
bool judge_types(const json::value& pools, const json::value& stats, report& out) {
  sentences found{out, "`overwatch pools` lists them"};
  std::map<std::string, uint64_t> unfinished; // by type
  for (const auto& x : list_of(stats, "counts"))
    if (const auto status = text_of(x, "status"); status != "completed" && status != "failed" && status != "cancelled")
      unfinished[text_of(x, "task_type")] += count_of(x, "count");
  bool result = false;
  for (const auto& entry : list_of(pools, "types_without_handler")) {
    const auto type = text_of(entry);
    const auto count = unfinished[type];
    if (count > 0)
      found.add("no handler or worker for type " + type + ", which has " + counted(count, "unfinished task") +
                ": attach a worker; `overwatch list-tasks --type " + type +
                "` lists them, and `overwatch why TASK` has details");
    result = result || count > 0;
  }
  return result;
}

void judge_pools(const json::value& pools, report& out) {
  sentences found{out, "`overwatch pools` lists them"};
  for (const auto& pool : list_of(pools, "pools"))
    if (const auto stuck = count_of(pool, "abandoned"); stuck > 0)
      found.add(counted(stuck, "attempt") + " of " + text_of(pool, "task_type") + " on " + text_of(pool, "node") +
                " did not stop on request: restart that node");
}

void check_scheduler_scale(const json::value& metrics, const json::value& pools, report& out) {
  constexpr size_t many_types = 1'000;
  constexpr size_t many_pools = 5'000; // of one node
  if (const auto queues = count_of(metrics, "ready_queues"); queues > many_ready_queues)
    out.warn("the runnable tasks have " + format_count(queues) +
             " combinations of type, priority, size, placement, subsystem and gates; beyond " +
             format_count(many_ready_queues) +
             " that compete for the same workers, each start costs more CPU time: round "
             "the sizes to a few values, or use fewer types, subsystems or gates");
  std::set<std::string> types;
  std::map<std::string, size_t> pools_by_node;
  for (const auto& pool : list_of(pools, "pools")) {
    types.insert(text_of(pool, "task_type"));
    ++pools_by_node[text_of(pool, "node")];
  }
  for (const auto& [node, count] : pools_by_node)
    if (count > many_pools)
      out.warn("node " + node + " has " + format_count(count) + " pools, one for each worker and task type; beyond " +
               format_count(many_pools) +
               ", submits wait while the workers attach after a restart: use fewer workers with more slots, or spread "
               "them over more nodes");
  if (const auto count = types.size() + list_of(pools, "types_without_handler").size(); count > many_types)
    out.warn(format_count(count) + " task types are declared; beyond " + format_count(many_types) +
             ", the node uses more CPU time: clear the setting task_types.TYPE of unused ones");
}

void check_monitor_scale(const json::value& monitors, report& out) {
  constexpr size_t many_monitors = 5'000;
  if (const auto count = list_of(monitors, "monitors").size(); count > many_monitors)
    out.warn(format_count(count) + " monitors are defined; beyond " + format_count(many_monitors) +
             ", submits wait noticeably while a new leader loads them: remove unused ones, or use a second cluster");
}

double oldest_waiting(const json::value& monitors) {
  double result = 0;
  for (const auto& monitor : list_of(monitors, "monitors"))
    for (const auto& resource : list_of(monitor, "resources"))
      for (const auto& reading : list_of(resource, "readings"))
        if (text_of(reading, "name") == "oldest_waiting_s")
          result = std::max(result, number_of(reading, "value").value_or(0));
  return result;
}

} // namespace

void check_work(const subject& x, report& out) {
  if (!x.answers.good())
    return;
  const auto& monitors = x.answers.at("/monitors");
  const auto& stats = x.answers.at("/stats");
  judge_alerts(x.answers.at("/alerts?limit=100"), out);
  judge_receivers(x.answers.at("/receivers"), x.answers.at("/routing/gaps"), out);
  judge_receiver_files(x.answers.at("/receiver-differences"), out);
  if (number_of(x.answers.at("/status"), "uptime").value_or(0) > time_of_first_looks_s)
    judge_monitors(monitors, out);
  check_thresholds(monitors, out);
  judge_rules(x.answers.at("/rules"), out);
  check_required_gates(x.answers, out);
  if (list_of(x.answers.at("/cluster"), "nodes").size() > 1) {
    check_placements(x.answers.at("/schedules"), out);
    check_monitor_placements(monitors, out);
  }
  judge_pools(x.answers.at("/pools"), out);
  check_scheduler_scale(x.answers.at("/metrics"), x.answers.at("/pools"), out);
  check_monitor_scale(monitors, out);
  const auto has_edges = !list_of(x.answers.at("/edges"), "edges").empty(); // `/pools` omits their handlers
  const auto is_explained = !has_edges && judge_types(x.answers.at("/pools"), stats, out);
  if (const auto waits = oldest_waiting(monitors); waits > long_wait_s && !is_explained)
    out.warn("a task has been waiting for a slot for " + format_duration(waits) +
             ": `overwatch list-tasks --status queued` lists waiting tasks, and `overwatch why TASK` shows the reason");
  if (out.is_well() && !stats.is_null())
    out.good("no open alerts; " + counted(count_of(stats, "currently_running"), "task") + " running, " +
             format_count(count_of(stats, "queue_size")) + " waiting");
}

} // namespace overwatch::cli::doctor
