# Every test has its own ports. The two locks keep at most two clusters on a small machine at once.

# Real processes: kill -9 on a node under load. OVERWATCH_KILL_ROUNDS=200 in the environment makes it long.
add_executable(test_cluster kill_test.cpp run_record.cpp)
target_link_libraries(test_cluster PRIVATE overwatch_process_support GTest::gmock_main)
overwatch_use_headers(test_cluster overwatch_test_headers)
if(TARGET overwatch)
  add_dependencies(test_cluster overwatch)
  gtest_discover_tests(test_cluster TEST_PREFIX cluster. DISCOVERY_TIMEOUT 60
    PROPERTIES LABELS process TIMEOUT 900 RESOURCE_LOCK loaded_cluster COST 60)
endif()

# Bad input and faults, one node or more for each test; they need the programs of the whole build.
if(TARGET overwatch)
  add_executable(fault_node fault_node.cpp)
  target_link_libraries(fault_node PRIVATE overwatch::runtime)
  add_executable(test_faults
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
    task_types_test.cpp)
  target_compile_definitions(test_faults PRIVATE
    CUSTOM_HANDLER_BINARY="$<TARGET_FILE:custom_handler>" FAULT_NODE_BINARY="$<TARGET_FILE:fault_node>")
  target_link_libraries(test_faults PRIVATE overwatch_process_support GTest::gmock_main)
  overwatch_use_headers(test_faults overwatch_test_headers)
  add_dependencies(test_faults overwatch fault_node custom_handler)
  gtest_discover_tests(test_faults TEST_PREFIX cluster. DISCOVERY_TIMEOUT 60
    PROPERTIES LABELS process TIMEOUT 180)
endif()

# Clusters of real nodes.
if(TARGET overwatch)
  add_executable(test_nodes access_nodes_test.cpp new_cluster_test.cpp partitions_test.cpp rolling_restart_test.cpp
    series_nodes_test.cpp task_output_test.cpp three_nodes_test.cpp)
  target_link_libraries(test_nodes PRIVATE overwatch_process_support GTest::gmock_main)
  overwatch_use_headers(test_nodes overwatch_test_headers)
  add_dependencies(test_nodes overwatch)
  gtest_discover_tests(test_nodes TEST_PREFIX cluster. DISCOVERY_TIMEOUT 60
    PROPERTIES LABELS process TIMEOUT 300 RESOURCE_LOCK cluster COST 60)
endif()

# The same with all kinds of faults, and a judge of all that clients saw. OVERWATCH_FAULT_ROUNDS=50 makes it long.
if(TARGET overwatch)
  add_executable(test_cluster_faults
    cluster_fault_test.cpp
    fault_cluster.cpp
    fault_load.cpp
    fault_rounds_test.cpp
    history.cpp
    history_test.cpp
    network_fault_test.cpp
    run_record.cpp
    small_disk.cpp
    ../config/tls/made_certificates.cpp)
  target_link_libraries(test_cluster_faults PRIVATE overwatch_process_support overwatch::config GTest::gmock_main)
  overwatch_use_headers(test_cluster_faults overwatch_test_headers)
  add_dependencies(test_cluster_faults overwatch)
  gtest_discover_tests(test_cluster_faults TEST_PREFIX cluster. DISCOVERY_TIMEOUT 60
    PROPERTIES LABELS process TIMEOUT 900 RESOURCE_LOCK loaded_cluster COST 60)
endif()

# Links between processes, on CAF's own network.
if(TARGET overwatch_cluster)
  add_executable(link_peer link_peer.cpp)
  target_link_libraries(link_peer PRIVATE overwatch::cluster overwatch_test_support)
  add_executable(test_links link_test.cpp reserved_port_test.cpp ../config/tls/made_certificates.cpp)
  target_compile_definitions(test_links PRIVATE LINK_PEER_BINARY="$<TARGET_FILE:link_peer>")
  target_link_libraries(test_links PRIVATE overwatch_process_support overwatch::config GTest::gmock_main)
  overwatch_use_headers(test_links overwatch_test_headers)
  add_dependencies(test_links link_peer)
  gtest_discover_tests(test_links TEST_PREFIX cluster. DISCOVERY_TIMEOUT 60 PROPERTIES LABELS process TIMEOUT 180)
endif()

# Programs that attach: the client library, and workers in other languages.
if(TARGET overwatch)
  add_executable(test_attached attached_client_test.cpp client_library_test.cpp node_client.cpp python_worker_test.cpp
    slow_line_test.cpp durable_steps_test.cpp plain_actor_test.cpp)
  target_compile_definitions(test_attached PRIVATE
    WORKER_SCRIPT="${PROJECT_SOURCE_DIR}/examples/worker.py"
    RELAY_SCRIPT="${CMAKE_CURRENT_SOURCE_DIR}/breaking_relay.py"
    SOURCE_DIRECTORY="${PROJECT_SOURCE_DIR}" BUILD_DIRECTORY="${PROJECT_BINARY_DIR}"
    CMAKE_PROGRAM="${CMAKE_COMMAND}" COMPILER_LAUNCHER="$<$<BOOL:${CCACHE}>:${CCACHE}>")
  target_link_libraries(test_attached PRIVATE overwatch_process_support overwatch::client GTest::gmock_main)
  overwatch_use_headers(test_attached overwatch_test_headers)
  add_dependencies(test_attached overwatch)
  gtest_discover_tests(test_attached TEST_PREFIX cluster. DISCOVERY_TIMEOUT 60
    PROPERTIES LABELS process TIMEOUT 900)
