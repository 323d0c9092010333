find_package(GTest REQUIRED)
include(GoogleTest)
overwatch_find(rapidcheck rapidcheck.h rapidcheck)
target_compile_options(dep_rapidcheck INTERFACE
  $<$<CXX_COMPILER_ID:Clang>:--warning-suppression-mappings=${CMAKE_CURRENT_SOURCE_DIR}/warnings.ignore>)

overwatch_headers(overwatch_test_headers HEADERS ${common_headers} <gmock/gmock.h>)
target_link_libraries(overwatch_test_headers PRIVATE GTest::gmock)

# overwatch_test(name [LONG] SOURCES ... LINK ...): the test program `test_<name>`. Its tests are named after `test_folder`,
# because tests/run.sh selects them by that. CTest starts tests by descending COST, so these fill the end of a run, after the
# scripts and real processes; those of a LONG program start early.
function(overwatch_test name)
  cmake_parse_arguments(arg LONG "" "SOURCES;LINK" ${ARGN})
  set(cost -1)
  if(arg_LONG)
    set(cost 50)
  endif()
  add_executable(test_${name} ${arg_SOURCES})
  target_link_libraries(test_${name} PRIVATE ${arg_LINK} GTest::gmock_main)
  add_dependencies(test_${name} check_test_sources)
  overwatch_fill_units(test_${name})
  overwatch_use_headers(test_${name} overwatch_test_headers)
  gtest_discover_tests(test_${name} TEST_PREFIX ${test_folder}. DISCOVERY_TIMEOUT 60 PROPERTIES TIMEOUT 300 COST ${cost})
endfunction()

add_subdirectory(support)

# A test folder is the topmost one with a CMakeLists.txt: tests/http, or tests/tasks/backup.
file(GLOB lists CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */CMakeLists.txt */*/CMakeLists.txt)
foreach(list ${lists})
  cmake_path(GET list PARENT_PATH path)
  cmake_path(GET path PARENT_PATH group)
  cmake_path(GET path FILENAME test_folder)
  if(NOT path STREQUAL "support" AND NOT "${group}/CMakeLists.txt" IN_LIST lists)
    add_subdirectory(${path})
  endif()
endforeach()

foreach(target overwatch-bench overwatch_process_support dying_sampler dying_writer fault_node link_peer simulation socketio_server)
  overwatch_use_headers(${target} overwatch_common_headers)
endforeach()

include(overwatch_compiled_sources)
overwatch_require_compiled(check_test_sources)
