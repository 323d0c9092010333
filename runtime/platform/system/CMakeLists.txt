overwatch_library(system LOOPS
  SOURCES
    capacity.cpp
    cpu_sampler.cpp
    guard.cpp
    host_sampler.cpp
    keeper.cpp
    low_priority.cpp
    machine.cpp
    machine_rates.cpp
    process.cpp
    process_launch.cpp
    process_memory.cpp
    process_tree.cpp
    procfs.cpp
    system_program.cpp
    secret_mask.cpp
    step_socket.cpp
    thread_limit.cpp
  LINK overwatch::config overwatch::fs overwatch::handlers overwatch::messages)
overwatch_library(curl_setup SOURCES curl_setup.cpp LINK overwatch::config overwatch::messages CURL::libcurl
  OpenSSL::Crypto)
