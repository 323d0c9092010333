overwatch_test(cli
  SOURCES commands/access_commands_test.cpp commands/alert_commands_test.cpp commands/backup_commands_test.cpp commands/cluster_commands_test.cpp command_run.cpp
          commands/completion_test.cpp commands/config_commands_test.cpp commands/control_commands_test.cpp commands/create_task_test.cpp
    commands/gate_commands_test.cpp commands/health_monitor_command_test.cpp commands/import_command_test.cpp commands/key_commands_test.cpp
    commands/limit_commands_test.cpp
    commands/maintenance_commands_test.cpp commands/mcp_command_test.cpp
          commands/man_pages_test.cpp manual_test.cpp commands/monitor_commands_test.cpp commands/node_commands_test.cpp commands/notify_commands_test.cpp
          commands/reload_command_test.cpp client/rest_client_test.cpp commands/restore_command_test.cpp commands/rule_commands_test.cpp commands/schedule_commands_test.cpp
          commands/security_commands_test.cpp commands/silence_commands_test.cpp
          commands/self_test_test.cpp sent_text_test.cpp client/service_url_test.cpp client/sse_parser_test.cpp commands/start_stop_test.cpp stub_node.cpp render/table_test.cpp
          commands/task_commands_test.cpp commands/task_options_test.cpp render/text_test.cpp usage_test.cpp commands/vehicles_at_hand_test.cpp
          commands/vehicles_commands_test.cpp commands/vehicles_record_test.cpp commands/vehicles_values_test.cpp commands/watch_test.cpp
          commands/workflow_commands_test.cpp commands/crontab_test.cpp commands/edge_commands_test.cpp
          commands/rollout_commands_test.cpp commands/drain_wait_test.cpp
  LINK overwatch::cli overwatch::actors_automation overwatch_process_support
  RELEASE DrainWaitTest EventsTest.AStreamThatEnds ManualTest.TheExamplesOfTheHelp McpCommandTest.AnAgentThatIsGone
    RestClientTest.AFrozenNode RestClientTest.AStreamThatFallsSilent RestClientTest.OnlyAReadIsRepeated
    StopTest.ANodeThatDoesNotEnd UsageTest.EachCommand VehiclesAtHandTest.DiagnosePrintsTheReport VehiclesRecordTest)
target_compile_definitions(test_cli PRIVATE PROJECT_DIRECTORY="${PROJECT_SOURCE_DIR}")
add_subdirectory(doctor)
