overwatch_test(health_actors
  SOURCES
    alert_book_test.cpp
    flapping_test.cpp
    health_manager_test.cpp
    health_situations_test.cpp
    metric_board_test.cpp
    monitor_book_test.cpp
    resource_book_test.cpp
    silence_book_test.cpp
    unknown_names_test.cpp
    watch_plan_test.cpp
    ../../support/deterministic_node.cpp
    expected_nodes_test.cpp
    alert_trust_test.cpp
    lasting_failures_test.cpp
    message_plan_test.cpp
    schedule_alerts_test.cpp
    edge_health_test.cpp
    edge_samples_test.cpp
    heartbeat_runs_test.cpp
  LINK overwatch::actors overwatch_test_support overwatch::replication)

overwatch_test(watching
  SOURCES
    judged_resource_test.cpp
    judgement_test.cpp
    look_plan_test.cpp
    looker_test.cpp
    monitor_test.cpp
    node_view_test.cpp
    pushed_resources_test.cpp
    resource_actor_test.cpp
    series_keeper_test.cpp
    slot_scaler_test.cpp
    unconfirmed_failures_test.cpp
    watcher_test.cpp
  LINK overwatch::actors_health)
