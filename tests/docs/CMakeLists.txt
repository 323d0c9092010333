# The README, the tutorial and the guides, run against real nodes.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(run_page ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_page.py $<TARGET_FILE:overwatch>)

add_test(NAME docs.pages COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/check_pages.py)
set_tests_properties(docs.pages PROPERTIES LABELS default)

add_test(NAME docs.readme COMMAND ${run_page} ${PROJECT_SOURCE_DIR}/README.md --with-node)
set_tests_properties(docs.readme PROPERTIES LABELS release TIMEOUT 300)

add_test(NAME docs.original-systems COMMAND ${run_page} ${PROJECT_SOURCE_DIR}/docs/original-systems.md --with-node)
set_tests_properties(docs.original-systems PROPERTIES LABELS release TIMEOUT 300)

file(GLOB guides CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/docs/guide-*.md)
list(FILTER guides EXCLUDE REGEX guide-typescript) # it needs npm, so tests/clients/typescript runs it
foreach(guide ${PROJECT_SOURCE_DIR}/docs/tutorial.md ${guides})
  get_filename_component(name ${guide} NAME_WE)
  add_test(NAME docs.${name} COMMAND ${run_page} ${guide})
  set_tests_properties(docs.${name} PROPERTIES LABELS release TIMEOUT 300)
endforeach()
add_custom_target(docs_node ALL DEPENDS overwatch)
