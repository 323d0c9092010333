#pragma once

#include "actors/state/steps/step_commands.hpp"
#include "actors/state/workflows/workflow_table.hpp"

#include <map>

namespace overwatch {

/// Retries finished tasks and workflows, and maintains the links from an original to its retry.
class task_retries {
public:
  task_retries(partition_context& context, task_table& tasks, submission_keys& keys, dependency_graph& dependencies,
               workflow_table& workflows, step_commands& undos, const document_table& documents)
    : context_{context}, tasks_{tasks}, keys_{keys}, dependencies_{dependencies}, workflows_{workflows}, undos_{undos},
      documents_{documents} {}

  command_result run(const retry_command& x, applied_entry& out);
  command_result run(const retry_workflow_command& x, applied_entry& out);

  /// The task has ended: records its outcome in the tasks that it retries or compensates.
  void settle_links(const task_entry& task, applied_entry& out);

private:
  using planned_ids = std::map<std::string, std::pair<task_id, bool>>; // of a workflow's tasks by name; true: new

  std::string schedule_behind(const task_spec& x);
  task_id newest_parent(const task_id& id);
  std::optional<task_id> newer_version(const task_spec& x, retry_mode mode);
  void pass_on_force(const retry_options& options, task_spec& retry) const;
  command_result retry_alone(task_entry& source, const retry_command& x, applied_entry& out);
  failure plan_rerun(const workflow_record& record, const workflow_member& member, const planned_ids& ids,
                     task_spec& spec);
  failure rerun(workflow_state& workflow, const task_id& only, const task_id& seed, const retry_options& options,
                applied_entry& out, std::chrono::microseconds delay = {});
  void rerun_member(workflow_member& member, task_spec spec, bool fresh, applied_entry& out);

  partition_context& context_;
  task_table& tasks_;
  submission_keys& keys_;
  dependency_graph& dependencies_;
  workflow_table& workflows_;
  step_commands& undos_;
  const document_table& documents_;
};

} // namespace overwatch
