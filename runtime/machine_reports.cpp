#include "runtime/machine_reports.hpp"

#include "config/text/json_member.hpp"
#include "messages/machine_tasks.hpp"
#include "runtime/handlers/json_text.hpp"

#include <boost/json.hpp>

#include <utility>

namespace overwatch {

namespace {

boost::json::object report_object(const std::string& text) {
  boost::json::error_code error;
  auto value = boost::json::parse(text, error);
  return !error && value.is_object() ? std::move(value.get_object()) : boost::json::object{};
}

// Empty for a run that only lists, verifies or restores backups, or records a baseline.
std::string report_summary(const attempt_context& attempt, const boost::json::object& result) {
  const auto& task_type = attempt.task().task_type;
  if (task_type == "system_health")
    return text_in(result, "verdict");
  if (task_type == "data_backup")
    return text_in(result, "action") == "create" ? text_in(result, "summary") : std::string{};
  const auto payload = report_object(std::string{attempt.payload()});
  const auto* updates = payload.if_contains("update_baseline");
  const auto* score = result.if_contains("score");
  if (score == nullptr || (updates != nullptr && *updates == true))
    return {};
  return "score " + boost::json::serialize(*score) + " of 100";
}

void store_report(const attempt_context& attempt, const std::string& node, const std::string& result_text) {
  auto result = report_object(result_text);
  const auto summary = report_summary(attempt, result);
  if (summary.empty())
    return;
  const auto& task = attempt.task();
  const boost::json::object report{{"id", to_string(task.id)},       {"name", task.name},
                                   {"task_type", task.task_type},    {"node", node},
                                   {"finished_at", iso_time(now())}, {"summary", summary},
                                   {"status", "completed"},          {"result", std::move(result)}};
  const auto key = std::string{machine_report_prefix} + node + '/' + task.task_type;
  if (const auto stored = attempt.node().put_key(key, json_text(report)); !stored)
    attempt.log(log_level::warning, "could not store the node's latest report: " + describe(stored.error()).message);
}

} // namespace

void keep_machine_reports(handler_registry& handlers, const std::string& node) {
  for (const auto* task_type : {"system_health", "security_scan", "data_backup"}) {
    const auto entry = handlers.entries().at(task_type);
    auto run = [run = entry.run, node](const attempt_context& attempt) {
      auto how = run(attempt);
      if (how.kind == violation::none)
        store_report(attempt, node, how.result);
      return how;
    };
    handlers.add(task_type, std::move(run), entry.options);
  }
}

} // namespace overwatch
