overwatch_library(cli_commands
  SOURCES
    tasks/control_commands.cpp tasks/create_command.cpp tasks/events_command.cpp tasks/failure_commands.cpp
    tasks/bulk_command.cpp tasks/bulk_pages.cpp tasks/task_filter_flags.cpp tasks/owed_undos.cpp
    tasks/key_commands.cpp tasks/limit_commands.cpp tasks/list_command.cpp tasks/pool_commands.cpp tasks/step_commands.cpp tasks/step_sends.cpp
    tasks/task_commands.cpp tasks/task_options.cpp tasks/watch_command.cpp tasks/workflow_commands.cpp
    automation/gate_commands.cpp automation/rule_commands.cpp automation/schedule_changes.cpp automation/schedule_commands.cpp
    monitoring/alert_commands.cpp monitoring/graph_command.cpp monitoring/health_monitor_command.cpp
    monitoring/monitor_commands.cpp monitoring/monitor_options.cpp monitoring/notify_commands.cpp
    monitoring/receiver_commands.cpp monitoring/silence_commands.cpp
    builtin/machine_commands.cpp builtin/machine_task.cpp
    builtin/backup_commands.cpp builtin/maintenance_commands.cpp builtin/security_commands.cpp
    node/actors_command.cpp doctor/actors_check.cpp
    node/access_commands.cpp node/cluster_commands.cpp node/cluster_node_commands.cpp node/completion.cpp
    node/drain_wait.cpp
    node/config_commands.cpp node/daemon.cpp node/man_pages.cpp node/mcp_command.cpp node/node_commands.cpp
    node/reload_command.cpp node/restore_command.cpp node/resume_restored.cpp
    node/self_test.cpp node/start_command.cpp node/stop_command.cpp
    definitions/apply_command.cpp definitions/apply_plan.cpp definitions/definition_file.cpp
    definitions/export_command.cpp definitions/gate_relations.cpp definitions/node_definitions.cpp
    doctor/account.cpp doctor/certificates_check.cpp doctor/clock_check.cpp doctor/cluster_check.cpp
    doctor/configuration_check.cpp doctor/data_check.cpp doctor/disk_check.cpp doctor/doctor_command.cpp
    doctor/limits_check.cpp doctor/node_answers.cpp doctor/node_check.cpp doctor/port_holder.cpp doctor/ports_check.cpp
    doctor/report.cpp doctor/secrets_check.cpp doctor/separate_look.cpp doctor/subject.cpp doctor/work_check.cpp
    vehicles/clear_command.cpp vehicles/decode.cpp vehicles/decode_command.cpp vehicles/decode_lines.cpp
    vehicles/diagnose_command.cpp vehicles/live_command.cpp vehicles/live_view.cpp vehicles/play_command.cpp
    vehicles/raw_command.cpp vehicles/record_command.cpp vehicles/values_command.cpp vehicles/vehicle_choice.cpp
    vehicles/vehicle_commands.cpp
    node/edge_commands.cpp tasks/run_command.cpp
    tasks/fleet_report.cpp tasks/rollout_commands.cpp tasks/rollout_follower.cpp
    node/store_commands.cpp tasks/submit_warnings.cpp tasks/worker_commands.cpp
    definitions/change_rounds.cpp definitions/concurrent_client.cpp
  LINK overwatch::cli_views overwatch::cli_client overwatch::init_system overwatch::security overwatch::system
       overwatch::vehicles overwatch::importers)
target_link_libraries(overwatch_cli_commands PRIVATE dep::sqlite OpenSSL::Crypto)

# Each unit compiles CLI11 again, so these units take a quarter more files than those of other libraries.
if(CMAKE_UNITY_BUILD_BATCH_SIZE)
  math(EXPR batch_size "${CMAKE_UNITY_BUILD_BATCH_SIZE} * 5 / 4")
  set_target_properties(overwatch_cli_commands PROPERTIES UNITY_BUILD_BATCH_SIZE ${batch_size})
endif()
