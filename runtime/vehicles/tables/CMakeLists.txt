overwatch_library(vehicle_tables
  SOURCES codes_body.cpp codes_chassis.cpp codes_electric.cpp codes_engine.cpp codes_network.cpp codes_powertrain.cpp
          codes_transmission.cpp parameters.cpp parameters_engine.cpp parameters_exhaust.cpp parameters_first.cpp
          parameters_propulsion.cpp)
