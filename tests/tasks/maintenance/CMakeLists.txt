overwatch_test(maintenance
  SOURCES
    cleanup_choice_test.cpp
    cleanup_test.cpp
    maintenance_test.cpp
    machine_reports_test.cpp
    places_test.cpp
    plan_test.cpp
    rotation_test.cpp
  LINK overwatch::maintenance dep::rapidcheck)
