# The page as people see it: skipped where Node.js, npm or Chromium are missing. Packages live in the build directory.
set(page_test ${CMAKE_CURRENT_SOURCE_DIR}/page_test.sh)
set(npm_directory ${CMAKE_CURRENT_BINARY_DIR}/npm)
add_test(NAME page.install COMMAND ${page_test} install ${npm_directory})
set_tests_properties(page.install PROPERTIES LABELS release SKIP_RETURN_CODE 77 TIMEOUT 300 FIXTURES_SETUP page_packages)
foreach(name frame journeys looks layout day modules jobs task_views forms status_views public_status delivery receivers routing orders sysadmin many_monitors
    actions truth outage durations)
  add_test(NAME page.${name} COMMAND ${page_test} ${name} ${npm_directory} $<TARGET_FILE:overwatch>
    ${CMAKE_CURRENT_BINARY_DIR}/pictures)
  set_tests_properties(page.${name} PROPERTIES LABELS release SKIP_RETURN_CODE 77 TIMEOUT 900
    FIXTURES_REQUIRED page_packages RESOURCE_LOCK chromium COST 150)
endforeach()
# Three journeys, and two checks that need no browser.
set_tests_properties(page.install page.journeys page.jobs page.forms page.modules page.durations PROPERTIES LABELS default)
add_custom_target(page_node ALL DEPENDS overwatch)
