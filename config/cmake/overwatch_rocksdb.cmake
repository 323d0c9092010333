# dep::rocksdb, compiled from ROCKSDB_SOURCE without assertions. Tests use Debian's library and keep them.

# In a function, so that what is set here ends with it.
function(overwatch_compile_rocksdb)
  set(CMAKE_POLICY_DEFAULT_CMP0077 NEW) # its options heed the variables below
  set(CMAKE_POLICY_DEFAULT_CMP0126 NEW)
  set(CCACHE_FOUND OFF CACHE INTERNAL "") # else it would turn it on for all, a second time
  foreach(unused GFLAGS LIBURING TESTS ALL_TESTS TOOLS CORE_TOOLS BENCHMARK_TOOLS)
    set(WITH_${unused} OFF)
  endforeach()
  set(WITH_LZ4 ON) # the only compression that the store uses
  set(CMAKE_CXX_STANDARD 17) # that of RocksDB itself
  set(USE_RTTI ON)
  set(PORTABLE ON)
  set(FAIL_ON_WARNINGS OFF)
  set(ROCKSDB_BUILD_SHARED OFF)
  set(CMAKE_UNITY_BUILD ON)
  set(CMAKE_UNITY_BUILD_BATCH_SIZE 12)
  set(CMAKE_CXX_FLAGS_RELEASE "${CMAKE_CXX_FLAGS_RELEASE} -DNDEBUG")
  add_subdirectory(${ROCKSDB_SOURCE} ${PROJECT_BINARY_DIR}/rocksdb EXCLUDE_FROM_ALL)
  target_compile_options(rocksdb PRIVATE -w "SHELL:-include cstdint") # its headers rely on older standard libraries for that
  # It contains the time of the configuration, which would recompile a whole unit.
  set_source_files_properties(${CMAKE_BINARY_DIR}/build_version.cc TARGET_DIRECTORY rocksdb PROPERTIES
    SKIP_UNITY_BUILD_INCLUSION ON)
  # RocksDB 7 checks at run time whether the processor has these instructions. RocksDB 9 would require them.
  file(STRINGS ${ROCKSDB_SOURCE}/util/crc32c.cc checks_processor REGEX "isSSE42")
  if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64" AND checks_processor)
    set_source_files_properties(${ROCKSDB_SOURCE}/util/crc32c.cc TARGET_DIRECTORY rocksdb PROPERTIES
      SKIP_UNITY_BUILD_INCLUSION ON COMPILE_OPTIONS "-msse4.2;-mpclmul" COMPILE_DEFINITIONS "HAVE_SSE42;HAVE_PCLMUL")
  endif()
endfunction()

overwatch_compile_rocksdb()
add_library(dep_rocksdb INTERFACE)
add_library(dep::rocksdb ALIAS dep_rocksdb)
target_include_directories(dep_rocksdb SYSTEM INTERFACE ${ROCKSDB_SOURCE}/include)
target_link_libraries(dep_rocksdb INTERFACE rocksdb)
