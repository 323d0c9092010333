overwatch_library(executor
  SOURCES internal_workers.cpp silent_workers.cpp
  LINK overwatch::messages overwatch::config overwatch::http)
