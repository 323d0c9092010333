# The other scenarios run only with `tests/run.sh --release`.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME rehearsal.ledger COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/ledger_test.py)
set_tests_properties(rehearsal.ledger PROPERTIES LABELS default)
add_test(NAME rehearsal.short COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/rehearsal.py
  $<TARGET_FILE:overwatch> ${PROJECT_BINARY_DIR}/tests/clients/typescript/npm short)
set_tests_properties(rehearsal.short PROPERTIES LABELS release SKIP_RETURN_CODE 77 TIMEOUT 900 COST 100
  FIXTURES_REQUIRED typescript_tarball RESOURCE_LOCK loaded_cluster)
add_test(NAME rehearsal.deploy COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/deploy.py $<TARGET_FILE:overwatch> 60)
set_tests_properties(rehearsal.deploy PROPERTIES LABELS release TIMEOUT 600 RESOURCE_LOCK loaded_cluster)
add_custom_target(rehearsal_node ALL DEPENDS overwatch)
