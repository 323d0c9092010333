overwatch_test(vehicles
  SOURCES protocol/codes_test.cpp decode_test.cpp adapters/elm_answer_test.cpp adapters/elm_channel_test.cpp adapters/elm_dialogue_test.cpp
          examples_test.cpp adapters/lines_test.cpp protocol/memory_test.cpp protocol/message_test.cpp tables/parameters_test.cpp adapters/player_port_test.cpp
          adapters/player_session_test.cpp adapters/player_test.cpp protocol/readings_test.cpp adapters/recording_channel_test.cpp adapters/recording_test.cpp
          protocol/report_test.cpp protocol/session_played_test.cpp protocol/session_test.cpp protocol/uds_test.cpp can/can_addresses_test.cpp
          can/can_channel_test.cpp can/can_session_test.cpp can/played_units.cpp adapters/elm_search_test.cpp
          protocol/custom_values_test.cpp
  LINK overwatch::cli overwatch::vehicles dep::rapidcheck
  RELEASE CanChannelTest CanSessionTest CustomValuesTest PlayedReportTest PlayedSessionTest)
target_compile_definitions(test_vehicles PRIVATE EXAMPLE_VEHICLES="${PROJECT_SOURCE_DIR}/examples/vehicles")
