# A standalone program that uses the installed library:
#   cmake -B build -DCMAKE_PREFIX_PATH=<where overwatch is installed> && cmake --build build
cmake_minimum_required(VERSION 4.4)
project(attach_tool CXX)

find_package(overwatch 0.5 REQUIRED)

add_executable(attach_tool main.cpp)
target_link_libraries(attach_tool PRIVATE overwatch::client)
