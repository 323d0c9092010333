if(NOT TARGET overwatch_test_support)
  add_subdirectory(${PROJECT_SOURCE_DIR}/tests/support ${PROJECT_BINARY_DIR}/tests/support)
endif()

add_executable(dying_writer dying_writer.cpp temporary_directory.cpp)
target_link_libraries(dying_writer PRIVATE overwatch::storage)

overwatch_test(storage
  SOURCES store_test.cpp store_replacement_test.cpp memory_store_test.cpp rocks_store_test.cpp
          data_directory_test.cpp damage_test.cpp crash_test.cpp replacement_crash_test.cpp full_disk_test.cpp
          shipped_runs_test.cpp store_backup_test.cpp temporary_directory.cpp killed_writer.cpp traced_kill.cpp
          lost_writes_test.cpp padded_wal_test.cpp scrub_test.cpp shared_values_test.cpp
          full_disk_recovery_test.cpp reclaim_crash_test.cpp reclaim_test.cpp disk_share_test.cpp
  LINK overwatch::storage overwatch::test_support
  RELEASE DiskShareTest Payloads/FullDiskRecoveryTest ReplacementCrashTest SharedValuesTest.DiskUse
    SharedValuesTest.ReadersAndBackups)
target_compile_definitions(test_storage PRIVATE DYING_WRITER="$<TARGET_FILE:dying_writer>")
add_dependencies(test_storage dying_writer)
