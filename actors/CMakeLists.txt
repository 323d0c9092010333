# A library per room, which links only those above it.
add_subdirectory(seams)
add_subdirectory(state)
add_subdirectory(interfaces)
add_subdirectory(events)
add_subdirectory(log)
add_subdirectory(cluster)
add_subdirectory(scheduling)
add_subdirectory(execution)
add_subdirectory(automation)
add_subdirectory(health)
add_subdirectory(rollouts)
add_subdirectory(access)
add_subdirectory(edge)
add_subdirectory(front)
add_subdirectory(roles)

# All of them.
add_library(overwatch_actors INTERFACE)
add_library(overwatch::actors ALIAS overwatch_actors)
target_link_libraries(overwatch_actors INTERFACE
  overwatch::actors_seams
  overwatch::actors_state
  overwatch::actors_interfaces
  overwatch::actors_events
  overwatch::actors_log
  overwatch::actors_cluster
  overwatch::actors_scheduling
  overwatch::actors_execution
  overwatch::actors_automation
  overwatch::actors_health
  overwatch::actors_rollouts
  overwatch::actors_access
  overwatch::actors_edge
  overwatch::actors_front
  overwatch::actors_roles)
