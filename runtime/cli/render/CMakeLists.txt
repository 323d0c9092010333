overwatch_library(cli_render
  SOURCES
    console.cpp field_text.cpp graph.cpp json_fields.cpp local_time.cpp man_text.cpp table.cpp text.cpp
  LINK overwatch::messages overwatch::text dep::json)
