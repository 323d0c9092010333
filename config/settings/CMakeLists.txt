overwatch_library(settings
  SOURCES
    body_template.cpp managed_receiver.cpp
    checks.cpp cluster_checks.cpp cluster_nodes.cpp config_directory.cpp default_directory.cpp document.cpp env_file.cpp
    heady_options.cpp http_addresses.cpp loader.cpp maintenance_options.cpp mcp_checks.cpp mcp_options.cpp options.cpp
    place_checks.cpp pool_subsystems.cpp receiver_checks.cpp receiver_options.cpp reference.cpp replaced_variables.cpp
    reread.cpp url_host.cpp value_lists.cpp values.cpp vehicle_checks.cpp vehicle_options.cpp
  LINK overwatch::fs overwatch::tls overwatch::text overwatch::url overwatch::vehicle_config overwatch::monitor_config dep::caf dep::json)

# CAF's parser multiplies durations without a check: wrap-around is made defined here, and found afterwards.
set_source_files_properties(document.cpp PROPERTIES COMPILE_OPTIONS -fwrapv SKIP_PRECOMPILE_HEADERS ON)
