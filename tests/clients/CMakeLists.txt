# Clients of other systems, as they are, against real nodes.
find_package(Python3 COMPONENTS Interpreter)
if(Python3_FOUND)
  add_test(NAME clients.task_executor
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/executor_client.py $<TARGET_FILE:overwatch>)
  set_tests_properties(clients.task_executor PROPERTIES LABELS process TIMEOUT 300)

  add_test(NAME clients.python
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/python/run.py $<TARGET_FILE:overwatch> --short)
  add_test(NAME clients.python_long
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/python/run.py $<TARGET_FILE:overwatch> --long)
  set_tests_properties(clients.python clients.python_long PROPERTIES LABELS process TIMEOUT 1200 PROCESSORS 2 COST 200)
endif()

# Debian installs Django, SQLAlchemy and the other frameworks for its own interpreter, which may not be first on the PATH.
add_test(NAME clients.python_frameworks
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/python/run.py $<TARGET_FILE:overwatch> frameworks)
set_tests_properties(clients.python_frameworks PROPERTIES LABELS process TIMEOUT 1200 PROCESSORS 2 COST 200)

# Django 6 needs a newer Python than Debian 12 has, so the script installs both.
add_test(NAME clients.python_django_tasks COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/python/django_tasks/run.sh
  $<TARGET_FILE:overwatch>)
# The same holds for OpenTelemetry, the typed SQLAlchemy and pyright.
add_test(NAME clients.python_middleware COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/python/middleware/run.sh $<TARGET_FILE:overwatch>)
set_tests_properties(clients.python_django_tasks clients.python_middleware PROPERTIES LABELS process SKIP_RETURN_CODE 77 TIMEOUT 600)

# Heady's pages, with their client from npm: skipped where it is missing.
add_test(NAME clients.heady COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/heady_clients.sh
  ${PROJECT_BINARY_DIR}/tests/socketio/npm $<TARGET_FILE:overwatch>)
set_tests_properties(clients.heady PROPERTIES LABELS "process;npm" SKIP_RETURN_CODE 77 TIMEOUT 300
  FIXTURES_REQUIRED socketio_packages)
add_subdirectory(typescript)
add_custom_target(clients_node ALL DEPENDS overwatch)
