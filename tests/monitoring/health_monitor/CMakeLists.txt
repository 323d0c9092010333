overwatch_test(health_monitor
  SOURCES
    health_file_test.cpp
    health_monitor_test.cpp
    sample_test.cpp
  LINK overwatch::health_monitor)
