overwatch_library(http_api
  SOURCES access.cpp alerts.cpp attempt_owners.cpp batch.cpp blocking_call.cpp bulk.cpp cluster.cpp config.cpp control.cpp definitions.cpp door_guard.cpp
    door_limits.cpp door_routes.cpp events.cpp failure_workers.cpp failures.cpp gates.cpp health.cpp health_summary.cpp heartbeat_ping.cpp keys.cpp
    incident_actions.cpp limits.cpp
    monitor_privileges.cpp definition_warnings.cpp unknown_metrics.cpp actors.cpp
    metrics.cpp monitor_uptime.cpp monitors.cpp pools.cpp preconditions.cpp receivers.cpp replication.cpp resources.cpp retries.cpp route.cpp router.cpp
    rules.cpp schedules.cpp series.cpp service.cpp silence_scope.cpp silences.cpp stats.cpp steps.cpp task_actions.cpp task_control.cpp
    task_logs.cpp task_types.cpp tasks.cpp trace_context.cpp type_owners.cpp vehicles.cpp worker_declarations.cpp worker_reports.cpp worker_versions.cpp workers.cpp
    workflows.cpp edges.cpp rollouts.cpp retry_plan.cpp routing.cpp task_wait.cpp task_watch.cpp owed_undos.cpp
  LINK overwatch::http_auth)
target_link_libraries(overwatch_http_api PRIVATE dep::sodium)
