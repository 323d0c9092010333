overwatch_test(socketio
  SOURCES engine_test.cpp hub_test.cpp
  LINK overwatch::http)

# Serves the engine alone: for clients from npm, and for the conformance suites of both protocols.
add_executable(socketio_server socketio_server.cpp)
target_link_libraries(socketio_server PRIVATE overwatch::http CLI11::CLI11)

set(clients_test ${CMAKE_CURRENT_SOURCE_DIR}/clients_test.sh)
set(npm_directory ${CMAKE_CURRENT_BINARY_DIR}/npm)
add_test(NAME socketio.install COMMAND ${clients_test} install ${npm_directory})
add_test(NAME socketio.clients COMMAND ${clients_test} run ${npm_directory} $<TARGET_FILE:socketio_server>)
set_tests_properties(socketio.install socketio.clients PROPERTIES LABELS release SKIP_RETURN_CODE 77 TIMEOUT 300)
set_tests_properties(socketio.install PROPERTIES FIXTURES_SETUP socketio_packages)
set_tests_properties(socketio.clients PROPERTIES FIXTURES_REQUIRED socketio_packages)
