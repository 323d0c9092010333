overwatch_test(notify
  SOURCES alertmanager_test.cpp courier_test.cpp notifier_test.cpp receiver_routes_test.cpp texts_test.cpp
    channels_test.cpp managed_receivers_test.cpp replies_test.cpp
  LINK overwatch::notify overwatch::http overwatch_process_support
  RELEASE AlertmanagerServerTest AppriseTest)
target_compile_definitions(test_notify PRIVATE OUTSIDE_PROGRAM="${CMAKE_CURRENT_SOURCE_DIR}/outside.py")
