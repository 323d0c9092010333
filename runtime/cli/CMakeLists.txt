overwatch_library(cli
  SOURCES commands/node/access_commands.cpp client/access_key.cpp client/account.cpp commands/monitoring/alert_commands.cpp views/alert_view.cpp client/arguments.cpp commands/builtin/backup_commands.cpp views/backup_view.cpp cli.cpp commands/node/cluster_commands.cpp commands/node/cluster_node_commands.cpp client/command.cpp
          commands/node/completion.cpp commands/node/config_commands.cpp render/console.cpp commands/tasks/control_commands.cpp commands/tasks/create_command.cpp commands/node/daemon.cpp
          commands/tasks/events_command.cpp commands/automation/gate_commands.cpp render/graph.cpp commands/monitoring/graph_command.cpp commands/monitoring/health_monitor_command.cpp client/interrupt.cpp
          render/json_fields.cpp commands/tasks/key_commands.cpp commands/tasks/list_command.cpp render/local_time.cpp commands/builtin/maintenance_commands.cpp
          commands/node/man_pages.cpp render/man_text.cpp client/service_url.cpp
          views/maintenance_view.cpp commands/node/mcp_command.cpp commands/monitoring/monitor_commands.cpp commands/monitoring/monitor_options.cpp views/monitor_view.cpp commands/node/node_commands.cpp
          client/node_process.cpp commands/monitoring/notify_commands.cpp commands/tasks/pool_commands.cpp
          client/node_directory.cpp commands/node/reload_command.cpp client/reload_note.cpp client/rest_client.cpp commands/node/restore_command.cpp commands/automation/rule_commands.cpp views/run_task.cpp commands/automation/schedule_commands.cpp
          commands/builtin/security_commands.cpp views/security_view.cpp commands/node/self_test.cpp client/setting_options.cpp client/short_ids.cpp commands/monitoring/silence_commands.cpp client/sse_parser.cpp commands/node/start_command.cpp
          commands/node/stop_command.cpp render/table.cpp commands/tasks/task_commands.cpp views/task_log.cpp commands/tasks/task_options.cpp views/task_view.cpp render/text.cpp commands/tasks/watch_command.cpp
          views/watch_view.cpp views/window_text.cpp commands/tasks/workflow_commands.cpp views/workflow_view.cpp
          commands/doctor/account.cpp commands/doctor/certificates_check.cpp commands/doctor/clock_check.cpp commands/doctor/cluster_check.cpp commands/doctor/configuration_check.cpp
          commands/doctor/data_check.cpp commands/doctor/disk_check.cpp commands/doctor/doctor_command.cpp commands/doctor/limits_check.cpp
          commands/doctor/node_answers.cpp commands/doctor/node_check.cpp commands/doctor/port_holder.cpp commands/doctor/ports_check.cpp commands/doctor/report.cpp
          commands/doctor/secrets_check.cpp commands/doctor/separate_look.cpp commands/doctor/subject.cpp commands/doctor/work_check.cpp
          commands/import/csv_reader.cpp commands/import/csv_records.cpp commands/import/database_table.cpp commands/import/dump_records.cpp
          commands/import/import_command.cpp commands/import/import_file.cpp commands/import/import_report.cpp commands/import/json_records.cpp
          commands/import/log_shelf.cpp
          commands/vehicles/clear_command.cpp commands/vehicles/decode.cpp commands/vehicles/decode_command.cpp commands/vehicles/decode_lines.cpp
          commands/vehicles/diagnose_command.cpp commands/vehicles/live_command.cpp commands/vehicles/live_view.cpp commands/vehicles/play_command.cpp
          commands/vehicles/raw_command.cpp commands/vehicles/record_command.cpp views/report_view.cpp commands/vehicles/values_command.cpp
          commands/vehicles/vehicle_choice.cpp commands/vehicles/vehicle_commands.cpp
          commands/definitions/apply_command.cpp commands/definitions/definition_file.cpp commands/definitions/export_command.cpp
          commands/definitions/node_definitions.cpp commands/definitions/apply_plan.cpp
          commands/crontab/crontab.cpp commands/crontab/crontab_files.cpp commands/crontab/crontab_import.cpp commands/crontab/crontab_times.cpp commands/crontab/crontab_machine.cpp
          commands/tasks/failure_commands.cpp
          commands/tasks/step_commands.cpp views/step_view.cpp
  LINK overwatch::config overwatch::init_system overwatch::messages overwatch::text overwatch::vehicles overwatch::system overwatch::security
       dep::json CLI11::CLI11 CURL::libcurl)
target_link_libraries(overwatch_cli PRIVATE dep::date)
