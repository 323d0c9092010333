# Standalone programs that link only the message types of the installed package:
#   cmake -B build -DCMAKE_PREFIX_PATH=<where overwatch is installed> && cmake --build build
cmake_minimum_required(VERSION 4.4)
project(plain_actor CXX)

find_package(overwatch 0.1 REQUIRED)

add_executable(plain_actor main.cpp)
target_link_libraries(plain_actor PRIVATE overwatch::messages)

add_executable(follow_events follow_events.cpp)
target_link_libraries(follow_events PRIVATE overwatch::messages)
