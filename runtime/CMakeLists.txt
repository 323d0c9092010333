add_subdirectory(storage)
add_subdirectory(replication)
add_subdirectory(cluster)
add_subdirectory(edge)
add_subdirectory(snapshots)
add_subdirectory(tasks/backup)
add_subdirectory(handlers)
add_subdirectory(platform/system)
add_subdirectory(platform/init_system)
add_subdirectory(monitoring/series)
add_subdirectory(tasks/health)
add_subdirectory(tasks/user_task)
add_subdirectory(tasks/executor)
add_subdirectory(vehicles)
add_subdirectory(tasks/obd2)
add_subdirectory(monitoring/monitors)
add_subdirectory(monitoring/notify)
add_subdirectory(rules)
add_subdirectory(tasks/maintenance)
add_subdirectory(tasks/security)
add_subdirectory(cli)
add_subdirectory(importers)
add_subdirectory(monitoring/health_monitor)
add_subdirectory(tasks/mcp)

overwatch_library(runtime
  SOURCES builtin.cpp configuration.cpp exchangeable_handlers.cpp gateway_services.cpp machine_reports.cpp machine_sampler.cpp
          node.cpp node_condition.cpp node_signals.cpp role_settings.cpp run_main.cpp worker_wait.cpp
          local_accounts.cpp definition_checks.cpp reboot_schedules.cpp edge_node.cpp edge_setup.cpp node_parts.cpp
          fenced_store.cpp offline_store.cpp output_budget.cpp store_upkeep.cpp check_memory.cpp lost_commands.cpp
          store_damage.cpp store_contents.cpp node_store.cpp restart_files.cpp unused_mark.cpp
  LINK overwatch::actors overwatch::http overwatch::storage overwatch::replication overwatch::cluster
       overwatch::system overwatch::init_system overwatch::health overwatch::user_task overwatch::monitors overwatch::notify overwatch::series
       overwatch::snapshots overwatch::rules overwatch::backup overwatch::maintenance overwatch::security overwatch::cli
       overwatch::health_monitor overwatch::executor overwatch::mcp overwatch::obd2 overwatch::edge)

add_executable(overwatch main.cpp)
target_link_libraries(overwatch PRIVATE overwatch::runtime)
if(ALLOCATOR AND CMAKE_BUILD_TYPE STREQUAL "Release")
  target_link_libraries(overwatch PRIVATE -Wl,--no-as-needed ${ALLOCATOR} -Wl,--as-needed)
endif()
