overwatch_library(text OWN_HEADERS LOOPS
  SOURCES address.cpp encoding.cpp ip_address.cpp json.cpp number.cpp percent.cpp script.cpp vehicle_adapter.cpp
    text_file.cpp pem.cpp bounded_json.cpp postgres_connection.cpp run_note.cpp
  LINK dep::json)
