# No CAF in here: what the simulation of the replicated log needs builds in a minute.
overwatch_library(simulation LOOPS
  SOURCES log_checker.cpp log_cluster.cpp log_node.cpp network.cpp seeds.cpp
  LINK overwatch::fs overwatch::replication)

# Whole nodes.
overwatch_library(node_simulation LOOPS
  SOURCES
    faulty_store.cpp
    gate_checker.cpp
    host.cpp
    planted_bugs.cpp
    node_cluster.cpp
    node_cluster_end.cpp
    played_clients.cpp
    played_connector.cpp
    played_worker.cpp
    simulated_node.cpp
    slot_checker.cpp
    task_checker.cpp
    wire.cpp
    worker_cluster.cpp
    health_checker.cpp
    node_cluster_monitoring.cpp
    simulated_monitoring.cpp
    edge_cluster.cpp
    edge_network.cpp
    simulated_edge.cpp
    rollout_cluster.cpp
    repair_cluster.cpp
  LINK overwatch::simulation overwatch::test_support overwatch::actors dep::json)

add_executable(simulation main.cpp)
target_link_libraries(simulation PRIVATE overwatch::node_simulation)

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS fixed_seeds.txt)
file(STRINGS fixed_seeds.txt fixed_seeds REGEX "^[^#]" ENCODING UTF-8)
foreach(line IN LISTS fixed_seeds)
  if(NOT line MATCHES "^([a-z]+) ([0-9]+)( |$)")
    message(FATAL_ERROR "fixed_seeds.txt: expected the name of a simulation and a seed, not '${line}'")
  endif()
  set(name simulation.fixed.${CMAKE_MATCH_1}.${CMAKE_MATCH_2})
  add_test(NAME ${name} COMMAND simulation --of ${CMAKE_MATCH_1} --seeds 1 --from ${CMAKE_MATCH_2})
  set_tests_properties(${name} PROPERTIES LABELS default TIMEOUT 300)
endforeach()

overwatch_test(simulation
  SOURCES log_simulation_test.cpp node_simulation_test.cpp
  LINK overwatch::node_simulation
  RELEASE EdgeSimulationTest.Finds LogSimulationTest.Finds MonitoringSimulationTest.Finds NodeSimulationTest.Finds
    NodeSimulationTest.RunsDo NodeSimulationTest.SeedsReplay RolloutSimulationTest.Finds StepsSimulationTest.Finds
    WorkerSimulationTest.Finds
  PROPERTIES COST 50)
set_target_properties(test_simulation PROPERTIES UNITY_BUILD OFF) # both files have the same words for their own simulation
