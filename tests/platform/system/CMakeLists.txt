overwatch_test(system
  SOURCES
    capacity_test.cpp
    cpu_sampler_test.cpp
    curl_setup_test.cpp
    host_sampler_test.cpp
    low_priority_test.cpp
    machine_rates_test.cpp
    machine_test.cpp
    process_test.cpp
    procfs_test.cpp
  LINK overwatch::system overwatch::curl_setup overwatch::actors_seams
  RELEASE ProcessTest.IdleGuardEnds ProcessTest.LimitOfProcessorTime ProcessTest.WhoIgnoresTheSignal)
