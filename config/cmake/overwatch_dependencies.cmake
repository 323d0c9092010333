# What the node needs beside CAF. Libraries without a usable CMake package become imported targets here. Everything that is
# missing is reported in one message.

# overwatch_missing(what package): records a missing dependency and the Debian package that provides it.
function(overwatch_missing what package)
  set_property(GLOBAL APPEND_STRING PROPERTY overwatch_missing "\n  ${what} (${package})")
endfunction()

# overwatch_find(target header library [package]): the target `dep::<target>`. With `package`, a missing library is recorded;
# without, it stops the configuration.
function(overwatch_find name header library)
  string(TOUPPER ${name} id)
  if(NOT ARGN)
    set(required REQUIRED)
  endif()
  find_path(${id}_INCLUDE ${header} ${required})
  find_library(${id}_${library} ${library} ${required})
  if(NOT ${id}_INCLUDE OR NOT ${id}_${library})
    overwatch_missing("${header} and the library ${library}" ${ARGN})
  endif()
  add_library(dep_${name} INTERFACE)
  add_library(dep::${name} ALIAS dep_${name})
  target_include_directories(dep_${name} SYSTEM INTERFACE ${${id}_INCLUDE})
  target_link_libraries(dep_${name} INTERFACE ${${id}_${library}})
endfunction()

# overwatch_find_package(name package argument...): `find_package`, recording a package that is missing.
macro(overwatch_find_package name package)
  find_package(${name} ${ARGN} QUIET)
  if(NOT ${name}_FOUND)
    overwatch_missing("the CMake package ${name}" ${package})
  endif()
endmacro()

set(OVERWATCH_SOURCES_DIR ${PROJECT_BINARY_DIR}/sources CACHE PATH "Where fetched source packages are unpacked")

# overwatch_source(name binary_package file): sets <NAME>_SOURCE to a source tree that contains `file`, or to nothing. It is
# OVERWATCH_<NAME>_SOURCE, or else the source of the Debian package, fetched into OVERWATCH_SOURCES_DIR.
function(overwatch_source name binary_package file)
  string(TOUPPER ${name} id)
  set(OVERWATCH_${id}_SOURCE "" CACHE PATH "Unpacked source of ${name}; by default Debian's source package is fetched")
  set(source ${OVERWATCH_${id}_SOURCE})
  if(source AND NOT EXISTS ${source}/${file})
    overwatch_missing("${source}/${file}" "check OVERWATCH_${id}_SOURCE")
  elseif(NOT source)
    set(source ${OVERWATCH_SOURCES_DIR}/${name})
    find_program(APT_GET apt-get)
    if(APT_GET)
      execute_process(COMMAND ${PROJECT_SOURCE_DIR}/config/packaging/fetch_source.sh ${binary_package} ${source})
    endif()
    if(NOT EXISTS ${source}/${file})
      set(source "")
    endif()
  endif()
  set(${id}_SOURCE "${source}" PARENT_SCOPE)
endfunction()

if(overwatch_caf_problem)
  overwatch_missing("CAF 0.17.6" libcaf-dev)
else()
  add_library(dep::caf ALIAS overwatch::caf)
endif()
overwatch_find_package(fmt libfmt-dev)
if(fmt_FOUND) # the package of spdlog stops the configuration without it
  overwatch_find_package(spdlog libspdlog-dev)
else()
  find_path(SPDLOG_INCLUDE spdlog/spdlog.h)
  if(NOT SPDLOG_INCLUDE)
    overwatch_missing("the CMake package spdlog" libspdlog-dev)
  endif()
