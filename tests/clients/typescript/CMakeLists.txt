# The TypeScript library, as installed from its tarball, against real nodes.
set(script ${CMAKE_CURRENT_SOURCE_DIR}/run.sh)
set(directory ${CMAKE_CURRENT_BINARY_DIR}/npm)
add_test(NAME clients.typescript.pack COMMAND ${script} pack ${directory})
set_tests_properties(clients.typescript.pack PROPERTIES LABELS default SKIP_RETURN_CODE 77 TIMEOUT 600
  FIXTURES_SETUP typescript_tarball)
foreach(suite client http connections values worker claims concurrency schedules steps workflows strict held advice deploys stored
    settling stops restarts failures endings cases loops waits replay failover keys migrating
    examples guide git scenario orders tools outbox middleware recording apps versions overload garbage durations runtime)
  add_test(NAME clients.typescript.${suite} COMMAND ${script} test ${directory} ${suite})
  set_tests_properties(clients.typescript.${suite} PROPERTIES LABELS default COST 30 SKIP_RETURN_CODE 77 TIMEOUT 300
    FIXTURES_REQUIRED typescript_tarball ENVIRONMENT OVERWATCH_BINARY=$<TARGET_FILE:overwatch>)
endforeach()
# These start clusters, need further servers or packages, or take long.
foreach(suite restarts replay failover guide git scenario orders tools outbox middleware)
  set_tests_properties(clients.typescript.${suite} PROPERTIES LABELS release)
endforeach()
set_tests_properties(clients.typescript.replay clients.typescript.tools PROPERTIES TIMEOUT 900 COST 50)
set_tests_properties(clients.typescript.scenario clients.typescript.orders PROPERTIES PROCESSORS 2 COST 100)
