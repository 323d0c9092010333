# Every test has its own ports. The two locks keep at most two clusters on a small machine at once.

# Real processes: kill -9 on a node under load. OVERWATCH_KILL_ROUNDS=200 in the environment makes it long.
overwatch_test(cluster
  SOURCES kill_test.cpp run_record.cpp
  LINK overwatch_process_support
  PROPERTIES RESOURCE_LOCK loaded_cluster COST 60)

# Bad input and faults, one node or more for each test; they need the programs of the whole build.
add_executable(fault_node fault_node.cpp)
target_link_libraries(fault_node PRIVATE overwatch::runtime)
overwatch_test(faults
  SOURCES
    bad_input_test.cpp
    clock_test.cpp
    command_fault_test.cpp
    connection_fault_test.cpp
    custom_handler_test.cpp
    disk_full_test.cpp
    handler_fault_test.cpp
    log_level_test.cpp
    node_client.cpp
    rollback_test.cpp
    small_disk.cpp
    stop_test.cpp
    store_backup_test.cpp
    store_fault_test.cpp
    supervised_node_test.cpp
    secrets_test.cpp
    task_types_test.cpp
  LINK overwatch_process_support
  RELEASE *)
target_compile_definitions(test_faults PRIVATE
  CUSTOM_HANDLER_BINARY="$<TARGET_FILE:custom_handler>" FAULT_NODE_BINARY="$<TARGET_FILE:fault_node>")
add_dependencies(test_faults fault_node custom_handler)

# Clusters of real nodes.
overwatch_test(nodes
  SOURCES access_nodes_test.cpp new_cluster_test.cpp partitions_test.cpp rolling_restart_test.cpp
    series_nodes_test.cpp task_output_test.cpp three_nodes_test.cpp
  LINK overwatch_process_support
  RELEASE *
  PROPERTIES RESOURCE_LOCK cluster COST 60)

# The same with all kinds of faults, and a judge of all that clients saw. OVERWATCH_FAULT_ROUNDS=50 makes it long.
overwatch_test(cluster_faults
  SOURCES
    cluster_fault_test.cpp
    fault_cluster.cpp
    fault_load.cpp
    fault_rounds_test.cpp
    history.cpp
    history_test.cpp
    network_fault_test.cpp
    run_record.cpp
    small_disk.cpp
    ../config/tls/made_certificates.cpp
  LINK overwatch_process_support overwatch::config
  RELEASE *
  PROPERTIES RESOURCE_LOCK loaded_cluster COST 60)

# Links between processes, on CAF's own network.
add_executable(link_peer link_peer.cpp)
target_link_libraries(link_peer PRIVATE overwatch::cluster overwatch_test_support)
overwatch_test(links
  SOURCES link_test.cpp reserved_port_test.cpp ../config/tls/made_certificates.cpp
  LINK overwatch_process_support overwatch::config
  RELEASE *)
target_compile_definitions(test_links PRIVATE LINK_PEER_BINARY="$<TARGET_FILE:link_peer>")
add_dependencies(test_links link_peer)

# Programs that attach: the client library, and workers in other languages.
overwatch_test(attached
  SOURCES attached_client_test.cpp client_library_test.cpp node_client.cpp python_worker_test.cpp
    slow_line_test.cpp durable_steps_test.cpp plain_actor_test.cpp
  LINK overwatch_process_support overwatch::client
  RELEASE *)
target_compile_definitions(test_attached PRIVATE
  WORKER_SCRIPT="${PROJECT_SOURCE_DIR}/examples/worker.py"
  RELAY_SCRIPT="${CMAKE_CURRENT_SOURCE_DIR}/breaking_relay.py"
  SOURCE_DIRECTORY="${PROJECT_SOURCE_DIR}" BUILD_DIRECTORY="${PROJECT_BINARY_DIR}"
  CMAKE_PROGRAM="${CMAKE_COMMAND}" COMPILER_LAUNCHER="$<$<BOOL:${CCACHE}>:${CCACHE}>")

