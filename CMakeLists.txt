cmake_minimum_required(VERSION 4.4)
project(overwatch VERSION 0.9.0 LANGUAGES C CXX)

# Who gets this project by FetchContent wants to attach to a node, not to build one.
option(OVERWATCH_NODE "Build the node; without it only overwatch::client, which needs nothing but CAF" ${PROJECT_IS_TOP_LEVEL})

list(APPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_SOURCE_DIR}/config/cmake)
include(GNUInstallDirs)
include(overwatch_compiler)
include(overwatch_options)
include(overwatch-caf)
if(overwatch_caf_problem AND NOT OVERWATCH_NODE) # a node reports it with its other dependencies
  message(FATAL_ERROR "${overwatch_caf_problem}")
endif()

# One library per folder; the link lines below are the only include directions there are:
# messages <- actors <- runtime, messages <- http <- runtime, config <- actors, http and runtime.
if(OVERWATCH_NODE)
  include(overwatch_dependencies)
  include(overwatch_precompiled)
endif()
add_subdirectory(messages)
if(OVERWATCH_NODE)
  add_subdirectory(actors)
  add_subdirectory(config)
  add_subdirectory(http)
  add_subdirectory(runtime)
  add_subdirectory(examples)
  include(overwatch_build_info)
endif()
if(PROJECT_IS_TOP_LEVEL)
  include(overwatch_package)
endif()

if(OVERWATCH_NODE AND OVERWATCH_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
