# overwatch::build_info: what `overwatch version` reports. It is one generated file, so a new commit compiles nothing else.
# Also writes bundled_sources.txt, from which config/package.sh takes licences and Built-Using.

# overwatch_header_version(variable header macro...): the values of the macros, joined by dots.
function(overwatch_header_version variable header)
  set(parts)
  foreach(macro ${ARGN})
    file(STRINGS ${header} line REGEX "^#define ${macro}[ \t]" LIMIT_COUNT 1)
    string(REGEX REPLACE "^#define ${macro}[^0-9]*([0-9.]+).*" "\\1" part "${line}")
    list(APPEND parts ${part})
  endforeach()
  list(JOIN parts . version)
  set(${variable} ${version} PARENT_SCOPE)
endfunction()

# overwatch_debian_version(variable source): the version of a Debian source package, which identifies its patches too.
function(overwatch_debian_version variable source)
  if(source AND EXISTS ${source}/debian/changelog)
    file(STRINGS ${source}/debian/changelog line LIMIT_COUNT 1)
    string(REGEX REPLACE ".*\\((.*)\\).*" "\\1" version "${line}")
    set(${variable} ${version} PARENT_SCOPE)
  endif()
endfunction()

function(overwatch_find_commit variable)
  set(${variable} unknown PARENT_SCOPE)
  find_package(Git QUIET)
  if(NOT GIT_FOUND OR NOT EXISTS ${PROJECT_SOURCE_DIR}/.git)
    return()
  endif()
  set(options WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  execute_process(COMMAND ${GIT_EXECUTABLE} describe --always --dirty --abbrev=12 --exclude=* OUTPUT_VARIABLE commit ${options})
  execute_process(COMMAND ${GIT_EXECUTABLE} rev-parse --absolute-git-dir OUTPUT_VARIABLE repository ${options})
  if(commit)
    set(${variable} ${commit} PARENT_SCOPE)
  endif()
  if(repository AND EXISTS ${repository}/logs/HEAD) # changes with every commit and checkout
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${repository}/logs/HEAD)
  endif()
endfunction()

block()
  overwatch_find_commit(commit)
  if(ROCKSDB_SOURCE)
    set(ROCKSDB_INCLUDE ${ROCKSDB_SOURCE}/include)
  endif()
  overwatch_header_version(civetweb_version ${CIVETWEB_SOURCE}/include/civetweb.h CIVETWEB_VERSION)
  overwatch_header_version(rocksdb_version ${ROCKSDB_INCLUDE}/rocksdb/version.h ROCKSDB_MAJOR ROCKSDB_MINOR ROCKSDB_PATCH)
  overwatch_header_version(raft_version ${RAFT_INCLUDE}/raft.h RAFT_VERSION_MAJOR RAFT_VERSION_MINOR RAFT_VERSION_RELEASE)
  overwatch_header_version(lua_version ${LUA_INCLUDE}/lua5.4/lua.h LUA_VERSION_MAJOR LUA_VERSION_MINOR LUA_VERSION_RELEASE)
  overwatch_debian_version(civetweb_version "${CIVETWEB_SOURCE}")
  overwatch_debian_version(rocksdb_version "${ROCKSDB_SOURCE}")
  configure_file(${CMAKE_CURRENT_LIST_DIR}/build_info.cpp.in build_info.cpp @ONLY)

  set(sources "civetweb ${CIVETWEB_SOURCE}\n")
  if(ROCKSDB_SOURCE)
    string(APPEND sources "rocksdb ${ROCKSDB_SOURCE}\n")
  endif()
  file(WRITE ${PROJECT_BINARY_DIR}/bundled_sources.txt "${sources}")
endblock()

overwatch_library(build_info OWN_HEADERS SOURCES ${PROJECT_BINARY_DIR}/build_info.cpp
  LINK CURL::libcurl OpenSSL::Crypto dep::sqlite)
target_link_libraries(overwatch_cli PRIVATE overwatch::build_info)
