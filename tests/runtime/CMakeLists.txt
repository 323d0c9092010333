overwatch_test(runtime
  SOURCES builtin_test.cpp configuration_test.cpp exchangeable_handlers_test.cpp gateway_services_test.cpp internal_workers_test.cpp
          large_state_test.cpp node_condition_test.cpp root_test.cpp silent_workers_test.cpp ../storage/temporary_directory.cpp
          system_config_test.cpp
  LINK overwatch::runtime overwatch_process_support overwatch_test_support
  RELEASE LargeStateTest)
