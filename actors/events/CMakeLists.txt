overwatch_library(actors_events
  SOURCES
    alert_events.cpp
    change_facts.cpp
    version_outcomes.cpp
    event_hub.cpp
    event_hub_peers.cpp
    event_ring.cpp
    metrics.cpp
    resource_metrics.cpp
    rule_readers.cpp
    runnable_metrics.cpp
    task_events.cpp
    task_log.cpp
    worker_metrics.cpp
  LINK overwatch::actors_seams overwatch::actors_state overwatch::actors_interfaces overwatch::messages
       overwatch::config)
