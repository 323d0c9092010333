overwatch_library(actors_interfaces OWN_HEADERS
  SOURCES
    wire.cpp
  LINK overwatch::actors_seams overwatch::actors_state overwatch::messages)

# Defines the tables that all other files only declare.
set_source_files_properties(wire.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
