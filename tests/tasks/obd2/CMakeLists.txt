overwatch_test(obd2
  SOURCES buses_test.cpp diagnostic_request_test.cpp diagnostic_test.cpp
  LINK overwatch::obd2)
