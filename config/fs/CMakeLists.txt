overwatch_library(fs LOOPS SOURCES directories.cpp directory_walker.cpp durable_files.cpp)
