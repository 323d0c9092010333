overwatch_library(vehicle_config OWN_HEADERS
  SOURCES pid_average.cpp pid_file.cpp pid_formula.cpp pid_request.cpp vehicle_adapter.cpp
  LINK overwatch::text)
