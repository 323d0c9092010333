overwatch_test(monitors
  SOURCES
    command_values_test.cpp
    database_probe_test.cpp
    disk_probe_test.cpp
    filesystem_probe_test.cpp
    failing_types_test.cpp
    gates_without_value_test.cpp
    overdue_handlers_test.cpp
    git_repository_test.cpp
    node_probe_test.cpp
    options_test.cpp
    path_probe_test.cpp
    probes_test.cpp
    process_probe_test.cpp
    service_probe_test.cpp
    slow_calls_test.cpp
    system_probe_test.cpp
    task_queue_probe_test.cpp
    vehicle_probe_test.cpp
    workspace_probe_test.cpp
    ${PROJECT_SOURCE_DIR}/tests/config/tls/made_certificates.cpp
    service_checks_test.cpp
    dns_query_test.cpp
    known_mounts_test.cpp
    own_certificates_test.cpp
    file_probe_test.cpp
    unit_verdict_test.cpp
  LINK overwatch::monitors overwatch_process_support
  RELEASE DiskProbeTest.OnlyTheMountThatHangs NagiosPluginTest.RealPlugins PathProbeTest.AHungMount PostgresProbeTest
    ProcessProbeTest.ShortIntervals SystemProbeTest)
