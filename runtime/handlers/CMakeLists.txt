overwatch_library(handlers LOOPS
  SOURCES
    json_text.cpp
    output_lines.cpp
  LINK overwatch::messages overwatch::text dep::json)
