overwatch_library(text OWN_HEADERS LOOPS
  SOURCES
    address.cpp bounded_json.cpp duration_text.cpp encoding.cpp glob.cpp ip_address.cpp json.cpp number.cpp
    pid_file.cpp pid_formula.cpp pid_request.cpp
    path_text.cpp pem.cpp percent.cpp postgres_connection.cpp run_note.cpp script.cpp text_file.cpp vehicle_adapter.cpp
    pid_average.cpp json_scan.cpp minimal_json.cpp monitor_home.cpp comma_list.cpp
  LINK dep::json)
