# A program of its own: cmake -B build -DCMAKE_PREFIX_PATH=<where overwatch is installed> && cmake --build build
cmake_minimum_required(VERSION 4.4)
project(attach_worker CXX)

find_package(overwatch 0.1 REQUIRED)

add_executable(attach_worker main.cpp)
target_link_libraries(attach_worker PRIVATE overwatch::client)
