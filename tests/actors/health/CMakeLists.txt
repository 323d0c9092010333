overwatch_test(health_actors
  SOURCES
    alerts/alert_book_test.cpp
    alerts/flapping_test.cpp
    health_manager_test.cpp
    health_situations_test.cpp
    checks/metric_board_test.cpp
    checks/monitor_book_test.cpp
    checks/resource_book_test.cpp
    delivery/silence_book_test.cpp
    checks/unknown_names_test.cpp
    checks/watch_plan_test.cpp
    ../../support/deterministic_node.cpp
    checks/expected_nodes_test.cpp
    alert_trust_test.cpp
    lasting_failures_test.cpp
    delivery/current_state_test.cpp
    delivery/message_plan_test.cpp
    delivery/receiver_book_test.cpp
    alerts/schedule_alerts_test.cpp
    delivery_rule_test.cpp
    delivery_test.cpp
    edge_health_test.cpp
    edge_samples_test.cpp
    checks/heartbeat_runs_test.cpp
  LINK overwatch::actors overwatch_test_support overwatch::replication
  RELEASE Planted/DeliveryRuleBugTest)

overwatch_test(watching
  SOURCES
    checks/judged_resource_test.cpp
    checks/judgement_test.cpp
    checks/look_plan_test.cpp
    checks/looker_test.cpp
    checks/monitor_test.cpp
    checks/node_view_test.cpp
    checks/pushed_resources_test.cpp
    checks/resource_actor_test.cpp
    checks/series_keeper_test.cpp
    checks/slot_scaler_test.cpp
    checks/unconfirmed_failures_test.cpp
    checks/watcher_test.cpp
  LINK overwatch::actors_health)
