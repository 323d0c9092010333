overwatch_test(cli
  SOURCES access_commands_test.cpp alert_commands_test.cpp backup_commands_test.cpp cluster_commands_test.cpp command_run.cpp
          completion_test.cpp config_commands_test.cpp control_commands_test.cpp create_task_test.cpp
    gate_commands_test.cpp health_monitor_command_test.cpp import_command_test.cpp key_commands_test.cpp
    maintenance_commands_test.cpp mcp_command_test.cpp
          man_pages_test.cpp manual_test.cpp monitor_commands_test.cpp node_commands_test.cpp notify_commands_test.cpp
          reload_command_test.cpp rest_client_test.cpp restore_command_test.cpp rule_commands_test.cpp schedule_commands_test.cpp
          security_commands_test.cpp silence_commands_test.cpp
          self_test_test.cpp sent_text_test.cpp service_url_test.cpp sse_parser_test.cpp start_stop_test.cpp stub_node.cpp table_test.cpp
          task_commands_test.cpp task_options_test.cpp text_test.cpp usage_test.cpp vehicles_at_hand_test.cpp
          vehicles_commands_test.cpp vehicles_record_test.cpp vehicles_values_test.cpp watch_test.cpp
          workflow_commands_test.cpp crontab_test.cpp
  LINK overwatch::cli overwatch::actors_automation overwatch_process_support)
target_compile_definitions(test_cli PRIVATE PROJECT_DIRECTORY="${PROJECT_SOURCE_DIR}")
add_subdirectory(doctor)
