# The checks themselves run only with `tests/run.sh --release`.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME release.checks COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/checks_test.py)
add_test(NAME release.api_findings COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/api/findings_test.py)
set_tests_properties(release.checks release.api_findings PROPERTIES LABELS default)
add_custom_target(release_node ALL DEPENDS overwatch)
