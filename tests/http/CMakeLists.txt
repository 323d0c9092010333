overwatch_test(http
  SOURCES api/access_test.cpp api/alerts_test.cpp auth/audit_log_test.cpp transport/bridge_test.cpp api/bulk_test.cpp api/retry_plan_test.cpp
    transport/connection_loop_test.cpp
    auth/door_hosts_test.cpp auth/door_test.cpp api/events_test.cpp every_route_test.cpp compat/executor_test.cpp fake_access.cpp
    fake_control.cpp fake_gateway.cpp fake_health.cpp fake_workers.cpp api/gates_test.cpp compat/heady_live_tasks_test.cpp
    compat/heady_live_test.cpp compat/heady_test.cpp api/health_summary_test.cpp transport/held_connection_test.cpp compat/import_test.cpp
    json/json_reader_test.cpp api/keys_test.cpp compat/live_clients_test.cpp transport/mailbox_test.cpp mcp_test.cpp api/metrics_test.cpp api/monitors_test.cpp
    compat/orchestrator_test.cpp transport/packing_test.cpp page_test.cpp prompt_requests_test.cpp auth/rate_limits_test.cpp raw_client.cpp routes_test.cpp api/rules_test.cpp
    api/schedules_test.cpp api/series_test.cpp server_test.cpp auth/sessions_test.cpp api/silences_test.cpp api/task_control_test.cpp
    transport/tls_test.cpp api/vehicles_test.cpp transport/websocket_test.cpp api/workers_test.cpp api/workflow_graph_test.cpp api/workflows_test.cpp
    transport/message_syntax_test.cpp request_cost_test.cpp transport/slow_clients_test.cpp transport/civetweb_test.cpp api/edges_test.cpp
    status/public_status_test.cpp status/status_routes_test.cpp reply_fields_test.cpp transport/client_socket_test.cpp
    api/replication_test.cpp api/batch_admission_test.cpp
  LINK overwatch::http dep::rapidcheck
  RELEASE ConnectionLoopTest.AConnectionOutlives DoorTest.AnMcpWaitEnds HeadyLiveTest.AClientIsPaused HeadyLiveTest.TheMachineIs
    LiveClientsTest.PollsAreServed MetricsTest.PrometheusAccepts ServerTest.SilentRuntime ServerTest.SlowBodies SlowClientsTest)
target_compile_definitions(test_http PRIVATE OVERWATCH_PAGE_FILES="${PROJECT_SOURCE_DIR}/http/page/files")
