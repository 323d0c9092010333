# Warnings, sanitizers and the helper that declares a library of ours.

set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

# Without a preset or a build type, the result is that of the preset `release`, with symbols.
if(PROJECT_IS_TOP_LEVEL AND NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
  set(CMAKE_BUILD_TYPE Release)
  set(CMAKE_CXX_FLAGS_RELEASE -O2)
endif()

option(OVERWATCH_TESTS "Build the tests" OFF)
option(OVERWATCH_WERROR "Treat warnings as errors" OFF)
set(OVERWATCH_SANITIZE "" CACHE STRING "Sanitizers to build with: address,undefined or thread")
option(OVERWATCH_COVERAGE "Build with coverage counters" OFF)
option(OVERWATCH_OPTIMIZE_LOOPS "Optimize the libraries that are marked LOOPS in a Debug build" ON)
option(OVERWATCH_DEBIAN_FLAGS "Add line tables and the hardening flags that Debian compiles packages with" OFF)
option(OVERWATCH_FRAME_POINTERS "Keep frame pointers, from which perf builds call graphs" OFF)
set(OVERWATCH_TUNING "" CACHE STRING "Source files, relative to the project, that are compiled outside their unity units")

# The optimized presets and the package get the same flags here, so that the compiler cache has RocksDB once for all.
if(OVERWATCH_DEBIAN_FLAGS)
  foreach(kind CXXFLAGS CPPFLAGS LDFLAGS)
    execute_process(COMMAND ${CMAKE_COMMAND} -E env
      "DEB_BUILD_MAINT_OPTIONS=hardening=+bindnow reproducible=-fixfilepath,-fixdebugpath" dpkg-buildflags --get ${kind}
      OUTPUT_VARIABLE debian_${kind} OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  endforeach()
  foreach(language C CXX)
    string(APPEND CMAKE_${language}_FLAGS " ${debian_CXXFLAGS} ${debian_CPPFLAGS} -g1")
  endforeach()
  string(APPEND CMAKE_EXE_LINKER_FLAGS " ${debian_LDFLAGS}")
endif()

foreach(file ${OVERWATCH_TUNING})
  if(NOT EXISTS ${PROJECT_SOURCE_DIR}/${file})
    message(FATAL_ERROR "OVERWATCH_TUNING names ${file}, which is not a file below ${PROJECT_SOURCE_DIR}")
  endif()
endforeach()

find_program(CCACHE ccache)
if(CCACHE AND PROJECT_IS_TOP_LEVEL)
  # What it has to know of precompiled headers, and that the time in them does not count.
  # With relative paths, build directories share the entries of files that use no precompiled header.
  # A heap of transparent huge pages makes the compiler about a tenth faster.
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_SLOPPINESS=pch_defines,time_macros
    CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=true
    GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864 ${CCACHE})
  add_compile_options("$<$<COMPILE_LANG_AND_ID:CXX,Clang>:SHELL:-Xclang -fno-pch-timestamp>"
    $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-fpch-preprocess>)
endif()

add_compile_options(-Wall -Wextra -Wpedantic)
add_compile_options($<$<COMPILE_LANG_AND_ID:CXX,Clang>:-Wno-c2y-extensions>) # CAF numbers its types with __COUNTER__
if(CMAKE_SYSTEM_PROCESSOR MATCHES "aarch64")
  # All nodes of a cluster must compute the same state. On amd64, `char` is signed and a * b + c is rounded twice.
  add_compile_options(-fsigned-char -ffp-contract=off $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-Wno-psabi>)
endif()
if(OVERWATCH_WERROR)
  add_compile_options(-Werror)
endif()
if(NOT DEFINED CMAKE_UNITY_BUILD)
  # As the presets do it: the headers of CAF take longer to compile than what includes them.
  set(CMAKE_UNITY_BUILD ON)
  set(CMAKE_UNITY_BUILD_BATCH_SIZE 8)
endif()
if(CMAKE_UNITY_BUILD)
  # A file is included into a unit of several: its own types with unnamed parts look as if they were in a header.
  add_compile_options($<$<COMPILE_LANG_AND_ID:CXX,GNU>:-Wno-subobject-linkage>)
endif()
find_program(LLD ld.lld)
if(LLD AND NOT CMAKE_CROSSCOMPILING)
  add_link_options(-fuse-ld=lld)
endif()
if(CMAKE_BUILD_TYPE STREQUAL "Debug")
  # Otherwise CAF and RocksDB would call the program's unoptimized copies of inline functions instead of their own.
  set(CMAKE_VISIBILITY_INLINES_HIDDEN ON)
  # Unoptimized objects are large, and most of their size is symbol names. `ar q` writes the index, so ranlib adds nothing.
  add_compile_options($<$<CXX_COMPILER_ID:Clang>:-fno-unique-section-names>)
  set(CMAKE_CXX_ARCHIVE_FINISH "")
  # Each test is a process, and this saves it up to a million relocations.
  add_link_options($<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-no-pie>)
endif()
if(OVERWATCH_SANITIZE)
  # CAF 0.17 forms references from null pointers in templates of its own headers: hence no `null`. Checks of every
  # dereference for `alignment` and `vptr` double the time to compile; what they would find, ASan mostly finds as well.
  add_compile_options(-fsanitize=${OVERWATCH_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  if(OVERWATCH_SANITIZE MATCHES undefined)
    add_compile_options(-fno-sanitize=null,alignment,vptr
      $<$<COMPILE_LANG_AND_ID:CXX,Clang>:-fsanitize-ignorelist=${PROJECT_SOURCE_DIR}/tests/ubsan.ignore>)
  endif()
  if(OVERWATCH_SANITIZE MATCHES address) # the same checks as calls: less code to generate
    add_compile_options($<$<COMPILE_LANG_AND_ID:CXX,Clang>:-fsanitize-address-outline-instrumentation>)
  endif()
  add_link_options(-fsanitize=${OVERWATCH_SANITIZE})
endif()
if(OVERWATCH_COVERAGE)
  add_compile_options(--coverage)
  add_link_options(--coverage)
endif()

# A message type without a type id becomes a compile error.
add_compile_definitions(CAF_ENABLE_TYPE_ID_CHECKS OVERWATCH_VERSION="${PROJECT_VERSION}")

# overwatch_fill_units(target): one or two files more than fill the units of a unity build go into these, and make none of
# their own: what they include takes longer to compile than they do.
function(overwatch_fill_units target)
  if(NOT CMAKE_UNITY_BUILD_BATCH_SIZE)
    return()
  endif()
  get_target_property(sources ${target} SOURCES)
  list(LENGTH sources files)
  math(EXPR units "${files} / ${CMAKE_UNITY_BUILD_BATCH_SIZE}")
  math(EXPR left "${files} % ${CMAKE_UNITY_BUILD_BATCH_SIZE}")
  if(units GREATER 0 AND left GREATER 0 AND left LESS 3)
    math(EXPR size "(${files} + ${units} - 1) / ${units}")
    set_target_properties(${target} PROPERTIES UNITY_BUILD_BATCH_SIZE ${size})
  endif()
endfunction()

# overwatch_optimize(target): in development, too.
function(overwatch_optimize target)
  target_compile_options(${target} PRIVATE $<$<CONFIG:Debug>:-O1>)
endfunction()

# overwatch_for_shared_libraries(target): programs may link it into a shared library of theirs, too: a module for Python, say.
function(overwatch_for_shared_libraries target)
  set_target_properties(${target} PROPERTIES POSITION_INDEPENDENT_CODE ON)
  target_compile_options(${target} PRIVATE -fno-semantic-interposition) # as fast as without
endfunction()

# overwatch_library(name SOURCES ... LINK ... [OWN_HEADERS] [LOOPS]): a static library `overwatch_name`, alias
# `overwatch::name`. With OWN_HEADERS it is compiled without the headers that the others share. With LOOPS it is optimized in
# development, too: what it does there would take longer than that.
function(overwatch_library name)
  cmake_parse_arguments(arg "OWN_HEADERS;LOOPS" "" "SOURCES;LINK" ${ARGN})
  if(NOT OVERWATCH_OPTIMIZE_LOOPS)
    set(arg_LOOPS OFF)
  endif()
  add_library(overwatch_${name} STATIC ${arg_SOURCES})
  add_library(overwatch::${name} ALIAS overwatch_${name})
  target_include_directories(overwatch_${name} PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>)
  target_link_libraries(overwatch_${name} PUBLIC ${arg_LINK})
  overwatch_fill_units(overwatch_${name})
  foreach(file ${OVERWATCH_TUNING})
    set_source_files_properties(${PROJECT_SOURCE_DIR}/${file} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  endforeach()
  if(arg_OWN_HEADERS)
    set(headers)
  elseif(arg_LOOPS AND CMAKE_BUILD_TYPE STREQUAL "Debug")
    set(headers overwatch_optimized_headers)
  else()
    set(headers overwatch_common_headers)
  endif()
  if(arg_LOOPS)
    overwatch_optimize(overwatch_${name})
  endif()
  if(headers)
    overwatch_use_headers(overwatch_${name} ${headers})
  endif()
endfunction()
