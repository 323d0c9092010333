overwatch_library(obd2
  SOURCES
    bus_call.cpp
    bus_messages.cpp
    bus_operations.cpp
    buses.cpp
    clearing.cpp
    diagnostic.cpp
    diagnostic_request.cpp
    obd2_bus.cpp
    vehicle_reading.cpp
    vehicle_talk.cpp
  LINK overwatch::vehicles overwatch::system overwatch::handlers overwatch::actors_seams overwatch::config
       overwatch::text dep::json)
