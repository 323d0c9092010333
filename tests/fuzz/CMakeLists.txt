if(NOT TARGET overwatch_test_support)
  add_subdirectory(${PROJECT_SOURCE_DIR}/tests/support ${PROJECT_BINARY_DIR}/tests/support)
endif()

overwatch_test(fuzz
  SOURCES mutation.cpp log_fuzz_test.cpp record_fuzz_test.cpp state_fuzz_test.cpp storage_fuzz_test.cpp
          wire_bytes_test.cpp wire_fuzz_test.cpp
  LINK overwatch::actors_interfaces overwatch::actors_log overwatch::actors_state overwatch::storage
       overwatch::replication overwatch::snapshots overwatch::test_support)
target_compile_definitions(test_fuzz PRIVATE WIRE_BYTES_FILE="${CMAKE_CURRENT_SOURCE_DIR}/wire_bytes.txt")

# Replaces the program's operator new: the compiler must not see it beside code that uses it.
set_source_files_properties(mutation.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
