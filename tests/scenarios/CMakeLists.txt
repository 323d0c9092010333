# A user's whole job, against real servers. Skipped where one of them is missing.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME scenarios.sysadmin
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/sysadmin.py $<TARGET_FILE:overwatch>)
set_tests_properties(scenarios.sysadmin PROPERTIES LABELS release SKIP_RETURN_CODE 77 TIMEOUT 600)
add_test(NAME scenarios.quickstart
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/quickstart.py $<TARGET_FILE:overwatch>)
set_tests_properties(scenarios.quickstart PROPERTIES LABELS release TIMEOUT 600)
foreach(scenario Van Fleet Upkeep)
  string(TOLOWER scenarios.${scenario} name)
  add_test(NAME ${name}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/edge_nodes.py $<TARGET_FILE:overwatch> ${scenario}Test)
  set_tests_properties(${name} PROPERTIES LABELS release SKIP_RETURN_CODE 77 TIMEOUT 600)
endforeach()
add_test(NAME scenarios.rollouts
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/rollouts.py $<TARGET_FILE:overwatch>)
set_tests_properties(scenarios.rollouts PROPERTIES LABELS release SKIP_RETURN_CODE 77 TIMEOUT 600)
add_test(NAME scenarios.server_rollouts
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/server_rollouts.py $<TARGET_FILE:overwatch>)
set_tests_properties(scenarios.server_rollouts PROPERTIES LABELS release SKIP_RETURN_CODE 77 TIMEOUT 600)
foreach(scenario cluster_stop releases undo)
  add_test(NAME scenarios.${scenario}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${scenario}.py $<TARGET_FILE:overwatch>)
  set_tests_properties(scenarios.${scenario} PROPERTIES LABELS release SKIP_RETURN_CODE 77 TIMEOUT 600)
endforeach()
add_custom_target(scenarios_node ALL DEPENDS overwatch)
