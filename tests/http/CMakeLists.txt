overwatch_test(http
  SOURCES access_test.cpp alerts_test.cpp audit_log_test.cpp bridge_test.cpp bulk_test.cpp connection_loop_test.cpp
    door_hosts_test.cpp door_test.cpp events_test.cpp every_route_test.cpp executor_test.cpp fake_access.cpp
    fake_control.cpp fake_gateway.cpp fake_health.cpp fake_workers.cpp gates_test.cpp heady_live_tasks_test.cpp
    heady_live_test.cpp heady_test.cpp health_summary_test.cpp held_connection_test.cpp import_test.cpp
    json_reader_test.cpp keys_test.cpp live_clients_test.cpp mailbox_test.cpp mcp_test.cpp metrics_test.cpp monitors_test.cpp
    orchestrator_test.cpp packing_test.cpp page_test.cpp prompt_requests_test.cpp rate_limits_test.cpp raw_client.cpp routes_test.cpp rules_test.cpp
    schedules_test.cpp series_test.cpp server_test.cpp sessions_test.cpp silences_test.cpp task_control_test.cpp
    tls_test.cpp vehicles_test.cpp websocket_test.cpp workers_test.cpp workflow_graph_test.cpp workflows_test.cpp
    message_syntax_test.cpp request_cost_test.cpp slow_clients_test.cpp
  LINK overwatch::http dep::rapidcheck)
target_compile_definitions(test_http PRIVATE OVERWATCH_PAGE_FILES="${PROJECT_SOURCE_DIR}/http/page/files")
