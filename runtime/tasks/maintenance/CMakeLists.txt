overwatch_library(maintenance LOOPS
  SOURCES
    action.cpp
    cleanup.cpp
    cleanup_choice.cpp
    compact.cpp
    compression.cpp
    details_file.cpp
    log_content.cpp
    machine_actions.cpp
    machine_reports.cpp
    maintenance.cpp
    own_rotations.cpp
    places.cpp
    plan.cpp
    retention.cpp
    rotation.cpp
    rotation_marks.cpp
    rotation_names.cpp
  LINK overwatch::actors_state overwatch::fs overwatch::handlers overwatch::system
       overwatch::snapshots overwatch::storage dep::json dep::zstd dep::zlib)
