# Headers that nearly every file includes are compiled once for all: for most files they take longer than the rest. Sources
# include what they use all the same; the preset `tidy` compiles them without this.

set(common_headers <messages/actors.hpp> <boost/json.hpp> <caf/actor_system_config.hpp> <caf/event_based_actor.hpp>
  <caf/scoped_actor.hpp> <caf/stateful_actor.hpp> <caf/typed_event_based_actor.hpp> <filesystem> <fstream> <functional> <random>
  <sstream> <thread>)

# Most functions of an unoptimized unit are template instances that other units have too. Clang can keep these in the
# precompiled header, and their code in one object. That object also refers to functions that a program does not link, which
# lld accepts in discarded sections.
set(share_instances OFF)
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_BUILD_TYPE STREQUAL "Debug" AND LLD AND NOT CMAKE_DISABLE_PRECOMPILE_HEADERS)
  set(share_instances ON)
  list(APPEND common_headers <config/cmake/common_instances.inc>)
endif()

# overwatch_headers(target [OPTIMIZED] HEADERS ...): precompiles them. Others share them with `overwatch_use_headers`.
function(overwatch_headers target)
  cmake_parse_arguments(arg OPTIMIZED "" HEADERS ${ARGN})
  set(source ${PROJECT_BINARY_DIR}/${target}.cpp)
  file(CONFIGURE OUTPUT ${source} CONTENT "// Only for the headers.\n")
  add_library(${target} STATIC EXCLUDE_FROM_ALL ${source})
  target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${target} PRIVATE dep::caf dep::json)
  target_compile_definitions(${target} INTERFACE $<TARGET_PROPERTY:dep::caf,INTERFACE_COMPILE_DEFINITIONS>)
  target_precompile_headers(${target} PRIVATE ${arg_HEADERS})
  if(arg_OPTIMIZED)
    overwatch_optimize(${target})
  elseif(share_instances)
    target_compile_options(${target} PRIVATE -fpch-codegen)
    set_source_files_properties(${source} PROPERTIES COMPILE_FLAGS "-Xclang -building-pch-with-obj")
    target_link_options(${target} INTERFACE LINKER:--gc-sections)
  endif()
endfunction()

function(overwatch_use_headers target headers)
  target_precompile_headers(${target} REUSE_FROM ${headers})
  target_link_libraries(${target} PRIVATE ${headers})
endfunction()

overwatch_headers(overwatch_common_headers HEADERS ${common_headers})
# Compilers accept only headers that were precompiled at the same optimization level.
overwatch_headers(overwatch_optimized_headers OPTIMIZED HEADERS ${common_headers})