endif()

# Typed requests, their checks at the gateway, and the table of task fields.
if(TARGET overwatch)
  add_executable(attach_tool ${PROJECT_SOURCE_DIR}/examples/attach_tool/main.cpp)
  target_include_directories(attach_tool PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(attach_tool PRIVATE overwatch::client)
  add_executable(test_requests node_client.cpp equal_definitions_test.cpp random_requests_test.cpp task_fields_test.cpp
    typed_requests_test.cpp ../config/tls/made_certificates.cpp)
  target_compile_definitions(test_requests PRIVATE
    ATTACH_TOOL_BINARY="$<TARGET_FILE:attach_tool>" SOURCE_DIRECTORY="${PROJECT_SOURCE_DIR}")
  target_link_libraries(test_requests PRIVATE overwatch_process_support overwatch::client overwatch::config GTest::gmock_main)
  overwatch_use_headers(test_requests overwatch_test_headers)
  add_dependencies(test_requests overwatch attach_tool)
  gtest_discover_tests(test_requests TEST_PREFIX cluster. DISCOVERY_TIMEOUT 60 PROPERTIES LABELS process TIMEOUT 900)
endif()

# The crontab import, export and apply; conditional requests.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME cluster.definitions
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/definitions_test.py $<TARGET_FILE:overwatch>)
add_test(NAME cluster.conditional_requests
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/conditional_requests_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.definitions cluster.conditional_requests PROPERTIES LABELS process TIMEOUT 600)

# Pings, secrets in output, reloads, imported cron jobs and Telegram.
add_test(NAME cluster.monitoring
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/monitoring_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.monitoring PROPERTIES LABELS process TIMEOUT 600)
add_test(NAME cluster.notifications
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/notifications_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.notifications PROPERTIES LABELS process TIMEOUT 600)
add_test(NAME cluster.receivers
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/receivers_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.receivers PROPERTIES LABELS process TIMEOUT 600)

# Checks of sockets and proxies, units of a real systemd, the import from Uptime Kuma, a read-only container,
# local accounts, the secrets of commands, who is notified, the limits of the services that are, and required gates.
foreach(name checks units kuma_import read_only local_accounts command_secrets routing service_limits gates)
  add_test(NAME cluster.${name}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py $<TARGET_FILE:overwatch>)
  set_tests_properties(cluster.${name} PROPERTIES LABELS process TIMEOUT 600 SKIP_RETURN_CODE 77)
endforeach()

# Retries, failure groups and compensating tasks.
add_test(NAME cluster.resume
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/resume_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.resume PROPERTIES LABELS process TIMEOUT 600)

# What tasks owe, entities and published values.
add_test(NAME cluster.settlement
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/settlement_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.settlement PROPERTIES LABELS process TIMEOUT 600)

# The files that the descendants of a workflow's tasks write.
add_test(NAME cluster.descendant_files
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/descendant_files_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.descendant_files PROPERTIES LABELS process TIMEOUT 600)

# Task filters, the reach of a worker's key, and changes of schedules.
add_test(NAME cluster.selection
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/selection_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.selection PROPERTIES LABELS process TIMEOUT 600)

# Waits, stalls, the progress of outcomes, task types in files, and lists of addresses.
add_test(NAME cluster.operating
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/operating_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.operating PROPERTIES LABELS process TIMEOUT 900)

# Running tasks now, pausing a tenant and following a replacement, through REST and the command line.
add_test(NAME cluster.incidents
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/incidents_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.incidents PROPERTIES LABELS process TIMEOUT 600)

# The versions of attached workers, pins and drains, through REST and the command line.
add_test(NAME cluster.worker_versions
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/worker_versions_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.worker_versions PROPERTIES LABELS process TIMEOUT 600)

# Durable steps in named commands, the command line and MCP.
add_test(NAME cluster.command_steps
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/command_steps_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.command_steps PROPERTIES LABELS process TIMEOUT 600)

# The features of the original systems on three servers with files of their own.
add_test(NAME cluster.original_system
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/original_system_test.py $<TARGET_FILE:overwatch>)
set_tests_properties(cluster.original_system PROPERTIES LABELS process TIMEOUT 900)

# Requests at the limits of every writing route; clients that wait; damage and offline recovery; large values;
# stores that have run alone; members that are behind; a graceful stop.
foreach(name limits waiting repair large_values joining graceful_stop membership)
  add_test(NAME cluster.${name}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py $<TARGET_FILE:overwatch>)
  set_tests_properties(cluster.${name} PROPERTIES LABELS process TIMEOUT 900)
endforeach()
