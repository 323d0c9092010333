overwatch_test(edge
  SOURCES
    attempt_book_test.cpp
    clone_detection_test.cpp
    entry_checks_test.cpp
    local_schedules_test.cpp
    login_test.cpp
    outbox_test.cpp
    released_records_test.cpp
    schedule_conformance_test.cpp
    tls_stream_test.cpp
    ../actors/edge/agent_test.cpp
    ../actors/edge/host_test.cpp
    ../actors/edge/session_test.cpp
    ../actors/rollouts/rollout_book_test.cpp
  LINK overwatch::actors_rollouts overwatch::edge overwatch::series overwatch::snapshots overwatch_test_support)
target_compile_definitions(test_edge PRIVATE RELEASED_RECORDS="${CMAKE_CURRENT_SOURCE_DIR}/released")