endif()
overwatch_find_package(CURL libcurl4-openssl-dev)
overwatch_find_package(OpenSSL libssl-dev 3)
overwatch_find_package(CLI11 libcli11-dev)
# Memory that one thread takes and another gives back, as messages do, costs glibc's allocator a tenth of all submits.
find_library(ALLOCATOR NAMES libtcmalloc_minimal.so.4)
overwatch_find(json boost/json.hpp boost_json "libboost-json-dev or libboost-json1.81-dev")
overwatch_find(date date/tz.h date-tz libhowardhinnant-date-dev)
target_compile_definitions(dep_date INTERFACE USE_OS_TZDB=1 ONLY_C_LOCALE=1 HAS_STRING_VIEW=1) # as Debian built it
overwatch_find(cares ares.h cares libc-ares-dev)
overwatch_find(sodium sodium.h sodium libsodium-dev)
overwatch_find(sqlite sqlite3.h sqlite3 libsqlite3-dev)
overwatch_find(zstd zstd.h zstd libzstd-dev)
overwatch_find(zlib zlib.h z zlib1g-dev)
overwatch_find(csv csv.h csv libcsv-dev) # shared, because its LGPL has no exception for static linking
find_path(UTFCPP_INCLUDE utf8.h PATH_SUFFIXES utf8cpp)
if(NOT UTFCPP_INCLUDE)
  overwatch_missing("utf8.h of utfcpp" libutfcpp-dev)
endif()
# The one that was compiled as C++: its errors are exceptions, so destructors run.
overwatch_find(lua lua5.4/lua.h lua5.4-c++ liblua5.4-dev)

# The Raft library is used by one C file (runtime/replication).
set(raft_package "libraft-dev 0.22, which Debian 12 has in bookworm-backports")
overwatch_find(raft raft.h libraft.a ${raft_package}) # into the program: the shared one of Debian 12 is older
if(RAFT_INCLUDE)
  file(STRINGS ${RAFT_INCLUDE}/raft.h raft_series REGEX "define RAFT_VERSION_M(AJ|IN)OR +[0-9]+")
  list(TRANSFORM raft_series REPLACE ".* " "")
  list(JOIN raft_series . raft_series)
  if(NOT raft_series OR raft_series VERSION_LESS 0.22)
    overwatch_missing("a newer C-Raft: this one can lose acknowledged entries" ${raft_package})
  elseif(raft_series VERSION_GREATER 0.22)
    overwatch_missing("C-Raft of the 0.22 series: ${raft_series} changes who owns memory" ${raft_package})
  endif()
endif()

overwatch_source(civetweb libcivetweb-dev src/civetweb.c)
if(NOT CIVETWEB_SOURCE)
  overwatch_missing("the source of CivetWeb 1.15 or 1.16" "unpack it and pass -DOVERWATCH_CIVETWEB_SOURCE=DIRECTORY")
endif()

# Debian's RocksDB was compiled with assertions, which cost a fifth of the throughput. Releases compile it without them.
option(OVERWATCH_BUNDLE_ROCKSDB "Compile RocksDB into a release build, if its source is available" ON)
set(ROCKSDB_SOURCE "")
if(OVERWATCH_BUNDLE_ROCKSDB AND CMAKE_BUILD_TYPE STREQUAL "Release")
  overwatch_source(rocksdb librocksdb-dev include/rocksdb/db.h)
  if(NOT ROCKSDB_SOURCE)
    message(STATUS "Using the installed RocksDB. To compile it in, pass -DOVERWATCH_ROCKSDB_SOURCE=DIRECTORY")
  endif()
endif()
if(ROCKSDB_SOURCE)
  overwatch_find(lz4 lz4.h lz4 liblz4-dev)
else()
  overwatch_find(rocksdb rocksdb/db.h rocksdb librocksdb-dev)
endif()

if(OVERWATCH_TESTS)
  overwatch_find_package(GTest "libgtest-dev and libgmock-dev")
  overwatch_find_package(Python3 python3 COMPONENTS Interpreter)
  find_path(RAPIDCHECK_INCLUDE rapidcheck.h)
  if(NOT RAPIDCHECK_INCLUDE)
    overwatch_missing(rapidcheck.h librapidcheck-dev)
  endif()
endif()

get_property(missing GLOBAL PROPERTY overwatch_missing)
if(missing)
  message(FATAL_ERROR "These dependencies are missing:${missing}\nOn Debian, config/install_packages.sh installs them.")
endif()

if(ROCKSDB_SOURCE)
  include(overwatch_rocksdb)
endif()
if(OVERWATCH_FRAME_POINTERS) # after RocksDB, which always has them and whose flags must not depend on the preset
  add_compile_options(-fno-omit-frame-pointer)
endif()
