overwatch_test(tidy
  SOURCES source_tree.cpp old_formats.cpp references.cpp rules.cpp rules_test.cpp tree_test.cpp)
target_include_directories(test_tidy PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_definitions(test_tidy PRIVATE OVERWATCH_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

foreach(name lint run)
  add_test(NAME tidy.${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.sh)
  set_tests_properties(tidy.${name} PROPERTIES LABELS release SKIP_RETURN_CODE 77 TIMEOUT 300)
endforeach()
set_tests_properties(tidy.run PROPERTIES LABELS default)
