overwatch_test(text
  SOURCES address_test.cpp encoding_test.cpp ip_address_test.cpp json_test.cpp number_test.cpp percent_test.cpp script_test.cpp
    ../vehicles/vehicle_adapter_test.cpp text_file_test.cpp bounded_json_test.cpp postgres_connection_test.cpp glob_test.cpp
    path_text_test.cpp wildcards_test.cpp
    ../vehicles/pid_file_test.cpp ../vehicles/pid_formula_test.cpp minimal_json_test.cpp digits_test.cpp ../monitors/monitor_home_test.cpp comma_list_test.cpp
    csv_test.cpp duration_text_test.cpp
  LINK overwatch::vehicle_config overwatch::monitor_config)
set_source_files_properties(duration_text_test.cpp PROPERTIES
  COMPILE_DEFINITIONS DURATION_CASES_FILE="${PROJECT_SOURCE_DIR}/tests/clients/duration_cases.json")
