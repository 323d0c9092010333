overwatch_test(vehicles
  SOURCES codes_test.cpp decode_test.cpp elm_answer_test.cpp elm_channel_test.cpp elm_dialogue_test.cpp
          examples_test.cpp lines_test.cpp memory_test.cpp message_test.cpp parameters_test.cpp player_port_test.cpp
          player_session_test.cpp player_test.cpp readings_test.cpp recording_channel_test.cpp recording_test.cpp
          report_test.cpp session_played_test.cpp session_test.cpp uds_test.cpp can/can_addresses_test.cpp
          can/can_channel_test.cpp can/can_session_test.cpp can/played_units.cpp elm_search_test.cpp
  LINK overwatch::cli overwatch::vehicles dep::rapidcheck)
target_compile_definitions(test_vehicles PRIVATE EXAMPLE_VEHICLES="${PROJECT_SOURCE_DIR}/examples/vehicles")
