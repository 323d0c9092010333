# The Debian packages in a system of their own: skipped without root, a mirror or what makes them.
add_test(NAME package.lives COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/package_test.sh ${PROJECT_BINARY_DIR}
  ${CMAKE_CURRENT_BINARY_DIR}/base)
set_tests_properties(package.lives PROPERTIES LABELS release SKIP_RETURN_CODE 77 TIMEOUT 900 COST 300)
add_custom_target(package_contents ALL DEPENDS overwatch overwatch_client)

# The wheel and the npm package.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME package.wrapped COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/wrapped_test.py
  $<TARGET_FILE:overwatch> ${PROJECT_BINARY_DIR}/tests/clients/typescript/npm)
set_tests_properties(package.wrapped PROPERTIES LABELS release TIMEOUT 600 FIXTURES_REQUIRED typescript_tarball)
