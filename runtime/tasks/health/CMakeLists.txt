overwatch_library(health
  SOURCES
    performance_check.cpp
    system_health.cpp
    verdict.cpp
  LINK overwatch::system overwatch::handlers overwatch::actors_seams)
