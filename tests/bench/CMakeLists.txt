# A measuring program, not a test: nothing here is timed by ctest. It is built on request.
add_executable(overwatch-bench EXCLUDE_FROM_ALL
  main.cpp report.cpp machine.cpp histogram.cpp load_generator.cpp interrupt.cpp noop_load.cpp
  measure_limits.cpp measure_http.cpp measure_caf.cpp measure_end_to_end.cpp measure_start.cpp measure_deep.cpp
  measure_kill.cpp measure_snapshot.cpp measure_backup.cpp bench_tree.cpp measure_decisions.cpp measure_scan.cpp measure_series.cpp
  measure_listeners.cpp measure_output.cpp measure_soak.cpp
  bench_cluster.cpp measure_log.cpp measure_cluster.cpp measure_fail_over.cpp measure_catch_up.cpp measure_idle.cpp
  measure_replace.cpp submit_scripts.cpp
  peers/aims.cpp peers/comparison.cpp peers/durable_file.cpp peers/limit_contenders.cpp peers/limit_servers.cpp
  peers/measure_peers.cpp peers/node_contender.cpp peers/print_comparison.cpp peers/process_load.cpp
  peers/redis_contender.cpp peers/redis_scripts.cpp peers/resp.cpp peers/serve_by_epoll.cpp peers/serve_by_threads.cpp
  peers/server_program.cpp)
target_link_libraries(overwatch-bench PRIVATE overwatch_process_support overwatch::actors overwatch::backup overwatch::snapshots
  overwatch::security overwatch::series overwatch::storage overwatch::replication overwatch::test_log dep::rocksdb
  dep::civetweb CLI11::CLI11)

# workers/run.sh compiles its own copies, because it also measures installed binaries.
add_library(overwatch_bench_allocations OBJECT EXCLUDE_FROM_ALL workers/allocations.c workers/slow_sync.c)

overwatch_test(bench
  SOURCES histogram_test.cpp load_generator_test.cpp peers/resp_test.cpp peers/comparison_test.cpp histogram.cpp load_generator.cpp
    interrupt.cpp peers/resp.cpp peers/comparison.cpp peers/aims.cpp
  LINK overwatch_process_support
  RELEASE LoadGeneratorTest)

# A run with tiny sizes, so that the benchmark keeps working. It saturates the processors for minutes.
add_test(NAME bench.build COMMAND ${CMAKE_COMMAND} --build ${PROJECT_BINARY_DIR} --target overwatch-bench overwatch_bench_allocations)
set_tests_properties(bench.build PROPERTIES LABELS release TIMEOUT 1800 FIXTURES_SETUP bench_program RUN_SERIAL ON COST 400)
add_test(NAME bench.Smoke
  COMMAND overwatch-bench --overwatch $<TARGET_FILE:overwatch> --seconds 1 --tasks 2000 --deep 10000
          --snapshot-mb 8 --scan-files 2000 --series-metrics 200 --listeners 200 --idle-seconds 1 --json)
add_test(NAME bench.ClusterSmoke
  COMMAND overwatch-bench --overwatch $<TARGET_FILE:overwatch> --only log,cluster,catch-up,replace,fail-over --seconds 1
          --replace-mb 20 --tasks 2000 --fail-overs 1 --json)
add_test(NAME bench.PeersSmoke
  COMMAND overwatch-bench --overwatch $<TARGET_FILE:overwatch> --peers --seconds 1 --rounds 1 --tasks 2000 --json)
set_tests_properties(bench.Smoke bench.ClusterSmoke bench.PeersSmoke PROPERTIES LABELS release TIMEOUT 600
                     FIXTURES_REQUIRED bench_program RESOURCE_LOCK bench COST 100) # long ones begin first
add_custom_target(bench_node ALL DEPENDS overwatch)
