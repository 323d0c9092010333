overwatch_library(actors_front
  SOURCES
    access_answers.cpp
    actor_probe.cpp
    answer.cpp
    cluster_answers.cpp
    drive_answers.cpp
    gate_checks.cpp
    gateway.cpp
    gateway_context.cpp
    key_answers.cpp
    merged_replies.cpp
    node_answers.cpp
    partition_answers.cpp
    router.cpp
    router_forwarding.cpp
    router_imports.cpp
    router_operations.cpp
    router_output.cpp
    router_receivers.cpp
    router_submits.cpp
    setting_answers.cpp
    task_import.cpp
    task_intake.cpp
    tenant_answers.cpp
    version_answers.cpp
    workflow_answers.cpp
    router_series.cpp
    step_answers.cpp
    retry_answers.cpp
    edge_answers.cpp
    edge_runs.cpp
    edge_run_checks.cpp
    handler_table.cpp
    request_checks_control.cpp
    request_checks_tasks.cpp
    router_lists.cpp
    router_monitors.cpp
    router_batches.cpp
  LINK overwatch::actors_seams overwatch::actors_state overwatch::actors_interfaces overwatch::actors_events
       overwatch::actors_execution overwatch::messages overwatch::config)

# The slowest files of all to compile: in several units, so that no processor waits for another. Unoptimized units are
# larger, up to about 1 GB of compiler memory.
if(CMAKE_UNITY_BUILD_BATCH_SIZE GREATER 16)
  set_target_properties(overwatch_actors_front PROPERTIES UNITY_BUILD_BATCH_SIZE 9)
else()
  set_target_properties(overwatch_actors_front PROPERTIES UNITY_BUILD_BATCH_SIZE 5)
endif()
