overwatch_test(messages
  SOURCES
    client_parts_test.cpp
    codec_test.cpp
    envelope_test.cpp
    event_test.cpp
    further_fields_test.cpp
    inline_actors_test.cpp
    message_type_test.cpp
    metric_test.cpp
    network_test.cpp
    step_cases_test.cpp
    task_id_test.cpp
    task_spread_test.cpp
    time_test.cpp
    without_type_ids.cpp
    worker_identity_test.cpp
  LINK overwatch::client dep::json
  RELEASE NetworkTest.OnlySilentPeers)
target_compile_definitions(test_messages PRIVATE STEP_CASES_FILE="${PROJECT_SOURCE_DIR}/tests/clients/step_cases.json")
set_source_files_properties(without_type_ids.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON
  COMPILE_OPTIONS -UCAF_ENABLE_TYPE_ID_CHECKS)
