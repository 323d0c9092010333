overwatch_library(actors_automation
  SOURCES
    cron.cpp
    document_changes.cpp
    gate_condition.cpp
    gate_manager.cpp
    gate_rules.cpp
    generator.cpp
    judgement_queue.cpp
    named_metrics.cpp
    open_hours.cpp
    rule_book.cpp
    rule_keeper.cpp
    rule_view.cpp
    rule_worker.cpp
    schedule_book.cpp
    schedule_keeper.cpp
    schedule_slots.cpp
    slot_series.cpp
    time_zone.cpp
    schedule_outcomes.cpp
    schedule_targets.cpp
    fan_out.cpp
    node_histories.cpp
    node_records.cpp
    schedule_keeper_nodes.cpp
  LINK overwatch::actors_seams overwatch::actors_state overwatch::actors_interfaces overwatch::actors_events
       overwatch::messages overwatch::config dep::date)
