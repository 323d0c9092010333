find_package(GTest REQUIRED)
overwatch_find(rapidcheck rapidcheck.h rapidcheck)
target_compile_options(dep_rapidcheck INTERFACE
  $<$<CXX_COMPILER_ID:Clang>:--warning-suppression-mappings=${CMAKE_CURRENT_SOURCE_DIR}/warnings.ignore>)

overwatch_headers(overwatch_test_headers HEADERS ${common_headers} <gmock/gmock.h>)
target_link_libraries(overwatch_test_headers PRIVATE GTest::gmock)

# overwatch_test(name SOURCES ... LINK ... [RELEASE ...] [PROPERTIES ...]): the test program `test_<name>`, with one test for
# each suite. They are named after `test_folder`, because tests/run.sh selects them by that. Their label is `default`, except
# for what RELEASE names: `*`, a suite, or `Suite.Prefix` for the cases that begin so.
# CTest starts tests by descending COST, so these fill the end of a run unless PROPERTIES gives them another.
function(overwatch_test name)
  cmake_parse_arguments(arg "" "" "SOURCES;LINK;RELEASE;PROPERTIES" ${ARGN})
  add_executable(test_${name} ${arg_SOURCES})
  target_link_libraries(test_${name} PRIVATE ${arg_LINK} GTest::gmock_main)
  add_dependencies(test_${name} check_test_sources)
  overwatch_fill_units(test_${name})
  overwatch_use_headers(test_${name} overwatch_test_headers)
  discover_tests(COMMAND ${PROJECT_SOURCE_DIR}/tests/support/gtest_suites.sh $<TARGET_FILE:test_${name}>
    DISCOVERY_ARGS --list ${arg_RELEASE} DISCOVERY_MATCH "^([^ ]+) ([^ ]+) ([^ ]+)$"
    TEST_NAME "${test_folder}.\\1" TEST_ARGS "--gtest_filter=\\3"
    TEST_PROPERTIES LABELS "\\2" TIMEOUT 1200 COST -1 ${arg_PROPERTIES})
endfunction()

# overwatch_require_labels(folder): every test in and below it must have one of the two labels, or no command would run it.
function(overwatch_require_labels folder)
  get_directory_property(tests DIRECTORY ${folder} TESTS)
  foreach(test ${tests})
    get_test_property(${test} LABELS DIRECTORY ${folder} labels)
    if(NOT labels MATCHES "^(default|release)$")
      message(FATAL_ERROR "The test ${test} has the labels '${labels}'. Give it either default or release: see tests/README.md.")
    endif()
  endforeach()
  get_directory_property(children DIRECTORY ${folder} SUBDIRECTORIES)
  foreach(child ${children})
    overwatch_require_labels(${child})
  endforeach()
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

overwatch_require_labels(${CMAKE_CURRENT_SOURCE_DIR})
include(overwatch_compiled_sources)
overwatch_require_compiled(check_test_sources)
