overwatch_test(rules
  SOURCES
    lua_rules_test.cpp
    lua_sandbox_test.cpp
    script_value_test.cpp
    text_pattern_test.cpp
  LINK overwatch::rules)
