add_executable(dying_sampler dying_sampler.cpp)
target_link_libraries(dying_sampler PRIVATE overwatch::series overwatch::storage)

overwatch_test(series
  SOURCES crash_test.cpp distribution_test.cpp forecast_test.cpp graph_test.cpp point_codec_test.cpp
          resolution_test.cpp resource_metrics_test.cpp series_store_test.cpp
          ../../storage/killed_writer.cpp ../../storage/temporary_directory.cpp migration_test.cpp replication_test.cpp
  LINK overwatch::series overwatch::actors_events overwatch::cli overwatch::http overwatch::storage dep::rapidcheck
       overwatch_test_support
  RELEASE ResourceMetricsTest.PrometheusAccepts SeriesStoreTest.TwoYears)
target_compile_definitions(test_series PRIVATE DYING_WRITER="$<TARGET_FILE:dying_sampler>"
  LEGACY_SERIES="${CMAKE_CURRENT_SOURCE_DIR}/legacy_series.txt")
add_dependencies(test_series dying_sampler)
