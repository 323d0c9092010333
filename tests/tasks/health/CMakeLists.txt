overwatch_test(health
  SOURCES
    performance_check_test.cpp
    system_health_test.cpp
    verdict_test.cpp
  LINK overwatch::health
  RELEASE PerformanceCheckTest.ProfilesThisMachine)
