find_package(GTest REQUIRED)
include(GoogleTest)
overwatch_find(rapidcheck rapidcheck.h rapidcheck)

overwatch_headers(overwatch_test_headers ${common_headers} <gmock/gmock.h>)
target_link_libraries(overwatch_test_headers PRIVATE GTest::gmock)

# overwatch_test(folder SOURCES ... LINK ...): one test program per mirrored folder, `test_<folder>`. Its tests are named
# after the top folder below tests/ or below one of its groups, because tests/run.sh selects them by that.
function(overwatch_test name)
  cmake_parse_arguments(arg "" "" "SOURCES;LINK" ${ARGN})
  add_executable(test_${name} ${arg_SOURCES})
  target_link_libraries(test_${name} PRIVATE ${arg_LINK} GTest::gmock_main)
  add_dependencies(test_${name} check_test_sources)
  overwatch_fill_units(test_${name})
  overwatch_use_headers(test_${name} overwatch_test_headers)
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR}/tests ${CMAKE_CURRENT_SOURCE_DIR})
  string(REGEX REPLACE "^(platform/|tasks/|monitoring/)?([^/]+).*" "\\2" folder ${folder})
  gtest_discover_tests(test_${name} TEST_PREFIX ${folder}. DISCOVERY_TIMEOUT 60 PROPERTIES TIMEOUT 300)
endfunction()

add_subdirectory(support)

foreach(folder messages actors replication simulation storage fuzz http openapi socketio config runtime handlers vehicles snapshots rules cli
    platform/fs platform/system platform/init_system
    tasks/backup tasks/health tasks/maintenance tasks/mcp tasks/obd2 tasks/security tasks/user_task
    monitoring/health_monitor monitoring/monitors monitoring/notify monitoring/series
    clients docs scenarios page cluster package bench tidy)
  add_subdirectory(${folder})
endforeach()

include(overwatch_compiled_sources)
overwatch_require_compiled(check_test_sources)
