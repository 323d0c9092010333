overwatch_library(vehicles
  SOURCES adapters/can_addresses.cpp adapters/can_bus.cpp adapters/can_channel.cpp adapters/can_link.cpp adapters/channel.cpp protocol/codes.cpp tables/codes_body.cpp
          tables/codes_chassis.cpp tables/codes_electric.cpp tables/codes_engine.cpp tables/codes_network.cpp tables/codes_powertrain.cpp
          tables/codes_transmission.cpp adapters/elm_adapter.cpp adapters/elm_answer.cpp adapters/elm_channel.cpp adapters/elm_dialogue.cpp adapters/elm_frames.cpp
          adapters/elm_protocols.cpp adapters/elm_search.cpp adapters/lines.cpp adapters/lines_bluetooth.cpp adapters/lines_serial.cpp adapters/lines_tcp.cpp protocol/memory.cpp protocol/message.cpp
          tables/parameters.cpp tables/parameters_engine.cpp tables/parameters_exhaust.cpp tables/parameters_first.cpp tables/parameters_propulsion.cpp
          adapters/player.cpp adapters/player_frames.cpp adapters/player_port.cpp adapters/player_settings.cpp protocol/readings.cpp protocol/readings_codes.cpp
          protocol/readings_information.cpp protocol/readings_readiness.cpp protocol/readings_refusal.cpp adapters/recording.cpp adapters/recording_channel.cpp
          adapters/recording_text.cpp protocol/report.cpp protocol/session.cpp protocol/session_clear.cpp protocol/session_conversation.cpp protocol/session_raw.cpp
          protocol/uds_channel.cpp protocol/uds_frames.cpp protocol/uds_messages.cpp
  LINK overwatch::text dep::json)
