overwatch_library(rules LOOPS
  SOURCES
    default_rules.cpp
    lua_functions.cpp
    lua_rules.cpp
    lua_sandbox.cpp
    lua_values.cpp
    script_value.cpp
    text_pattern.cpp
    json_input.cpp
  LINK overwatch::actors_seams overwatch::handlers overwatch::text dep::json dep::lua)
