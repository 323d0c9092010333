# A program of its own, with the library from the installed package:
#   cmake -B build -DCMAKE_PREFIX_PATH=<where overwatch is installed> && cmake --build build
# or from a git address: then the library is compiled with the program, and the node is not.
#   cmake -B build -DOVERWATCH_GIT=<address> && cmake --build build
cmake_minimum_required(VERSION 4.4)
project(attach_client CXX)

set(OVERWATCH_GIT "" CACHE STRING "Git address of Overwatch; empty: the installed package")
if(OVERWATCH_GIT)
  include(FetchContent)
  FetchContent_Declare(overwatch GIT_REPOSITORY ${OVERWATCH_GIT} GIT_TAG main)
  FetchContent_MakeAvailable(overwatch)
else()
  find_package(overwatch 0.1 REQUIRED)
endif()

add_executable(attach_client main.cpp)
target_link_libraries(attach_client PRIVATE overwatch::client)
