overwatch_library(actors_log LOOPS
  SOURCES
    chunk_codec.cpp
    group_plan.cpp
    journal.cpp
    log_driver.cpp
    mirror.cpp
    outline_search.cpp
    output_reader.cpp
    replica.cpp
    replica_group.cpp
    replica_store.cpp
    snapshot_changes.cpp
    snapshot_failures.cpp
    state_receiver.cpp
    state_shipper.cpp
    stored_log.cpp
    task_reader.cpp
    task_search.cpp
    member_disks.cpp
    failure_search.cpp
    failure_counter.cpp
    applying_entry.cpp
    log_retention.cpp
    member_progress.cpp
    replica_catch_up.cpp
    stuck_members.cpp
  LINK overwatch::actors_seams overwatch::actors_state overwatch::actors_interfaces overwatch::messages dep::zlib)
