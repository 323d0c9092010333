overwatch_library(health_monitor
  SOURCES collector.cpp health_file.cpp health_monitor.cpp sample.cpp
  LINK overwatch::cli overwatch::messages overwatch::text dep::sqlite)
