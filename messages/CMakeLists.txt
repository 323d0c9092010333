overwatch_library(messages OWN_HEADERS
  SOURCES task_id.cpp task.cpp task_history.cpp task_spread.cpp task_waits.cpp further_fields.cpp event.cpp metric.cpp error_code.cpp message_types.cpp boxed_value.cpp
          held_tasks.cpp type_constraints.cpp type_health.cpp task_fields.cpp vehicle_places.cpp vehicle_tasks.cpp
          network.cpp tls_transport.cpp worker.cpp worker_identity.cpp retry.cpp failure_groups.cpp steps.cpp durable_steps.cpp durable_steps_errors.cpp durable_steps_waits.cpp edge.cpp inline_actors.cpp reply_handler.cpp
          fields/field.cpp fields/gate.cpp fields/limit.cpp fields/monitor.cpp fields/receiver.cpp fields/rule.cpp fields/schedule.cpp
          fields/silence.cpp fields/tables.cpp fields/task_parts.cpp fields/task_record.cpp fields/access.cpp fields/alert.cpp
          fields/node.cpp fields/rollout.cpp fields/step.cpp fields/worker_version.cpp fields/workflow.cpp fields/workflow_graph.cpp message_ids.cpp
  LINK overwatch::caf)
target_compile_features(overwatch_messages PUBLIC cxx_std_23)
set_target_properties(overwatch_messages PROPERTIES EXPORT_NAME messages)
overwatch_for_shared_libraries(overwatch_messages)

# Defines the tables that all other files only declare.
set_source_files_properties(message_types.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

add_subdirectory(client)
