# Clients of other systems, as they are, against real nodes.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME clients.task_executor
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/executor_client.py $<TARGET_FILE:overwatch>)
set_tests_properties(clients.task_executor PROPERTIES LABELS release TIMEOUT 300)

# Heady's pages, with their client from npm: skipped where it is missing.
add_test(NAME clients.heady COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/heady_clients.sh
  ${PROJECT_BINARY_DIR}/tests/socketio/npm $<TARGET_FILE:overwatch>)
set_tests_properties(clients.heady PROPERTIES LABELS release SKIP_RETURN_CODE 77 TIMEOUT 300
  FIXTURES_REQUIRED socketio_packages)
add_subdirectory(python)
add_subdirectory(typescript)
add_custom_target(clients_node ALL DEPENDS overwatch)
