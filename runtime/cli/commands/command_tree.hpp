#pragma once

#include "runtime/cli/client/command.hpp"

/// Each function adds the commands of one file to the command tree.
namespace overwatch::cli {

void add_start_command(CLI::App& app, command_context& context);
void add_stop_command(CLI::App& app, command_context& context);
void add_node_commands(CLI::App& app, command_context& context);
void add_actors_command(CLI::App& app, command_context& context);
void add_cluster_node_commands(CLI::App* group, command_context& context);
void add_edge_commands(CLI::App* group, command_context& context);
void add_rollout_commands(CLI::App& app, command_context& context);
void add_run_command(CLI::App& app, command_context& context);
void add_pool_commands(CLI::App& app, command_context& context);
void add_worker_commands(CLI::App& app, command_context& context);
void add_create_command(CLI::App& app, command_context& context);
void add_list_command(CLI::App& app, command_context& context);
void add_task_commands(CLI::App& app, command_context& context);
void add_bulk_command(CLI::App& app, command_context& context);
void add_failure_commands(CLI::App& app, command_context& context);
void add_step_commands(CLI::App& app, command_context& context);
void add_control_commands(CLI::App& app, command_context& context);
void add_gate_commands(CLI::App& app, command_context& context);
void add_key_commands(CLI::App& app, command_context& context);
void add_limit_commands(CLI::App& app, command_context& context);
void add_access_commands(CLI::App& app, command_context& context);
void add_monitor_commands(CLI::App& app, command_context& context);
void add_alert_commands(CLI::App& app, command_context& context);
void add_silence_commands(CLI::App& app, command_context& context);
void add_health_monitor_command(CLI::App& app, command_context& context);
void add_vehicle_commands(CLI::App& app, command_context& context);
void add_workflow_commands(CLI::App& app, command_context& context);
void add_schedule_commands(CLI::App& app, command_context& context);
void add_rule_commands(CLI::App& app, command_context& context);
void add_cluster_commands(CLI::App& app, command_context& context);
void add_backup_commands(CLI::App& app, command_context& context);
void add_restore_command(CLI::App& app, command_context& context);
void add_store_commands(CLI::App& app, command_context& context);
void add_machine_commands(CLI::App& app, command_context& context);
void add_maintenance_commands(CLI::App& app, command_context& context);
void add_security_commands(CLI::App& app, command_context& context);
void add_notify_commands(CLI::App& app, command_context& context);
void add_receiver_commands(CLI::App& app, command_context& context);
void add_import_command(CLI::App& app, command_context& context);
void add_export_command(CLI::App& app, command_context& context);
void add_apply_command(CLI::App& app, command_context& context);
void add_watch_command(CLI::App& app, command_context& context);
void add_events_command(CLI::App& app, command_context& context);
void add_mcp_command(CLI::App& app, command_context& context);
void add_self_test_command(CLI::App& app, command_context& context);
void add_doctor_command(CLI::App& app, command_context& context);
void add_config_commands(CLI::App& app, command_context& context);
void add_reload_command(CLI::App* group, command_context& context);
void add_completion_command(CLI::App& app, command_context& context);
void add_man_pages_command(CLI::App& app, command_context& context);

} // namespace overwatch::cli
