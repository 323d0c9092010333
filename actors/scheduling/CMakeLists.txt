overwatch_library(actors_scheduling LOOPS
  SOURCES
    attempts.cpp
    blocking_classes.cpp
    captured_files.cpp
    corrected_times.cpp
    driven_attempts.cpp
    explanation.cpp
    fleet.cpp
    leadership.cpp
    parked_tasks.cpp
    paused_tenants.cpp
    pool_talk.cpp
    proposals.cpp
    ready_queue.cpp
    tenant_lanes.cpp
    contenders.cpp
    limit_races.cpp
    remote_parents.cpp
    retention.cpp
    rollbacks.cpp
    rollbacks_workflows.cpp
    scheduler.cpp
    slot_demands.cpp
    start_turns.cpp
    task_starts.cpp
    undo_holds.cpp
    waiting_tasks.cpp
    attempts_edges.cpp
    attempts_workers.cpp
    scheduler_absences.cpp
    scheduler_edges.cpp
    scheduler_removals.cpp
    scheduler_renames.cpp
    child_survey.cpp
  LINK overwatch::actors_seams overwatch::actors_state overwatch::actors_interfaces overwatch::actors_events
       overwatch::messages overwatch::config)