# Typed requests, their checks at the gateway, and the table of task fields.
add_executable(attach_tool ${PROJECT_SOURCE_DIR}/examples/attach_tool/main.cpp)
target_include_directories(attach_tool PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(attach_tool PRIVATE overwatch::client)
overwatch_test(requests
  SOURCES node_client.cpp equal_definitions_test.cpp random_requests_test.cpp task_fields_test.cpp
    typed_requests_test.cpp ../config/tls/made_certificates.cpp
  LINK overwatch_process_support overwatch::client overwatch::config
  RELEASE *)
target_compile_definitions(test_requests PRIVATE
  ATTACH_TOOL_BINARY="$<TARGET_FILE:attach_tool>" SOURCE_DIRECTORY="${PROJECT_SOURCE_DIR}")
add_dependencies(test_requests attach_tool)

add_custom_target(cluster_node ALL DEPENDS overwatch)

# The crontab import, export and apply; conditional requests.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME cluster.definitions
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/definitions_test.py $<TARGET_FILE:overwatch>)
add_test(NAME cluster.conditional_requests
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/conditional_requests_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.definitions cluster.conditional_requests PROPERTIES LABELS release TIMEOUT 600)

# Pings, secrets in output, reloads, imported cron jobs and Telegram.
add_test(NAME cluster.monitoring
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/monitoring_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.monitoring PROPERTIES LABELS release TIMEOUT 600)
add_test(NAME cluster.notifications
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/notifications_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.notifications PROPERTIES LABELS release TIMEOUT 600)
add_test(NAME cluster.receivers
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/receivers_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.receivers PROPERTIES LABELS release TIMEOUT 600)

# Checks of sockets and proxies, units of a real systemd, the import from Uptime Kuma, a read-only container,
# local accounts, the secrets of commands, who is notified, the limits of the services that are, and required gates.
foreach(name checks units kuma_import read_only local_accounts command_secrets routing service_limits gates)
  add_test(NAME cluster.${name}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py $<TARGET_FILE:overwatch>)
  set_tests_properties(cluster.${name} PROPERTIES LABELS release TIMEOUT 600 SKIP_RETURN_CODE 77)
endforeach()

# Retries, failure groups and compensating tasks.
add_test(NAME cluster.resume
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/resume_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.resume PROPERTIES LABELS release TIMEOUT 600)

# What tasks owe, entities and published values.
add_test(NAME cluster.settlement
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/settlement_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.settlement PROPERTIES LABELS release TIMEOUT 600)

# The files that the descendants of a workflow's tasks write.
add_test(NAME cluster.descendant_files
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/descendant_files_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.descendant_files PROPERTIES LABELS release TIMEOUT 600)

# Task filters, the reach of a worker's key, and changes of schedules.
add_test(NAME cluster.selection
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/selection_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.selection PROPERTIES LABELS release TIMEOUT 600)

# Waits, stalls, the progress of outcomes, task types in files, and lists of addresses.
add_test(NAME cluster.operating
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/operating_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.operating PROPERTIES LABELS release TIMEOUT 900)

# Running tasks now, pausing a tenant and following a replacement, through REST and the command line.
add_test(NAME cluster.incidents
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/incidents_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.incidents PROPERTIES LABELS release TIMEOUT 600)

# The versions of attached workers, pins and drains, through REST and the command line.
add_test(NAME cluster.worker_versions
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/worker_versions_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.worker_versions PROPERTIES LABELS release TIMEOUT 600)

# The binary reads the machine's time zones. The release check runs it on the packaged one.
add_test(NAME cluster.time_zones
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/time_zones_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.time_zones PROPERTIES LABELS default TIMEOUT 120)

# Durable steps in named commands, the command line and MCP.
add_test(NAME cluster.command_steps
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/command_steps_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.command_steps PROPERTIES LABELS release TIMEOUT 600)

# The features of the original systems on three servers with files of their own.
add_test(NAME cluster.original_system
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/original_system_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.original_system PROPERTIES LABELS release TIMEOUT 900)

# Requests at the limits of every writing route; clients that wait; damage and offline recovery; large values;
# stores that have run alone; members that are behind; a graceful stop.
foreach(name limits waiting repair large_values joining graceful_stop membership)
  add_test(NAME cluster.${name}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py $<TARGET_FILE:overwatch>)
  set_tests_properties(cluster.${name} PROPERTIES LABELS release TIMEOUT 900)
endforeach()
