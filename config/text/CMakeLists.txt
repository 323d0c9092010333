overwatch_library(text OWN_HEADERS LOOPS
  SOURCES
    address.cpp bounded_json.cpp duration_text.cpp encoding.cpp glob.cpp ip_address.cpp json.cpp number.cpp
    path_text.cpp pem.cpp percent.cpp postgres_connection.cpp run_note.cpp script.cpp text_file.cpp
    json_scan.cpp minimal_json.cpp comma_list.cpp csv.cpp iso_time.cpp time_zones.cpp
  LINK dep::json)
target_link_libraries(overwatch_text PRIVATE dep::csv)
target_include_directories(overwatch_text SYSTEM PRIVATE ${UTFCPP_INCLUDE})
