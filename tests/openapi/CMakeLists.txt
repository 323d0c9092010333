overwatch_test(openapi
  SOURCES description_test.cpp
  LINK overwatch::http)

# What needs Node.js and npm: skipped where they are missing. Packages live in the build directory.
set(npm_test ${CMAKE_CURRENT_SOURCE_DIR}/npm_test.sh)
set(npm_directory ${CMAKE_CURRENT_BINARY_DIR}/npm)
add_test(NAME openapi.install COMMAND ${npm_test} install ${npm_directory})
foreach(check lint responses client)
  add_test(NAME openapi.${check} COMMAND ${npm_test} ${check} ${npm_directory} $<TARGET_FILE:overwatch>)
endforeach()
set_tests_properties(openapi.install openapi.lint openapi.responses openapi.client
  PROPERTIES LABELS release SKIP_RETURN_CODE 77 TIMEOUT 300)
set_tests_properties(openapi.install PROPERTIES FIXTURES_SETUP openapi_packages)
set_tests_properties(openapi.lint openapi.responses openapi.client PROPERTIES FIXTURES_REQUIRED openapi_packages)
add_custom_target(openapi_node ALL DEPENDS overwatch)
