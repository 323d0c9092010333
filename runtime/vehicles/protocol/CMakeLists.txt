overwatch_library(vehicle_protocol
  SOURCES channel.cpp codes.cpp custom_values.cpp memory.cpp message.cpp readings.cpp readings_codes.cpp readings_information.cpp
          readings_readiness.cpp readings_refusal.cpp report.cpp session.cpp session_clear.cpp session_conversation.cpp
          session_raw.cpp uds_channel.cpp uds_frames.cpp uds_messages.cpp
  LINK overwatch::vehicle_tables overwatch::vehicle_config dep::json)
